#include "exporter/kubernetes/selector.h"

#include <algorithm>

#include "exporter/base/text.h"
#include "exporter/config/problems.h"
#include "exporter/kubernetes/decode.h"
#include "exporter/kubernetes/resource.h"
#include "exporter/kubernetes/schema.h"

namespace warden::kubernetes {
namespace {

bool CanNameObject(std::string_view name) {
  return !name.starts_with('/') && std::ranges::count(name, '/') <= 1;
}

bool IsBareWord(std::string_view name) {
  return name.find('/') == std::string_view::npos;
}

bool IsListOfTypes(std::string_view word) {
  return std::ranges::any_of(Split(word, ','), IsBuiltInType);
}

// A name of the selector, as kubectl reads it.
struct TypeAndName {
  std::string_view types;
  std::string_view name;  // empty: all objects of the types
};

TypeAndName SplitName(const Selector& selector, std::string_view name) {
  if (IsBareWord(name))
    return selector.type.empty() ? TypeAndName{name, ""} : TypeAndName{selector.type, name};
  const std::size_t slash = name.find('/');
  return {name.substr(0, slash), name.substr(slash + 1)};
}

bool NamesType(const Selector& selector, std::string_view types, const ObjectKey& object) {
  return std::ranges::any_of(Split(types, ','), [&](std::string_view type) {
    const auto [begin, end] = selector.aliases.equal_range(ToLower(type));
    return NamesResource(type, object) || std::any_of(begin, end, [&](const auto& alias) {
             return alias.second == object.Resource();
           });
  });
}

bool IsOfTenant(const Selector& selector, const ObjectKey& object) {
  return selector.tenant.empty() || selector.tenant == object.Tenant();
}

bool IsInNamespaces(const Selector& selector, const ObjectKey& object) {
  if (object.name_space.empty() || selector.has_all_namespaces) return true;
  if (selector.namespaces.empty()) return object.name_space == "default";
  return std::ranges::count(selector.namespaces, object.name_space) > 0;
}

bool NamesObject(const Selector& selector, std::string_view name, const ObjectKey& object) {
  if (!CanNameObject(name) || !IsOfTenant(selector, object)) return false;
  const TypeAndName parsed = SplitName(selector, name);
  const bool is_named = parsed.name.empty() ? IsBareWord(name) : parsed.name == object.name;
  return is_named && IsInNamespaces(selector, object) && NamesType(selector, parsed.types, object);
}

bool IsNear(std::string_view typed, std::string_view known) {
  return !config::NearestWord(typed, {known}).empty();
}

// Whether the name would mean the object after a small correction, or with another namespace.
bool NearlyNames(const Selector& selector, const TypeAndName& parsed, const ObjectKey& object) {
  if (!NamesType(selector, parsed.types, object)) {
    return (parsed.name.empty() || parsed.name == object.name) &&
           IsNear(parsed.types, object.plural);
  }
  return parsed.name.empty() || parsed.name == object.name ||
         (IsInNamespaces(selector, object) && IsNear(parsed.name, object.name));
}

}  // namespace

bool Selector::has_whole_namespaces() const {
  return !namespaces.empty() && std::ranges::none_of(names, CanNameObject);
}

bool Selector::HasType(std::string_view name) const {
  return !type.empty() && IsBareWord(name);
}

bool Selector::Matches(std::string_view key) const {
  const auto begins = [&](const std::string& prefix) { return key.starts_with(prefix); };
  if (empty() || std::ranges::any_of(prefixes, begins)) return true;
  if (!type.empty() && key == type) return true;
  // Fast path: an archive search tests millions of keys, and most have a different suffix.
  const auto has_other_suffix = [&](std::string_view name) {
    const std::size_t slash = name.rfind('/');
    if (slash != std::string_view::npos) return !key.ends_with(name.substr(slash));
    return !type.empty() && !key.ends_with(name);
  };
  if (std::ranges::all_of(names, has_other_suffix) && !has_whole_namespaces()) return false;
  if (names.contains(key)) return true;
  const std::optional<ObjectKey> object = ParseKey(key);
  if (!object) return false;
  if (has_whole_namespaces()) {
    return IsOfTenant(*this, *object) && std::ranges::count(namespaces, object->Scope()) > 0;
  }
  return std::ranges::any_of(
      names, [&](std::string_view name) { return NamesObject(*this, name, *object); });
}

bool Selector::needs_definitions() const {
  return std::ranges::any_of(names, [&](std::string_view name) {
    return CanNameObject(name) &&
           !std::ranges::all_of(Split(SplitName(*this, name).types, ','), IsBuiltInType);
  });
}

void Selector::Define(std::string_view key, std::string_view value,
                      const EncryptionKeys& encryption) {
  const auto object = key.find(kCrdFolder) == key.npos ? std::nullopt : ParseKey(key);
  if (!object) return;
  std::string buffer;
  const Result<Decoded> crd = Decode(encryption.Open(key, value, buffer));
  if (!crd.ok()) return;
  const ParsedJson& own = FieldAt(crd->json, "spec.names");
  std::vector<std::string> words = FindStrings(own, "shortNames");
  std::ranges::move(FindStrings(own, "categories"), std::back_inserter(words));
  words.insert(words.end(), {TextAt(own, "singular"), ToLower(TextAt(own, "kind"))});
  std::erase_if(aliases, [&](const auto& each) { return each.second == object->name; });
  for (const std::string& word : words) {
    if (!word.empty() && !IsBuiltInType(word)) aliases.emplace(word, object->name);
  }
}

Selector ReadNames(const std::vector<std::string>& words) {
  const auto is_name = [](const std::string& word) {
    return IsBareWord(word) && !IsBuiltInResource(word);
  };
  const bool has_type =
      std::ranges::count_if(words, IsBareWord) > 1 && std::ranges::any_of(words, is_name);
  Selector selector;
  for (const std::string& word : words) {
    if (has_type && selector.type.empty() && IsBareWord(word)) {
      selector.type = word;
    } else if (!has_type && IsBareWord(word) && IsListOfTypes(word)) {
      // Each type of the list must match an object.
      for (const std::string_view type : Split(word, ',')) selector.names.emplace(type);
    } else {
      selector.names.insert(word);
    }
  }
  return selector;
}

NameCheck::NameCheck(const Selector& selector) : selector_(selector), unseen_(selector.names) {
  if (!selector.has_whole_namespaces()) return;
  namespaces_.insert(selector.namespaces.begin(), selector.namespaces.end());
}

void NameCheck::See(std::string_view key) {
  if (is_done()) return;
  if (!selector_.type.empty() && key == selector_.type) is_type_a_key_ = true;
  if (const auto name = unseen_.find(key); name != unseen_.end()) {
    if (selector_.HasType(key)) only_keys_.insert(*name);
    unseen_.erase(name);
  }
  const std::optional<ObjectKey> object = ParseKey(key);
  Suggest(key, object);
  if (!object || !IsOfTenant(selector_, *object)) return;
  if (const auto scope = namespaces_.find(object->Scope()); scope != namespaces_.end()) {
    namespaces_.erase(scope);
  }
  const auto matches = [&](const std::string& name) {
    const bool is_named = NamesObject(selector_, name, *object);
    has_typed_object_ = has_typed_object_ || (is_named && selector_.HasType(name));
    return is_named;
  };
  // Names of objects do not begin with a slash, and there can be thousands of keys that do.
  const auto erase_matching = [&](auto from, auto to) {
    while (from != to) from = matches(*from) ? unseen_.erase(from) : std::next(from);
  };
  erase_matching(unseen_.begin(), unseen_.lower_bound("/"));
  erase_matching(unseen_.lower_bound("0"), unseen_.end());
  std::erase_if(only_keys_, matches);
}

void NameCheck::Suggest(std::string_view key, const std::optional<ObjectKey>& object) {
  constexpr std::size_t kNamesMax = 8;
  constexpr std::size_t kComparisonsMax = 1'000'000;
  constexpr std::size_t kNearMax = 3;
  if (unseen_.size() > kNamesMax || ++compared_ > kComparisonsMax) return;
  const auto add = [&](const std::string& name, const std::string& suggestion) {
    if (near_[name].size() < kNearMax) near_[name].insert(ToSingleLine(suggestion));
  };
  for (const std::string& name : unseen_) {
    const std::size_t folder = name.rfind('/') + 1;
    if (!CanNameObject(name) || !object) {
      const bool is_near = key.starts_with(std::string_view(name).substr(0, folder)) &&
                           IsNear(std::string_view(name).substr(folder), key.substr(folder));
      if (is_near) add(name, std::string(key));
    } else if (const TypeAndName parsed = SplitName(selector_, name);
               NearlyNames(selector_, parsed, *object)) {
      add(name, object->Resource() + (parsed.name.empty() ? "" : "/" + std::string(object->name)) +
                    (object->name_space.empty() ? "" : " -n " + std::string(object->name_space)));
    }
  }
  for (const std::string& name : namespaces_) {
    if (object && IsNear(name, object->Scope())) add(name, "-n " + std::string(object->Scope()));
  }
}

std::string NameCheck::Suggestion() const {
  std::vector<std::string> all;
  for (const auto& [name, near] : near_) {
    if (unseen_.contains(name) || namespaces_.contains(name)) {
      all.insert(all.end(), near.begin(), near.end());
    }
  }
  return all.empty() ? "" : "; the nearest names are: " + Join(all, ", ");
}

bool NameCheck::is_done() const {
  return unseen_.empty() && namespaces_.empty() && (only_keys_.empty() || is_type_a_key_);
}

std::string NameCheck::Missing() const {
  const bool are_keys = is_type_a_key_ || (!only_keys_.empty() && !has_typed_object_);
  std::vector<std::string> missing;
  if (are_keys && !is_type_a_key_) missing.push_back(selector_.type);
  for (const std::string& name : selector_.names) {
    const bool is_object = selector_.HasType(name) && !are_keys;
    if (!unseen_.contains(name) && !(is_object && only_keys_.contains(name))) continue;
    missing.push_back(is_object ? selector_.type + " " + name : name);
  }
  for (const std::string& name : namespaces_) missing.push_back("the namespace " + name);
  for (std::string& each : missing) each = ToSingleLine(each);
  // The user may have meant several types, as in `deploy svc`.
  const bool is_ambiguous = !selector_.type.empty() && !are_keys && !has_typed_object_;
  return Join(missing, ", ") +
         (is_ambiguous && !missing.empty()
              ? " (read as TYPE NAME; for several types, write a list with commas)"
              : "");
}

}  // namespace warden::kubernetes
