// The keys that a restore is about.
#pragma once

#include <set>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/keys/past.h"
#include "exporter/kubernetes/encryption.h"

namespace warden::keys {

// The keys of the lock between several etcd-wardens. Without its lease, such a key would block
// their work for ever.
inline constexpr std::string_view kLockKeys = "/etcd-warden/";

struct Selection {
  std::vector<std::string> prefixes = {};  // all keys with one of these; an empty one: all keys
  std::set<std::string, std::less<>> keys = {};  // and these
  std::vector<std::string> never = {};           // but no key with one of these prefixes
  // As in kubernetes::Selector; only ResolveNames reads them.
  std::string type = {};
  bool has_all_namespaces = false;
  std::string tenant = {};
  bool Contains(std::string_view key) const;
};

// Adds the objects of these Namespaces and definitions, as far as the snapshot has them. Events are
// left out.
Status AddContents(const Past& past, const std::set<std::string>& containers,
                   const std::stop_token& stop, Selection& selection);

struct Unmatched {
  std::string names;       // empty: each name has matched
  std::string suggestion;  // see kubernetes::NameCheck
};

// Adds the objects that the keys of the selection name as kubectl would, or else the namespaces. A
// name that is a key of the snapshot means only this key. kInvalidArgument: a word can be a type
// and also the name of an object, or the objects are those of several tenants.
Result<Unmatched> ResolveNames(const Past& past, std::vector<std::string> namespaces,
                               const kubernetes::EncryptionKeys& encryption,
                               const std::stop_token& stop, Selection& selection);

}  // namespace warden::keys
