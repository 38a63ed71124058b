#include "exporter/snapshot/receive.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/disk/heavy_job.h"
#include "exporter/disk/reservation.h"
#include "exporter/etcd/errors.h"
#include "exporter/snapshot/brake.h"

namespace warden::snapshot {
namespace {

using Stage = FailureStage;

// The limit on one stream.
constexpr Seconds kStreamTimeMin{15 * 60};
constexpr std::uint64_t kBytesPerSecondMin = 5'000'000;

TakeOutcome Failure(Stage stage, Status status) {
  return {.taken = std::nullopt, .error = {.stage = stage, .status = std::move(status)}};
}

bool IsAuthFailure(const etcd::RpcError& error) {
  return error.reason == etcd::Reason::kUnauthenticated ||
         error.reason == etcd::Reason::kPermissionDenied;
}

// Removes what was written unless the snapshot is whole.
class PartialFile {
 public:
  PartialFile(Files& files, const Files::Path& path) : files_(files), path_(path) {}
  ~PartialFile() {
    if (!kept_) files_.Remove(path_).IgnoreError("a partial file is never used");
  }
  PartialFile(const PartialFile&) = delete;
  PartialFile& operator=(const PartialFile&) = delete;
  void Keep() { kept_ = true; }

 private:
  Files& files_;
  const Files::Path& path_;
  bool kept_ = false;
};

// Where a stream failed: as long as nothing has arrived, another try may find the member in better
// shape (a defragmentation holds up every snapshot).
Stage StageOf(const etcd::RpcError& error, Stage reached, bool begun) {
  if (reached != Stage::kStream) return reached;
  if (IsAuthFailure(error)) return Stage::kAuth;
  return begun ? Stage::kStream : Stage::kConnect;
}

using ByteSink = std::function<Status(std::span<const std::byte>)>;

// The stream to where `write` puts it; fills in `taken.stream`.
std::optional<TakeError> Stream(const Context& context, const Deadline& deadline,
                                const ByteSink& write, Taken& taken) {
  StreamCheck check;
  bool begun = false;
  Stage reached = Stage::kStream;
  const auto sink = [&](const etcd::SnapshotChunk& chunk) -> Status {
    begun = true;
    reached = Stage::kVerify;
    WARDEN_RETURN_IF_ERROR(check.Accept(chunk.remaining_bytes, chunk.blob));
    if (!chunk.version.empty()) taken.storage_version = ToSingleLine(chunk.version, 64);
    reached = Stage::kWrite;
    WARDEN_RETURN_IF_ERROR(write(std::as_bytes(std::span(chunk.blob))));
    reached = Stage::kStream;
    if (context.meter) {
      context.meter(check.total_bytes() - chunk.remaining_bytes, check.total_bytes());
    }
    return {};
  };
  const std::optional<etcd::RpcError> error =
      context.cluster.Snapshot(taken.source.endpoint, context.idle_timeout, deadline, sink);
  if (error) {
    const Stage stage = StageOf(*error, reached, begun);
    Status status = etcd::ToStatus(*error);
    context.env.log.Log(
        LogLevel::kInfo, "snapshot stream failed",
        {{"etcd_endpoint", taken.source.endpoint.url}, {"error", etcd::Detailed(*error)}});
    if (stage == Stage::kAuth && status.remedy().empty()) {
      status = status.AndRemedy(
          "only a user with the root role can take snapshots: set auth.backup in the "
          "configuration, or --user on the command line");
    }
    return TakeError{stage, std::move(status)};
  }
  Result<StreamSummary> summary = check.Finish();
  if (!summary.ok()) return TakeError{Stage::kVerify, summary.error()};
  taken.stream = *std::move(summary);
  return std::nullopt;
}

// Levels 1 and 2, from what the kernel still has in memory.
std::optional<TakeError> Prove(const ReadableFile& file, const Deadline& deadline, Taken& taken) {
  const std::uint64_t database_bytes = taken.stream.size_bytes - kSha256Bytes;
  Result<Verification> verification = FromInspection(
      mvcc::Inspect(file, database_bytes, {.threads = 2, .stop = deadline.stop, .progress = {}}));
  if (!verification.ok()) {
    const bool cancelled = verification.error().code() == Code::kCancelled;
    return TakeError{cancelled ? Stage::kStream : Stage::kWrite, verification.error()};
  }
  taken.verification = *std::move(verification);
  taken.verification.size_bytes = taken.stream.size_bytes;
  taken.verification.database_bytes = database_bytes;
  taken.verification.has_trailer = true;
  taken.verification.sha256 = taken.stream.sha256;
  taken.verification.database_sha256 = taken.stream.database_sha256;
  if (taken.verification.ok()) return std::nullopt;
  return TakeError{Stage::kVerify, Status(Code::kDataLoss, "the member's database is damaged: " +
                                                               taken.verification.FirstFinding())};
}

// What the file says of itself against what the member said before. The stream does not say whose
// it is: behind a load balancer it may be another's.
Status CompareWithSource(Taken& taken) {
  const mvcc::Inspection& inspection = *taken.verification.inspection;
  const etcd::MemberStatus& status = taken.source.status;
  if (inspection.revision() < status.revision) {
    taken.notes.push_back("the snapshot is at revision " + std::to_string(inspection.revision()) +
                          ", but before it the member was at revision " +
                          std::to_string(status.revision) +
                          "; the endpoint may be a load balancer");
  }
  const etcd::MemberList& members = inspection.contents.members;
  const bool listed = std::any_of(members.begin(), members.end(), [&](const etcd::Member& each) {
    return each.id == status.member_id;
  });
  if (listed || members.empty()) return {};
  return Status(Code::kFailedPrecondition,
                "the snapshot belongs to another cluster: its member list does not have member " +
                    FormatId(status.member_id) + "; the endpoint may be a load balancer");
}

// Begins `taken`, and says until when its stream may last.
Deadline BeginStream(const Context& context, const Source& source, const Deadline& deadline,
                     Taken& taken) {
  taken.source = source;
  taken.started = context.env.clock.Now();
  const auto bytes = static_cast<std::uint64_t>(source.status.db_bytes);
  return {
      .at = std::min<SteadyTime>(deadline.at, context.env.clock.Steady() + StreamTimeLimit(bytes)),
      .stop = deadline.stop};
}

Status SyncAndClose(WritableFile& file) {
  WARDEN_RETURN_IF_ERROR(file.Sync());
  return file.Close();
}

}  // namespace

Nanoseconds StreamTimeLimit(std::uint64_t database_bytes) {
  return kStreamTimeMin + Seconds(database_bytes / kBytesPerSecondMin);
}

TakeOutcome Receive(const Context& context, const Source& source, const Files::Path& path,
                    const Deadline& deadline) {
  // The stream keeps its CPU priority: this thread also polls gRPC's connections for scrapes, and
  // etcd cannot reuse pages until the stream ends.
  const LowIoPriority io_priority;
  const auto size = static_cast<std::uint64_t>(source.status.db_bytes);
  const auto space = disk::Reservation::Make(context.env.files, path,
                                             {context.purpose, size, {context.min_free, size}});
  if (!space.ok()) return Failure(Stage::kWrite, space.error());
  Result<std::unique_ptr<WritableFile>> file = context.env.files.Create(path);
  if (!file.ok()) return Failure(Stage::kWrite, file.error());
  PartialFile partial(context.env.files, path);
  Taken taken;
  const SteadyTime started = context.env.clock.Steady();
  const Deadline limit = BeginStream(context, source, deadline, taken);
  Brake brake(context, source, limit);
  const auto append = [&](std::span<const std::byte> bytes) -> Status {
    brake.Apply(bytes.size(), **file);
    WARDEN_RETURN_IF_ERROR((*space)->Consume(bytes.size()));
    return (*file)->Append(bytes);
  };
  if (auto error = Stream(context, limit, append, taken)) {
    return {.taken = std::nullopt, .error = *std::move(error)};
  }
  const SteadyTime streamed = context.env.clock.Steady();
  taken.duration = streamed - started;
  Result<std::unique_ptr<ReadableFile>> shown = context.env.files.Open(path);
  // A mounted bucket may show a file only once it is closed.
  const bool is_hidden = shown.status().code() == Code::kNotFound;
  Status written = is_hidden ? SyncAndClose(**file) : Status();
  if (is_hidden && written.ok()) shown = context.env.files.Open(path);
  if (written.ok()) written = shown.status();
  if (!written.ok()) return Failure(Stage::kWrite, std::move(written));
  // Before the sync: the disk is busy with the file meanwhile.
  const auto verify = [&] { return Prove(**shown, limit, taken); };
  if (auto error = context.rest ? disk::RunBulk(size, verify) : verify()) {
    return {.taken = std::nullopt, .error = *std::move(error)};
  }
  taken.verify_duration = context.env.clock.Steady() - streamed;
  if (!is_hidden) written = SyncAndClose(**file);
  if (!written.ok()) return Failure(Stage::kWrite, std::move(written));
  if (Status origin = CompareWithSource(taken); !origin.ok()) {
    return Failure(Stage::kVerify, std::move(origin));
  }
  SettleMembers(taken.origin(), taken.verification.inspection->contents);
  partial.Keep();
  return {.taken = std::move(taken), .error = {}};
}

TakeOutcome Relay(const Context& context, const Source& source, const ByteSink& sink,
                  const Deadline& deadline) {
  Taken taken;
  const SteadyTime started = context.env.clock.Steady();
  const Deadline limit = BeginStream(context, source, deadline, taken);
  if (auto error = Stream(context, limit, sink, taken)) {
    return {.taken = std::nullopt, .error = *std::move(error)};
  }
  taken.duration = context.env.clock.Steady() - started;
  taken.verification.size_bytes = taken.stream.size_bytes;
  taken.verification.database_bytes = taken.stream.size_bytes - kSha256Bytes;
  taken.verification.has_trailer = true;
  taken.verification.sha256 = taken.stream.sha256;
  taken.verification.database_sha256 = taken.stream.database_sha256;
  return {.taken = std::move(taken), .error = {}};
}

}  // namespace warden::snapshot
