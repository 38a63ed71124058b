// What a page of metrics says.
#pragma once

#include <string>

namespace warden::app {

// `line` is without the prefix of all names.
inline bool HasLine(const std::string& page, const std::string& line) {
  return page.find("\netcdwarden_" + line + "\n") != std::string::npos;
}

}  // namespace warden::app
