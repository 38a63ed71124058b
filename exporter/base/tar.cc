#include "exporter/base/tar.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "exporter/base/number.h"

namespace warden {
namespace {

constexpr std::size_t kTarBlockBytes = 512;
constexpr std::string_view kTarTypes = "052";  // in the order of TreeEntry::Kind
constexpr std::int64_t kTarSecondsMax = 077777777777;

// A number that is too large for octal digits, such as a directory service's user ID, is stored in
// base 256 after this byte, as in GNU tar.
constexpr char kTarBinaryMark = '\x80';

struct TarField {
  std::size_t offset;
  std::size_t size;

  void SetText(std::string& header, std::string_view text) const {
    header.replace(offset, text.size(), text);
  }

  void SetNumber(std::string& header, std::uint64_t number) const {
    const std::string octal = fmt::format("{:0{}o}", number, size - 1);
    if (octal.size() < size) return SetText(header, octal);
    header[offset] = kTarBinaryMark;
    for (std::size_t i = size - 1; i > 0; --i, number >>= 8)
      header[offset + i] = static_cast<char>(number & 0xff);
  }

  std::string Text(std::string_view header) const {
    const std::string_view field = header.substr(offset, size);
    return std::string(field.substr(0, field.find('\0')));
  }

  std::optional<std::uint64_t> Number(std::string_view header) const {
    if (header[offset] != kTarBinaryMark) return ParseNumber<std::uint64_t>(Text(header), 8);
    std::uint64_t number = 0;
    for (const char byte : header.substr(offset + 1, size - 1))
      number = number << 8 | static_cast<unsigned char>(byte);
    return number;
  }
};

constexpr TarField kTarName{0, 100};
constexpr TarField kTarMode{100, 8};
constexpr TarField kTarUser{108, 8};
constexpr TarField kTarGroup{116, 8};
constexpr TarField kTarSize{124, 12};
constexpr TarField kTarModified{136, 12};
constexpr TarField kTarChecksum{148, 8};
constexpr TarField kTarType{156, 1};
constexpr TarField kTarLink{157, 100};
constexpr TarField kTarMagic{257, 6};
constexpr TarField kTarVersion{263, 2};
constexpr TarField kTarPrefix{345, 155};

std::size_t PadToTarBlock(std::size_t size) {
  return (size + kTarBlockBytes - 1) / kTarBlockBytes * kTarBlockBytes;
}

// The checksum counts its own field as spaces.
std::uint64_t SumTarHeader(std::string header) {
  kTarChecksum.SetText(header, std::string(kTarChecksum.size, ' '));
  std::uint64_t sum = 0;
  for (const char byte : header) sum += static_cast<unsigned char>(byte);
  return sum;
}

// A long path is split at a slash, into the prefix and the name.
std::size_t TarPrefixLength(const std::string& path) {
  return path.size() <= kTarName.size ? 0 : path.find('/', path.size() - kTarName.size - 1);
}

std::string MakeTarHeader(const TreeEntry& entry) {
  std::string header(kTarBlockBytes, '\0');
  const std::size_t prefix = TarPrefixLength(entry.path);
  kTarPrefix.SetText(header, entry.path.substr(0, prefix));
  kTarName.SetText(header, entry.path.substr(prefix == 0 ? 0 : prefix + 1));
  kTarMode.SetNumber(header, entry.mode);
  kTarUser.SetNumber(header, entry.owner.user);
  kTarGroup.SetNumber(header, entry.owner.group);
  kTarSize.SetNumber(header, entry.kind == TreeEntry::Kind::kFile ? entry.content.size() : 0);
  const std::int64_t seconds = entry.modified.time_since_epoch() / Seconds(1);
  kTarModified.SetNumber(
      header, static_cast<std::uint64_t>(std::clamp<std::int64_t>(seconds, 0, kTarSecondsMax)));
  kTarType.SetText(header, kTarTypes.substr(static_cast<std::size_t>(entry.kind), 1));
  if (entry.kind == TreeEntry::Kind::kLink) kTarLink.SetText(header, entry.content);
  kTarMagic.SetText(header, "ustar");
  kTarVersion.SetText(header, "00");
  kTarChecksum.SetText(header, fmt::format("{:06o}", SumTarHeader(header)) + '\0' + ' ');
  return header;
}

// `tar` has at least one block.
std::optional<TreeEntry> TakeTarEntry(std::string_view& tar) {
  const std::string header(tar.substr(0, kTarBlockBytes));
  tar.remove_prefix(kTarBlockBytes);
  const std::size_t type = kTarTypes.find(header[kTarType.offset]);
  const auto mode = kTarMode.Number(header);
  const auto user = kTarUser.Number(header);
  const auto group = kTarGroup.Number(header);
  const auto size = kTarSize.Number(header);
  const auto modified = kTarModified.Number(header);
  if (kTarChecksum.Number(header) != SumTarHeader(header) || type == std::string_view::npos ||
      !mode || !user || !group || !size || *size > tar.size() || !modified ||
      std::cmp_greater(*modified, kTarSecondsMax)) {
    return std::nullopt;
  }

  const std::string prefix = kTarPrefix.Text(header);
  TreeEntry entry{.path = (prefix.empty() ? "" : prefix + "/") + kTarName.Text(header),
                  .kind = static_cast<TreeEntry::Kind>(type),
                  .mode = static_cast<unsigned>(*mode),
                  .owner = {static_cast<std::uint32_t>(*user), static_cast<std::uint32_t>(*group)},
                  .modified = WallTime(Seconds(*modified))};
  if (entry.kind == TreeEntry::Kind::kFile) entry.content = tar.substr(0, *size);
  if (entry.kind == TreeEntry::Kind::kLink) entry.content = kTarLink.Text(header);
  tar.remove_prefix(std::min(PadToTarBlock(*size), tar.size()));
  return entry;
}

}  // namespace

bool FitsInTar(const TreeEntry& entry) {
  return entry.kind != TreeEntry::Kind::kOther && TarPrefixLength(entry.path) <= kTarPrefix.size &&
         (entry.kind != TreeEntry::Kind::kLink || entry.content.size() <= kTarLink.size);
}

Result<std::string> WriteTar(const std::vector<TreeEntry>& entries) {
  std::string tar;
  for (const TreeEntry& entry : entries) {
    if (!FitsInTar(entry)) return Status(Code::kInternal, "path too long: " + entry.path);
    tar += MakeTarHeader(entry);
    if (entry.kind == TreeEntry::Kind::kFile) tar += entry.content;
    tar.resize(PadToTarBlock(tar.size()));
  }
  return tar.append(2 * kTarBlockBytes, '\0');
}

Result<std::vector<TreeEntry>> ReadTar(std::string_view tar) {
  std::vector<TreeEntry> entries;
  while (tar.size() >= 2 * kTarBlockBytes) {
    if (tar.find_first_not_of('\0') == std::string_view::npos) return entries;
    std::optional<TreeEntry> entry = TakeTarEntry(tar);
    if (!entry) break;
    entries.push_back(*std::move(entry));
  }
  return Status(Code::kDataLoss, "the tar archive is damaged");
}

}  // namespace warden
