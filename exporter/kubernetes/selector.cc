#include "exporter/kubernetes/selector.h"

#include <algorithm>

#include "exporter/kubernetes/resource.h"

namespace warden::kubernetes {
namespace {

bool CanNameObject(std::string_view name) {
  return !name.starts_with('/') && std::ranges::count(name, '/') <= 1;
}

}  // namespace

bool Selector::has_whole_namespaces() const {
  return !namespaces.empty() && std::ranges::none_of(names, CanNameObject);
}

bool Selector::Matches(std::string_view key) const {
  const auto begins = [&](const std::string& prefix) { return key.starts_with(prefix); };
  if (empty() || std::ranges::any_of(prefixes, begins)) return true;
  // A search of the archive asks for millions of keys, and most have another name.
  const auto ends_otherwise = [&](std::string_view name) {
    const std::size_t slash = name.rfind('/');
    return slash != std::string_view::npos && !key.ends_with(name.substr(slash));
  };
  if (std::ranges::all_of(names, ends_otherwise) && !has_whole_namespaces()) return false;
  if (names.contains(key)) return true;
  const std::optional<ObjectKey> object = ParseKey(key);
  if (!object) return false;
  if (has_whole_namespaces()) return std::ranges::count(namespaces, object->Scope()) > 0;
  const bool is_in_namespace = namespaces.empty()
                                   ? object->name_space == "default"
                                   : std::ranges::count(namespaces, object->name_space) > 0;
  return std::ranges::any_of(names, [&](std::string_view name) {
    if (!CanNameObject(name)) return false;
    const std::size_t slash = name.find('/');
    const bool fits = slash == std::string_view::npos
                          ? is_in_namespace && !namespaces.empty()
                          : name.substr(slash + 1) == object->name &&
                                (is_in_namespace || object->name_space.empty());
    return fits && NamesResource(name.substr(0, slash), *object);
  });
}

}  // namespace warden::kubernetes
