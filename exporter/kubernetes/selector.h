// The keys that a user has named: literally, by prefix, by namespace, or as objects of kubectl.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace warden::kubernetes {

struct Selector {
  // Each name is a key, or else TYPE/NAME. With a namespace, it can also be a TYPE alone.
  std::set<std::string, std::less<>> names = {};
  std::vector<std::string> prefixes = {};
  // Objects are looked for in these namespaces, or else in "default". If no name can be that of
  // an object, the namespaces are selected with all their objects.
  std::vector<std::string> namespaces = {};

  bool empty() const { return names.empty() && prefixes.empty() && namespaces.empty(); }
  bool has_whole_namespaces() const;
  // An empty selector matches every key.
  bool Matches(std::string_view key) const;
};

}  // namespace warden::kubernetes
