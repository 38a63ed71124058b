#include "exporter/upkeep/replace_target.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/upkeep/join.h"
#include "exporter/upkeep/replace_journal.h"

namespace warden::upkeep {
namespace {

using machine::InstalledEtcd;

// Returns the journal of an unfinished replacement of this member by another etcd, if any.
Result<std::optional<ReplaceJournal>> FindUnfinished(Files& files, const Files::Path& data_dir,
                                                     const std::string& member) {
  WARDEN_ASSIGN_OR_RETURN(auto journal, LoadReplaceJournal(files, data_dir));
  if (journal && (journal->is_over() || journal->replaces != member)) journal.reset();
  return journal;
}

Result<ReplaceTarget> MakeManualTarget(const ReplaceRequest& request, const Look& state,
                                       Files& files, std::string manual_reason) {
  const std::string& named = request.member;
  if (named.empty() || named.starts_with('.') || !HasOnly(named, "._-")) {
    return Status(Code::kInvalidArgument, "the name has special characters", "use the member's ID");
  }
  ReplaceTarget target{.etcd = {.source = "the new member", .name = named},
                       .replaces = named,
                       .is_manual = true,
                       .manual_reason = std::move(manual_reason)};
  InstalledEtcd& etcd = target.etcd;
  etcd.data_dir = request.directory / named;
  etcd.peer_urls = request.peer_urls;
  WARDEN_ASSIGN_OR_RETURN(const auto unfinished, FindUnfinished(files, etcd.data_dir, named));
  const Result<const etcd::Member*> old = state.FindNamed(named);
  if (unfinished && unfinished->is_manual) {
    etcd.name = unfinished->member;
    if (etcd.peer_urls.empty()) etcd.peer_urls = unfinished->peer_urls;
  } else if (std::ranges::count(state.members, named, &etcd::Member::name) > 1) {
    return old.error();
  } else if (old.ok()) {
    if (!(*old)->name.empty()) etcd.name = (*old)->name;
    if (etcd.peer_urls.empty()) etcd.peer_urls = (*old)->peer_urls;
  } else if (etcd.peer_urls.empty()) {
    return Status(
        Code::kFailedPrecondition, old.error().cause(),
        "to bring back a member that was removed, run the command on its host, or add --peer-urls");
  }
  return target;
}

// Finds the etcds that are not in the cluster, but are set up to join it.
std::vector<InstalledEtcd> FindSuccessors(const ReplaceRequest& request, const Look& state,
                                          const std::vector<InstalledEtcd>& known) {
  std::vector<InstalledEtcd> found;
  std::ranges::copy_if(known, std::back_inserter(found), [&](const InstalledEtcd& etcd) {
    if (state.FindAt(etcd.peer_urls) != nullptr || state.FindNamed(etcd.name).ok()) return false;
    return request.ignores_cluster_check || NamesAMember(etcd.initial_cluster, state.members);
  });
  return found;
}

}  // namespace

Result<ReplaceTarget> FindReplaceTarget(const ReplaceRequest& request, const Look& state,
                                        const std::vector<InstalledEtcd>& installed, Files& files) {
  if (request.is_manual) return MakeManualTarget(request, state, files, "");
  std::vector<InstalledEtcd> known;
  const InstalledEtcd* unknown = nullptr;
  for (const InstalledEtcd& etcd : installed) {
    if (etcd.runner == machine::Runner::kProcess) continue;
    if (etcd.data_dir.empty()) {
      unknown = &etcd;
      continue;
    }
    known.push_back(etcd);
    if (etcd.name.empty()) known.back().name = "default";  // etcd's default name
  }
  const Result<const etcd::Member*> old = state.FindNamed(request.member);
  for (const InstalledEtcd& etcd : known) {
    // The journal of another member on this host must not block this replacement.
    const auto unfinished = FindUnfinished(files, etcd.data_dir, request.member);
    if (!unfinished.ok() && !old.ok()) return unfinished.error();
    if (unfinished.ok() && *unfinished) return ReplaceTarget{etcd, request.member};
    if (old.ok() && state.FindAt(etcd.peer_urls) == *old) return ReplaceTarget{etcd};
  }
  const std::string name = old.ok() && !(*old)->name.empty() ? (*old)->name : request.member;
  const auto named = std::ranges::find(known, name, &InstalledEtcd::name);
  if (named != known.end()) return ReplaceTarget{*named};
  const std::vector<InstalledEtcd> successors = FindSuccessors(request, state, known);
  if (old.ok() && successors.size() == 1) return ReplaceTarget{successors.front(), request.member};
  if (unknown == nullptr) {
    return MakeManualTarget(request, state, files,
                            "no service or static pod on this host is " + request.member +
                                " or is set up to join its cluster");
  }
  const std::string reason =
      "the settings of " + unknown->source + " are unknown: " + unknown->unknown;
  if (request.is_preview) return MakeManualTarget(request, state, files, reason);
  return Status(Code::kFailedPrecondition, "replace " + request.member + ": " + reason,
                "add --manual to stop and start etcd yourself");
}

}  // namespace warden::upkeep
