// Compares two texts line by line, as `diff -u` does. Pure.
#pragma once

#include <string>
#include <string_view>

namespace warden {

// Returns the hunks, without the two lines that name the files; empty if the lines are equal.
std::string UnifiedDiff(std::string_view before, std::string_view after);

}  // namespace warden
