#include "exporter/restore/run/directories.h"

#include <algorithm>
#include <set>
#include <utility>

#include "exporter/backup/manifest.h"
#include "exporter/base/text.h"
#include "exporter/restore/run/apart.h"
#include "exporter/restore/run/journal.h"

namespace warden::restore {
namespace {

using machine::InstalledEtcd;
using Path = Files::Path;

// Directories, each with the reason why it is one.
using Candidates = std::map<Path, std::string>;

bool HasData(Files& files, const Path& data_dir) {
  const auto member = files.Stat(data_dir / "member");
  if (member.ok()) return member->is_directory;
  // A failing disk stays a candidate, so that no other directory is chosen in its place.
  return member.error().code() == Code::kUnknown && !member.error().Is(kNotADirectory);
}

// An unreadable journal counts as well: the next step reports why it is unreadable.
bool HasJournals(Files& files, const Path& data_dir) {
  const auto journals = FindJournals(files, data_dir);
  return journals.ok() ? !journals->empty() : journals.error().code() == Code::kDataLoss;
}

// Whether an earlier restore made the directory to keep old data or to write new data.
bool IsLeftOver(std::string_view name) {
  return name.find(".pre-restore-") != std::string_view::npos ||
         name.find("restore-2") != std::string_view::npos;
}

// Returns "default" for "default.restore-<id>.json", and an empty text for other names.
std::string DirectoryOfJournal(std::string_view name) {
  constexpr std::string_view kMiddle = ".restore-";
  constexpr std::string_view kSuffix = ".json";
  const std::size_t at = name.find(kMiddle);
  if (at == std::string_view::npos || !name.ends_with(kSuffix)) return "";
  std::string_view id = name.substr(at + kMiddle.size());
  id.remove_suffix(kSuffix.size());
  return backup::IsId(id) ? std::string(name.substr(0, at)) : "";
}

// Finds the data directories in `top`.
Candidates FindBelow(Files& files, const Path& top) {
  Candidates found;
  const auto entries = files.List(top);
  if (!entries.ok()) return found;
  for (const DirectoryEntry& entry : *entries) {
    if (const std::string restored = DirectoryOfJournal(entry.name); !restored.empty()) {
      found[top / restored] = "an earlier restore used it";
    }
    if (!entry.is_directory || IsLeftOver(entry.name) || !HasData(files, top / entry.name)) {
      continue;
    }
    found.emplace(top / entry.name, "it has data");
  }
  return found;
}

// Whether the path has the name of the member, so that other members have other paths.
bool IsNamedAfter(const Path& data_dir, const std::string& member) {
  return std::ranges::any_of(
      data_dir, [&](const Path& part) { return part == member || part.stem() == member; });
}

bool Advertises(const InstalledEtcd& etcd, const std::vector<std::string>& urls) {
  return std::ranges::any_of(
      etcd.peer_urls, [&](const std::string& url) { return std::ranges::count(urls, url) > 0; });
}

// Finds the etcds that can be the member: by address, or else by name, or else all installed ones
// that are not another member.
std::vector<InstalledEtcd> FindMember(const std::vector<InstalledEtcd>& installed, const Plan& plan,
                                      const std::string& member) {
  std::vector<InstalledEtcd> found;
  const auto choose = [&](const auto& fits) {
    if (found.empty()) std::ranges::copy_if(installed, std::back_inserter(found), fits);
  };
  const std::vector<std::string> urls = PeerUrlsOf(plan, member);
  choose([&](const InstalledEtcd& etcd) { return !etcd.is_hint && Advertises(etcd, urls); });
  choose([&](const InstalledEtcd& etcd) {
    return etcd.runner != machine::Runner::kProcess && etcd.name == member;
  });
  choose([&](const InstalledEtcd& etcd) {
    const bool is_other =
        std::ranges::any_of(plan.cluster.members, [&](const datadir::NewMember& other) {
          return other.name == etcd.name || Advertises(etcd, other.peer_urls);
        });
    return etcd.runner != machine::Runner::kProcess && !is_other;
  });
  return found;
}

// "/x (it has data), /y (etcd.service uses it)".
std::string Describe(const Candidates& candidates) {
  std::vector<std::string> names;
  for (const auto& [path, why] : candidates) names.push_back(path.string() + " (" + why + ")");
  return Join(names, ", ");
}

// Chooses the directory for a plan that names none.
Result<FoundDirectories> ChooseDataDirectory(Files& files, const MemberDirectories& planned,
                                             const std::vector<InstalledEtcd>& readers) {
  const auto hidden = std::ranges::find_if(
      readers, [](const InstalledEtcd& etcd) { return etcd.data_dir.empty(); });
  if (hidden != readers.end()) {
    return Status(Code::kFailedPrecondition,
                  "data directory of " + planned.name + ": " + "the settings of " + hidden->source +
                      " are unknown: " + hidden->unknown,
                  "specify this host's directory with --data-dir");
  }
  Candidates read;
  for (const InstalledEtcd& etcd : readers) read.emplace(etcd.data_dir, etcd.source + " uses it");
  if (read.size() > 1) {
    Candidates with_data = read;
    std::erase_if(with_data, [&](const auto& each) {
      return !HasData(files, each.first) && !HasJournals(files, each.first);
    });
    if (with_data.size() == 1) read = std::move(with_data);
  }
  Candidates others;
  // The plan can come from a machine with another installation.
  for (const Path& usual : {planned.data_dir, Path(kUsualDataDir)}) {
    if (HasData(files, usual)) others.emplace(usual, "it has data");
    if (read.empty() && HasJournals(files, usual))
      others.emplace(usual, "an earlier restore used it");
  }
  if (others.empty() && read.empty()) {
    others = FindBelow(files, planned.data_dir);
    others.merge(FindBelow(files, kUsualDataDir));
  }
  if (read.size() == 1) {
    const Path& only = read.begin()->first;
    // An etcd without a service can use a directory that has data.
    const bool is_used = HasData(files, only) || HasJournals(files, only);
    if (is_used || others.empty() || others.contains(only)) others = read;
  }
  Candidates all = read;
  all.merge(others);
  if (all.size() > 1) {
    return Status(Code::kFailedPrecondition,
                  "data directory of " + planned.name +
                      ": several directories are possible: " + Describe(all),
                  "specify the right directory with --data-dir");
  }
  if (all.empty()) {
    return Status(Code::kFailedPrecondition,
                  "data directory of " + planned.name +
                      ": no service or static pod on this host specifies it, and " +
                      planned.data_dir.string() + " has no etcd data",
                  "specify this host's directory with --data-dir");
  }
  FoundDirectories found{.place = planned, .why = all.begin()->second};
  found.place.data_dir = all.begin()->first;
  return found;
}

// Refuses a directory of the plan if etcd reads another directory in it: /var/lib/etcd on a machine
// where etcd reads /var/lib/etcd/default.
Status CheckNothingIsReadBelow(Files& files, const MemberDirectories& planned,
                               const std::vector<InstalledEtcd>& readers) {
  const Path& told = planned.data_dir;
  for (Path inner = told; inner.has_relative_path(); inner = inner.parent_path()) {
    const Path around = inner.parent_path();
    if (inner.filename() != "member") continue;
    WARDEN_ASSIGN_OR_RETURN(const bool has_data, Exists(files, inner / "snap"));
    if (!has_data) continue;
    return {Code::kFailedPrecondition,
            "data directory " + told.string() + ": it is inside a data directory",
            "use " + around.string()};
  }
  if (HasData(files, told) || HasJournals(files, told)) return {};
  Candidates below = FindBelow(files, told);
  for (const InstalledEtcd& etcd : readers) {
    if (etcd.data_dir == told) return {};
    if (etcd.data_dir.empty()) continue;
    if (datadir::IsWithin(etcd.data_dir, told)) below[etcd.data_dir] = etcd.source + " uses it";
  }
  if (below.empty()) return {};
  return {Code::kFailedPrecondition,
          "data directory " + told.string() + " of the plan: it has no data, but there is " +
              Describe(below),
          "specify the right directory with --data-dir, or use " + told.string() +
              " with --ignore data-dir"};
}

// Refuses the directory of a source cluster that has stopped, if the new cluster has other
// addresses. It may be a second cluster, which must not replace the source cluster.
Status CheckIsNotOfTheSource(Files& files, const Plan& plan, const std::string& member,
                             const Path& data_dir, const std::vector<InstalledEtcd>& installed) {
  if (!StandsApart(plan)) return {};
  const auto reader = std::ranges::find(installed, data_dir, &InstalledEtcd::data_dir);
  if (reader == installed.end()) {
    if (!HasDataOfTheSource(files, plan, data_dir)) return {};
    return {Code::kFailedPrecondition,
            "data directory " + data_dir.string() +
                ": it has the data of a member of the source cluster, and the new cluster has "
                "different addresses",
            "to replace this data, add --data-dir " + data_dir.string() +
                "; to keep it, choose another directory with --data-dir"};
  }
  if (reader->name == member) return {};
  const bool is_source = std::ranges::any_of(plan.snapshot.members, [&](const OldMember& old) {
    return (!old.name.empty() && old.name == reader->name) || Advertises(*reader, old.peer_urls);
  });
  if (!is_source) return {};
  return {Code::kFailedPrecondition,
          "data directory " + data_dir.string() + ": " + reader->source +
              " uses it for a member of the source cluster, which the new cluster does not replace",
          "give the new cluster another directory with --data-dir"};
}

// Refuses the directory that the etcd of another member of the plan reads.
Status CheckIsNotOfOtherMember(const Plan& plan, const std::string& member, const Path& data_dir,
                               const std::vector<InstalledEtcd>& installed) {
  for (const InstalledEtcd& etcd : installed) {
    if (etcd.is_hint || etcd.data_dir != data_dir || etcd.name == member ||
        Advertises(etcd, PeerUrlsOf(plan, member)))
      continue;
    for (const datadir::NewMember& other : plan.cluster.members) {
      if (!Advertises(etcd, other.peer_urls)) continue;
      return {Code::kFailedPrecondition,
              "data directory " + data_dir.string() + ": " + etcd.source + " uses it for member " +
                  other.name + ", not for " + member,
              "pass --member " + other.name + ", or correct the settings of etcd first"};
    }
  }
  return {};
}

// Says that the etcd of the member may not read the directory that the user has named.
std::string DescribeOtherReader(const std::vector<InstalledEtcd>& readers, const Plan& plan,
                                const std::string& member) {
  for (const InstalledEtcd& etcd : readers) {
    if (etcd.data_dir.empty()) {
      return "it is unknown whether " + etcd.source + " reads this directory: " + etcd.unknown;
    }
    if (etcd.name != member && !Advertises(etcd, PeerUrlsOf(plan, member))) continue;
    return etcd.source + " reads " + etcd.data_dir.string() +
           "; change its data directory before you start it, or it serves the old data";
  }
  return "";
}

}  // namespace

Result<FoundDirectories> FindDirectories(Files& files, const Plan& plan, const std::string& member,
                                         const std::vector<InstalledEtcd>& installed) {
  const MemberDirectories* planned = plan.PlaceOf(member);
  if (planned == nullptr) {
    return Status(Code::kInvalidArgument, "the plan has no member \"" + member + "\"");
  }
  const std::vector<InstalledEtcd> readers = FindMember(installed, plan, member);
  FoundDirectories found{.place = *planned, .why = {}};
  if (plan.assumes_data_dirs) {
    WARDEN_ASSIGN_OR_RETURN(found, ChooseDataDirectory(files, *planned, readers));
    WARDEN_RETURN_IF_ERROR(
        CheckIsNotOfTheSource(files, plan, member, found.place.data_dir, installed));
  } else {
    WARDEN_RETURN_IF_ERROR(CheckNothingIsReadBelow(files, *planned, readers));
  }
  WARDEN_RETURN_IF_ERROR(CheckIsNotOfOtherMember(plan, member, found.place.data_dir, installed));
  const auto reader = std::ranges::find(readers, found.place.data_dir, &InstalledEtcd::data_dir);
  if (reader != readers.end() && !found.place.wal_dir) found.place.wal_dir = reader->wal_dir;
  if (reader == readers.end()) found.doubt = DescribeOtherReader(readers, plan, member);
  return found;
}

void AssumeDirectories(Plan& plan, const std::vector<InstalledEtcd>& installed) {
  if (!plan.assumes_data_dirs) return;
  std::map<std::string, InstalledEtcd> known;
  for (const MemberDirectories& place : plan.places) {
    std::vector<InstalledEtcd> readers = FindMember(installed, plan, place.name);
    // The data of the source cluster must stay.
    if (StandsApart(plan)) {
      std::erase_if(readers, [&](const InstalledEtcd& etcd) {
        return !Advertises(etcd, PeerUrlsOf(plan, place.name));
      });
    }
    const bool is_known = readers.size() == 1 && !readers.front().data_dir.empty();
    if (is_known) known.emplace(place.name, readers.front());
  }
  if (known.empty()) return;
  for (MemberDirectories& place : plan.places) {
    const auto own = known.find(place.name);
    const InstalledEtcd& etcd = own == known.end() ? known.begin()->second : own->second;
    if (own == known.end() && IsNamedAfter(etcd.data_dir, etcd.name)) continue;
    place.data_dir = etcd.data_dir;
    // Only on this machine: each run finds the log directory of its own machine.
    if (!place.wal_dir && own != known.end()) place.wal_dir = etcd.wal_dir;
  }
}

std::string FindDistribution(const Plan& plan, const std::vector<InstalledEtcd>& installed) {
  for (const InstalledEtcd& etcd : installed) {
    if (etcd.distribution.empty()) continue;
    // A stopped distribution may not reveal its peer URLs.
    if (etcd.peer_urls.empty() && !StandsApart(plan)) return etcd.distribution;
    for (const datadir::NewMember& member : plan.cluster.members) {
      if (Advertises(etcd, member.peer_urls)) return etcd.distribution;
    }
  }
  return "";
}

Status CheckHints(const Plan& plan, const std::vector<InstalledEtcd>& installed) {
  if (!plan.assumes_data_dirs) return {};
  for (const MemberDirectories& place : plan.places) {
    const std::vector<std::string> urls = PeerUrlsOf(plan, place.name);
    const auto find = [&](bool is_hint) {
      return std::ranges::find_if(installed, [&](const InstalledEtcd& etcd) {
        return etcd.is_hint == is_hint && Advertises(etcd, urls);
      });
    };
    const auto hint = find(true);
    if (hint == installed.end() || find(false) != installed.end()) continue;
    if (hint->data_dir == place.data_dir) continue;
    const std::string where = hint->data_dir.empty()
                                  ? ", and its data was deleted or is in a container"
                                  : " with data in directory " + hint->data_dir.string();
    return {Code::kFailedPrecondition,
            "data directory of " + place.name + ": no service or static pod specifies it, but " +
                hint->source + " runs this member" + where,
            "specify this host's directory with --data-dir"};
  }
  return {};
}

Result<std::optional<FileOwner>> ChooseOwner(Files& files,
                                             const std::vector<InstalledEtcd>& installed,
                                             const Path& data_dir,
                                             const std::optional<FileOwner>& wanted) {
  const auto reader = std::ranges::find_if(installed, [&](const InstalledEtcd& etcd) {
    return !etcd.is_hint && etcd.data_dir == data_dir;
  });
  // Root can read every file: then the owner of the old data is right.
  const bool is_roots = reader == installed.end() || reader->user == "root" ||
                        (!reader->owner && reader->user.empty()) ||
                        (reader->owner && reader->owner->user == 0);
  if (is_roots) return wanted;
  const std::string who =
      reader->source + " runs etcd as " +
      (reader->user.empty() ? "user " + std::to_string(reader->owner->user) : reader->user);
  if (wanted && wanted->user == 0) {
    return Status(Code::kFailedPrecondition,
                  "--owner 0: " + who + ", which cannot read root's files", "omit --owner");
  }
  if (wanted) return wanted;
  if (reader->owner) return std::optional(*reader->owner);
  // The user can be in a directory service, such as LDAP. Then the old data shows the owner.
  const Result<FileOwner> old = files.Owner(data_dir);
  if (old.ok() && old->user != 0) return std::optional<FileOwner>();
  return Status(Code::kFailedPrecondition,
                who +
                    ", and /etc/passwd has no such user: add the user, or specify the owner of the "
                    "data with --owner UID:GID");
}

Status MakeRoomFor(Files& files, const Path& data_dir, const std::optional<FileOwner>& owner) {
  const Path around = data_dir.parent_path();
  WARDEN_ASSIGN_OR_RETURN(const bool exists, Exists(files, around));
  WARDEN_ASSIGN_OR_RETURN(const bool has_parent, Exists(files, around.parent_path()));
  if (exists || !has_parent) return {};
  WARDEN_RETURN_IF_ERROR(files.MakeDirectories(around));
  return owner ? files.ChangeOwner(around, *owner) : Status();
}

std::vector<Path> FindRestored(Files& files, const Path& usual,
                               const std::vector<InstalledEtcd>& installed) {
  std::set<Path> places = {usual};
  for (const InstalledEtcd& etcd : installed) {
    if (etcd.runner != machine::Runner::kProcess && !etcd.data_dir.empty())
      places.insert(etcd.data_dir);
  }
  for (const auto& [path, why] : FindBelow(files, usual)) places.insert(path);
  std::vector<Path> restored;
  std::ranges::copy_if(places, std::back_inserter(restored),
                       [&](const Path& path) { return HasJournals(files, path); });
  return restored;
}

}  // namespace warden::restore
