#include "exporter/machine/mounts.h"

#include <algorithm>
#include <system_error>

#include "exporter/base/number.h"
#include "exporter/base/text.h"
#include "exporter/datadir/data_directory.h"

namespace warden::machine {
namespace {

constexpr std::size_t kMountTableBytesMax = std::size_t{16} << 20;

// The kernel writes blanks and backslashes as three octal digits, such as \040.
std::string UnescapeMountField(std::string_view field) {
  std::string text;
  while (!field.empty()) {
    const auto code = field.front() == '\\' && field.size() >= 4
                          ? ParseNumber<int>(field.substr(1, 3), 8)
                          : std::nullopt;
    text += code ? static_cast<char>(*code) : field.front();
    field.remove_prefix(code ? 4 : 1);
  }
  return text;
}

}  // namespace

Result<std::vector<Mount>> ListMounts(Files& files) {
  WARDEN_ASSIGN_OR_RETURN(const std::string table,
                          files.ReadAll("/proc/self/mountinfo", kMountTableBytesMax));
  std::vector<Mount> mounts;
  for (const std::string_view line : Split(table, '\n')) {
    // ID PARENT DEVICE ROOT POINT OPTIONS [TAG...] - TYPE SOURCE OPTIONS
    const std::vector<std::string_view> fields = Split(line, ' ');
    const auto separator = std::ranges::find(fields, "-");
    if (separator - fields.begin() < 6 || fields.end() - separator < 2) continue;
    mounts.push_back({.id = std::string(fields[0]),
                      .root = UnescapeMountField(fields[3]),
                      .point = UnescapeMountField(fields[4]),
                      .type = std::string(separator[1])});
  }
  return mounts;
}

const Mount* FindMount(const std::vector<Mount>& mounts, const Files::Path& path) {
  std::error_code error;
  const Files::Path resolved = std::filesystem::weakly_canonical(path, error);
  const Mount* found = nullptr;
  for (const Mount& mount : mounts) {
    if (!datadir::IsWithin(error ? path : resolved, mount.point)) continue;
    // If several mounts have the same mount point, the last one hides the others.
    if (found == nullptr || mount.point.native().size() >= found->point.native().size())
      found = &mount;
  }
  return found;
}

}  // namespace warden::machine
