// Decrypts values that the API server has encrypted at rest:
// https://kubernetes.io/docs/tasks/administer-cluster/encrypt-data/
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/files.h"
#include "exporter/base/result.h"

namespace warden::kubernetes {

// Returns the plaintext prefix ("mark") of an encrypted value, such as "k8s:enc:aescbc:v1:key1:",
// or "" if it is not encrypted. A key name can contain colons, so its end is a guess; see
// EncryptionKeys::MarkOf.
std::string_view EncryptionMark(std::string_view value);
// "the key key1 of aescbc"
std::string DescribeMark(std::string_view mark);

// The keys of an EncryptionConfiguration. The default has no keys.
class EncryptionKeys {
 public:
  // Fails with kInvalidArgument and the line number. Errors never contain key material.
  static Result<EncryptionKeys> Parse(std::string_view text, const std::string& file);
  // An empty path gives the default.
  static Result<EncryptionKeys> Read(Files& files, const Files::Path& file);

  // Returns an unencrypted value unchanged. kFailedPrecondition: the key is missing or wrong.
  // kUnimplemented: the provider is not aescbc or aesgcm.
  Result<std::string> Decrypt(std::string_view key, std::string_view value) const;
  // Like Decrypt, but never fails and does not copy an unencrypted value. Returns `value` unless it
  // can be decrypted into `buffer`.
  std::string_view Open(std::string_view key, std::string_view value, std::string& buffer) const;

  // The longest configured mark that the value begins with, or else its EncryptionMark.
  std::string_view MarkOf(std::string_view value) const;
  bool is_given() const { return !file_.empty(); }
  // Whether an API server with this configuration could read the value.
  bool CanRead(std::string_view key, std::string_view value) const;
  // Whether it has every key with which an API server with the `writer` configuration encrypts.
  bool CanReadWritesOf(const EncryptionKeys& writer) const;

 private:
  struct Key {
    std::string mark;    // empty: the provider `identity`
    std::string secret;  // empty for providers other than aescbc and aesgcm

    friend bool operator==(const Key&, const Key&) = default;
  };
  struct Entry {
    std::vector<std::string> resources;
    std::vector<Key> keys;
  };
  friend class EncryptionReader;

  std::string file_;
  std::vector<Entry> entries_;
};

}  // namespace warden::kubernetes
