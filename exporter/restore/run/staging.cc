#include "exporter/restore/run/staging.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "exporter/base/text.h"
#include "exporter/datadir/verify_directory.h"
#include "exporter/datadir/wal.h"
#include "exporter/restore/run/foreign_tool.h"

namespace warden::restore {
namespace {

using Path = Files::Path;

bool IsByTool(const Journal& journal) {
  return !journal.writer_version.empty();
}

// What is to be found there. A tool keeps alarms, whatever the plan says.
Result<datadir::DirectoryOptions> StagedOptions(const Plan& plan, const Journal& journal) {
  datadir::DirectoryOptions staged = OptionsOf(plan, journal.member, journal.staging);
  if (!IsByTool(journal)) return staged;
  WARDEN_ASSIGN_OR_RETURN(staged.database.tool, datadir::ParseTarget(journal.writer_version));
  staged.database.keep_alarms = true;
  return staged;
}

// What a tool of that minor has in common with us. Its log and its .snap file have other bytes, and
// it may know of a term where ours does not; below 3.5 it leaves the old members.
bool IsInCommon(const Finding& check, datadir::Target tool) {
  constexpr std::array<std::string_view, 8> kInCommon = {
      "files", "structure", "meaning", "entries", "edits", "alarms", "revision", "hash"};
  if (check.subject == "membership") return tool >= datadir::Target::k35;
  return std::ranges::find(kInCommon, check.subject) != kInCommon.end();
}

Result<datadir::WalIds> ReadIds(Files& files, const Path& log) {
  WARDEN_ASSIGN_OR_RETURN(const std::unique_ptr<ReadableFile> file, files.Open(log));
  std::string head(datadir::kWalHeadBytes, '\0');
  WARDEN_ASSIGN_OR_RETURN(const std::size_t count,
                          file->ReadAt(0, std::as_writable_bytes(std::span(head))));
  head.resize(count);
  return datadir::ReadWalIds(head);
}

// Its bytes are the tool's own, so that it has to be asked whose it is.
Finding CheckLogOfTool(Files& files, const Path& log, const Plan& plan, const Journal& journal) {
  Finding result{.subject = "log"};
  const datadir::NewMember* self = plan.cluster.Find(journal.member);
  const auto describe = [](const datadir::WalIds& ids) {
    return "member " + FormatId(ids.member_id) + " of cluster " + FormatId(ids.cluster_id);
  };
  const datadir::WalIds expected{.member_id = self == nullptr ? 0 : self->id,
                                 .cluster_id = plan.cluster.id};
  const Result<datadir::WalIds> found = ReadIds(files, log);
  if (found.ok()) result.found = describe(*found);
  if (!found.ok()) result.problems = {found.status().message()};
  if (found.ok() && *found != expected) {
    result.problems = {"the directory belongs to " + result.found + ", not " + describe(expected)};
  }
  if (!result.problems.empty()) result.severity = Severity::kError;
  return result;
}

// Of what a tool has written, only what it has in common with us is judged.
void JudgeAsOfTool(Files& files, const datadir::DirectoryOptions& staged, const Plan& plan,
                   const Journal& journal, datadir::DirectoryVerification& verification) {
  std::erase_if(verification.checks,
                [&](const Finding& check) { return !IsInCommon(check, *staged.database.tool); });
  verification.checks.push_back(
      CheckLogOfTool(files, datadir::LayoutOf(staged).wal_file, plan, journal));
}

// Adds the files in the directory and below it.
Status FindFiles(Files& files, const Path& directory, std::vector<Path>& found) {
  WARDEN_ASSIGN_OR_RETURN(const std::vector<DirectoryEntry> entries, files.List(directory));
  for (const DirectoryEntry& entry : entries) {
    if (!entry.is_directory) {
      found.push_back(directory / entry.name);
    } else {
      WARDEN_RETURN_IF_ERROR(FindFiles(files, directory / entry.name, found));
    }
  }
  return {};
}

}  // namespace

Status WriteStaging(const RunOptions& options, const Env& env, const Journal& journal,
                    SnapshotSource& source) {
  env.progress.Step("writing " + journal.staging.data_dir.string());
  if (!IsByTool(journal)) {
    return datadir::WriteDataDirectory(
               env.files, source.file(), OptionsOf(options.plan, journal.member, journal.staging),
               env.stop, env.progress.Measure(options.snapshot.filename().string()))
        .status;
  }
  const SnapshotFacts& snapshot = options.plan.snapshot;
  const std::vector<std::string> command =
      ToolCommand(journal.writer, options.plan, journal.staging, options.readable().string(),
                  snapshot.size_bytes != snapshot.database_bytes);
  env.progress.Step("running " + Join(command, " "));
  return RunTool(command, env.After(options.tool_timeout));
}

Status ProveStaging(const Plan& plan, const Env& env, Journal& journal, SnapshotSource& source,
                    const std::function<Status()>& write) {
  WARDEN_ASSIGN_OR_RETURN(const datadir::DirectoryOptions staged, StagedOptions(plan, journal));
  const auto begin = [&]() -> Status {
    if (write) WARDEN_RETURN_IF_ERROR(write());
    env.progress.Detail("verifying " + staged.path.string());
    return {};
  };
  WARDEN_ASSIGN_OR_RETURN(datadir::DirectoryVerification verification,
                          datadir::VerifyDirectory(env.files, source.file(), staged,
                                                   {.threads = 2,
                                                    .stop = env.stop,
                                                    .known_hash = plan.RestoredFacts().hash,
                                                    .spare_pages = IsByTool(journal),
                                                    .write = begin}));
  if (IsByTool(journal)) JudgeAsOfTool(env.files, staged, plan, journal, verification);
  journal.verification = ToJson(verification);
  for (const Finding& check : verification.checks) {
    if (check.ok()) env.progress.Detail("verified " + check.subject + ": " + check.found);
  }
  if (verification.ok()) return {};
  return {Code::kDataLoss, "the files that " + journal.writer +
                               " wrote are invalid: " + FirstProblem(verification.checks)};
}

Status HandOver(const RunOptions& options, const Env& env, const Journal& journal,
                const FileOwner& owner) {
  std::vector<Path> found;
  for (const Path& top : journal.staging.Paths()) {
    // We sync what we write.
    if (IsByTool(journal)) WARDEN_RETURN_IF_ERROR(FindFiles(env.files, top, found));
    WARDEN_RETURN_IF_ERROR(env.files.GiveTree(top, owner));
  }
  return found.empty() ? Status() : SyncFiles(found, env.After(options.tool_timeout));
}

Status CheckStagingIsThere(Files& files, const Journal& journal, const Plan& plan) {
  const datadir::DirectoryLayout layout =
      datadir::LayoutOf(OptionsOf(plan, journal.member, journal.staging));
  for (const Path& file : {layout.database_file, layout.wal_file}) {
    const Status found = files.Stat(file).status();
    if (found.ok()) continue;
    return found
        .WithCause(fmt::format("the new data of this restore is missing ({})", found.cause()))
        .WithRemedy({"run ", UndoCommand(journal), ", then start the restore again"});
  }
  return {};
}

void RemoveEmptyStaging(Files& files, const Journal& journal) {
  for (const Path& top : journal.staging.Paths())
    files.RemoveDirectory(top).IgnoreError("a directory with content is meant to stay");
}

Status RemoveStaging(Files& files, const Journal& journal) {
  const std::vector<Path> tops = journal.staging.Paths();
  for (const Path& top : tops) {
    if (top.string().find("restore-" + journal.id) != std::string::npos) continue;
    return {Code::kDataLoss, "the journal of restore " + journal.id + " lists " + top.string() +
                                 " as its own directory, but the name does not contain the restore "
                                 "ID; nothing was removed"};
  }
  for (const Path& top : tops) WARDEN_RETURN_IF_ERROR(files.RemoveTree(top));
  return {};
}

}  // namespace warden::restore
