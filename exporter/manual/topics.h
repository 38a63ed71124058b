// Topic names and their aliases. Released binaries, generated configurations and bookmarks refer to
// pages by name, so a page that is renamed or merged leaves an alias behind.
#pragma once

#include <span>
#include <string>
#include <string_view>

namespace warden::manual {

struct TopicAlias {
  std::string_view name;  // in lower case
  std::string_view topic;
  std::string_view section = {};  // the anchor of a heading; empty for the whole page
};

std::span<const TopicAlias> TopicAliases();

struct ResolvedTopic {
  std::string topic;  // in lower case; the page may not exist
  std::string_view section;
};

// Ignores case, a leading folder and the suffix ".md", and follows an alias.
ResolvedTopic ResolveTopic(std::string_view name);

}  // namespace warden::manual
