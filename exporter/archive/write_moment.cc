#include "exporter/archive/write_moment.h"

#include <functional>
#include <future>
#include <span>
#include <utility>

#include "exporter/base/sha256.h"
#include "exporter/base/text.h"
#include "exporter/datadir/database.h"
#include "exporter/datadir/encode.h"
#include "exporter/snapshot/stream_check.h"

namespace warden::archive {
namespace {

// More history would only make the restore slow.
constexpr std::uint64_t kHistoryBytesMax = std::uint64_t{1} << 30;
// No cluster has a smaller quota.
constexpr std::uint64_t kQuotaBytesMin = std::uint64_t{8} << 20;

datadir::BucketEntry MetaEntry(const char* key, std::string value) {
  return {.bucket = std::string(mvcc::kMetaBucket), .key = key, .value = std::move(value)};
}

std::vector<datadir::BucketEntry> EntriesOf(const FoundMoment& moment, PastOfKeys past) {
  std::vector<datadir::BucketEntry> entries;
  for (const LeaseLife& lease : moment.leases.leases) {
    const auto id = static_cast<std::uint64_t>(lease.lease);
    entries.push_back({.bucket = std::string(mvcc::kLeaseBucket),
                       .key = datadir::BigEndian64(id),
                       .value = datadir::MessageWriter()
                                    .Varint(1, id)
                                    .Varint(2, static_cast<std::uint64_t>(lease.seconds))
                                    .bytes()});
  }
  if (past == PastOfKeys::kDropped) {
    for (const char* name : {"finishedCompactRev", "scheduledCompactRev"}) {
      entries.push_back(MetaEntry(name, datadir::RevisionKey(moment.revision)));
    }
  }
  // A database has no consistent index before its first write, which may be an archived one.
  if (!moment.base.snapshot->keys->contents().consistent_index) {
    entries.push_back(MetaEntry("consistent_index",
                                datadir::BigEndian64(moment.base.manifest.raft_index_before)));
  }
  return entries;
}

Status AddArchived(const History& history, const FoundMoment& moment,
                   const std::function<bool(const ArchivedRecord&)>& keeps,
                   const datadir::RecordEdits::Add& add, const std::stop_token& stop) {
  return history.ForEachRecordUntil(
      moment.position, moment.revision,
      [&](std::int64_t revision, const ArchivedRecord& record) {
        if (!keeps(record)) return Status();
        const std::string key = datadir::RevisionKey(revision, record.sub);
        return add(record.is_delete ? key + "t" : key, record.record);
      },
      stop);
}

// Returns the size of the database.
Result<std::uint64_t> WriteRecords(const FoundMoment& moment, const datadir::RecordEdits& records,
                                   const MomentOutput& output) {
  const OpenSnapshot& base = *moment.base.snapshot;
  datadir::BucketEdits edits;
  edits.Add(EntriesOf(moment, output.past));
  WARDEN_ASSIGN_OR_RETURN(
      const datadir::WrittenDatabase written,
      datadir::WriteDatabase({.file = *base.file, .database_bytes = base.database_bytes}, edits,
                             output.file, output.stop, output.Measure("apply the archive"),
                             records));
  return written.size_bytes;
}

Result<std::uint64_t> WriteState(const ArchiveReader& archive, const FoundMoment& moment,
                                 const MomentOutput& output) {
  const History history(archive, archive.EraOf(moment.base.manifest));
  const bool keeps_all = output.past == PastOfKeys::kAll;
  mvcc::VisibleRecords visible;
  if (!keeps_all) {
    const mvcc::RecordSource joined =
        JoinRecords(*moment.base.snapshot->keys, history, moment.position, moment.revision);
    WARDEN_ASSIGN_OR_RETURN(visible, mvcc::FindVisible(joined, moment.revision, output.stop));
  }
  // The archived records are numbered after the base's records, which are written first.
  std::uint64_t next = 0;
  const auto keeps_next = [&](const auto& /*record*/) {
    return keeps_all || visible.IsKept(next++);
  };
  const auto add_archived = [&](const datadir::RecordEdits::Add& add) {
    return AddArchived(history, moment, keeps_next, add, output.stop);
  };
  return WriteRecords(
      moment, {.keeps = keeps_next, .more = add_archived, .is_in_place = output.is_base}, output);
}

// The database cannot be hashed while it is written, because its first pages are written last.
Result<snapshot::StreamSummary> AppendTrailer(const MomentOutput& output) {
  WARDEN_ASSIGN_OR_RETURN(const auto written, output.files.Open(output.path));
  WARDEN_ASSIGN_OR_RETURN(const FileState state, written->State());
  Sha256 digest;
  WARDEN_RETURN_IF_ERROR(
      AddToDigest(*written, output.stop, digest, output.Measure("verify the snapshot")));
  const std::string trailer = digest.Digest();
  WARDEN_RETURN_IF_ERROR(output.file.Append(std::as_bytes(std::span(trailer))));
  digest.Add(trailer);
  return snapshot::StreamSummary{.size_bytes = state.size_bytes + trailer.size(),
                                 .sha256 = FormatHex(digest.Digest()),
                                 .database_sha256 = FormatHex(trailer)};
}

}  // namespace

PastOfKeys ChoosePast(const ArchiveReader& archive, const FoundMoment& moment,
                      std::optional<std::uint64_t> quota_bytes) {
  const backup::Manifest& base = moment.base.manifest;
  std::uint64_t quota = kQuotaBytesMin;
  for (const Chain& chain : archive.listing().chains) {
    if (chain.cluster_id == base.cluster_id && chain.quota_bytes > 0) {
      quota = static_cast<std::uint64_t>(chain.quota_bytes);
    }
  }
  // Records can leave half of a page empty, and the cluster needs room for its next writes.
  const bool fits = base.size_bytes + 2 * moment.bytes <= quota_bytes.value_or(quota) / 4 * 3;
  return fits && moment.bytes <= base.size_bytes + kHistoryBytesMax ? PastOfKeys::kAll
                                                                    : PastOfKeys::kDropped;
}

Status WriteMoment(const ArchiveReader& archive, const FoundMoment& moment,
                   const MomentOutput& output) {
  WARDEN_RETURN_IF_ERROR(WriteState(archive, moment, output).status());
  return AppendTrailer(output).status();
}

Result<snapshot::Verification> WriteAndVerifyMoment(const ArchiveReader& archive,
                                                    const FoundMoment& moment,
                                                    const MomentOutput& output) {
  WARDEN_ASSIGN_OR_RETURN(const std::uint64_t database_bytes, WriteState(archive, moment, output));
  WARDEN_ASSIGN_OR_RETURN(const auto written, output.files.Open(output.path));
  auto inspection = std::async(std::launch::async, [&] {
    return mvcc::Inspect(*written, database_bytes,
                         {.threads = 1, .stop = output.stop, .progress = {}});
  });
  WARDEN_ASSIGN_OR_RETURN(const snapshot::StreamSummary digests, AppendTrailer(output));
  WARDEN_ASSIGN_OR_RETURN(snapshot::Verification verification,
                          snapshot::FromInspection(inspection.get()));
  verification.size_bytes = digests.size_bytes;
  verification.database_bytes = database_bytes;
  verification.has_trailer = true;
  verification.sha256 = digests.sha256;
  verification.database_sha256 = digests.database_sha256;
  return verification;
}

Status WriteChanges(const ArchiveReader& archive, const FoundMoment& moment,
                    const MomentOutput& output) {
  const History history(archive, archive.EraOf(moment.base.manifest));
  const auto archived = [&](const mvcc::KeySpace::Visitor& visitor, const std::stop_token& stop) {
    std::uint64_t number = 0;
    const auto visit = [&](std::int64_t revision, const ArchivedRecord& record) {
      // FindVisible wants every record up to the revision, so the visitor never stops early.
      visitor({.number = number++, .record = record.Parse(revision), .raw = {}});
      return Status();
    };
    return history.ForEachRecordUntil(moment.position, moment.revision, visit, stop);
  };
  WARDEN_ASSIGN_OR_RETURN(const mvcc::VisibleRecords visible,
                          mvcc::FindVisible(archived, moment.revision, output.stop));
  std::uint64_t next = 0;
  const auto keeps_next = [&](const ArchivedRecord& record) {
    return visible.Contains(next++) || record.is_delete;
  };
  const auto add_archived = [&](const datadir::RecordEdits::Add& add) {
    return AddArchived(history, moment, keeps_next, add, output.stop);
  };
  WARDEN_RETURN_IF_ERROR(
      WriteRecords(moment, {.keeps = {}, .more = add_archived, .drops_all = true}, output)
          .status());
  return AppendTrailer(output).status();
}

}  // namespace warden::archive
