// Digests by HMAC-SHA256 with the keys of a file. Without a key, no matching digest can be made.
#pragma once

#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/result.h"

namespace warden {

// For age, a line with this label is a comment.
inline constexpr std::string_view kKeyLabel = "# manifest key:";

class DigestKeys {
 public:
  // Contains no keys: no digest matches.
  DigestKeys() = default;
  // Reads one key from each line, without white space around it; a key has at least 16 characters.
  // The first key makes digests, every key can match, so keys can be replaced. An empty path gives
  // no keys. An error names the file and never contains a key. If lines begin with kKeyLabel, as in
  // the key file of `init`, only these lines have keys.
  // A line that starts with '#' is a comment and never makes digests. Earlier versions signed with
  // comments, so one that is long enough still matches, like a retired key.
  static Result<DigestKeys> Read(const std::filesystem::path& file);

  // Only the key that makes digests.
  DigestKeys First() const;
  friend bool operator==(const DigestKeys&, const DigestKeys&) = default;

  bool empty() const { return keys_.empty(); }
  const std::vector<std::string>& keys() const { return keys_; }
  // The warning, with its remedy, if a comment can match; otherwise empty.
  const std::string& warning() const { return warning_; }
  // Returns the digest in hex. Needs a key.
  std::string Make(std::string_view text) const;
  bool Match(std::string_view text, std::string_view digest) const;

 private:
  std::vector<std::string> keys_;  // comments come last
  std::string warning_;
};

// 32 random bytes as hex digits, for keys and tokens.
Result<std::string> MakeRandomKey();

}  // namespace warden
