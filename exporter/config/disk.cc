#include <algorithm>

#include "exporter/base/number.h"
#include "exporter/base/text.h"
#include "exporter/config/sections.h"

namespace warden::config {
namespace {

constexpr int kMinFreePercentMax = 90;

void ReadMinFreeTerm(Reading& reading, const TreeNode& node, MinFree& min_free) {
  const std::optional<std::string> text = ReadText(reading, node);
  if (!text) return;
  if (*text == "etcd") {
    min_free.etcd_reserve = true;
  } else if (text->ends_with('%')) {
    const int percent = ParseNumber<int>(text->substr(0, text->size() - 1)).value_or(-1);
    if (percent < 0 || percent > kMinFreePercentMax) {
      reading.Fail(node, "must be a whole percentage from 0% to 90%, not " + Quoted(*text));
    }
    min_free.percent = std::max(min_free.percent, percent);
  } else if (const Result<std::uint64_t> bytes = ParseBytes(*text); bytes.ok()) {
    min_free.bytes = std::max(min_free.bytes, *bytes);
    if (*bytes > 0) WarnOfMissingUnit(reading, node);
  } else {
    reading.Fail(node, "must be etcd, a percentage or a size, not " + Quoted(*text),
                 "for example, use 500MB or [etcd, 15%]");
  }
}

void ReadMinFree(Reading& reading, const TreeNode& node, DiskConfig& disk) {
  MinFree& min_free = disk.min_free.emplace();
  if (node.kind != Kind::kList) return ReadMinFreeTerm(reading, node, min_free);
  if (!Expect(reading, node, Kind::kList)) return;
  for (const TreeNode& child : node.children) ReadMinFreeTerm(reading, child, min_free);
}

void ReadWhenFull(Reading& reading, const TreeNode& node, DiskConfig& disk) {
  const std::optional<std::string> text = ReadText(reading, node);
  if (!text || *text == "refuse") return;
  if (*text == "offload") {
    disk.when_full = WhenFull::kOffload;
  } else if (*text == "thin") {
    disk.when_full = WhenFull::kThin;
  } else {
    reading.Fail(node, "must be refuse, offload or thin, not " + Quoted(*text));
  }
}

constexpr Field<DiskConfig> kDiskFields[] = {
    {"min_free", false, ReadMinFree},
    {"compress", false,
     [](Reading& reading, const TreeNode& node, DiskConfig& disk) {
       disk.compress = ReadFlag(reading, node).value_or(false);
     }},
    {"when_full", false, ReadWhenFull},
};

}  // namespace

void ReadDisk(Reading& reading, const TreeNode& node, BackupConfig& backup) {
  ReadMapping(reading, node, kDiskFields, backup.disk);
}

void AppendDiskKeys(std::vector<std::string>& keys, const std::string& prefix) {
  AppendKeys(keys, prefix, kDiskFields);
}

}  // namespace warden::config
