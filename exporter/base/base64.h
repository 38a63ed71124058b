// Bytes as text that JSON can carry.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace warden {

// RFC 4648, with padding.
std::string FormatBase64(std::string_view bytes);
std::optional<std::string> ParseBase64(std::string_view text);

}  // namespace warden
