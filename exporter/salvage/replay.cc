#include "exporter/salvage/replay.h"

#include <fmt/format.h>

#include "exporter/base/text.h"
#include "exporter/base/version.h"
#include "exporter/bbolt/writer.h"
#include "exporter/datadir/data_directory.h"
#include "exporter/datadir/snap_file.h"
#include "exporter/drill/etcd.h"

namespace warden::salvage {
namespace {

constexpr std::uint64_t kMarkerId = 3;

datadir::NewMember ScratchMember(std::uint64_t id) {
  return {.name = fmt::format("salvage-{}", id),
          .peer_urls = {fmt::format("unix://peer:{}", id)},
          .id = id};
}

Status WriteEmptyDatabase(const datadir::BucketEdits& edits, WritableFile& file) {
  constexpr std::uint32_t kPageBytes = 4096;
  bbolt::Writer writer(file, kPageBytes);
  for (const std::string_view bucket : mvcc::RequiredBuckets()) {
    WARDEN_RETURN_IF_ERROR(writer.BeginBucket(bucket, 0));
    for (const datadir::BucketEntry& put : edits.puts) {
      if (put.bucket == bucket) WARDEN_RETURN_IF_ERROR(writer.Add(put.key, put.value));
    }
    WARDEN_RETURN_IF_ERROR(writer.EndBucket());
  }
  return writer.Finish().status();
}

class Replayer {
 public:
  Replayer(const Replay& replay, const Env& env) : replay_(replay), env_(env) {
    options_.path = replay.directory / "data";
    options_.cluster = {.members = {ScratchMember(1), ScratchMember(2)}, .token = {}, .id = 1};
    options_.database.target = replay.program.target;
    // The member rejected writes while an alarm was active, and so must the copy.
    options_.database.keep_alarms = true;
    layout_ = datadir::LayoutOf(options_);
  }

  Result<Files::Path> Run() {
    WARDEN_RETURN_IF_ERROR(env_.files.MakeDirectories(layout_.snap));
    WARDEN_RETURN_IF_ERROR(env_.files.MakeDirectories(layout_.wal));
    WARDEN_RETURN_IF_ERROR(CopyBase());
    WARDEN_RETURN_IF_ERROR(WriteWal());
    WARDEN_RETURN_IF_ERROR(
        WriteAtomically(env_.files, layout_.snap_file,
                        datadir::SnapFileBytes(options_.cluster, replay_.program.target)));
    WARDEN_RETURN_IF_ERROR(
        RunEtcd().WithContext("replay the WAL with etcd " + replay_.program.version));
    return layout_.database_file;
  }

 private:
  const datadir::NewMember& self() const { return options_.cluster.members.front(); }

  Status CopyBase() {
    WARDEN_ASSIGN_OR_RETURN(const auto edits,
                            datadir::EditBuckets(options_.cluster, options_.database));
    WARDEN_ASSIGN_OR_RETURN(const auto file, env_.files.Create(layout_.database_file));
    const Candidate& base = replay_.base;
    WARDEN_RETURN_IF_ERROR(base.keys ? base.CopyTo(*file, edits, env_)
                                     : WriteEmptyDatabase(edits, *file));
    return file->Close();
  }

  Status WriteWal() {
    constexpr std::size_t kFlushBytes = 1 << 20;
    using datadir::MessageWriter;
    using datadir::RecordType;
    const datadir::Target target = replay_.program.target;
    WARDEN_ASSIGN_OR_RETURN(const auto file, env_.files.Create(layout_.wal_file));
    datadir::WalWriter writer = datadir::BeginRestoredWal(options_.cluster, self(), target);
    const auto flush = [&] {
      const std::string bytes = writer.TakeBytes();
      wal_bytes_ += bytes.size();
      return file->Append(std::as_bytes(std::span(bytes)));
    };

    last_index_ = datadir::LastIndex(options_.cluster);
    for (const WalEntry& entry : replay_.entries) {
      if (env_.stop.stop_requested()) return {Code::kCancelled, "cancelled"};
      if (!entry.needs_etcd()) continue;
      WARDEN_ASSIGN_OR_RETURN(const std::string request, replay_.wal.ReadRequest(entry));
      writer.Add(RecordType::kEntry, MessageWriter()
                                         .Varint(1, 0)
                                         .Varint(2, datadir::kFirstTerm)
                                         .Varint(3, ++last_index_)
                                         .Bytes(4, request));
      if (writer.bytes().size() >= kFlushBytes) WARDEN_RETURN_IF_ERROR(flush());
    }
    writer.Add(RecordType::kEntry,
               datadir::AddMemberEntry(ScratchMember(kMarkerId), ++last_index_, target));
    writer.Add(
        RecordType::kState,
        MessageWriter().Varint(1, datadir::kFirstTerm).Varint(2, self().id).Varint(3, last_index_));
    WARDEN_RETURN_IF_ERROR(flush());
    return file->Close();
  }

  Result<bool> HasMarker(const ByteProgress& progress) const {
    WARDEN_ASSIGN_OR_RETURN(const auto file, env_.files.Open(layout_.database_file));
    WARDEN_ASSIGN_OR_RETURN(const FileState state, file->State());
    WARDEN_ASSIGN_OR_RETURN(const auto keys, mvcc::KeySpace::Open(*file, state.size_bytes));
    const mvcc::Contents& contents = keys.contents();
    if (progress)
      progress(wal_bytes_ * contents.consistent_index.value_or(0) / last_index_, wal_bytes_);
    return std::ranges::count(contents.members, kMarkerId, &mvcc::Member::id) > 0;
  }

  Status RunEtcd() const {
    const ByteProgress progress = env_.progress.Measure("replaying the WAL");
    const auto is_done = [&] {
      return HasMarker(progress)
          .IgnoreError("etcd can reuse a page during the read")
          .value_or(false);
    };
    // The quota does not affect the result. Only an alarm rejects writes, and the WAL has those.
    const drill::EtcdStart start{
        .program = replay_.program,
        .data_directory = layout_.top,
        .working_directory = replay_.directory,
        .name = self().name,
        .peer_url = self().peer_urls.front(),
        .database_bytes = EstimateDatabaseBytes(replay_.base, replay_.entries)};
    WARDEN_RETURN_IF_ERROR(drill::RunEtcdUntil(start, is_done, env_.After(replay_.timeout)));
    WARDEN_ASSIGN_OR_RETURN(const bool has_marker, HasMarker(progress));
    if (has_marker) return {};
    return {Code::kAborted, "etcd stopped before it had stored all entries",
            "run the command again"};
  }

  const Replay& replay_;
  const Env& env_;
  datadir::DirectoryOptions options_;
  datadir::DirectoryLayout layout_;
  std::uint64_t last_index_ = 0;  // of the scratch WAL
  std::uint64_t wal_bytes_ = 0;
};

}  // namespace

Result<drill::EtcdProgram> FindReplayEtcd(const std::string& cluster_version,
                                          const Request& request, const Env& env) {
  // A new cluster takes a moment to agree on its version. Until then, any etcd will do.
  const bool is_known = VersionAtLeast(cluster_version, 3, 1);
  const Result<datadir::Target> wanted =
      is_known ? datadir::ParseTarget(cluster_version) : datadir::Target::k34;
  if (!wanted.ok()) return wanted.error().WithCode(Code::kFailedPrecondition).WithReason(kNoEtcd);

  std::vector<std::vector<Files::Path>> searches(1);  // an empty list means the usual places
  if (request.etcd_binaries) {
    std::vector<Files::Path> named = request.etcd_binaries();
    if (!named.empty()) searches.insert(searches.begin(), std::move(named));
  }
  std::vector<std::string> unsuitable;
  for (const std::vector<Files::Path>& paths : searches) {
    const auto programs = drill::FindEtcdPrograms(paths, env.After(request.timeout), *wanted);
    Result<drill::EtcdProgram> closest = drill::ChooseEtcd(programs, *wanted);
    // Rolling upgrades rely on the next minor version applying entries in the same way.
    if (closest.ok() &&
        (!is_known || static_cast<int>(closest->target) <= static_cast<int>(*wanted) + 1))
      return closest;
    unsuitable.insert(unsuitable.end(), programs.complaints.begin(), programs.complaints.end());
    for (const drill::EtcdProgram& program : programs.found) {
      unsuitable.push_back(fmt::format("{} is {}", program.path.string(), program.version));
    }
  }
  if (env.stop.stop_requested()) return Status(Code::kCancelled, "cancelled");
  const std::string_view version = datadir::TargetName(*wanted);
  return Status(Code::kFailedPrecondition,
                fmt::format("replaying the WAL requires etcd {}, which was not found ({})", version,
                            Join(unsuitable, "; ")),
                fmt::format("install etcd {} in /usr/local/bin", version), kNoEtcd);
}

std::uint64_t EstimateDatabaseBytes(const Candidate& base, WalEntries entries) {
  constexpr std::uint64_t kRecordOverhead = 64;
  std::uint64_t bytes = base.keys ? base.keys->database().used_bytes() : 0;
  // Pages can be half empty.
  for (const WalEntry& entry : entries) bytes += 2 * (entry.size + kRecordOverhead);
  return bytes;
}

Result<Files::Path> RunReplay(const Replay& replay, const Env& env) {
  return Replayer(replay, env).Run();
}

}  // namespace warden::salvage
