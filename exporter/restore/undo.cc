#include "exporter/restore/undo.h"

#include <algorithm>
#include <vector>

#include "exporter/base/text.h"
#include "exporter/restore/run/directories.h"
#include "exporter/restore/run/moves.h"

namespace warden::restore {
namespace {

// Finds the restored data directory: the specified one, or else the only one on this host.
Result<Files::Path> FindDataDir(Files& files, const UndoOptions& options) {
  const Files::Path named =
      datadir::Shortest(std::filesystem::absolute(options.data_dir.value_or(kUsualDataDir)));
  const auto installed = machine::FindInstalled(files, machine::ThisMachine());
  // With --data-dir, discovery only improves the error message.
  if (!installed.ok() && options.data_dir) return named;
  WARDEN_RETURN_IF_ERROR(installed.status().AndRemedy("specify the directory with --data-dir"));
  const std::vector<Files::Path> restored = FindRestored(files, named, *installed);
  if (std::ranges::count(restored, named) > 0 || restored.empty()) return named;
  if (restored.size() == 1 && !options.data_dir) return restored.front();
  std::vector<std::string> names;
  names.reserve(restored.size());
  for (const Files::Path& path : restored) names.push_back(path.string());
  return Status(Code::kFailedPrecondition,
                "undo the restore of " + named.string() + ": this directory was not restored",
                "specify one of these directories with --data-dir: " + Join(names, ", "));
}

// Returns the newest restore that is not undone. Fails if the options name another restore.
Result<Journal> ChooseJournal(const std::vector<Journal>& journals, const Files::Path& data_dir,
                              const UndoOptions& options) {
  // An unfinished restore goes first, then the newest: each restore replaced the previous data.
  const Journal* found = nullptr;
  for (const Journal& journal : journals) {
    if (journal.state == RunState::kUndone) continue;
    if (found == nullptr || (found->is_over() && !journal.is_over())) found = &journal;
  }
  if (found == nullptr) {
    return Status(Code::kNotFound, "undo the restore of " + data_dir.string() +
                                       ": there is no restore that can be undone");
  }
  if (options.id.empty() || options.id == found->id) return *found;
  return Status(Code::kFailedPrecondition, "restore " + options.id + " is not the last restore",
                "first undo restore " + found->id);
}

Status UndoOne(Journal& journal, const UndoOptions& options, const LocalContext& context) {
  if (journal.procedure.is_null()) return UndoLocally(journal, {}, context);
  WARDEN_RETURN_IF_ERROR(options.kubeadm.status());
  return UndoLocally(journal, *options.kubeadm, context);
}

}  // namespace

Result<Journal> UndoLastRestore(const UndoOptions& options, machine::NodeProbes& node,
                                const Env& env) {
  const LocalContext steps{.env = env, .probes = node};
  WARDEN_ASSIGN_OR_RETURN(const Files::Path data_dir, FindDataDir(env.files, options));
  if (options.is_preview) {
    WARDEN_ASSIGN_OR_RETURN(const auto journals, FindJournals(env.files, data_dir));
    WARDEN_ASSIGN_OR_RETURN(Journal journal, ChooseJournal(journals, data_dir, options));
    WARDEN_RETURN_IF_ERROR(CheckWriter(journal));
    WARDEN_RETURN_IF_ERROR(CheckOldIsKept(env.files, journal));
    const Status writable = CheckCanTakeBack(env.files, journal);
    if (writable.ok()) return journal;
    return writable.WithCode(Code::kPermissionDenied)
        .WithContext("the old data cannot be put back");
  }
  WARDEN_ASSIGN_OR_RETURN(const std::unique_ptr<FileLock> lock, LockRuns(env.files, data_dir));
  WARDEN_ASSIGN_OR_RETURN(std::vector<Journal> journals, FindJournals(env.files, data_dir));
  // An earlier undo may have been killed after it put the old data back, but before it started the
  // node.
  for (Journal& journal : journals) {
    if (journal.state != RunState::kUndone || journal.writer_user) continue;
    WARDEN_RETURN_IF_ERROR(UndoOne(journal, options, steps));
  }
  WARDEN_ASSIGN_OR_RETURN(Journal journal, ChooseJournal(journals, data_dir, options));
  WARDEN_RETURN_IF_ERROR(UndoOne(journal, options, steps));
  return journal;
}

}  // namespace warden::restore
