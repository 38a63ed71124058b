// Questions that users ask in other words than the manual's, with the section that answers each.
// The search ranks a section by these words too. They are not shown anywhere.
#pragma once

#include <span>
#include <string_view>

namespace warden::manual {

struct SearchHint {
  std::string_view question;
  std::string_view link;  // "TOPIC" or "TOPIC#ANCHOR"
};

std::span<const SearchHint> SearchHints();

}  // namespace warden::manual
