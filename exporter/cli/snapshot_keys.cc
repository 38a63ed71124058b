#include <memory>
#include <ostream>
#include <string>

#include "exporter/base/text.h"
#include "exporter/cli/backup_target.h"
#include "exporter/cli/output.h"
#include "exporter/cli/source_flags.h"
#include "exporter/mvcc/visible.h"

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

// Prints what is visible as it is met: there may be more keys than memory.
Status PrintKeys(Console& console, const SnapshotKeysFlags& flags, const mvcc::KeySpace& keys,
                 std::int64_t revision) {
  WARDEN_ASSIGN_OR_RETURN(const mvcc::VisibleRecords visible,
                          mvcc::FindVisible(keys, revision, {}));
  const bool json = flags.format.format() == Format::kJson;
  std::string_view separator = "\n";
  if (json) console.verbatim() << "[";
  const Status read = keys.ForEach(
      [&](const mvcc::Entry& entry) {
        if (entry.record.revision.main > revision) return false;
        if (!visible.Contains(entry.number) || !entry.record.key.starts_with(flags.prefix)) {
          return true;
        }
        if (json) {
          console.verbatim() << separator << "  " << DumpJson(ToJson(entry.record));
          separator = ",\n";
        } else {
          console.verbatim() << mvcc::PrintableKey(entry.record.key) << "\n";
        }
        return console.verbatim().good();
      },
      {});
  if (json) console.verbatim() << "\n]\n";
  return read;
}

int RunSnapshotKeys(Console& console, const SnapshotKeysFlags& flags) {
  CommandEnv command(console);
  auto point = flags.read.Open(flags.file, command, {});
  if (!point.ok()) return Fail(console, kFailed, point.error());
  recovery_point::SnapshotFile& file = *point->snapshot;
  const auto revision = point->FindRevision(command.env(), flags.read.BackupDirectory(console));
  if (!revision.ok()) return FailOnFlags(console, revision.error());
  if (const Status printed = PrintKeys(console, flags, file.keys(), *revision); !printed.ok()) {
    return Fail(console, kFailed, printed.WithContext(flags.file));
  }
  const Status digest = file.CheckDigest();
  return digest.ok() ? kSuccess : Fail(console, kFailed, digest);
}

}  // namespace

Run DeclareSnapshotKeys(CLI::App& app) {
  auto flags = std::make_shared<SnapshotKeysFlags>();
  app.add_option("file", flags->file, kStateHelp)->required()->type_name("FILE");
  app.add_option("--prefix", flags->prefix, "List only keys that begin with this prefix");
  flags->read.Declare(app, "List");
  flags->format.Declare(app);
  app.footer(
      "Prints one key on each line, in the order of their last change. Keys that are not "
      "printable\n"
      "are quoted. -w json prints an array of keys with their revisions, versions, leases and "
      "sizes.\n"
      "The keys are printed while the file is read. Exit code 1 at the end: the digest of the file "
      "is\n"
      "wrong, so do not trust the keys.");
  return [flags](Console& console) { return RunSnapshotKeys(console, *flags); };
}

}  // namespace warden::cli
