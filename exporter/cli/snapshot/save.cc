#include <memory>
#include <ostream>
#include <utility>

#include "exporter/backup/save.h"
#include "exporter/base/files.h"
#include "exporter/base/log.h"
#include "exporter/base/text.h"
#include "exporter/base/writable.h"
#include "exporter/cli/command.h"
#include "exporter/cli/flags/connection.h"
#include "exporter/cli/flags/dry_run.h"
#include "exporter/cli/output/backup_screen.h"
#include "exporter/cli/output/output.h"
#include "exporter/cli/output/progress.h"
#include "exporter/cli/snapshot/output.h"
#include "exporter/snapshot/report.h"

namespace warden::cli {
namespace {

const Row kSnapshotSaveHeader = {"FILE", "ENDPOINT", "MEMBER",   "ROLE", "REVISION",
                                 "SIZE", "LEVEL",    "ATTESTED", "TOOK"};

struct SnapshotSaveFlags {
  ConnectionFlags connection;
  DryRunFlag dry_run;
  FormatFlag format;
  std::string file;
  std::string attest = "followers";
  const CLI::Option* attest_option = nullptr;
  bool all_members = false;
  bool overwrites = false;
};

Json ToJson(const backup::SavedFile& saved) {
  const snapshot::Taken& taken = saved.taken;
  const snapshot::Source& source = taken.source;
  Json json{{"file", saved.path.string()},
            {"endpoint", source.endpoint.url},
            {"member_id", FormatId(source.status.member_id)},
            {"role", snapshot::RoleName(source.role)},
            {"version", source.status.version},
            {"size_bytes", taken.stream.size_bytes},
            {"sha256", taken.stream.sha256},
            {"duration_seconds", ToSeconds(taken.duration + taken.verify_duration)},
            {"level", static_cast<int>(taken.level())},
            {"attestation", snapshot::ToJson(taken.attestation)},
            {"notes", taken.notes}};
  json["contents"] = snapshot::ContentsToJson(*taken.verification.inspection);
  return json;
}

Row ToRow(const backup::SavedFile& saved) {
  const snapshot::Taken& taken = saved.taken;
  const snapshot::Source& source = taken.source;
  return {
      saved.path.string(),
      source.endpoint.url,
      FormatId(source.status.member_id),
      std::string(snapshot::RoleName(source.role)),
      std::to_string(taken.verification.inspection->revision()),
      FormatBytes(taken.stream.size_bytes),
      std::to_string(static_cast<int>(taken.level())),
      std::to_string(taken.attestation.agreed) + " of " + std::to_string(taken.attestation.voters),
      FormatDuration(std::chrono::ceil<Milliseconds>(taken.duration + taken.verify_duration))};
}

std::vector<std::string> NotesOn(const snapshot::Taken& taken) {
  std::vector<std::string> notes = taken.notes;
  if (taken.attestation.verdict == snapshot::Verdict::kUnattested) {
    notes.push_back(snapshot::Describe(taken.attestation));
  }
  return notes;
}

std::string DescribeSaved(const backup::SavedFile& saved) {
  const snapshot::Taken& taken = saved.taken;
  return saved.path.string() + " has " + FormatBytes(taken.stream.size_bytes) + " from " +
         taken.source.member_name + " at revision " +
         std::to_string(taken.verification.inspection->revision()) + ": " +
         DescribeChecks(static_cast<int>(taken.level()), taken.attestation) + ".\n";
}

void Report(Console& console, Format format, const std::vector<backup::SavedFile>& all) {
  std::vector<Row> rows;
  Json json = Json::array();
  for (const backup::SavedFile& saved : all) {
    rows.push_back(ToRow(saved));
    json.push_back(ToJson(saved));
    if (console.is_screen()) console.out << DescribeSaved(saved);
    for (const std::string& note : NotesOn(saved.taken)) {
      console.err << "etcd-warden: " << saved.path.string() << ": note: " << note << "\n";
    }
  }
  if (!console.is_screen()) Print(console, format, kSnapshotSaveHeader, rows, json);
}

int SaveOneFile(Console& console, Format format, const backup::SaveOptions& options,
                snapshot::Context context, const Deadline& deadline) {
  if (const Status free = backup::CheckSaveTarget(context.env.files, options); !free.ok()) {
    return Fail(console, kUsage, free);
  }
  ConsoleProgress progress(console, console.err);
  context.meter = progress.Measure(options.path.filename().string());
  const backup::SaveResult saved = backup::SaveSnapshot(options, context, deadline);
  context.meter = nullptr;  // removes the meter from the terminal
  if (saved.file) Report(console, format, {*saved.file});
  return saved.status.ok() ? kSuccess : Fail(console, kFailed, saved.status);
}

int SaveAllFiles(Console& console, Format format, const backup::SaveOptions& options,
                 const snapshot::Context& context, const Deadline& deadline) {
  ConsoleProgress progress(console, console.err, "etcd-warden: ");
  const auto saved = backup::SaveAllMembers(options, context, deadline, progress);
  if (!saved.ok()) return Fail(console, kFailed, saved.error());
  if (!saved->files.empty()) Report(console, format, saved->files);
  for (const std::string& line : saved->unreachable) progress.Note(line);
  return saved->is_complete ? kSuccess : kFailed;
}

int RunSnapshotSave(Console& console, const SnapshotSaveFlags& flags, const Clock& clock,
                    const ConnectionFlags::Target& target) {
  if (flags.file.empty()) {
    return Fail(console, kUsage, Status(Code::kInvalidArgument, "FILE: the name is empty"));
  }
  const bool to_output = flags.file == "-";
  if (to_output && flags.all_members) {
    return Fail(console, kUsage,
                Status(Code::kInvalidArgument, "--all-members: use a file name instead of -"));
  }
  if (to_output && flags.attest_option->count() > 0 && flags.attest != "off") {
    return Fail(
        console, kUsage,
        Status(Code::kInvalidArgument, "--attest " + flags.attest +
                                           ": use a file name instead of -, because the snapshot "
                                           "is read again to compare it with the members"));
  }
  PosixFiles files(PosixFiles::NewFiles::kOfCaller);
  const backup::SaveOptions options{.path = std::filesystem::absolute(flags.file),
                                    .overwrites = flags.overwrites};
  const auto cluster = etcd::MakeCluster(target.options, clock);
  snapshot::Context context{.env = {.files = files, .clock = clock},
                            .cluster = *cluster,
                            .attest = *config::ParseAttestPolicy(flags.attest)};
  const Format format = flags.format.format();
  if (flags.dry_run.given()) {
    const Status free =
        to_output || flags.all_members ? Status() : backup::CheckSaveTarget(files, options);
    if (!free.ok()) return Fail(console, kUsage, free);
    const Status writable =
        to_output ? Status() : CheckWritable(Files::Path(flags.file).parent_path());
    if (!writable.ok()) return Fail(console, kFailed, writable);
    const auto sources = snapshot::FindSources(context, target.deadline);
    return flags.dry_run.PreviewSnapshot(console, format, sources, flags.file, flags.all_members);
  }
  if (to_output) return SaveToOutput(console, format, context, target.deadline);
  if (flags.all_members) return SaveAllFiles(console, format, options, context, target.deadline);
  const auto voters = etcd::MakeCluster(target.options, clock);
  context.voters = voters.get();
  const int exit_code = SaveOneFile(console, format, options, context, target.deadline);
  // Scripts look for this line of etcdctl.
  if (exit_code == kSuccess && format != Format::kJson)
    console.out << "Snapshot saved at " << flags.file << "\n";
  return exit_code;
}

}  // namespace

Run DeclareSnapshotSave(CLI::App& app) {
  auto flags = std::make_shared<SnapshotSaveFlags>();
  app.add_option("file", flags->file, "Output file, or - for stdout")
      ->required()
      ->type_name("FILE");
  flags->attest_option =
      app.add_option("--attest", flags->attest, "Members to compare the snapshot's hash with")
          ->type_name("off|followers|quorum|all")
          ->check([](const std::string& text) {
            return config::ParseAttestPolicy(text)
                       ? std::string()
                       : FormatError({Code::kInvalidArgument,
                                      "\"" + text + "\" is not a valid value",
                                      "use off, followers, quorum or all"});
          })
          ->capture_default_str();
  app.add_flag("--overwrite", flags->overwrites,
               "Replace an existing file atomically once the new snapshot is verified");
  app.add_flag("--all-members", flags->all_members,
               "Save one file per reachable member, named after it; a last "
               "resort for a cluster without quorum");
  flags->connection.Declare(app, "1h");
  flags->format.Declare(app);
  flags->dry_run.Declare(app, "Show which member would be the source");
  app.footer(
      "Checks every record (level 2), then compares the hash with a quorum (level 3). Hashing\n"
      "stalls writes on a member, so followers are checked one at a time, and the leader only\n"
      "with --attest all, or with --attest quorum if a quorum needs it. On a mismatch, it saves\n"
      "FILE.quarantined and exits with 1.\n"
      "\n"
      "The member list is saved in .etcd-warden next to FILE. Copy both to plan a restore on\n"
      "another host. In scripts that pipe the snapshot, use `set -o pipefail`.\n"
      "\n"
      "For backups with retention and off-site copies, use `backup take`.");
  return OnTarget(std::move(flags), RunSnapshotSave, setup::IfConfigDenied::kUseDefaultAddress);
}

}  // namespace warden::cli
