// Values that the API server has encrypted at rest:
// https://kubernetes.io/docs/tasks/administer-cluster/encrypt-data/
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/files.h"
#include "exporter/base/result.h"

namespace warden::kubernetes {

// The clear text before an encrypted value, such as "k8s:enc:aescbc:v1:key1:". Empty: the value is
// not encrypted. A name can have colons, so its end is a good guess; see EncryptionKeys::MarkOf.
std::string_view EncryptionMark(std::string_view value);
// "the key key1 of aescbc"
std::string DescribeMark(std::string_view mark);

// The keys of an EncryptionConfiguration. The default has no keys.
class EncryptionKeys {
 public:
  // kInvalidArgument names the line. No error has a part of a key.
  static Result<EncryptionKeys> Parse(std::string_view text, const std::string& file);
  // An empty path gives the default.
  static Result<EncryptionKeys> Read(Files& files, const Files::Path& file);

  // Returns a value that is not encrypted as it is. kFailedPrecondition: the key is missing or
  // wrong. kUnimplemented: the provider is not aescbc or aesgcm.
  Result<std::string> Decrypt(std::string_view key, std::string_view value) const;
  // The same without a copy of a clear value, and without errors: returns `value` unless it can be
  // decrypted into `buffer`.
  std::string_view Open(std::string_view key, std::string_view value, std::string& buffer) const;

  // The longest configured mark that the value begins with, or else its EncryptionMark.
  std::string_view MarkOf(std::string_view value) const;
  bool is_given() const { return !file_.empty(); }
  // Whether an API server with this configuration reads the value.
  bool CanRead(std::string_view key, std::string_view value) const;

 private:
  struct Key {
    std::string mark;    // empty: the provider `identity`
    std::string secret;  // empty for other providers than aescbc and aesgcm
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
