// Decrypts with AES. Both functions return nullopt if the key is wrong or the ciphertext is
// damaged.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace warden {

bool IsAesKey(std::string_view key);

// `sealed` is 16 bytes of IV and the ciphertext, with PKCS#7 padding.
std::optional<std::string> DecryptAesCbc(std::string_view key, std::string_view sealed);
// `sealed` is 12 bytes of nonce, the ciphertext, and 16 bytes of tag.
std::optional<std::string> DecryptAesGcm(std::string_view key, std::string_view sealed,
                                         std::string_view additional_data);

}  // namespace warden
