#include "exporter/base/aes.h"

#include <openssl/evp.h>

#include <memory>

namespace warden {
namespace {

constexpr std::size_t kAesBlockBytes = 16;
constexpr std::size_t kGcmNonceBytes = 12;

struct AesInput {
  std::string_view key;
  std::string_view iv;
  std::string_view ciphertext;
  std::string tag = {};  // empty: the mode is CBC
  std::string_view additional_data = {};
};

const unsigned char* AsUnsigned(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}

std::optional<std::string> DecryptAes(AesInput input) {
  if (!IsAesKey(input.key)) return std::nullopt;
  const bool is_gcm = !input.tag.empty();
  const std::string name =
      "aes-" + std::to_string(8 * input.key.size()) + (is_gcm ? "-gcm" : "-cbc");
  const std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> context(
      EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free);
  std::string plaintext(input.ciphertext.size() + kAesBlockBytes, '\0');
  auto* const out = reinterpret_cast<unsigned char*>(plaintext.data());
  int written = 0;
  int last = 0;
  const auto add = [&](unsigned char* to, std::string_view bytes) {
    return EVP_DecryptUpdate(context.get(), to, &written, AsUnsigned(bytes),
                             static_cast<int>(bytes.size())) == 1;
  };
  const auto authenticate = [&] {
    return add(nullptr, input.additional_data) &&
           EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_GCM_SET_TAG,
                               static_cast<int>(input.tag.size()), input.tag.data()) == 1;
  };
  const bool is_done =
      context != nullptr &&
      EVP_DecryptInit_ex(context.get(), EVP_get_cipherbyname(name.c_str()), nullptr,
                         AsUnsigned(input.key), AsUnsigned(input.iv)) == 1 &&
      (!is_gcm || authenticate()) && add(out, input.ciphertext) &&
      EVP_DecryptFinal_ex(context.get(), out + written, &last) == 1;
  if (!is_done) return std::nullopt;
  plaintext.resize(static_cast<std::size_t>(written) + static_cast<std::size_t>(last));
  return plaintext;
}

}  // namespace

bool IsAesKey(std::string_view key) {
  return key.size() == 16 || key.size() == 24 || key.size() == 32;
}

std::optional<std::string> DecryptAesCbc(std::string_view key, std::string_view sealed) {
  if (sealed.size() <= kAesBlockBytes) return std::nullopt;
  return DecryptAes({key, sealed.substr(0, kAesBlockBytes), sealed.substr(kAesBlockBytes)});
}

std::optional<std::string> DecryptAesGcm(std::string_view key, std::string_view sealed,
                                         std::string_view additional_data) {
  if (sealed.size() <= kGcmNonceBytes + kAesBlockBytes) return std::nullopt;
  const std::size_t tag = sealed.size() - kAesBlockBytes;
  return DecryptAes({key, sealed.substr(0, kGcmNonceBytes),
                     sealed.substr(kGcmNonceBytes, tag - kGcmNonceBytes),
                     std::string(sealed.substr(tag)), additional_data});
}

}  // namespace warden
