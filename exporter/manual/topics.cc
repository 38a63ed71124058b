#include "exporter/manual/topics.h"

#include <algorithm>
#include <array>
#include <utility>

#include "exporter/base/text.h"

namespace warden::manual {
namespace {

constexpr auto kTopicAliases = std::to_array<TopicAlias>({
    {"api", "http-api"},
    {"archive", "point-in-time-recovery"},
    {"backup-files", "disk-space", "backup-files"},
    {"config", "configuration"},
    {"deleted_keys", "deleted-keys"},
    {"deploy", "installation"},
    {"disaster-recovery", "which-command"},
    {"docker", "compose"},
    {"figures", "performance"},
    {"from_cron", "from-cron"},
    {"growing", "requirements"},
    {"install", "installation"},
    {"k0s", "distributions", "k0s"},
    {"k3s", "distributions", "k3s-and-rke2"},
    {"k3s-and-rke2", "distributions", "k3s-and-rke2"},
    {"key-rotation", "encryption", "key-rotation"},
    {"kubeadm", "kubernetes"},
    {"machine-lost", "lost-backup-host"},
    {"manage-destinations", "destinations", "manage-destinations"},
    {"object-lock", "destinations", "object-lock"},
    {"okd", "distributions", "openshift-and-okd"},
    {"openshift", "distributions", "openshift-and-okd"},
    {"pitr", "point-in-time-recovery"},
    {"places", "support-matrix"},
    {"podman", "compose"},
    {"prometheus", "monitoring"},
    {"questions", "manual"},
    {"repairing-members", "members"},
    {"restore-by-hand", "manual-restore"},
    {"rke2", "distributions", "k3s-and-rke2"},
    {"sharing-a-node", "disk-space", "sharing-a-node-with-etcd"},
    {"talos", "distributions", "talos"},
    {"troubleshooting", "errors"},
});

}  // namespace

std::span<const TopicAlias> TopicAliases() {
  return kTopicAliases;
}

ResolvedTopic ResolveTopic(std::string_view name) {
  if (name.ends_with(".md")) name.remove_suffix(3);
  while (name.ends_with('/')) name.remove_suffix(1);
  if (const auto slash = name.rfind('/'); slash != std::string_view::npos) {
    name.remove_prefix(slash + 1);
  }
  std::string topic = ToLower(name);
  for (const TopicAlias& alias : kTopicAliases) {
    if (alias.name == topic) return {std::string(alias.topic), alias.section};
  }
  return {std::move(topic), {}};
}

}  // namespace warden::manual
