#include "exporter/upkeep/disk_room.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/datadir/wal.h"
#include "exporter/etcd/membership.h"
#include "exporter/machine/preflight.h"
#include "exporter/upkeep/guard.h"

namespace warden::upkeep {
namespace {

constexpr std::uint64_t kSpareBytes = std::uint64_t{8} << 20;

using Needs = std::vector<std::pair<Files::Path, std::uint64_t>>;

// Directories on the same disk share its space.
Finding CheckNeeds(Files& files, const Needs& needs) {
  std::map<std::uint64_t, std::pair<Files::Path, std::uint64_t>> by_disk;
  Finding finding{.severity = Severity::kNotChecked, .subject = machine::kSpaceCheck};
  for (const auto& [directory, bytes] : needs) {
    const Result<std::uint64_t> disk = files.Device(machine::NearestDirectory(files, directory));
    if (!disk.ok()) {
      finding.found = disk.error().message();
      return finding;
    }
    by_disk.try_emplace(*disk, directory, kSpareBytes).first->second.second += bytes;
  }
  std::vector<std::string> texts;
  for (const auto& [disk, need] : by_disk) {
    const Result<std::string> room = machine::CheckRoom(files, need.first, need.second);
    if (!room.ok()) {
      if (room.error().code() == Code::kResourceExhausted) finding.severity = Severity::kError;
      finding.found = room.error().cause();
      finding.advice = room.error().remedy();
      return finding;
    }
    texts.push_back(*room);
  }
  return {.subject = machine::kSpaceCheck, .found = Join(texts, "; ")};
}

}  // namespace

Finding CheckRoomToReplace(Files& files, const machine::InstalledEtcd& etcd,
                           const Files::Path& snapshots, const Look& state) {
  std::uint64_t database = 0;
  for (const MemberSpace& each : MeasureSpace(state.view, state.members, std::nullopt)) {
    database = std::max(database, each.file_bytes);
  }
  Needs needs;
  if (!etcd.data_dir.empty()) {
    // etcd preallocates its next WAL file.
    needs = {{etcd.data_dir, database},
             {etcd.wal_dir.value_or(etcd.data_dir), 2 * datadir::kWalFileBytes}};
  }
  needs.emplace_back(snapshots, database);
  Finding finding = CheckNeeds(files, needs);
  if (!finding.ok()) {
    finding.advice =
        JoinRemedies({finding.advice, "--snapshot-dir can put the snapshot on another disk"});
  }
  return finding;
}

Finding CheckRoomToDefragment(Files& files,
                              const Result<std::vector<machine::InstalledEtcd>>& installed,
                              const MemberSpace& space) {
  if (!installed.ok()) {
    return {Cause::kNone, Severity::kNotChecked, machine::kSpaceCheck, installed.error().message()};
  }
  const std::uint64_t used = space.file_bytes - space.free_bytes;
  const std::uint64_t needed = used + used / 10;
  const std::vector<std::string>& urls = space.member.peer_urls;
  for (const machine::InstalledEtcd& etcd : *installed) {
    if (etcd.data_dir.empty() || std::ranges::find_first_of(urls, etcd.peer_urls) == urls.end())
      continue;
    return CheckNeeds(files, {{etcd.data_dir, needed}});
  }
  return {
      .severity = Severity::kNotChecked,
      .subject = machine::kSpaceCheck,
      .found = "the disk of " + etcd::Describe(space.member) + " cannot be checked from this host",
      .advice = "it needs " + FormatBytes(needed) + " of free space"};
}

}  // namespace warden::upkeep
