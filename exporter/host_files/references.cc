#include "exporter/host_files/references.h"

#include <algorithm>
#include <array>
#include <set>

#include "exporter/base/text.h"
#include "exporter/base/text_file.h"
#include "exporter/config/yaml.h"
#include "exporter/machine/etcd_settings.h"

namespace warden::host_files {
namespace {

constexpr std::size_t kReferencesMax = 100;

// Only known keys are followed. Any other value could be a secret, and the paths of missing files
// are stored unencrypted.
constexpr std::array<std::string_view, 4> kKubeconfigKeys = {
    "certificate-authority", "client-certificate", "client-key", "tokenFile"};
// Keys in the admission, authorization, egress, scheduler and kubelet configurations. In other
// files, some of these contain the data itself, so only absolute paths count.
constexpr std::array<std::string_view, 9> kAbsolutePathKeys = {
    "caBundle",   "clientCAFile",   "clientCert",  "clientKey",        "kubeConfig",
    "kubeconfig", "kubeConfigFile", "tlsCertFile", "tlsPrivateKeyFile"};

bool IsReference(const config::TreeNode& node) {
  if (node.text.empty()) return false;
  if (std::ranges::count(kKubeconfigKeys, node.key) > 0) return true;
  if (std::ranges::count(kAbsolutePathKeys, node.key) > 0) return node.text.starts_with('/');
  // `path` is too common a key to follow outside an AdmissionConfiguration's `plugins`.
  const config::TreeNode* list = node.parent == nullptr ? nullptr : node.parent->parent;
  return node.key == "path" && list != nullptr && list->key == "plugins";
}

void ListReferences(const config::TreeNode& node, std::vector<std::string>& found) {
  if (IsReference(node)) found.push_back(node.text);
  for (const config::TreeNode& child : node.children) ListReferences(child, found);
}

std::vector<std::string> ReadReferences(Files& files, const Files::Path& path) {
  std::vector<std::string> found;
  const auto text =
      ReadTextFile(files, path, kConfigBytesMax).IgnoreError("collecting it reports the error");
  if (!text || text->starts_with("-----BEGIN")) return found;
  config::Problems ignored;  // a file in another format has no references that could be followed
  if (const auto root = config::ReadYaml(*text, ignored)) ListReferences(*root, found);
  return found;
}

}  // namespace

bool PathFlag::IsInput() const {
  constexpr std::array kSuffixes = {"file",       "config", "-certificate",
                                    "-authority", "-key",   "-credentials"};
  return !name.ends_with("log-file") &&
         std::ranges::any_of(kSuffixes, [&](const char* suffix) { return name.ends_with(suffix); });
}

std::vector<PathFlag> ListPathFlags(const std::vector<std::string>& words) {
  std::vector<PathFlag> found;
  for (std::size_t i = 0; i < words.size(); ++i) {
    // One flag at a time, because ReadFlags keeps only the last value of each.
    std::vector<std::string> flag = {words[i]};
    if (i + 1 < words.size() && !words[i + 1].starts_with('-')) flag.push_back(words[i + 1]);
    for (const auto& [name, value] : machine::ReadFlags(flag)) {
      // The value of --tls-sni-cert-key has the form CERT,KEY:NAME,NAME.
      const std::size_t end = name == "tls-sni-cert-key" ? value.find(':') : value.size();
      for (const std::string_view part : Split(std::string_view(value).substr(0, end), ',')) {
        if (part.starts_with('/')) found.push_back({name, part});
      }
    }
  }
  return found;
}

void AddWithReferences(Files& files, const Files::Path& path,
                       const std::vector<machine::Volume>& mounts, Selection& selection) {
  std::set<Files::Path> seen;
  for (std::vector<Files::Path> pending = {path}; !pending.empty();) {
    const Files::Path next = pending.back().lexically_normal();
    pending.pop_back();
    const std::optional<Files::Path> on_host = machine::FindOnHost(mounts, next);
    if (!on_host || !seen.insert(next).second) continue;
    if (seen.size() > kReferencesMax) {
      selection.problems.push_back(path.string() + " refers to too many files");
      return;
    }
    selection.paths.push_back(*on_host);
    if (!selection.CanSee(*on_host)) continue;
    for (const std::string& reference : ReadReferences(files, *on_host))
      pending.push_back(next.parent_path() / reference);
  }
}

}  // namespace warden::host_files
