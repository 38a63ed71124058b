#include "exporter/snapshot/form.h"

#include <algorithm>
#include <optional>
#include <span>
#include <utility>

#include "exporter/base/shell_word.h"
#include "exporter/base/text.h"

namespace warden::snapshot {
namespace {

using std::string_view_literals::operator""sv;

// As much as a server writes of an error, and as a shell writes before it runs a command.
constexpr std::size_t kIntroBytes = 64UL << 10;
// Where line feeds are looked for: every database has some in its first megabytes.
constexpr std::uint64_t kLineFeedBytes = 16ULL << 20;
constexpr std::size_t kLineFeedsMin = 4;
constexpr std::string_view kMendLines = R"(perl -pe 's/\r\n/\n/')"sv;

// The page header of the first meta page, up to its flags, and bbolt's magic number behind it.
constexpr std::string_view kPageIntro = "\0\0\0\0\0\0\0\0\4\0"sv;
constexpr std::string_view kDatabaseMagic = "\xed\xda\x0c\xed"sv;
constexpr std::size_t kMagicOffset = 16;

using Kind = Explanation::Kind;

struct Sign {
  Kind kind;
  std::size_t offset;
  std::string_view bytes;
  std::string_view what;
  // What to do; % is the file.
  std::string_view remedy;
};

constexpr std::string_view kIsLost =
    "the original file cannot be recovered: take the snapshot again, and do not let any program "
    "convert it as text";

// The longer ones first where one begins as the other.
constexpr Sign kSigns[] = {
    // The zip files of K3s and RKE2 have only the snapshot, but RKE adds its cluster state.
    {Kind::kArchive, 0, "PK\3\4"sv, "a zip archive",
     "unpack it with `unzip -p % -x '*.rkestate' >snapshot.db`"},
    {Kind::kArchive, 257, "ustar"sv, "a tar archive", "unpack it with `tar -xf %`"},
    {Kind::kArchive, 0,
     "\xfd"
     "7zXZ"sv,
     "compressed with xz", "unpack it with `xz -dc % >snapshot.db`"},
    {Kind::kArchive, 0, "BZh"sv, "compressed with bzip2",
     "unpack it with `bzip2 -dc % >snapshot.db`"},
    {Kind::kArchive, 0, "\x04\x22\x4d\x18"sv, "compressed with lz4",
     "unpack it with `lz4 -dc % >snapshot.db`"},
    {Kind::kArchive, 0, "\x02\x21\x4c\x18"sv, "compressed with lz4",
     "unpack it with `lz4 -dc % >snapshot.db`"},
    {Kind::kArchive, 0, "7z\xbc\xaf\x27\x1c"sv, "a 7z archive",
     "unpack it with `7z x -so % >snapshot.db`"},
    {Kind::kArchive, 0, "\x1f\x8b"sv, "compressed with gzip",
     "unpack it with `gzip -dc % >snapshot.db`"},
    {Kind::kArchive, 0, "\x28\xb5\x2f\xfd"sv, "compressed with zstd",
     "unpack it with `zstd -dc % >snapshot.db`"},
    {Kind::kArchive, 0, "age-encryption.org/"sv, "encrypted with age",
     "open it with `age -d -i KEY-FILE % >snapshot.db`"},
    {Kind::kArchive, 0, "-----BEGIN AGE"sv, "encrypted with age",
     "open it with `age -d -i KEY-FILE % >snapshot.db`"},
    {Kind::kArchive, 0, "LZIP"sv, "compressed with lzip",
     "unpack it with `lzip -dc % >snapshot.db`"},
    {Kind::kArchive, 0, "\x89LZO"sv, "compressed with lzop",
     "unpack it with `lzop -dc % >snapshot.db`"},
    {Kind::kArchive, 0, "\x1f\x9d"sv, "compressed with compress",
     "unpack it with `gzip -dc <% >snapshot.db`"},
    {Kind::kArchive, 0, "\xff\x06\0\0sNaPpY"sv, "compressed with snappy",
     "unpack it with `snzip -dc % >snapshot.db`"},
    {Kind::kArchive, 0, "Rar!\x1a\x07"sv, "a rar archive",
     "unpack it with `unrar p -inul % >snapshot.db`"},
    {Kind::kArchive, 0, "-----BEGIN PGP MESSAGE"sv, "encrypted with gpg",
     "open it with `gpg --decrypt % >snapshot.db`"},
    {Kind::kArchive, 0, "Salted__"sv, "encrypted with openssl",
     "open it with `openssl enc -d -in % -out snapshot.db` and the options that it was made with"},
    {Kind::kDamaged, 0, "AAAAAAAAAAAEAAAA"sv, "a database in base64",
     "decode it with `base64 -d % >snapshot.db`"},
    {Kind::kForeign, 0, "version https://git-lfs"sv, "a Git LFS pointer, not the file itself",
     "fetch the file itself with `git lfs pull`"},
    {Kind::kDamaged, 0, "\xff\xfe"sv,
     "UTF-16 text: PowerShell converts the output of a command when > writes it to a file",
     kIsLost},
    {Kind::kDamaged, kMagicOffset, "\xc3\xad\xc3\x9a\x0c"sv,
     "a database that was converted to UTF-8",
     "repair it with `iconv -f utf-8 -t latin1 % >snapshot.db`"},
    {Kind::kDamaged, kMagicOffset, "\xef\xbf\xbd"sv, "a database that was converted to UTF-8",
     kIsLost},
};

std::string WithName(std::string_view remedy, const std::string& name) {
  std::string text;
  for (const char c : remedy) text += c == '%' ? ShellWord(name) : std::string(1, c);
  return text;
}

// A packet with a session key, of the old format or the new one.
bool IsOpenPgp(std::string_view head) {
  if (head.size() < 4) return false;
  const auto at = [&](std::size_t i) { return static_cast<unsigned char>(head[i]); };
  const bool is_public_key = (at(0) == 0x84 && at(2) == 3) || (at(0) == 0x85 && at(3) == 3) ||
                             (at(0) == 0xc1 && (at(2) == 3 || at(3) == 3));
  const bool is_passphrase = (at(0) == 0x8c || at(0) == 0xc3) && (at(2) == 4 || at(2) == 5);
  return is_public_key || is_passphrase;
}

bool IsText(std::string_view bytes) {
  return !bytes.empty() && std::ranges::none_of(bytes, [](char c) {
    const auto byte = static_cast<unsigned char>(c);
    return byte < ' ' && c != '\n' && c != '\r' && c != '\t' && c != '\x1b';
  });
}

// The first line that says something, in quotes; empty where it may be anything.
std::string Message(std::string_view text) {
  for (const std::string_view line : Split(text, '\n')) {
    const std::string lower = ToLower(line);
    const auto says = [&](std::string_view word) { return lower.find(word) != lower.npos; };
    if (says("error") || says("denied") || says("not found") || says("refused") ||
        says("timeout") || says("deadline") || says("defaulted container") || says("unable")) {
      return " (\"" + ToSingleLine(Trim(line), 120) + "\")";
    }
  }
  return "";
}

// The text between <name> and </name>.
std::string Element(std::string_view text, const std::string& name) {
  const std::string lower = ToLower(text);
  const std::size_t open = lower.find("<" + name + ">");
  if (open == lower.npos) return "";
  const std::size_t begin = open + name.size() + 2;
  const std::size_t end = lower.find("</" + name + ">", begin);
  if (end == lower.npos) return "";
  return " (\"" + ToSingleLine(Trim(text.substr(begin, end - begin)), 120) + "\")";
}

Explanation ForeignFile(std::string text, std::string remedy = "") {
  return {Explanation::Kind::kForeign, std::move(text), std::move(remedy)};
}

// The answer of a server or a shell that was saved instead of a snapshot.
Explanation ExplainText(std::string_view text) {
  constexpr std::string_view kFetchAgain =
      " instead of a snapshot: the server returned this when the file was downloaded; download it "
      "again with the right address and credentials";
  const std::string start = ToLower(Trim(text).substr(0, 64));
  const auto begins = [&](std::string_view intro) { return start.starts_with(intro); };
  if (begins("<!doctype html") || begins("<html")) {
    return ForeignFile("a web page" + Element(text, "title") + std::string(kFetchAgain));
  }
  if (begins("<?xml") || begins("<error")) {
    return ForeignFile("an XML document" + Element(text, "code") + std::string(kFetchAgain));
  }
  if (begins("{") && text.substr(0, 64).find("\"schema\":") != std::string_view::npos) {
    return ForeignFile(
        "an etcd-warden JSON document, such as a plan or a backup manifest, instead of a snapshot: "
        "specify the snapshot file; only `restore run` and `restore check` take a plan, with "
        "--plan FILE");
  }
  if (begins("{") || begins("[")) return ForeignFile("a JSON document" + std::string(kFetchAgain));
  return ForeignFile("text" + Message(text) + " instead of a snapshot: the snapshot command failed",
                     "take it again");
}

// Whether each line feed has got a carriage return, which no database has by itself.
Result<bool> HasTerminalLines(const ReadableFile& file, std::uint64_t offset) {
  std::string part(kIntroBytes, '\0');
  std::size_t line_feeds = 0;
  char before = '\0';
  for (const std::uint64_t end = offset + kLineFeedBytes; offset < end;) {
    WARDEN_ASSIGN_OR_RETURN(const std::size_t count,
                            file.ReadAt(offset, std::as_writable_bytes(std::span(part))));
    if (count == 0) break;
    for (const char c : std::string_view(part).substr(0, count)) {
      if (c == '\n' && before != '\r') return false;
      if (c == '\n') ++line_feeds;
      before = c;
    }
    offset += count;
  }
  return line_feeds >= kLineFeedsMin;
}

// Where the database begins: behind text that a shell or kubectl has written first.
std::optional<std::size_t> FindDatabase(std::string_view head) {
  const std::size_t magic = head.find(kDatabaseMagic);
  if (magic == head.npos || magic < kMagicOffset) return std::nullopt;
  const std::size_t begin = magic - kMagicOffset;
  if (!head.substr(begin).starts_with(kPageIntro)) return std::nullopt;
  if (begin > 0 && !IsText(head.substr(0, begin))) return std::nullopt;
  return begin;
}

// A terminal between the command that wrote the snapshot and the file.
Result<Explanation> ExplainTerminal(const ReadableFile& file, std::string_view head,
                                    std::size_t begin, const std::string& name) {
  WARDEN_ASSIGN_OR_RETURN(const bool has_lines, HasTerminalLines(file, begin));
  if (begin == 0 && !has_lines) return Explanation();
  const std::string skip = "tail -c +" + std::to_string(begin + 1) + " " + ShellWord(name);
  std::string what;
  std::string mend;
  if (begin > 0) {
    what = "there is text before the database" + Message(head.substr(0, begin));
    mend = has_lines ? skip + " | " + std::string(kMendLines) : skip;
  }
  if (has_lines) {
    what += std::string(what.empty() ? "" : ", and ") + "every line feed was changed to CR LF";
    if (mend.empty()) mend = std::string(kMendLines) + " " + ShellWord(name);
  }
  return Explanation{.kind = Kind::kDamaged,
                     .text = "damaged by a terminal, as with `kubectl exec -t`: " + what,
                     .remedy = "take the snapshot again without -t, or repair it with `" + mend +
                               " >snapshot.db` and verify the result"};
}

}  // namespace

Packing PackingOf(std::string_view head) {
  if (head.starts_with("\x1f\x8b\x08"sv)) return Packing::kGzip;
  // zlib's header, as Gardener's backups have it.
  if (head.size() > 1 && head[0] == '\x78' && "\x01\x5e\x9c\xda"sv.find(head[1]) != head.npos) {
    return Packing::kGzip;
  }
  if (head.starts_with("\x28\xb5\x2f\xfd"sv)) return Packing::kZstd;
  // A skippable frame, with which parallel compressors begin.
  if (head.size() > 3 && (head[0] & 0xf0) == 0x50 && head.substr(1).starts_with("\x2a\x4d\x18"sv)) {
    return Packing::kZstd;
  }
  const bool is_age =
      head.starts_with("age-encryption.org/") || head.starts_with("-----BEGIN AGE ENCRYPTED");
  return is_age ? Packing::kAge : Packing::kNone;
}

std::string_view PackingName(Packing packing) {
  switch (packing) {
    case Packing::kNone:
      break;
    case Packing::kGzip:
      return "gzip";
    case Packing::kZstd:
      return "zstd";
    case Packing::kAge:
      return "age";
  }
  return "none";
}

bool BeginsAsDatabase(std::string_view head) {
  return head.size() >= kDatabaseIntroBytes &&
         head.substr(kMagicOffset).starts_with(kDatabaseMagic);
}

Result<Explanation> ExplainFile(const ReadableFile& file, std::uint64_t size_bytes,
                                const std::string& name) {
  std::string head(std::min<std::uint64_t>(kIntroBytes, size_bytes), '\0');
  WARDEN_ASSIGN_OR_RETURN(const std::size_t count,
                          file.ReadAt(0, std::as_writable_bytes(std::span(head))));
  head.resize(count);
  if (const auto begin = FindDatabase(head)) return ExplainTerminal(file, head, *begin, name);
  for (const Sign& sign : kSigns) {
    if (head.size() <= sign.offset) continue;
    if (head.compare(sign.offset, sign.bytes.size(), sign.bytes) != 0) continue;
    return Explanation{.kind = sign.kind,
                       .text = std::string(sign.what) + ": " + WithName(sign.remedy, name)};
  }
  if (IsOpenPgp(head)) {
    return Explanation{.kind = Kind::kArchive,
                       .text = "encrypted with gpg: open it with `gpg --decrypt " +
                               ShellWord(name) + " >snapshot.db`"};
  }
  if (head.empty()) {
    return ForeignFile("empty: the snapshot command failed", "take it again");
  }
  if (IsText(head)) return ExplainText(head);
  if (std::ranges::all_of(head, [](char c) { return c == '\0'; })) {
    return ForeignFile(
        "filled with zeros at its beginning: the file was not written completely, or the disk has "
        "lost its data",
        "use another copy");
  }
  return Explanation();
}

}  // namespace warden::snapshot
