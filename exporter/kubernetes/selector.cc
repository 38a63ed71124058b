#include "exporter/kubernetes/selector.h"

#include <algorithm>

#include "exporter/base/text.h"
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

bool NamesObject(const Selector& selector, std::string_view name, const ObjectKey& object) {
  if (!CanNameObject(name)) return false;
  const std::vector<std::string>& namespaces = selector.namespaces;
  const bool is_in_namespace = namespaces.empty()
                                   ? object.name_space == "default"
                                   : std::ranges::count(namespaces, object.name_space) > 0;
  if (IsBareWord(name) && selector.type.empty()) {
    return is_in_namespace && !namespaces.empty() && NamesResource(name, object);
  }
  const std::size_t slash = name.find('/');
  const std::string_view type =
      IsBareWord(name) ? std::string_view(selector.type) : name.substr(0, slash);
  const std::string_view own = IsBareWord(name) ? name : name.substr(slash + 1);
  return own == object.name && (is_in_namespace || object.name_space.empty()) &&
         NamesResource(type, object);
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
  // A search of the archive asks for millions of keys, and most have another name.
  const auto ends_otherwise = [&](std::string_view name) {
    const std::size_t slash = name.rfind('/');
    if (slash != std::string_view::npos) return !key.ends_with(name.substr(slash));
    return !type.empty() && !key.ends_with(name);
  };
  if (std::ranges::all_of(names, ends_otherwise) && !has_whole_namespaces()) return false;
  if (names.contains(key)) return true;
  const std::optional<ObjectKey> object = ParseKey(key);
  if (!object) return false;
  if (has_whole_namespaces()) return std::ranges::count(namespaces, object->Scope()) > 0;
  return std::ranges::any_of(
      names, [&](std::string_view name) { return NamesObject(*this, name, *object); });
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
  if (!object) return;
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
  const bool is_in_doubt = !selector_.type.empty() && !are_keys && !has_typed_object_;
  return Join(missing, ", ") +
         (is_in_doubt && !missing.empty()
              ? " (read as TYPE NAME; for several types, write the plurals of built-in types, or "
                "name one type at a time)"
              : "");
}

}  // namespace warden::kubernetes
