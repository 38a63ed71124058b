#include "exporter/base/key_text.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_replace.h>

#include <algorithm>
#include <optional>

#include "exporter/base/text.h"
#include "exporter/base/text_file.h"

namespace warden {
namespace {

constexpr std::string_view kKeyHexDigits = "0123456789abcdef";
constexpr std::size_t kGeneratedKeyDigits = 64;
constexpr std::string_view kBech32Digits = "QPZRY9X8GF2TVDW0S3JN54KHCE6MUA7L";
constexpr std::size_t kIdentityDigits = 58;

std::string WithoutWhitespace(std::string_view text) {
  std::string dense(text);
  std::erase_if(dense, absl::ascii_isspace);
  return dense;
}

// Removes `phrase` from the start of `text`, ignoring whitespace in both.
bool TakePhrase(std::string_view& text, std::string_view phrase) {
  if (!text.starts_with(phrase.front())) return false;
  std::string_view rest = text;
  for (const char wanted : WithoutWhitespace(phrase)) {
    while (!rest.empty() && absl::ascii_isspace(rest.front())) rest.remove_prefix(1);
    if (!rest.starts_with(wanted)) return false;
    rest.remove_prefix(1);
  }
  text = rest;
  return true;
}

// Removes up to `count` digits from the start of `text`, ignoring whitespace.
std::string TakeKeyDigits(std::string_view& text, std::string_view alphabet, std::size_t count) {
  std::string digits;
  for (; !text.empty() && digits.size() < count; text.remove_prefix(1)) {
    if (absl::ascii_isspace(text.front())) continue;
    if (alphabet.find(text.front()) == std::string_view::npos) break;
    digits += text.front();
  }
  return digits;
}

std::string_view TakeKeyLine(std::string_view& text) {
  const std::size_t at = text.find('\n');
  const std::string_view taken = at == std::string_view::npos ? text : text.substr(0, at + 1);
  text.remove_prefix(taken.size());
  return taken;
}

std::optional<std::string> TakeGeneratedKey(std::string_view& text) {
  std::string_view rest = text;
  std::string key = TakeKeyDigits(rest, kKeyHexDigits, kGeneratedKeyDigits);
  const bool ends_here = rest.empty() || absl::ascii_isspace(rest.front());
  if (key.size() < kGeneratedKeyDigits || !ends_here) return std::nullopt;
  text = rest;
  return key;
}

std::optional<std::string> TakeIdentity(std::string_view& text) {
  for (const char* prefix : {"AGE-SECRET-KEY-1", "AGE-SECRET-KEY-PQ-1"}) {
    if (TakePhrase(text, prefix))
      return prefix + TakeKeyDigits(text, kBech32Digits, kIdentityDigits);
  }
  return std::nullopt;
}

bool IsKeyComment(std::string_view text) {
  constexpr std::string_view kUtf8Bom = "\xEF\xBB\xBF";
  if (text.starts_with(kUtf8Bom)) text.remove_prefix(kUtf8Bom.size());
  return Trim(text).starts_with('#');
}

// Moves the identities and storage settings to `parsed`, and starts a line at each label.
std::string SeparateKeyParts(std::string_view text, KeyText& parsed) {
  const std::string storage_start = std::string(kStorageLabel) + "{";
  std::string lines;
  const auto current_line = [&] {
    return Trim(std::string_view(lines).substr(lines.rfind('\n') + 1));
  };
  while (!text.empty()) {
    if (const auto identity = TakeIdentity(text)) {
      if (current_line() != "#") parsed.age_identities.push_back(*identity);
      lines += '\n';
    } else if (TakePhrase(text, storage_start)) {
      const std::string_view json = text.substr(0, text.find('}'));
      parsed.storage = "{" + WithoutWhitespace(json) + "}";
      // Without the closing brace, the keys that follow must still be found.
      if (json.size() < text.size()) text.remove_prefix(json.size() + 1);
      lines += '\n';
    } else if (TakePhrase(text, kKeyLabel)) {
      // A label is commented out unless it was joined to a sentence or to another key.
      const std::string_view before = current_line();
      if (!IsKeyComment(before) || before.ends_with('.') || before.starts_with(kKeyLabel))
        lines += '\n';
      lines += kKeyLabel;
    } else {
      lines += text.front();
      text.remove_prefix(1);
    }
  }
  return lines;
}

// Puts each generated key on one line.
std::string UnwrapKeys(std::string_view text, bool is_from_init) {
  std::string lines;
  while (!(text = Trim(text)).empty()) {
    if (TakePhrase(text, kKeyLabel)) lines += kKeyLabel;
    // In a handwritten file, this is more likely a 128-bit key than half of a wrapped one.
    const bool is_short_key =
        !is_from_init && Trim(text.substr(0, text.find('\n'))).size() == kGeneratedKeyDigits / 2;
    const std::optional<std::string> key = is_short_key ? std::nullopt : TakeGeneratedKey(text);
    if (!key) {
      const std::string_view line = TakeKeyLine(text);
      if (!line.starts_with("age1"))
        lines += line;  // age-keygen's comment wraps before the public key
      continue;
    }
    lines += *key + "\n";
    // More keys may have been joined to this line. A note there must not become a key.
    std::string_view rest = TakeKeyLine(text);
    while (const auto joined = TakeGeneratedKey(rest)) lines += *joined + "\n";
  }
  return lines;
}

// Takes each line literally. If any line has a label, the lines without one are skipped.
KeyText ParseKeyLines(std::string_view text) {
  KeyText lines{.has_labels = text.find(kKeyLabel) != std::string_view::npos};
  for (const std::string_view line : Split(text, '\n')) {
    const std::size_t label = line.find(kKeyLabel);
    if (lines.has_labels && label == std::string_view::npos) continue;
    const std::string_view key = Trim(line.substr(lines.has_labels ? label + kKeyLabel.size() : 0));
    if (key.empty()) continue;
    // A label can be commented out, and `init` copies the comments of manifest.key after labels.
    const bool is_comment =
        IsKeyComment(key) || (lines.has_labels && IsKeyComment(line.substr(0, label)));
    if (!is_comment) {
      lines.manifest_keys.emplace_back(key);
    } else if (key.size() >= kKeyBytesMin) {
      lines.signing_comments.emplace_back(key);
    }
  }
  // A generated password can start with '#'. If one word is all there is, that word is the key.
  if (lines.manifest_keys.empty() && lines.signing_comments.size() == 1 &&
      lines.signing_comments.front().find_first_of(" \t") == std::string::npos) {
    lines.manifest_keys.swap(lines.signing_comments);
  }
  return lines;
}

// Next to labeled keys, a bare line could be part of a wrapped comment, which anyone can guess.
bool LooksRandom(std::string_view line) {
  const bool is_hex = line.find_first_not_of(kKeyHexDigits) == std::string_view::npos;
  const bool is_base64 = line.ends_with('=') && HasOnly(line, "+/=");
  return line.size() >= kGeneratedKeyDigits / 2 && (is_hex || is_base64);
}

void AddKeyOnce(std::string_view key, std::vector<std::string>& keys) {
  if (std::ranges::count(keys, key) == 0) keys.emplace_back(key);
}

// Earlier versions signed with literal lines, including any byte-order mark or binary data.
void AddLiteralKeys(std::string_view bytes, KeyText& parsed) {
  const KeyText literal = ParseKeyLines(bytes);
  if (literal.manifest_keys.empty() || literal.HasShortKey()) return;
  // Manifest keys are handed to the daemon, so they must not contain any part of an identity.
  if (!literal.has_labels && !parsed.age_identities.empty()) return;
  if (literal.has_labels != parsed.has_labels) return;
  if (parsed.HasShortKey()) parsed.manifest_keys.clear();
  for (const std::string& key : literal.manifest_keys) {
    if (key.find("AGE-") == std::string::npos || parsed.age_identities.empty())
      AddKeyOnce(key, parsed.manifest_keys);
  }
  if (literal.has_labels) return;
  for (const std::string& comment : literal.signing_comments)
    AddKeyOnce(comment, parsed.signing_comments);
}

std::string FindClusterName(std::string_view text) {
  const std::string dense = WithoutWhitespace(text);
  std::string_view rest = dense;
  if (!TakePhrase(rest, kBeforeCluster)) return "";
  const std::size_t end = rest.find(WithoutWhitespace(kAfterCluster));
  return end == std::string_view::npos ? "" : std::string(rest.substr(0, end));
}

}  // namespace

bool KeyText::HasShortKey() const {
  return std::ranges::any_of(manifest_keys,
                             [](const std::string& key) { return key.size() < kKeyBytesMin; });
}

KeyText ParseKeyText(std::string_view bytes) {
  const auto plain = ToPlainText(bytes).IgnoreError("a binary key is read literally");
  if (!plain) return ParseKeyLines(bytes);
  const std::string text = absl::StrReplaceAll(*plain, {{"\xC2\xA0", " "}});  // no-break space

  KeyText parsed{.cluster = FindClusterName(text)};
  const bool is_from_init = !parsed.cluster.empty();
  const std::string lines = UnwrapKeys(SeparateKeyParts(text, parsed), is_from_init);
  const KeyText keys = ParseKeyLines(lines);
  parsed.has_labels = keys.has_labels || is_from_init;
  // If a file from `init` has lost its labels, its wrapped comments must not pass for keys.
  if (keys.has_labels == parsed.has_labels) {
    parsed.manifest_keys = keys.manifest_keys;
    parsed.signing_comments = keys.signing_comments;
  }
  for (const std::string_view line : Split(lines, '\n')) {
    if (LooksRandom(Trim(line))) AddKeyOnce(Trim(line), parsed.manifest_keys);
  }
  // `init` writes only clean lines, so a literal reading would merely add wrapped fragments.
  if (!is_from_init) AddLiteralKeys(bytes, parsed);
  return parsed;
}

}  // namespace warden
