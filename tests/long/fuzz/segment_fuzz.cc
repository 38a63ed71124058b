// Hostile segments of the archive: as a file, and as the content of a frame with a right checksum.
// What a segment lists can be read.

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

#include "exporter/archive/segment.h"

namespace {

using namespace warden::archive;

void Read(const Segment& segment) {
  std::int64_t last = segment.first() - 1;
  segment.ForEach([&](const ArchivedRevision& revision) {
    if (revision.revision != ++last) std::abort();
    std::size_t bytes = 0;
    ForEachRecord(revision.content, [&](const ArchivedRecord& record) {
      bytes += record.record.size();
    }).ok();
    if (bytes > revision.content.size()) std::abort();
    return true;
  });
  if (last != segment.last()) std::abort();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  if (const auto segment = Decompress(text); segment.ok()) Read(*segment);
  if (const auto segment = Segment::ParseUnfinished(text); segment.ok()) Read(*segment);
  const std::string framed =
      EncodeHeader({.cluster_id = 7, .first = 1}) + EncodeFrame(warden::WallTime(), text);
  const auto segment = Segment::ParseUnfinished(framed);
  if (!segment.ok()) std::abort();
  Read(*segment);
  const auto again = Segment::Parse(segment->Finish({}));
  if (!again.ok() || again->last() != segment->last()) std::abort();
  return 0;
}
