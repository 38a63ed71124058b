#include <algorithm>
#include <iterator>
#include <memory>
#include <optional>
#include <ostream>
#include <set>
#include <string>
#include <vector>

#include "exporter/base/base64.h"
#include "exporter/base/text.h"
#include "exporter/cli/backup_target.h"
#include "exporter/cli/output.h"
#include "exporter/cli/source_flags.h"
#include "exporter/mvcc/visible.h"

namespace warden::cli {
namespace {

struct SnapshotGetFlags {
  std::string file;
  std::vector<std::string> keys;
  std::optional<std::string> prefix;
  ReadFlags read;
  FormatFlag format;

  bool as_json() const { return format.format() == Format::kJson; }
};

Status CheckKeys(const SnapshotGetFlags& flags) {
  if (flags.prefix && !flags.keys.empty()) {
    return {Code::kInvalidArgument, "give keys or --prefix, not both"};
  }
  if (!flags.prefix && flags.keys.empty()) {
    return {Code::kInvalidArgument, "a key or --prefix is required"};
  }
  if (flags.as_json() || flags.keys.size() == 1) return {};
  return {Code::kInvalidArgument,
          "several values can be printed only as JSON, because values can contain any byte; add "
          "-w json"};
}

Status LacksKeys(const std::string& file, const std::vector<std::string>& keys) {
  return {Code::kNotFound, file + ": the snapshot has no key " + Join(keys, ", ")};
}

int PrintValue(Console& console, const SnapshotGetFlags& flags, recovery_point::SnapshotFile& file,
               std::int64_t revision) {
  const std::string& key = flags.keys.front();
  const auto value = file.ValueAt(key, revision);
  if (!value.ok()) return Fail(console, kFailed, value.error().WithContext(flags.file));
  if (const Status digest = file.CheckDigest(); !digest.ok()) {
    return Fail(console, kFailed, digest);
  }
  if (!*value) return Fail(console, kFailed, LacksKeys(flags.file, {mvcc::PrintableKey(key)}));
  console.bytes() << **value;
  return kSuccess;
}

// As etcdctl prints them.
Json KeyValueToJson(const mvcc::Record& record) {
  Json json{{"key", FormatBase64(record.key)},
            {"create_revision", record.create_revision},
            {"mod_revision", record.revision.main},
            {"version", record.version},
            {"value", FormatBase64(record.value)}};
  if (record.lease != 0) json["lease"] = record.lease;
  return json;
}

// Prints each value as it is met: there may be more than memory. `missing` loses the keys found.
Status PrintKeyValues(Console& console, const SnapshotGetFlags& flags, const mvcc::KeySpace& keys,
                      std::int64_t revision, std::set<std::string, std::less<>>& missing) {
  WARDEN_ASSIGN_OR_RETURN(const mvcc::VisibleRecords visible,
                          mvcc::FindVisible(keys, revision, {}));
  std::string_view separator = "\n";
  console.out << "{\"kvs\": [";
  const Status read = keys.ForEach(
      [&](const mvcc::Entry& entry) {
        const mvcc::Record& record = entry.record;
        if (record.revision.main > revision) return false;
        if (!visible.Contains(entry.number)) return true;
        if (flags.prefix) {
          if (!record.key.starts_with(*flags.prefix)) return true;
        } else {
          const auto wanted = missing.find(record.key);
          if (wanted == missing.end()) return true;
          missing.erase(wanted);
        }
        console.out << separator << "  " << DumpJson(KeyValueToJson(record));
        separator = ",\n";
        return console.out.good();
      },
      {});
  console.out << "\n]}\n";
  return read;
}

int PrintValues(Console& console, const SnapshotGetFlags& flags, recovery_point::SnapshotFile& file,
                std::int64_t revision) {
  std::set<std::string, std::less<>> missing(flags.keys.begin(), flags.keys.end());
  const Status printed = PrintKeyValues(console, flags, file.keys(), revision, missing);
  if (!printed.ok()) return Fail(console, kFailed, printed.WithContext(flags.file));
  if (const Status digest = file.CheckDigest(); !digest.ok()) {
    return Fail(console, kFailed, digest);
  }
  if (missing.empty()) return kSuccess;
  std::vector<std::string> names;
  std::ranges::transform(missing, std::back_inserter(names), mvcc::PrintableKey);
  return Fail(console, kFailed, LacksKeys(flags.file, names));
}

int RunSnapshotGet(Console& console, const SnapshotGetFlags& flags) {
  if (const Status keys = CheckKeys(flags); !keys.ok()) return Fail(console, kUsage, keys);
  CommandEnv command(console);
  auto point = flags.read.Open(flags.file, command, {});
  if (!point.ok()) return Fail(console, kFailed, point.error());
  recovery_point::SnapshotFile& file = *point->snapshot;
  const auto revision = point->FindRevision(command.env(), flags.read.BackupDirectory(console));
  if (!revision.ok()) return FailOnFlags(console, revision.error());
  return flags.as_json() ? PrintValues(console, flags, file, *revision)
                         : PrintValue(console, flags, file, *revision);
}

}  // namespace

Run DeclareSnapshotGet(CLI::App& app) {
  auto flags = std::make_shared<SnapshotGetFlags>();
  app.add_option("file", flags->file, kStateHelp)->required()->type_name("FILE");
  app.add_option("key", flags->keys,
                 "Key whose value is printed unchanged; on a terminal, control characters are "
                 "printed as text. Several keys need -w json")
      ->type_name("KEY");
  app.add_option("--prefix", flags->prefix,
                 "With -w json: print all keys that begin with this prefix");
  flags->read.Declare(app, "Print");
  flags->format.Declare(app);
  app.footer(
      "-w json prints the keys and values in base64, in the format of `etcdctl get -w json`. The\n"
      "values are printed while the file is read. Exit code 1 at the end: a key is missing, or "
      "the\n"
      "digest of the file is wrong, so do not trust the values.");
  return [flags](Console& console) { return RunSnapshotGet(console, *flags); };
}

}  // namespace warden::cli
