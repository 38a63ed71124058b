// The names in the directory `archive` of a destination. Each name is written once:
//
//   <chain>.<first>-<last>.seg.zst                 a segment; with .age if copies are encrypted
//   <chain>.<first>-<last>.<random>.seg.zst        the same if the destination is put_only
//   <chain>.<revision>-<time>-<random>.json        the record of a chain, as far as it has come
//   <chain>.<revision>-<time>-<random>.final.json  the record of a chain that has ended
//   <chain>.json                                   the only record of earlier versions
//
// A store that only creates objects would refuse the second attempt of an upload that was cut off,
// so there each attempt has its own name.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "exporter/archive/store.h"

namespace warden::archive {

inline constexpr std::string_view kEncryptedSuffix = ".age";
// So many records of an open chain stay, because a reader may have listed them.
inline constexpr std::size_t kRecordsKept = 10;

// The segment behind a name at a destination. Fails as ParseSegmentName.
Result<SegmentFile> ParseCopyName(std::string name);
std::string UniqueCopyName(const SegmentFile& segment);

struct ChainRecordName {
  std::string chain;
  // A later record of the chain has everything that this record has, and its name sorts later.
  bool is_interim = false;
};
std::optional<ChainRecordName> ParseChainRecordName(const std::string& name);
std::string NewChainRecordName(const Chain& chain);

}  // namespace warden::archive
