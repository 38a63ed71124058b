// Selects keys literally, by prefix, by namespace, or by kubectl-style object names.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/kubernetes/encryption.h"
#include "exporter/kubernetes/resource.h"

namespace warden::kubernetes {

struct Selector {
  // Each name is a key, or else TYPE/NAME or a TYPE alone. A TYPE can be a list with commas.
  std::set<std::string, std::less<>> names = {};
  std::vector<std::string> prefixes = {};
  // Objects are looked for in these namespaces, or else in "default". If no name can be that of
  // an object, the namespaces are selected with all their objects.
  std::vector<std::string> namespaces = {};

  // The TYPE of `TYPE NAME...`: the names without a slash are objects of this type. All these
  // words can also be keys.
  std::string type = {};
  bool has_all_namespaces = false;
  std::string tenant = {};  // objects are looked for only below this root; empty: below all
  // Maps the short names, kinds and categories of stored CRDs to their resources.
  std::multimap<std::string, std::string, std::less<>> aliases = {};

  bool empty() const { return names.empty() && prefixes.empty() && namespaces.empty(); }
  bool has_whole_namespaces() const;
  // An empty selector matches every key.
  bool Matches(std::string_view key) const;
  // Whether the name is a NAME of `TYPE NAME...`.
  bool HasType(std::string_view name) const;

  // Whether a type could be an alias, in which case the stored CRDs must be passed to Define.
  bool needs_definitions() const;
  // If the key belongs to a CRD, learns the aliases from its value.
  void Define(std::string_view key, std::string_view value, const EncryptionKeys& encryption);
};

// Reads the arguments of a command into `names` and `type`. Several words without a slash are
// `TYPE NAME...`, unless all are plurals of built-in types, as in `secrets configmaps`.
Selector ReadNames(const std::vector<std::string>& words);

// Finds the names and the whole namespaces of a selector that match none of the keys that it sees.
class NameCheck {
 public:
  // The selector outlives the check.
  explicit NameCheck(const Selector& selector);

  void See(std::string_view key);
  // Whether the result is final, so that no more keys are needed.
  bool is_done() const;
  // Lists the names that matched no key, for an error message. Empty if all matched.
  std::string Missing() const;
  // "; the nearest names are: secrets/db -n shop", or empty.
  std::string Suggestion() const;

 private:
  void Suggest(std::string_view key, const std::optional<ObjectKey>& object);

  const Selector& selector_;
  std::set<std::string, std::less<>> unseen_;          // names that have matched nothing
  std::set<std::string, std::less<>> only_keys_;       // NAMEs that are keys, and not objects
  std::set<std::string, std::less<>> namespaces_;      // namespaces that have matched nothing
  std::map<std::string, std::set<std::string>> near_;  // the suggestions for each name
  std::size_t compared_ = 0;
  bool is_type_a_key_ = false;
  bool has_typed_object_ = false;
};

}  // namespace warden::kubernetes
