#include "exporter/salvage/salvage.h"

#include <fmt/format.h>

#include <memory>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

#include "exporter/base/interruption.h"
#include "exporter/base/scratch_file.h"
#include "exporter/base/temporary_directory.h"
#include "exporter/base/writable.h"
#include "exporter/cli/command.h"
#include "exporter/cli/flags/backup_target.h"
#include "exporter/cli/flags/dry_run.h"
#include "exporter/cli/flags/source_flags.h"
#include "exporter/cli/output/output.h"
#include "exporter/cli/snapshot/salvage_report.h"
#include "exporter/datadir/data_directory.h"
#include "exporter/offsite/unpacked.h"

namespace warden::cli {
namespace {

struct SnapshotSalvageFlags {
  std::string data_dir;
  std::string output;
  std::string wal_dir;
  std::string scratch;
  std::vector<std::string> bases;
  std::vector<std::string> etcd;
  bool allow_partial = false;
  IdentityFlag identity;
  DryRunFlag dry_run;
  FormatFlag format;
};

Status CheckSalvageInput(const SnapshotSalvageFlags& flags, Files& files) {
  const Status listed = files.List(Files::Path(flags.data_dir) / "member").status();
  if (listed.Is(kAccessDenied)) {
    return listed.WithRemedy("run as the owner of the data directory, or use a readable copy");
  }
  WARDEN_RETURN_IF_ERROR(listed.WithRemedy("pass etcd's --data-dir, which contains member/"));
  if (!flags.wal_dir.empty()) {
    WARDEN_RETURN_IF_ERROR(files.List(flags.wal_dir).status().WithRemedy("check --wal-dir"));
  }

  WARDEN_ASSIGN_OR_RETURN(const auto is_locked,
                          IfPresent(files.IsLocked(datadir::DatabaseIn(flags.data_dir))));
  if (!is_locked.value_or(false)) return {};
  return {Code::kFailedPrecondition, fmt::format("etcd is running on {}", flags.data_dir),
          Remedy("stop it first, or, if it responds, run ", {"snapshot save", {flags.output}})};
}

// Catches a mistyped path before the slow part.
Status CheckSalvageOutput(const Files::Path& output, Files& files) {
  WARDEN_ASSIGN_OR_RETURN(const bool exists, Exists(files, output));
  if (exists) {
    return {Code::kAlreadyExists, fmt::format("{} already exists", output.string()),
            "choose another file name"};
  }
  const Files::Path directory = output.parent_path();
  WARDEN_RETURN_IF_ERROR(files.Stat(directory).status().WithRemedy("create the directory first"));
  return CheckWritable(directory);
}

// Rejects a path below member/, where etcd could mistake a new file for one of its own.
Status CheckOutsideMember(const Files::Path& path, const Files::Path& data_dir) {
  std::error_code unresolved;  // a later step reports an unusable path
  const Files::Path relative = std::filesystem::relative(path, data_dir / "member", unresolved);
  if (relative.empty() || *relative.begin() == "..") return {};
  return {Code::kFailedPrecondition, fmt::format("{} is among etcd's own files", path.string()),
          "choose a path outside the data directory"};
}

std::string_view SalvageFailureReason(const Status& failure) {
  for (const ErrorReason reason : {salvage::kNoBase, salvage::kNoEtcd, salvage::kNoReadableKeys}) {
    if (failure.Is(reason)) return reason.name;
  }
  return "error";
}

class SalvageCommand {
 public:
  SalvageCommand(Console& console, const SnapshotSalvageFlags& flags, Env env)
      : console_(console), flags_(flags), env_(std::move(env)) {}

  int Execute() {
    const Result<int> exit_code = SalvageToFile();
    if (!exit_code.ok()) {
      json_["reason"] = SalvageFailureReason(exit_code.error());
      if (is_json()) PrintJson();
      return Fail(console_, kFailed, exit_code.error());
    }

    if (!flags_.dry_run.given()) json_["file"] = flags_.output;
    if (is_json()) {
      PrintJson();
    } else if (flags_.dry_run.given()) {
      console_.out << "\nDry run: the snapshot was not saved.\n";
    } else {
      const Invocation restore{"recover", {"--from", flags_.output}, /*needs_root=*/true};
      console_.out << fmt::format("\nSaved {}. Restore it like any snapshot, or run `{}`.\n",
                                  FormatName(console_, flags_.output), FormatInvocation(restore));
      if (*exit_code != kSuccess) {
        console_.out << "Clients may have seen later revisions, so with etcdutl, use "
                        "--bump-revision and --mark-compacted.\n";
      }
    }
    return *exit_code;
  }

 private:
  bool is_json() const { return flags_.format.format() == Format::kJson; }

  // Returns the exit code.
  Result<int> SalvageToFile() {
    Files::Path output = std::filesystem::absolute(flags_.output);
    WARDEN_RETURN_IF_ERROR(CheckSalvageInput(flags_, env_.files));
    WARDEN_RETURN_IF_ERROR(CheckSalvageOutput(output, env_.files));
    const Files::Path parent =
        flags_.scratch.empty() ? ScratchDirectory() : std::filesystem::absolute(flags_.scratch);
    WARDEN_RETURN_IF_ERROR(CheckOutsideMember(output, flags_.data_dir));
    WARDEN_RETURN_IF_ERROR(CheckOutsideMember(parent, flags_.data_dir));
    WARDEN_ASSIGN_OR_RETURN(const auto scratch, TemporaryDirectory::Create(env_.files, parent));
    if (flags_.dry_run.given()) output = scratch->path() / "dry-run.db";

    WARDEN_ASSIGN_OR_RETURN(const salvage::Request request, MakeRequest(scratch->path()));
    Result<salvage::Report> report = salvage::Salvage(request, output, env_, &rejected_);
    for (salvage::Rejection& rejection : rejected_) RestoreBaseName(rejection.base);
    PrintRejectedBases(console_, rejected_);
    if (report.ok()) return ShowReplayed(*std::move(report));
    if (report.error().Is(salvage::kNoBase) && flags_.allow_partial)
      return Rebuild(request, output);
    return WithFlagHint(report.error());
  }

  Result<salvage::Request> MakeRequest(const Files::Path& scratch) {
    salvage::Request request{.data_dir = flags_.data_dir, .scratch = scratch};
    if (!flags_.wal_dir.empty()) request.wal_dir = flags_.wal_dir;
    request.etcd_binaries = [this] {
      return std::vector<Files::Path>(flags_.etcd.begin(), flags_.etcd.end());
    };
    for (const std::string& base : flags_.bases) {
      const offsite::UnpackOptions options{.identity_file = flags_.identity.file(),
                                           .scratch = scratch,
                                           .deadline = {.at = SteadyTime::max(), .stop = env_.stop},
                                           .progress = env_.progress.Measure(base)};
      WARDEN_ASSIGN_OR_RETURN(
          auto file, offsite::UnpackedFile::Open(env_.files,
                                                 salvage::FindBaseFile(env_.files, base), options));
      request.snapshots.push_back(file.path());
      bases_.push_back(std::move(file));
    }
    return request;
  }

  // A compressed or encrypted base is read through a temporary path that means nothing to the user.
  void RestoreBaseName(salvage::Base& base) const {
    for (const offsite::UnpackedFile& file : bases_) {
      if (file.path() == base.path) base.path = file.name().string();
    }
  }

  Remedy NoBaseRemedy() const {
    const std::string last_resort =
        "; as a last resort, --allow-partial rebuilds what it can from readable pages and the WAL";
    for (const salvage::Rejection& rejection : rejected_) {
      const bool is_out_of_reach =
          rejection.flaw == salvage::Flaw::kAheadOfWal || rejection.flaw == salvage::Flaw::kGap;
      if (!is_out_of_reach) continue;
      const Invocation restore{"recover", {"--from", rejection.base.path}, /*needs_root=*/true};
      return {"if that is this cluster's newest snapshot, restore it without the WAL: ", restore,
              last_resort};
    }
    return "pass a recent snapshot of this cluster with --base FILE" + last_resort;
  }

  Status WithFlagHint(const Status& failure) const {
    if (failure.Is(salvage::kNoBase)) {
      // The original cause repeats the rejections, which are already printed.
      return failure.WithCause("there is no usable database or snapshot to replay the WAL onto")
          .WithRemedy(NoBaseRemedy());
    }
    if (failure.Is(salvage::kNoEtcd)) {
      return failure.WithRemedy(
          "download the cluster's etcd version from https://github.com/etcd-io/etcd/releases, "
          "and run again with --etcd PATH; on a kubeadm node, `recover` uses the etcd image "
          "instead");
    }
    if (failure.code() == Code::kResourceExhausted) {
      return failure.WithRemedy("free some space, or put the output and --scratch on another disk");
    }
    return failure;
  }

  int ShowReplayed(salvage::Report report) {
    RestoreBaseName(report.base);
    json_.update(WriteRecord(report));
    if (!is_json()) PrintSalvageReport(console_, report);
    if (!report.not_replayed.ok())
      return Fail(console_, kWarned, WithFlagHint(report.not_replayed));
    return report.is_complete() ? kSuccess : kWarned;
  }

  Result<int> Rebuild(const salvage::Request& request, const Files::Path& output) {
    const Files::Path database = datadir::DatabaseIn(request.data_dir);
    const Files::Path wal_dir = request.wal_dir.value_or(request.data_dir / "member" / "wal");
    WARDEN_ASSIGN_OR_RETURN(const auto report,
                            salvage::RebuildPartial(database, wal_dir, output, env_));
    json_.update(WriteRecord(report));
    json_["partial"] = true;
    if (!is_json()) PrintSalvageReport(console_, report);
    return kWarned;
  }

  void PrintJson() {
    json_["dry_run"] = flags_.dry_run.given();
    RecordFields fields(json_);
    fields("rejected", rejected_);
    console_.out << DumpJson(json_) << "\n";
  }

  Console& console_;
  const SnapshotSalvageFlags& flags_;
  const Env env_;
  std::vector<offsite::UnpackedFile> bases_;
  std::vector<salvage::Rejection> rejected_;
  Json json_ = {{"file", nullptr}, {"complete", false}, {"partial", false}};
};

int RunSnapshotSalvage(Console& console, const SnapshotSalvageFlags& flags) {
  if (flags.data_dir.empty() || flags.output.empty() || flags.output == "-") {
    return Fail(console, kUsage,
                {Code::kInvalidArgument, "the data directory and the output must both be paths",
                 Remedy("for example, ", {"snapshot salvage", {"/var/lib/etcd", "salvaged.db"}})});
  }
  const Interruption interruption;
  CommandEnv command(console);
  PosixFiles files(PosixFiles::NewFiles::kOfCaller);
  const Env env = command.env(interruption.token()).WithFiles(files);
  return SalvageCommand(console, flags, env).Execute();
}

}  // namespace

Run DeclareSnapshotSalvage(CLI::App& app) {
  auto flags = std::make_shared<SnapshotSalvageFlags>();
  app.add_option("data-dir", flags->data_dir, "Data directory of a stopped member, or a copy")
      ->required()
      ->type_name("DIR");
  app.add_option("output", flags->output, "Snapshot file to create")->required()->type_name("FILE");
  app.add_option("--base", flags->bases, "Older snapshot to replay the WAL onto; repeatable")
      ->allow_extra_args(false)
      ->type_name("FILE");
  app.add_option("--etcd", flags->etcd, "etcd binary that replays the WAL; default: etcd in PATH")
      ->allow_extra_args(false)
      ->type_name("PATH");
  app.add_option("--wal-dir", flags->wal_dir, "WAL directory, if separate from the data directory")
      ->type_name("DIR");
  app.add_option("--scratch", flags->scratch,
                 "Directory for working copies; default: TMPDIR or /var/tmp")
      ->type_name("DIR");
  app.add_flag("--allow-partial", flags->allow_partial,
               "If no base is usable, rebuild from readable pages; keys may be missing or stale");
  flags->identity.Declare(app);
  flags->dry_run.Declare(app, "Report what can be salvaged");
  flags->format.Declare(app, kTextFormats);
  app.footer(
      "Finds an intact state of the database, replays the write-ahead log (WAL) onto a copy of\n"
      "it, and saves the result as an ordinary snapshot. The data directory is only read.\n"
      "Exits with 3 if the snapshot is partial or may lack writes, and with 1 if there is none.\n"
      "\n"
      "To salvage the data and restart etcd in one step, use `recover`.");
  return [flags](Console& console) { return RunSnapshotSalvage(console, *flags); };
}

}  // namespace warden::cli
