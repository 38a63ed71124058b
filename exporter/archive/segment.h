// A segment of the continuous archive: consecutive revisions of a cluster in one file, which is
// compressed with zstd once it is complete. Numbers are little-endian.
//
//   header  "EWSEG1\r\n" | cluster id u64 | first revision u64 | link, 32 bytes
//   frame   length u32 | CRC-32C of the rest u32 | time u64 | content
//   footer  0 u32 | last revision u64 | SHA-256 of header and frames | keyed digest, 64 bytes
//
// The time is when the archive learnt of the revision, in microseconds since 1970. If its highest
// bit is set, the revision is late: it may have been written much earlier (periods.h).
//
// The content of a frame is one of these:
//
//   revision u64 | count u32 | count x { kind u8 (0 put, 1 delete) | length u32 | record }
//   0 u64 | lease id u64 | its life in seconds u64
//
// A record is the value that etcd's own bucket `key` has. Its position in the revision is the sub
// revision. The link is the SHA-256 of the content that the revision before the first one has;
// zeros mean that it is unknown. It does not depend on where segments begin, so the segments of
// several etcd-wardens fit together.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/backup/manifest_proof.h"
#include "exporter/base/clock.h"
#include "exporter/base/keyed_digest.h"
#include "exporter/base/result.h"
#include "exporter/etcd/watch.h"
#include "exporter/mvcc/record.h"

namespace warden::archive {

inline constexpr std::size_t kLinkBytes = 32;

struct SegmentHeader {
  std::uint64_t cluster_id = 0;
  std::int64_t first = 0;
  std::string link = {};  // raw; empty: unknown
};

// All changes of one revision, in the order in which they were made.
std::string EncodeRevision(std::int64_t revision, const std::vector<etcd::KeyEvent>& events);
// Adds a further change to what EncodeRevision has returned.
void AppendChange(std::string& content, const etcd::KeyEvent& event);
// The link to a revision with this content.
std::string LinkTo(std::string_view content);

std::string EncodeHeader(const SegmentHeader& header);
// The bytes of a frame before its content.
std::string EncodeFrameHead(WallTime time, std::string_view content, bool is_late);
std::string EncodeFrame(WallTime time, std::string_view content, bool is_late = false);
std::string EncodeLease(WallTime time, std::int64_t lease, std::int64_t seconds);

struct ArchivedRevision {
  std::int64_t revision = 0;
  WallTime time{};           // when the archive learnt of it
  bool is_late = false;      // it was written earlier
  std::string_view content;  // as EncodeRevision makes it
};

struct ArchivedRecord {
  std::int64_t sub = 0;
  bool is_delete = false;
  std::string_view record;

  std::string_view key() const;
  std::int64_t lease() const;  // 0: none
  // Fields that a damaged record lacks keep their defaults.
  mvcc::Record Parse(std::int64_t revision) const;
};
// Calls the visitor for each change of a revision. kDataLoss: the content makes no sense.
Status ForEachRecord(std::string_view content,
                     const std::function<void(const ArchivedRecord&)>& visitor);

struct LeaseLife {
  std::int64_t lease = 0;
  std::int64_t seconds = 0;  // 0: the lease had ended when etcd was asked
};

// What a segment says, checked. Not larger than some revisions more than the recorder's limit.
class Segment {
 public:
  // The plain bytes of a complete segment. kDataLoss says what is wrong.
  static Result<Segment> Parse(std::string bytes);
  // Those of a segment that is being written, or was when the machine crashed: ends before the
  // first frame that is not whole.
  static Result<Segment> ParseUnfinished(std::string bytes);

  const SegmentHeader& header() const { return header_; }
  std::int64_t last() const { return last_; }  // below first(): it has no revision
  std::int64_t first() const { return header_.first; }
  std::size_t size_bytes() const { return frames_end_; }  // without the footer
  bool is_signed() const { return digest_.find_first_not_of('0') != std::string::npos; }
  // Checks the keyed digest of a complete segment.
  backup::ManifestProof Prove(const DigestKeys& keys) const;

  // Visits the revisions in order until the visitor returns false. Returns whether it always
  // returned true.
  bool ForEach(const std::function<bool(const ArchivedRevision&)>& visitor) const;
  const std::vector<LeaseLife>& leases() const { return leases_; }

  // Adds the frames of the next segment, and drops the signature. Returns false if `next` does not
  // continue this segment.
  bool Append(const Segment& next);
  // The whole file, with a footer.
  std::string Finish(const DigestKeys& keys) const;

 private:
  struct Frame {
    WallTime time;
    bool is_late;
    std::string_view content;
  };
  explicit Segment(std::string bytes) : bytes_(std::move(bytes)) {}
  Status ReadHeader();
  // Up to the footer, or to the first frame that is not whole. Returns where that begins.
  std::size_t ReadFrames();
  Status ReadFooter(std::size_t at);
  std::optional<Frame> FrameAt(std::size_t& at) const;

  std::string bytes_;
  SegmentHeader header_;
  std::int64_t last_ = 0;
  std::vector<LeaseLife> leases_;
  std::size_t last_at_ = 0;  // where the frame of the last revision begins
  std::size_t frames_end_ = 0;
  std::string digest_;  // keyed, as in the footer
};

// Whether each revision that both segments have is the same in both.
bool Agree(const Segment& one, const Segment& other);

// The file of a complete segment, and back. kDataLoss: it is not such a file.
Result<std::string> Compress(std::string_view bytes);
Result<std::string> Uncompress(std::string_view file);
Result<Segment> Decompress(std::string_view file);

}  // namespace warden::archive
