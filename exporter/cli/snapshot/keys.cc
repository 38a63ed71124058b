#include <memory>
#include <ostream>
#include <string>

#include "exporter/base/text.h"
#include "exporter/cli/command.h"
#include "exporter/cli/flags/backup_target.h"
#include "exporter/cli/flags/source_flags.h"
#include "exporter/cli/output/output.h"

namespace warden::cli {
namespace {

struct SnapshotKeysFlags {
  std::string file;
  std::string prefix;
  ReadFlags read;
  FormatFlag format;
};

Json ToJson(const mvcc::Record& record) {
  Json json{{"key", mvcc::PrintableKey(record.key)},
            {"create_revision", record.create_revision},
            {"mod_revision", record.revision.main},
            {"version", record.version}};
  if (record.lease != 0) json["lease"] = FormatId(static_cast<std::uint64_t>(record.lease));
  json["value_bytes"] = record.value.size();
  return json;
}

Status PrintKeys(Console& console, const SnapshotKeysFlags& flags, const history::State& state) {
  std::ostream& out = console.verbatim();
  const bool is_json = flags.format.format() == Format::kJson;
  std::string_view separator = "\n";
  const auto print = [&](const mvcc::Record& record) {
    if (!record.key.starts_with(flags.prefix)) return true;
    if (is_json) {
      out << std::exchange(separator, ",\n") << "  " << DumpJson(ToJson(record));
    } else {
      out << mvcc::PrintableKey(record.key) << "\n";
    }
    return out.good();
  };
  if (is_json) out << "[";
  Status read = history::ForEachKey(state, print, {});
  if (is_json) out << "\n]\n";
  return read;
}

int RunSnapshotKeys(Console& console, const SnapshotKeysFlags& flags) {
  CommandEnv command(console);
  auto state = flags.read.OpenState(flags.file, command, {});
  if (!state.ok()) return FailOnFlags(console, state.error());
  Status printed = PrintKeys(console, flags, *state).WithContext(flags.file);
  if (printed.ok()) printed = state->point.snapshot->CheckDigest();
  return printed.ok() ? kSuccess : Fail(console, kFailed, printed);
}

}  // namespace

Run DeclareSnapshotKeys(CLI::App& app) {
  auto flags = std::make_shared<SnapshotKeysFlags>();
  app.add_option("file", flags->file, kStateHelp)->required()->type_name("FILE|BACKUP-ID");
  app.add_option("--prefix", flags->prefix, "List only keys that begin with this prefix");
  flags->read.Declare(app, "List");
  flags->format.Declare(app);
  app.footer(
      "Prints one key per line, ordered by last change, and quotes unprintable keys. -w json\n"
      "adds revisions, versions, leases and sizes. Output starts before the checksum is known,\n"
      "so check the exit code: 1 means that the file is corrupt.");
  return [flags](Console& console) { return RunSnapshotKeys(console, *flags); };
}

}  // namespace warden::cli
