#include "exporter/archive/settings.h"

#include <algorithm>
#include <vector>

#include "exporter/base/text.h"
#include "exporter/base/version.h"
#include "exporter/etcd/membership.h"

namespace warden::archive {
namespace {

std::string ListMembers(const etcd::MemberList& members) {
  std::vector<std::string> entries;
  for (const etcd::Member& member : members) {
    entries.push_back(member.name + "=" + Join(member.peer_urls, ",") +
                      (member.is_learner ? " (learner)" : ""));
  }
  std::ranges::sort(entries);
  return ToSingleLine(Join(entries, ", "), 2048);
}

// A new cluster reports version 3.0 until all its members have responded, so that is ignored.
std::string MinorOf(const std::string& version) {
  if (!VersionAtLeast(version, 3, 4)) return "";
  return version.substr(0, version.find('.', version.find('.') + 1));
}

}  // namespace

ClusterSettings SettingsOf(const backup::Manifest& backup) {
  ClusterSettings settings{.members = ListMembers(backup.members), .version = {}};
  const ParsedJson contents(backup.contents);
  settings.version = MinorOf(FindString(contents, "cluster_version").value_or(""));
  const ParsedJson* auth = FindField(contents, "auth");
  const ParsedJson* enabled = auth == nullptr ? nullptr : FindField(*auth, "enabled");
  if (enabled == nullptr || !enabled->is_boolean()) return settings;
  settings.has_auth = enabled->get<bool>();
  if (const auto revision = FindInteger(*auth, "revision")) settings.auth_revision = *revision;
  return settings;
}

ClusterSettings SettingsOf(const etcd::ClusterView& view) {
  const etcd::MemberList members = etcd::AgreedMembers(view).value_or(etcd::MemberList());
  ClusterSettings settings{
      .members = ListMembers(members), .version = {}, .has_auth = view.auth_enabled};
  // The cluster has the version of its oldest member.
  const auto responses = etcd::StatusByMember(view);
  if (members.empty() || responses.size() < members.size()) return settings;
  for (const auto& [id, endpoint] : responses) {
    const std::string minor = MinorOf(endpoint->status.value->version);
    if (settings.version.empty() || minor < settings.version) settings.version = minor;
  }
  return settings;
}

std::string DescribeChanges(const ClusterSettings& before, const ClusterSettings& after) {
  const auto differ = [](const auto& one, const auto& other) {
    const std::remove_cvref_t<decltype(one)> unknown{};
    return one != unknown && other != unknown && one != other;
  };
  std::vector<std::string> changes;
  if (differ(before.members, after.members)) changes.push_back("the members are " + after.members);
  if (differ(before.version, after.version)) changes.push_back("the version is " + after.version);
  if (differ(before.has_auth, after.has_auth)) {
    changes.emplace_back(after.has_auth == true ? "authentication is on" : "authentication is off");
  } else if (differ(before.auth_revision, after.auth_revision)) {
    changes.emplace_back("users, roles or passwords have changed");
  }
  return Join(changes, "; ");
}

}  // namespace warden::archive
