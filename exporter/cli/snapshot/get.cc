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
#include "exporter/cli/command.h"
#include "exporter/cli/flags/backup_target.h"
#include "exporter/cli/flags/source_flags.h"
#include "exporter/cli/output/output.h"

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
    return {Code::kInvalidArgument, "specify keys or --prefix, not both"};
  }
  if (!flags.prefix && flags.keys.empty()) {
    return {Code::kInvalidArgument, "a key or --prefix is required"};
  }
  if (flags.as_json() || flags.keys.size() == 1) return {};
  return {Code::kInvalidArgument,
          "several values can be printed only as JSON, because values can contain any byte",
          "add -w json"};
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

Status LacksKeys(const std::string& file, const std::vector<std::string>& keys) {
  return {Code::kNotFound, file + ": the snapshot has no key " + Join(keys, ", ")};
}

Status PrintValue(Console& console, const SnapshotGetFlags& flags, history::State& state) {
  const std::string& key = flags.keys.front();
  recovery_point::SnapshotFile& file = *state.point.snapshot;
  WARDEN_ASSIGN_OR_RETURN(const auto value,
                          file.ValueAt(key, state.revision).WithContext(flags.file));
  WARDEN_RETURN_IF_ERROR(file.CheckDigest());
  if (!value) return LacksKeys(flags.file, {mvcc::PrintableKey(key)});
  console.bytes() << *value;
  return {};
}

Status PrintValues(Console& console, const SnapshotGetFlags& flags, history::State& state) {
  std::set<std::string, std::less<>> missing(flags.keys.begin(), flags.keys.end());
  std::string_view separator = "\n";
  const auto print = [&](const mvcc::Record& record) {
    const auto wanted = missing.find(record.key);
    if (flags.prefix ? !record.key.starts_with(*flags.prefix) : wanted == missing.end())
      return true;
    if (!flags.prefix) missing.erase(wanted);
    console.out << std::exchange(separator, ",\n") << "  " << DumpJson(KeyValueToJson(record));
    return console.out.good();
  };
  console.out << "{\"kvs\": [";
  const Status read = history::ForEachKey(state, print, {});
  console.out << "\n]}\n";
  WARDEN_RETURN_IF_ERROR(read.WithContext(flags.file));
  WARDEN_RETURN_IF_ERROR(state.point.snapshot->CheckDigest());
  if (missing.empty()) return {};
  std::vector<std::string> names;
  std::ranges::transform(missing, std::back_inserter(names), mvcc::PrintableKey);
  return LacksKeys(flags.file, names);
}

int RunSnapshotGet(Console& console, const SnapshotGetFlags& flags) {
  if (const Status keys = CheckKeys(flags); !keys.ok()) return Fail(console, kUsage, keys);
  CommandEnv command(console);
  auto state = flags.read.OpenState(flags.file, command, {});
  if (!state.ok()) return FailOnFlags(console, state.error());
  const Status printed =
      flags.as_json() ? PrintValues(console, flags, *state) : PrintValue(console, flags, *state);
  return printed.ok() ? kSuccess : Fail(console, kFailed, printed);
}

}  // namespace

Run DeclareSnapshotGet(CLI::App& app) {
  auto flags = std::make_shared<SnapshotGetFlags>();
  app.add_option("file", flags->file, kStateHelp)->required()->type_name("FILE|BACKUP-ID");
  app.add_option("key", flags->keys,
                 "Key to print. Control characters are escaped on a terminal. "
                 "Multiple keys require -w json")
      ->type_name("KEY");
  app.add_option("--prefix", flags->prefix,
                 "With -w json: print all keys that begin with this prefix");
  flags->read.Declare(app, "Print");
  flags->format.Declare(app);
  app.footer(
      "-w json prints base64 keys and values in etcdctl's format. Output starts before the\n"
      "checksum is known, so check the exit code: 1 means a missing key or a corrupt file.\n"
      "\n"
      "To decode Kubernetes objects, use `keys show`.");
  return [flags](Console& console) { return RunSnapshotGet(console, *flags); };
}

}  // namespace warden::cli
