// How the search and its excerpts compare words. Implemented in search.cc. Pure.
#pragma once

#include <string>
#include <string_view>

namespace warden::manual {

// Returns the stems with a blank on both sides of each, so that find() matches whole words and
// phrases regardless of case and punctuation.
std::string ToTerms(std::string_view text);

}  // namespace warden::manual
