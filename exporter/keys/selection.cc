#include "exporter/keys/selection.h"

#include <algorithm>
#include <optional>

#include "exporter/kubernetes/object.h"
#include "exporter/kubernetes/resource.h"
#include "exporter/kubernetes/selector.h"

namespace warden::keys {

bool Selection::Contains(std::string_view key) const {
  const auto begins = [&](const std::string& prefix) { return key.starts_with(prefix); };
  if (std::ranges::any_of(never, begins)) return false;
  return keys.contains(key) || std::ranges::any_of(prefixes, begins);
}

// The key of an object in a namespace is /registry/RESOURCE/NAMESPACE/NAME, and for some resources
// has a group before the resource. So the objects of a namespace have a few prefixes.
Status AddNamespace(const Past& past, const std::string& name, const std::stop_token& stop,
                    Selection& selection) {
  using kubernetes::kObjectPrefix;
  const std::string folder = "/" + name + "/";
  std::set<std::string, std::less<>> folders;
  WARDEN_RETURN_IF_ERROR(past.ForEach(
      [&](const mvcc::Entry& entry) {
        const std::string_view key = entry.record.key;
        const std::string_view parent = key.substr(0, key.rfind('/') + 1);
        if (!key.starts_with(kObjectPrefix) || !parent.ends_with(folder)) return Status();
        if (parent.size() < kObjectPrefix.size() + folder.size()) return Status();
        if (folders.contains(parent)) return Status();
        // Encrypted objects do not tell their namespace.
        const auto object = kubernetes::ParseObject(entry.record.value);
        if (!object || object->name_space == name) folders.emplace(parent);
        return Status();
      },
      stop));
  selection.prefixes.insert(selection.prefixes.end(), folders.begin(), folders.end());
  selection.keys.insert(std::string(kubernetes::kNamespaces) + name);
  return {};
}

Status ResolveNames(const Past& past, std::vector<std::string> namespaces,
                    const std::stop_token& stop, Selection& selection) {
  kubernetes::Selector objects{.namespaces = std::move(namespaces)};
  for (const std::string& name : selection.keys) {
    if (!name.starts_with('/')) objects.names.insert(name);
  }
  if (!objects.names.empty()) {
    WARDEN_RETURN_IF_ERROR(past.ForEach(
        [&](const mvcc::Entry& entry) {
          const auto literal = objects.names.find(entry.record.key);
          if (literal != objects.names.end()) objects.names.erase(literal);
          return Status();
        },
        stop));
  }
  if (objects.has_whole_namespaces()) {
    for (const std::string& name : objects.namespaces) {
      WARDEN_RETURN_IF_ERROR(AddNamespace(past, name, stop, selection));
    }
    return {};
  }
  if (objects.names.empty()) return {};
  return past.ForEach(
      [&](const mvcc::Entry& entry) {
        if (objects.Matches(entry.record.key)) selection.keys.emplace(entry.record.key);
        return Status();
      },
      stop);
}

}  // namespace warden::keys
