#include "exporter/machine/static_pod.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include "exporter/config/yaml.h"
#include "exporter/machine/etcd_settings.h"

namespace warden::machine {
namespace {

namespace fs = std::filesystem;

// The text of a key of the mapping; empty without it.
std::string TextOf(const config::TreeNode& mapping, std::string_view key) {
  const config::TreeNode* node = mapping.Find(key);
  return node != nullptr && node->kind == config::Kind::kText ? node->text : "";
}

// The children of a key that is a list.
std::vector<const config::TreeNode*> ListOf(const config::TreeNode& mapping, std::string_view key) {
  std::vector<const config::TreeNode*> children;
  const config::TreeNode* node = mapping.Find(key);
  if (node == nullptr || node->kind != config::Kind::kList) return children;
  for (const config::TreeNode& child : node->children) children.push_back(&child);
  return children;
}

const config::TreeNode* FindContainer(const config::TreeNode& spec, std::string_view name,
                                      config::Problems& problems) {
  const std::vector<const config::TreeNode*> containers = ListOf(spec, "containers");
  const auto found = std::ranges::find_if(
      containers, [&](const config::TreeNode* each) { return TextOf(*each, "name") == name; });
  if (found != containers.end()) return *found;
  if (containers.size() == 1) return containers.front();
  problems.Add(spec.at, config::PathOf(spec, "containers"),
               "has no container \"" + std::string(name) + "\"");
  return nullptr;
}

void ReadContainer(const config::TreeNode& container, StaticPod& pod) {
  pod.container = TextOf(container, "name");
  pod.image = TextOf(container, "image");
  for (const char* key : {"command", "args"}) {
    for (const config::TreeNode* word : ListOf(container, key)) pod.command.push_back(word->text);
  }
  pod.flags = ReadFlags(pod.command);
  for (const config::TreeNode* variable : ListOf(container, "env")) {
    const config::TreeNode* value = variable->Find("value");
    if (value != nullptr) pod.environment[TextOf(*variable, "name")] = value->text;
    if (variable->Find("valueFrom") != nullptr) pod.computed.push_back(TextOf(*variable, "name"));
  }
}

void ReadUser(const config::TreeNode& spec, const config::TreeNode& container, StaticPod& pod) {
  for (const config::TreeNode* node : {&spec, &container}) {
    const config::TreeNode* context = node->Find("securityContext");
    if (context == nullptr) continue;
    const std::string user = TextOf(*context, "runAsUser");
    const std::string group = TextOf(*context, "runAsGroup");
    if (!user.empty()) pod.run_as_user = user;
    if (!group.empty()) pod.run_as_group = group;
  }
}

void ReadMounts(const config::TreeNode& spec, const config::TreeNode& container, StaticPod& pod) {
  std::map<std::string, const config::TreeNode*> volumes;
  for (const config::TreeNode* volume : ListOf(spec, "volumes")) {
    const config::TreeNode* host = volume->Find("hostPath");
    if (host != nullptr && !TextOf(*host, "path").empty()) volumes[TextOf(*volume, "name")] = host;
  }
  for (const config::TreeNode* mount : ListOf(container, "volumeMounts")) {
    const auto volume = volumes.find(TextOf(*mount, "name"));
    const std::string path = TextOf(*mount, "mountPath");
    if (volume == volumes.end() || path.empty()) continue;
    pod.mounts.push_back(
        {.on_host = fs::path(TextOf(*volume->second, "path")) / TextOf(*mount, "subPath"),
         .in_container = path,
         .is_read_only = config::ParseOldBoolean(TextOf(*mount, "readOnly")).value_or(false),
         .type = TextOf(*volume->second, "type")});
  }
}

// Without a name, reads all containers.
std::vector<StaticPod> ReadPod(const config::TreeNode& root,
                               std::optional<std::string_view> container_name,
                               config::Problems& problems) {
  StaticPod common;
  if (TextOf(root, "kind") != "Pod")
    problems.Add(root.at, config::PathOf(root, "kind"), "is not Pod");
  if (const config::TreeNode* metadata = root.Find("metadata"))
    common.name = TextOf(*metadata, "name");
  const config::TreeNode* spec = root.Find("spec");
  if (spec == nullptr) {
    problems.Add(root.at, config::PathOf(root, "spec"), "is required");
    return {};
  }
  common.host_network = config::ParseOldBoolean(TextOf(*spec, "hostNetwork")).value_or(false);
  std::vector<const config::TreeNode*> containers;
  if (!container_name) {
    containers = ListOf(*spec, "containers");
    std::ranges::copy(ListOf(*spec, "initContainers"), std::back_inserter(containers));
  } else if (const config::TreeNode* named = FindContainer(*spec, *container_name, problems)) {
    containers = {named};
  }
  std::vector<StaticPod> pods;
  for (const config::TreeNode* container : containers) {
    StaticPod& pod = pods.emplace_back(common);
    ReadContainer(*container, pod);
    ReadUser(*spec, *container, pod);
    ReadMounts(*spec, *container, pod);
  }
  return pods;
}

Result<std::vector<StaticPod>> ParseManifest(std::string_view text,
                                             std::optional<std::string_view> container,
                                             const fs::path& file) {
  config::Problems problems;
  const std::unique_ptr<const config::TreeNode> root = config::ReadYaml(text, problems);
  std::vector<StaticPod> pods;
  if (root != nullptr && root->kind != config::Kind::kMapping) {
    problems.Add(root->at, config::PathOf(*root), "must be a mapping");
  } else if (root != nullptr) {
    pods = ReadPod(*root, container, problems);
  }
  WARDEN_RETURN_IF_ERROR(problems.ToStatus(file.string()));
  return pods;
}

}  // namespace

const std::string* StaticPod::Flag(std::string_view flag) const {
  const auto found = flags.find(flag);
  return found == flags.end() ? nullptr : &found->second;
}

const std::string* StaticPod::EtcdSetting(std::string_view flag) const {
  if (const std::string* value = Flag(flag)) return value;
  const auto found = environment.find(EtcdVariable(flag));
  return found == environment.end() ? nullptr : &found->second;
}

std::optional<fs::path> StaticPod::HostPath(const fs::path& path) const {
  return FindOnHost(mounts, path);
}

Result<StaticPod> ParseStaticPod(std::string_view text, std::string_view container,
                                 const fs::path& file) {
  WARDEN_ASSIGN_OR_RETURN(const std::vector<StaticPod> pods, ParseManifest(text, container, file));
  return pods.front();
}

Result<std::vector<StaticPod>> ParseStaticPodContainers(std::string_view text,
                                                        const fs::path& file) {
  return ParseManifest(text, std::nullopt, file);
}

std::optional<std::string> ImageVersion(std::string_view image) {
  image = image.substr(0, image.find('@'));  // a digest says nothing to people
  const std::size_t colon = image.rfind(':');
  // Before a slash it is the port of a registry.
  if (colon == std::string_view::npos || image.find('/', colon) != std::string_view::npos) {
    return std::nullopt;
  }
  std::string_view tag = image.substr(colon + 1);
  if (tag.starts_with('v')) tag.remove_prefix(1);
  tag = tag.substr(0, std::min(tag.find_first_not_of("0123456789."), tag.size()));
  while (tag.ends_with('.')) tag.remove_suffix(1);
  if (tag.starts_with('.') || tag.find('.') == std::string_view::npos) {
    return std::nullopt;
  }
  return std::string(tag);
}

}  // namespace warden::machine
