#include "exporter/disk/reservation.h"

#include <fmt/core.h>

#include <algorithm>
#include <vector>

#include "exporter/base/mutex.h"
#include "exporter/base/text.h"

namespace warden::disk {
namespace {

// Small enough that several writers between their checks still fit into the margin.
constexpr std::uint64_t kRecheckBytes = kMarginBytes / 8;

struct ActiveReservation {
  const Reservation* owner = nullptr;
  std::uint64_t device = 0;
  Files::Path path;
  Request request;
};

// One for the process, because the backup directories of several clusters can share a disk.
class ReservationTable {
 public:
  static ReservationTable& Get() {
    static auto* const table = new ReservationTable;  // NOLINT: threads can use it at exit
    return *table;
  }
  void Add(const ActiveReservation& entry) {
    const MutexLock lock(mutex_);
    entries_.push_back(entry);
  }
  void Remove(const Reservation* owner) {
    const MutexLock lock(mutex_);
    std::erase_if(entries_, [&](const ActiveReservation& each) { return each.owner == owner; });
  }
  std::vector<ActiveReservation> List() {
    const MutexLock lock(mutex_);
    return entries_;
  }

 private:
  Mutex mutex_;
  std::vector<ActiveReservation> entries_ WARDEN_GUARDED_BY(mutex_);
};

Result<Space> MeasureWithout(const Reservation* own, Files& files, const Files::Path& directory,
                             std::uint64_t device) {
  Space space;
  // The free space is read last, so a concurrent write is counted twice rather than not at all.
  for (const ActiveReservation& other : ReservationTable::Get().List()) {
    if (other.owner == own || other.device != device || other.request.bytes == 0) continue;
    const std::uint64_t written = MeasureTree(files, other.path);
    space.reserved_bytes += other.request.bytes - std::min(other.request.bytes, written);
    if (other.request.purpose == Purpose::kSnapshot) space.is_snapshot_running = true;
  }
  WARDEN_ASSIGN_OR_RETURN(space.capacity_bytes, files.CapacityBytes(directory));
  WARDEN_ASSIGN_OR_RETURN(space.free_bytes, files.FreeBytes(directory));
  return space;
}

Status CheckFits(const Files::Path& directory, const Request& request, const Space& space) {
  if (Shortfall(request, space) == 0) return {};
  const std::string cause = fmt::format(
      "there is not enough free space in {}: {} are free, and {} more are needed",
      directory.string(), FormatBytes(space.free_bytes), FormatBytes(Shortfall(request, space)));
  if (request.purpose == Purpose::kOperator) {
    return {Code::kResourceExhausted, cause, "free some space"};
  }
  return {Code::kResourceExhausted,
          fmt::format("{} (backup.disk.min_free reserves {} for etcd and the host)", cause,
                      FormatBytes(Floor(request.budget, space))),
          "free some space, or move the backups to a larger disk"};
}

}  // namespace

Result<Space> MeasureSpace(Files& files, const Files::Path& directory) {
  WARDEN_ASSIGN_OR_RETURN(const std::uint64_t device, files.Device(directory));
  return MeasureWithout(nullptr, files, directory, device);
}

Status CheckSpace(Files& files, const Files::Path& directory, const Request& request) {
  WARDEN_ASSIGN_OR_RETURN(const Space space, MeasureSpace(files, directory));
  return CheckFits(directory, request, space);
}

std::uint64_t MeasureTree(Files& files, const Files::Path& path) {
  const auto found = files.Stat(path).IgnoreError("it counts as not written yet");
  if (!found) return 0;
  if (!found->is_directory) return found->size_bytes;
  const auto entries = files.List(path).IgnoreError("it counts as not written yet");
  if (!entries) return 0;
  std::uint64_t bytes = 0;
  for (const DirectoryEntry& entry : *entries) {
    bytes += entry.is_directory ? MeasureTree(files, path / entry.name) : entry.size_bytes;
  }
  return bytes;
}

Result<std::unique_ptr<Reservation>> Reservation::Make(Files& files, const Files::Path& path,
                                                       const Request& request) {
  WARDEN_ASSIGN_OR_RETURN(const std::uint64_t device, files.Device(path.parent_path()));
  // It is registered before the check, so two concurrent requests cannot get the same space.
  std::unique_ptr<Reservation> reservation(
      new Reservation(files, path, request, device));  // NOLINT: private
  WARDEN_RETURN_IF_ERROR(reservation->Recheck(0));
  return reservation;
}

Reservation::Reservation(Files& files, const Files::Path& path, const Request& request,
                         std::uint64_t device)
    : files_(files), directory_(path.parent_path()), device_(device), remaining_(request) {
  ReservationTable::Get().Add({.owner = this, .device = device, .path = path, .request = request});
}

Reservation::~Reservation() {
  ReservationTable::Get().Remove(this);
}

Status Reservation::Consume(std::uint64_t bytes) {
  if (bytes > allowance_) WARDEN_RETURN_IF_ERROR(Recheck(bytes));
  allowance_ -= bytes;
  remaining_.bytes -= std::min(remaining_.bytes, bytes);
  return {};
}

Status Reservation::Recheck(std::uint64_t next_bytes) {
  Request request = remaining_;
  request.bytes = std::max(request.bytes, next_bytes);
  WARDEN_ASSIGN_OR_RETURN(const Space space, MeasureWithout(this, files_, directory_, device_));
  // Work that has begun may use part of the margin. Otherwise a manifest or a log line written
  // meanwhile would abort a snapshot that only just fitted.
  const std::uint64_t tolerance = next_bytes > 0 ? kMarginBytes / 4 : 0;
  if (Shortfall(request, space) > tolerance) return CheckFits(directory_, request, space);
  allowance_ = std::max(next_bytes, kRecheckBytes);
  return {};
}

}  // namespace warden::disk
