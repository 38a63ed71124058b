#include "exporter/keys/selection.h"

#include <algorithm>
#include <optional>

#include "exporter/kubernetes/object.h"
#include "exporter/kubernetes/resource.h"
#include "exporter/kubernetes/selector.h"

namespace warden::keys {
namespace {

Status AddObjects(const Past& past, const kubernetes::Selector& objects,
                  const std::stop_token& stop, Selection& selection) {
  const auto add = [&](const mvcc::Entry& entry) {
    if (!objects.Matches(entry.record.key)) return Status();
    const auto object = kubernetes::ParseKey(entry.record.key);
    if (!object) return Status();
    selection.keys.emplace(entry.record.key);
    // For kubectl, `deployments jobs` is one Deployment.
    if (!objects.type.empty() || !objects.names.contains(object->name) ||
        kubernetes::NamesResource(object->name, *object)) {
      return Status();
    }
    const std::string name(object->name);
    return Status(Code::kInvalidArgument,
                  name + " is a type, and also the name of an object; write " + object->Resource() +
                      "/" + name + " for the object, or restore one type at a time");
  };
  return past.ForEach(add, stop);
}

}  // namespace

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

Result<std::string> ResolveNames(const Past& past, std::vector<std::string> namespaces,
                                 const std::stop_token& stop, Selection& selection) {
  if (selection.keys.empty() && namespaces.empty()) return std::string();
  const kubernetes::Selector given{
      .names = selection.keys, .namespaces = std::move(namespaces), .type = selection.type};
  kubernetes::NameCheck check(given);
  std::set<std::string, std::less<>> literals;
  WARDEN_RETURN_IF_ERROR(past.ForEach(
      [&](const mvcc::Entry& entry) {
        const std::string_view key = entry.record.key;
        check.See(key);
        if (given.names.contains(key) || key == given.type) literals.emplace(key);
        return Status();
      },
      stop));
  const bool is_type_a_key = literals.contains(given.type);
  if (is_type_a_key) selection.keys.insert(given.type);
  kubernetes::Selector objects{.namespaces = given.namespaces, .type = given.type};
  for (const std::string& name : given.names) {
    const bool has_type = given.HasType(name) && !is_type_a_key;
    if (has_type) selection.keys.erase(name);
    if (has_type || (!name.starts_with('/') && !literals.contains(name)))
      objects.names.insert(name);
  }
  if (objects.has_whole_namespaces()) {
    for (const std::string& name : objects.namespaces) {
      WARDEN_RETURN_IF_ERROR(AddNamespace(past, name, stop, selection));
    }
  } else if (!objects.names.empty()) {
    WARDEN_RETURN_IF_ERROR(AddObjects(past, objects, stop, selection));
  }
  return check.Missing();
}

}  // namespace warden::keys
