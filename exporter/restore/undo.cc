#include "exporter/restore/undo.h"

#include <algorithm>
#include <vector>

#include "exporter/base/text.h"
#include "exporter/restore/run/moves.h"
#include "exporter/restore/run/place.h"

namespace warden::restore {
namespace {

// Finds the restored data directory: the named one, or else the only one on this machine.
Result<Files::Path> FindDataDir(Files& files, const UndoOptions& options) {
  const Files::Path named =
      datadir::Shortest(std::filesystem::absolute(options.data_dir.value_or(kUsualDataDir)));
  const std::vector<Files::Path> restored =
      FindRestored(files, named, machine::FindInstalled(files, machine::ThisMachine()));
  if (std::ranges::count(restored, named) > 0 || restored.empty()) return named;
  if (restored.size() == 1 && !options.data_dir) return restored.front();
  std::vector<std::string> names;
  names.reserve(restored.size());
  for (const Files::Path& path : restored) names.push_back(path.string());
  return Status(
      Code::kFailedPrecondition,
      "undo the restore of " + named.string() +
          ": this directory was not restored; name one of these directories with --data-dir: " +
          Join(names, ", "));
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
  return Status(
      Code::kFailedPrecondition,
      "restore " + options.id + " is not the last restore; first undo restore " + found->id);
}

Status UndoStaticPods(Journal& journal, const UndoOptions& options, machine::NodeProbes& node,
                      const RunTools& tools) {
  if (!options.kubeadm.ok()) return options.kubeadm.error();
  const auto ask = [](const std::string& /*step*/) -> Result<KubeadmAnswer> {
    return KubeadmAnswer::kGoOn;
  };
  return UndoKubeadm(journal, *options.kubeadm, {.run = tools, .node = node, .ask = ask});
}

// A kill may have come when the data was back and the manifests were not: the journal says undone
// then, and its procedure is not. Does nothing where nothing is left.
Status EndProcedures(std::vector<Journal>& journals, const UndoOptions& options,
                     machine::NodeProbes& node, const RunTools& tools) {
  for (Journal& journal : journals) {
    if (journal.state != RunState::kUndone || journal.procedure.is_null()) continue;
    if (journal.writer_user) continue;
    WARDEN_RETURN_IF_ERROR(UndoStaticPods(journal, options, node, tools));
  }
  return {};
}

}  // namespace

Result<Journal> UndoLastRestore(const UndoOptions& options, machine::NodeProbes& node,
                                const RestoreTools& tools) {
  const RunTools steps = tools.ForSteps();
  WARDEN_ASSIGN_OR_RETURN(const Files::Path data_dir, FindDataDir(tools.files, options));
  if (options.is_preview) {
    WARDEN_ASSIGN_OR_RETURN(const auto journals, FindJournals(tools.files, data_dir));
    WARDEN_ASSIGN_OR_RETURN(Journal journal, ChooseJournal(journals, data_dir, options));
    WARDEN_RETURN_IF_ERROR(CheckWriter(journal));
    WARDEN_RETURN_IF_ERROR(CheckOldIsKept(tools.files, journal));
    return journal;
  }
  WARDEN_ASSIGN_OR_RETURN(const std::unique_ptr<FileLock> lock, LockRuns(tools.files, data_dir));
  WARDEN_ASSIGN_OR_RETURN(std::vector<Journal> journals, FindJournals(tools.files, data_dir));
  WARDEN_RETURN_IF_ERROR(EndProcedures(journals, options, node, steps));
  WARDEN_ASSIGN_OR_RETURN(Journal journal, ChooseJournal(journals, data_dir, options));
  WARDEN_RETURN_IF_ERROR(journal.procedure.is_null()
                             ? Undo(journal, steps)
                             : UndoStaticPods(journal, options, node, steps));
  return journal;
}

}  // namespace warden::restore
