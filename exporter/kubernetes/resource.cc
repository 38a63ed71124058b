#include "exporter/kubernetes/resource.h"

#include <algorithm>
#include <array>
#include <initializer_list>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/kubernetes/schema.h"

namespace warden::kubernetes {
namespace {

using Spelling = std::pair<std::string_view, std::string_view>;

constexpr std::string_view kOpenShiftRoot = "/openshift.io/";
constexpr std::string_view kOpenShiftTenant = "/kubernetes.io/";
constexpr auto kUsualRoots =
    std::to_array<std::string_view>({"/registry/", kOpenShiftTenant, kOpenShiftRoot});

// The folders that do not have the name of their resource.
constexpr auto kIrregularFolders =
    std::to_array<Spelling>({{"services/specs/", "services"},
                             {"services/endpoints/", "endpoints"},
                             {"minions/", "nodes"},
                             {"controllers/", "replicationcontrollers"},
                             {"ingress/", "ingresses"}});

constexpr auto kShortNames = std::to_array<Spelling>({{"cj", "cronjobs"},
                                                      {"cm", "configmaps"},
                                                      {"crd", "customresourcedefinitions"},
                                                      {"crds", "customresourcedefinitions"},
                                                      {"csr", "certificatesigningrequests"},
                                                      {"deploy", "deployments"},
                                                      {"ds", "daemonsets"},
                                                      {"ep", "endpoints"},
                                                      {"ev", "events"},
                                                      {"hpa", "horizontalpodautoscalers"},
                                                      {"ing", "ingresses"},
                                                      {"limits", "limitranges"},
                                                      {"netpol", "networkpolicies"},
                                                      {"no", "nodes"},
                                                      {"ns", "namespaces"},
                                                      {"pc", "priorityclasses"},
                                                      {"pdb", "poddisruptionbudgets"},
                                                      {"po", "pods"},
                                                      {"pv", "persistentvolumes"},
                                                      {"pvc", "persistentvolumeclaims"},
                                                      {"quota", "resourcequotas"},
                                                      {"rc", "replicationcontrollers"},
                                                      {"rs", "replicasets"},
                                                      {"sa", "serviceaccounts"},
                                                      {"sc", "storageclasses"},
                                                      {"sts", "statefulsets"},
                                                      {"svc", "services"}});

bool IsOneOf(const ObjectKey& key, std::initializer_list<std::string_view> plurals) {
  return key.group.empty() && std::ranges::count(plurals, key.plural) > 0;
}

// Removes the next element and its slash. Returns an empty text if no slash follows.
std::string_view TakeElement(std::string_view& rest) {
  const std::size_t slash = rest.find('/');
  if (slash == std::string_view::npos) return {};
  const std::string_view element = rest.substr(0, slash);
  rest.remove_prefix(slash + 1);
  return element;
}

std::string_view FindUsualRoot(std::string_view key) {
  const auto* const found = std::ranges::find_if(
      kUsualRoots, [&](std::string_view root) { return key.starts_with(root); });
  return found == kUsualRoots.end() ? "" : *found;
}

// Returns 0 if the key has no root.
std::size_t SizeOfRoot(std::string_view key) {
  constexpr int kElementsMax = 3;
  if (!key.starts_with('/') || key.starts_with(kOpenShiftRoot)) return FindUsualRoot(key).size();
  std::string_view rest = key.substr(1);
  for (int element = 0; element < kElementsMax && !TakeElement(rest).empty(); ++element) {
    std::string_view after = rest;
    const std::string_view next = TakeElement(after);
    const auto is_irregular = [&](const Spelling& each) { return rest.starts_with(each.first); };
    if (IsBuiltInResource(next) || next.find('.') != std::string_view::npos ||
        std::ranges::any_of(kIrregularFolders, is_irregular) || next == "ranges" ||
        next == "masterleases") {
      return key.size() - rest.size();
    }
  }
  return FindUsualRoot(key).size();
}

std::string_view PluralOfShortName(std::string_view word) {
  const auto* const known = std::ranges::find(kShortNames, word, &Spelling::first);
  return known == kShortNames.end() ? word : known->second;
}

// The result's `name` is everything after the folder.
std::optional<ObjectKey> ParseFolder(std::string_view key) {
  ObjectKey parsed;
  parsed.root = key.substr(0, SizeOfRoot(key));
  if (parsed.root.empty()) return std::nullopt;
  std::string_view rest = key.substr(parsed.root.size());
  const auto* const irregular = std::ranges::find_if(
      kIrregularFolders, [&](const Spelling& each) { return rest.starts_with(each.first); });
  if (irregular != kIrregularFolders.end()) {
    parsed.plural = irregular->second;
    rest.remove_prefix(irregular->first.size());
  } else {
    parsed.plural = TakeElement(rest);
    const bool is_group = parsed.plural.find('.') != std::string_view::npos;
    if (is_group) parsed.group = std::exchange(parsed.plural, TakeElement(rest));
  }
  if (parsed.plural.empty()) return std::nullopt;
  parsed.folder = key.substr(0, key.size() - rest.size());
  parsed.name = rest;
  return parsed;
}

}  // namespace

std::string ObjectKey::Resource() const {
  return std::string(plural) + (group.empty() ? "" : "." + std::string(group));
}

std::string_view ObjectKey::Tenant() const {
  return root == kOpenShiftRoot ? kOpenShiftTenant : root;
}

std::vector<std::string> ObjectKey::Roots() const {
  if (Tenant() != kOpenShiftTenant) return {std::string(root)};
  return {std::string(kOpenShiftTenant), std::string(kOpenShiftRoot)};
}

std::string ObjectKey::KeyOf(std::string_view in, std::string_view path) const {
  return std::string(Tenant()).append(in).append(path);
}

std::vector<std::string> ObjectKey::Containers() const {
  std::vector<std::string> keys;
  if (!name_space.empty()) keys.push_back(KeyOf(kNamespaces, name_space));
  if (is_custom()) keys.push_back(KeyOf(kCrdFolder, Resource()));
  return keys;
}

bool ObjectKey::is_custom() const {
  return !group.empty() && group != "apiextensions.k8s.io" && group != "apiregistration.k8s.io";
}

bool ObjectKey::is_transient() const {
  return IsOneOf(*this, {"events", "leases", "masterleases", "peerserverleases"});
}

bool ObjectKey::is_derived() const {
  return IsOneOf(*this, {"pods", "replicasets", "jobs", "controllerrevisions", "endpoints",
                         "endpointslices", "ipaddresses", "volumeattachments"}) ||
         (Is("configmaps") && name == "kube-root-ca.crt") ||
         (Is("serviceaccounts") && name == "default");
}

bool ObjectKey::is_data() const {
  return IsOneOf(*this, {"persistentvolumeclaims", "secrets", "configmaps", "serviceaccounts"});
}

bool ObjectKey::is_workload() const {
  return IsOneOf(*this, {"pods", "deployments", "statefulsets", "daemonsets", "replicasets",
                         "replicationcontrollers", "jobs", "cronjobs"});
}

std::optional<ObjectKey> ParseKey(std::string_view key) {
  std::optional<ObjectKey> parsed = ParseFolder(key);
  if (!parsed) return std::nullopt;
  parsed->name_space = TakeElement(parsed->name);
  const bool has_name = !parsed->name.empty() && parsed->name.find('/') == std::string_view::npos;
  return has_name ? parsed : std::nullopt;
}

bool HasUsualRoot(std::string_view key) {
  return !FindUsualRoot(key).empty();
}

std::string ResourceOfPrefix(std::string_view prefix) {
  const std::optional<ObjectKey> parsed = ParseFolder(prefix);
  if (!parsed || !HasUsualRoot(prefix)) return "";
  const bool is_known =
      !parsed->group.empty() || parsed->is_transient() || IsBuiltInResource(parsed->plural);
  return is_known ? parsed->Resource() : "";
}

std::string PublicNameOf(std::string_view key, const std::vector<std::string>& named) {
  std::string name;
  for (const std::string& prefix : named) {
    if (key.starts_with(prefix) && prefix.size() > name.size()) name = prefix;
  }
  if (name.empty()) name = ResourceOfPrefix(key);
  // Endpoints are stored below the prefix of the Services.
  if (name == "endpoints") name = "services";
  return name.empty() ? std::string(kOtherKeys) : name;
}

std::string FolderOf(std::string_view plural) {
  const auto* const irregular = std::ranges::find(kIrregularFolders, plural, &Spelling::second);
  return irregular == kIrregularFolders.end() ? std::string(plural) + "/"
                                              : std::string(irregular->first);
}

std::string PluralOf(std::string_view singular) {
  const std::string word(singular);
  if (word.ends_with('s') || word.ends_with('x') || word.ends_with("ch")) return word + "es";
  const bool ends_with_consonant_and_y =
      word.size() > 1 && word.ends_with('y') &&
      std::string_view("aeiou").find(word[word.size() - 2]) == std::string_view::npos;
  return ends_with_consonant_and_y ? word.substr(0, word.size() - 1) + "ies" : word + "s";
}

bool NamesResource(std::string_view type, const ObjectKey& key) {
  const std::size_t dot = std::min(type.find('.'), type.size());
  const std::string word = ToLower(type.substr(0, dot));
  std::string_view group = type.substr(std::min(dot + 1, type.size()));
  const bool has_version =
      group.size() > 1 && group[0] == 'v' && group[1] >= '1' && group[1] <= '9';
  if (has_version && group != key.group) {
    group.remove_prefix(std::min(group.find('.'), group.size() - 1) + 1);
  }
  if (type == "all") {
    return key.is_workload() || IsOneOf(key, {"services", "horizontalpodautoscalers"});
  }
  if (PluralOfShortName(word) != key.plural && PluralOf(word) != key.plural) return false;
  if (key.root == kOpenShiftRoot && group.ends_with(".openshift.io")) return true;
  // Keys of built-in resources omit their group. As in kubectl, they take precedence over CRDs.
  if (key.group.empty()) return group.find('.') == std::string::npos || group.ends_with(".k8s.io");
  return group.empty() ? !IsBuiltInResource(key.plural) : group == key.group;
}

bool IsBuiltInType(std::string_view type) {
  const std::string word = ToLower(type);
  const std::string_view plural = PluralOfShortName(word);
  return word == "all" || plural == "customresourcedefinitions" || IsBuiltInResource(plural) ||
         IsBuiltInResource(PluralOf(word));
}

}  // namespace warden::kubernetes
