// The keys that a restore is about.
#pragma once

#include <set>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/keys/past.h"

namespace warden::keys {

// The keys of the lock between several etcd-wardens. Without its lease, such a key would block
// their work for ever.
inline constexpr std::string_view kLockKeys = "/etcd-warden/";

struct Selection {
  std::vector<std::string> prefixes = {};  // all keys with one of these; an empty one: all keys
  std::set<std::string, std::less<>> keys = {};  // and these
  std::vector<std::string> never = {};           // but no key with one of these prefixes
  std::string type = {};  // as in kubernetes::Selector; only ResolveNames reads it

  bool Contains(std::string_view key) const;
};

// Adds a namespace of Kubernetes and all its objects, as far as the snapshot has them.
Status AddNamespace(const Past& past, const std::string& name, const std::stop_token& stop,
                    Selection& selection);

// Adds the objects that the keys of the selection name as kubectl would, or else the namespaces. A
// name that is a key of the snapshot means only this key. Returns the names that match nothing,
// for a message. kInvalidArgument: a word can be a type, and also the name of an object.
Result<std::string> ResolveNames(const Past& past, std::vector<std::string> namespaces,
                                 const std::stop_token& stop, Selection& selection);

}  // namespace warden::keys
