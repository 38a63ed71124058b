#include <algorithm>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <ostream>
#include <string>
#include <vector>

#include "exporter/base/text.h"
#include "exporter/cli/command.h"
#include "exporter/cli/flags/backup_target.h"
#include "exporter/cli/flags/source_flags.h"
#include "exporter/cli/output/output.h"
#include "exporter/mvcc/census.h"
#include "exporter/mvcc/diff.h"

namespace warden::cli {
namespace {

using mvcc::Change;

const Row kSnapshotDiffHeader = {"PREFIX", "ADDED", "CHANGED", "REMOVED", "BYTES"};

// More keys need further passes. A million keys take about 100 MB.
constexpr std::size_t kDiffKeysAtOnce = 6'000'000;

struct SnapshotDiffFlags {
  std::string before;
  std::string after;
  bool keys = false;
  ReadFlags read;
  FormatFlag format;
};

struct Counts {
  std::uint64_t added = 0;
  std::uint64_t changed = 0;
  std::uint64_t removed = 0;
  std::uint64_t bytes = 0;

  void Add(const Counts& other) {
    added += other.added;
    changed += other.changed;
    removed += other.removed;
    bytes += other.bytes;
  }
};

Counts One(Change change, std::uint64_t bytes) {
  return {.added = change == Change::kAdded ? 1U : 0U,
          .changed = change == Change::kChanged ? 1U : 0U,
          .removed = change == Change::kRemoved ? 1U : 0U,
          .bytes = bytes};
}

// What differs below each prefix; once there are too many, new ones count as none.
class DiffSummary {
 public:
  void Add(Change change, std::string_view key, std::uint64_t bytes) {
    const Counts one = One(change, bytes);
    total_.Add(one);
    std::string prefix(mvcc::PrefixOf(key));
    if (prefixes_.size() >= mvcc::Census::kPrefixesMax && !prefixes_.contains(prefix)) prefix = "";
    prefixes_[prefix].Add(one);
  }

  void Print(Console& console, Format format) const {
    using Named = std::pair<std::string, Counts>;
    std::vector<Named> sorted(prefixes_.begin(), prefixes_.end());
    std::stable_sort(sorted.begin(), sorted.end(), [](const Named& a, const Named& b) {
      return a.second.bytes > b.second.bytes;
    });
    std::vector<Row> rows;
    Json json = Json::array();
    for (const auto& [prefix, counts] : sorted) {
      rows.push_back(RowOf(
          prefix.empty() ? "(none)" : FormatName(console, mvcc::PrintableKey(prefix)), counts));
      json.push_back({{"prefix", prefix},
                      {"added", counts.added},
                      {"changed", counts.changed},
                      {"removed", counts.removed},
                      {"bytes", counts.bytes}});
    }
    rows.push_back(RowOf("total", total_));
    cli::Print(console, format, kSnapshotDiffHeader, rows, json);
  }

 private:
  static Row RowOf(const std::string& name, const Counts& counts) {
    return {name, std::to_string(counts.added), std::to_string(counts.changed),
            std::to_string(counts.removed), FormatBytes(counts.bytes)};
  }

  std::map<std::string, Counts> prefixes_;
  Counts total_;
};

// One line, or one element, per key.
class KeyPrinter {
 public:
  KeyPrinter(Console& console, Format format) : console_(console), json_(format == Format::kJson) {
    if (json_) console_.out << "[";
  }
  void Print(Change change, std::string_view key, std::uint64_t bytes) {
    if (!json_) {
      console_.verbatim() << ChangeName(change) << "\t" << mvcc::PrintableKey(key) << "\n";
      return;
    }
    const Json json{
        {"change", ChangeName(change)}, {"key", mvcc::PrintableKey(key)}, {"bytes", bytes}};
    console_.out << separator_ << "  " << DumpJson(json);
    separator_ = ",\n";
  }
  void End() {
    if (json_) console_.out << "\n]\n";
  }

 private:
  Console& console_;
  const bool json_;
  std::string_view separator_ = "\n";
};

// The name of a whole backup lacks its revision, which the manifest has. A state from the archive
// already names its revision, and has the manifest of its base.
std::string NameWithRevision(const history::State& state) {
  const recovery_point::Location& location = state.point.location;
  const auto& manifest = location.manifest;
  const bool is_whole = state.revision == std::numeric_limits<std::int64_t>::max() &&
                        !location.assembled && !location.base;
  if (!is_whole || !manifest || !manifest->revision) return state.Name();
  return "revision " + std::to_string(*manifest->revision) + " of " + state.Name();
}

int RunSnapshotDiff(Console& console, const SnapshotDiffFlags& flags) {
  if (flags.after.empty() && !flags.read.has_target()) {
    return Fail(console, kUsage,
                {Code::kInvalidArgument,
                 "two snapshots are required, or one snapshot with --at-revision or --at-time",
                 "specify the older one first, as in `snapshot diff BACKUP-ID latest`"});
  }
  CommandEnv command(console);
  auto before = flags.read.OpenState(flags.before, command, {});
  if (!before.ok()) return FailOnFlags(console, before.error());
  auto after = flags.read.OpenState(flags.after.empty() ? flags.before : flags.after, command,
                                    {.with_target = false});
  if (!after.ok()) return FailOnFlags(console, after.error());
  if (console.is_screen())
    Note(console, "showing the changes from " + NameWithRevision(*before) + " to " +
                      NameWithRevision(*after));
  const Format format = flags.format.format();
  DiffSummary summary;
  std::optional<KeyPrinter> printer;
  if (flags.keys) printer.emplace(console, format);
  Status compared =
      history::ForEachChange(*before, *after,
                             [&](Change change, std::string_view key, std::uint64_t bytes) {
                               if (printer) {
                                 printer->Print(change, key, bytes);
                               } else {
                                 summary.Add(change, key, bytes);
                               }
                             },
                             kDiffKeysAtOnce, {});
  if (printer) printer->End();
  if (compared.ok()) compared = before->point.snapshot->CheckDigest();
  if (compared.ok()) compared = after->point.snapshot->CheckDigest();
  if (!compared.ok()) return Fail(console, kFailed, compared);
  if (!printer) summary.Print(console, format);
  if (!printer && console.is_screen()) Note(console, "add --keys to list the keys");
  return kSuccess;
}

}  // namespace

Run DeclareSnapshotDiff(CLI::App& app) {
  auto flags = std::make_shared<SnapshotDiffFlags>();
  app.add_option("before", flags->before, "Older snapshot file, backup ID or \"latest\"")
      ->required()
      ->type_name("FILE|BACKUP-ID");
  app.add_option("after", flags->after, "Newer snapshot; optional with --at-revision or --at-time")
      ->type_name("FILE|BACKUP-ID");
  app.add_flag("--keys", flags->keys, "List every key that differs instead of counts per prefix");
  flags->read.Declare(app, "In the older snapshot, use");
  flags->format.Declare(app);
  app.footer(
      "Compares the current value of each key. BYTES is the size of the keys and values that\n"
      "differ. Exits with 0 whether or not there are differences.\n"
      "\n"
      "To compare points in time or Kubernetes objects, use `keys diff`.");
  return [flags](Console& console) { return RunSnapshotDiff(console, *flags); };
}

}  // namespace warden::cli
