#include "exporter/recover/local_backups.h"

#include <algorithm>
#include <string>
#include <vector>

#include "exporter/backup/summary_cache.h"
#include "exporter/base/text.h"
#include "exporter/recover/look.h"

namespace warden::recover {
namespace {

constexpr const char* kUsualBackups = "/var/lib/etcd-warden";

// The machine can also keep the backups of other clusters, whose members may have the same names.
bool HasLocalMember(const backup::Manifest& backup, const Options& options,
                    const std::vector<machine::InstalledEtcd>& installed) {
  const Members members = MembersOf(backup.members);
  const auto is_named = [&](const Member& each) { return options.hosts.contains(each.name); };
  const auto is_local = [&](const Member& each) {
    const auto own = FindOwnEtcd(each, installed);
    return own.ok() && !each.peer_urls.empty() && IsSameMember(each, MemberOf(*own));
  };
  return std::ranges::any_of(members, is_local) &&
         (options.hosts.empty() || std::ranges::any_of(members, is_named));
}

Result<backup::Manifest> ReadNewest(Files& files, const Files::Path& directory) {
  WARDEN_ASSIGN_OR_RETURN(const ActAsOwner acting, ActAsOwner::Of(directory));
  WARDEN_ASSIGN_OR_RETURN(const backup::Listing listing, backup::ListAbridged(files, directory));
  if (listing.NewestGood() == nullptr) return Status(Code::kNotFound, "no backup");
  return *listing.NewestGood();
}

}  // namespace

void UseLocalBackups(Options& options, const Env& env) {
  if (options.cluster.backup || options.is_cluster_named || options.plan) return;
  const auto entries = env.files.List(kUsualBackups);
  if (!entries.ok()) return;
  const auto installed = machine::FindInstalled(env.files, machine::ThisMachine());
  std::vector<std::string> found;
  std::string name;
  for (const DirectoryEntry& entry : *entries) {
    const Files::Path directory = Files::Path(kUsualBackups) / entry.name;
    const Result<backup::Manifest> newest = ReadNewest(env.files, directory);
    if (!newest.ok() || !HasLocalMember(*newest, options, installed)) continue;
    found.push_back(directory.string());
    name = newest->cluster_name;
  }
  if (found.size() > 1) {
    env.progress.Note("several directories have backups of this member, so none is used: " +
                      Join(found, ", ") + "; name one in a configuration, with --config.file");
  }
  if (found.size() != 1) return;
  env.progress.Note("using the backups in " + found.front() +
                    "; without their configuration, no key proves their origin, and their "
                    "copies at destinations are unknown");
  options.cluster.name = name;
  options.cluster.backup.emplace().directory = found.front();
  options.cluster.backup->archive.emplace();
}

}  // namespace warden::recover
