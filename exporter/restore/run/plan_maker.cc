#include "exporter/restore/run/plan_maker.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <random>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/etcd/membership.h"

namespace warden::restore {
namespace {

Status BadWish(std::string cause, Remedy remedy = {}) {
  return {Code::kInvalidArgument, std::move(cause), std::move(remedy)};
}
Status CannotPlan(std::string cause, Remedy remedy = {}) {
  return {Code::kFailedPrecondition, std::move(cause), std::move(remedy)};
}

// No cluster comes that far; what is added to it stays a number of 64 bits.
constexpr std::int64_t kRevisionMax = std::int64_t{1} << 60;

std::string NameOrId(const OldMember& member) {
  return member.name.empty() ? FormatId(member.id) : member.name;
}

// Puts the plan together, one subject after the other.
class Maker {
 public:
  Maker(const ReadFacts& snapshot, const PlanWishes& wishes, WallTime now)
      : facts_(snapshot.facts),
        evidence_(snapshot.members),
        wishes_(wishes),
        now_(now),
        seen_(wishes.seen) {
    if (wishes.told_revision > 0) seen_.push_back({.at = now, .revision = wishes.told_revision});
    plan_.id = backup::MakeId(now, std::random_device{}());
    plan_.created = now;
    plan_.snapshot = snapshot.facts;
    if (!snapshot.members.from_cluster) TakeNames(wishes.listed);
    plan_.remarks = snapshot.remarks;
    if (snapshot.moment) {
      plan_.moment = snapshot.moment->planned;
      std::ranges::move(RemarkOnMoment(*snapshot.moment, facts_),
                        std::back_inserter(plan_.remarks));
    }
    plan_.keep_alarms = wishes.keep_alarms;
    plan_.left_out = snapshot.leaders.left_out;
    plan_.kept_leaders = snapshot.leaders.kept;
    std::ranges::copy(snapshot.leaders.remarks, std::back_inserter(plan_.remarks));
  }

  Result<Plan> Make() && {
    WARDEN_RETURN_IF_ERROR(ChooseVersion());
    WARDEN_RETURN_IF_ERROR(ChooseMembers());
    WARDEN_RETURN_IF_ERROR(ChoosePlaces());
    WARDEN_RETURN_IF_ERROR(ChooseBump());
    RemarkOnContents();
    RemarkOnLoss();
    std::ranges::stable_sort(plan_.remarks, std::greater(), &Finding::severity);
    return std::move(plan_);
  }

 private:
  void TakeNames(const etcd::MemberList& listed) {
    for (OldMember& member : plan_.snapshot.members) {
      if (member.name.empty()) member.name = etcd::MemberName(listed, member.id);
    }
  }

  void Risk(std::string about, std::string text) {
    plan_.remarks.push_back(PlanRisk(std::move(about), std::move(text)));
  }
  void Note(std::string about, std::string text) {
    plan_.remarks.push_back(PlanNote(std::move(about), std::move(text)));
  }

  Status ChooseVersion() {
    const std::string lowest = LowestVersion(facts_);
    plan_.etcd_version = wishes_.etcd_version;
    if (plan_.etcd_version.empty()) plan_.etcd_version = facts_.etcd_version;
    if (plan_.etcd_version.empty()) plan_.etcd_version = lowest;
    if (plan_.etcd_version.empty()) {
      return BadWish("the snapshot does not record its etcd version",
                     "specify the version that will run with --etcd-version");
    }
    WARDEN_ASSIGN_OR_RETURN(plan_.target, datadir::ParseTarget(plan_.etcd_version));
    if (lowest.empty()) return {};
    const Result<datadir::Target> least = datadir::ParseTarget(lowest);
    if (!least.ok() || plan_.target < *least) {
      return CannotPlan(
          "a snapshot from etcd " + lowest + " cannot be started with etcd " + plan_.etcd_version +
              ": run etcd " + lowest +
              ", restore a backup from before the upgrade, or restore with " + lowest +
              " and then downgrade one minor version as etcd's guide says (from 3.6 on)",
          Remedy("to copy only the keys, without their leases and revisions, start an empty "
                 "cluster and run ",
                 {.command = "keys restore",
                  .arguments = {"--all", "--from", facts_.file, "--leases", "drop",
                                "--into-another-cluster", "--endpoints", "URL"},
                  .runs_elsewhere = true}));
    }
    if (plan_.target > *least) {
      Note("version", "the snapshot is from etcd " + lowest + " and will be started with " +
                          plan_.etcd_version + ". This is an upgrade: afterwards etcd " + lowest +
                          " cannot start on this data any more");
    }
    return {};
  }

  Status ChooseMembers() {
    std::string members = wishes_.initial_cluster;
    if (members.empty()) {
      WARDEN_ASSIGN_OR_RETURN(members, MembersOfSnapshot());
    }
    const std::string token = wishes_.token.empty() ? FreshToken() : wishes_.token;
    Result<datadir::NewCluster> cluster = datadir::ParseInitialCluster(members, token);
    if (!cluster.ok()) {
      return cluster.error().WithContext(
          wishes_.initial_cluster.empty()
              ? "members in the snapshot (--initial-cluster replaces them)"
              : "--initial-cluster");
    }
    plan_.cluster = *std::move(cluster);
    if (facts_.cluster_id != 0 && facts_.cluster_id == plan_.cluster.id) {
      return CannotPlan("with this token the new cluster would have the ID of the old one, " +
                            FormatId(plan_.cluster.id) +
                            ", and members that still run in the old cluster could join it",
                        "omit --initial-cluster-token to get a new token");
    }
    const std::size_t count = plan_.cluster.members.size();
    if (count % 2 == 0) {
      Note("members",
           Count(count, "member") + " tolerate as many failures as " + Count(count - 1, "member"));
    }
    return {};
  }

  Result<std::string> MembersOfSnapshot() {
    std::vector<std::string> entries;
    std::vector<std::string> wanted;  // the same, with places for the names that are missing
    for (const OldMember& member : plan_.snapshot.members) {
      if (member.is_learner) {
        Risk("learners",
             "learner " + NameOrId(member) +
                 " is not restored, because all restored members are voting members; add it again "
                 "with `etcdctl member add --learner` once the cluster is running");
        continue;
      }
      const bool is_named = !member.name.empty();
      if (is_named) WARDEN_RETURN_IF_ERROR(CheckName(member));
      if (!is_named) RemarkOnNameless(member);
      for (const std::string& url : member.peer_urls) {
        const std::string entry = (is_named ? member.name : "NAME") + "=" + url;
        if (std::ranges::count(wanted, entry) > 0) continue;
        wanted.push_back(entry);
        if (is_named) entries.push_back(entry);
      }
    }
    const std::string flag = "--initial-cluster " + Join(wanted, ",");
    if (!evidence_.doubt.empty()) {
      Risk("members", "the member list comes from the database in the snapshot and may be wrong: " +
                          evidence_.doubt +
                          ". Compare it with `etcdctl member list`, or with --name and "
                          "--initial-advertise-peer-urls of every etcd. If they differ, specify "
                          "the right members in this form: " +
                          flag);
    }
    if (entries.empty()) {
      return BadWish("the snapshot has no member that could be restored",
                     "specify the members with " +
                         (wanted.empty() ? "--initial-cluster NAME=PEER-URL,..." : flag));
    }
    return Join(entries, ",");
  }

  // Taken for one with several URLs, each of two machines with one name would be restored as a
  // cluster of its own. A name with the same URLs is one machine, before and after a restore.
  Status CheckName(const OldMember& member) const {
    const bool is_shared = std::ranges::any_of(plan_.snapshot.members, [&](const OldMember& other) {
      return other.name == member.name && other.peer_urls != member.peer_urls;
    });
    if (!is_shared) return {};
    return CannotPlan(
        "several members of the snapshot are named \"" + ToSingleLine(member.name, 64) + "\"" +
            (evidence_.doubt.empty() ? "" : " (" + evidence_.doubt + ")"),
        "specify the members of the new cluster with --initial-cluster, each with its own name");
  }

  // Only the cluster itself knows that a member without a name has not started.
  void RemarkOnNameless(const OldMember& member) {
    Risk("members", "member " + FormatId(member.id) + " at " + Join(member.peer_urls, ",") +
                        " is not restored: " +
                        (evidence_.from_cluster
                             ? "it was added and had not started when the snapshot was taken"
                             : "the snapshot does not have its name; if this member was running, "
                               "add it with --initial-cluster"));
  }

  Status ChoosePlaces() {
    for (const auto* wanted : {&wishes_.data_dirs, &wishes_.wal_dirs}) {
      for (const auto& [name, path] : wanted->by_name) {
        if (plan_.cluster.Find(name) != nullptr) continue;
        return BadWish("a directory is given for member \"" + ToSingleLine(name, 64) +
                       "\", which is not one of the members " + plan_.InitialCluster());
      }
    }
    for (const datadir::NewMember& member : plan_.cluster.members) {
      MemberDirectories place{.name = member.name,
                              .data_dir = datadir::Shortest(wishes_.data_dirs.Of(member.name)),
                              .wal_dir = {}};
      const Files::Path wal = wishes_.wal_dirs.Of(member.name);
      if (!wal.empty()) place.wal_dir = datadir::Shortest(wal);
      if (place.data_dir.empty()) return BadWish("no data directory is given for " + member.name);
      if (place.data_dir == "/") return BadWish("/ cannot be a data directory");
      if (!place.data_dir.is_absolute() || (place.wal_dir && !place.wal_dir->is_absolute())) {
        return BadWish("the directories of " + member.name +
                       " must be absolute paths, because the plan is used on other hosts");
      }
      WARDEN_RETURN_IF_ERROR(datadir::CheckPaths(place.data_dir, place.wal_dir));
      plan_.places.push_back(std::move(place));
    }
    std::ranges::sort(plan_.places, {}, &MemberDirectories::name);
    return {};
  }

  Status ChooseBump() {
    using Bump = PlanWishes::Bump;
    const bool kubernetes = wishes_.is_kubernetes || facts_.holds_kubernetes;
    // A clock of revisions that is near its end is damage, not a cluster.
    for (const RevisionPoint& point : seen_) {
      if (point.revision < kRevisionMax) continue;
      return BadWish("revision " + std::to_string(point.revision) + " is impossible",
                     "specify the highest revision that the cluster has reached");
    }
    if (!wishes_.unseen.empty()) {
      Risk("revision",
           wishes_.unseen + (wishes_.told_revision > 0
                                 ? ": --highest-revision is used instead"
                                 : ": the cluster may have reached a higher revision than is known "
                                   "here; if you know it, specify it with --highest-revision"));
    }
    if (wishes_.bump == Bump::kNone || (wishes_.bump == Bump::kAsNeeded && !kubernetes)) {
      RemarkOnNoBump(kubernetes);
      return {};
    }
    BumpProposal proposal = Propose();
    const std::int64_t restored = plan_.restored_revision();
    // Proposals count from the end of the snapshot.
    if (wishes_.bump != Bump::kGiven) proposal.by += facts_.revision - restored;
    plan_.bump = datadir::RevisionBump{.from = restored, .by = proposal.by};
    WARDEN_RETURN_IF_ERROR(CheckBump());
    Note("revision", "the revision is raised by " + std::to_string(proposal.by) + " to " +
                         std::to_string(plan_.new_revision()) +
                         ", and all older revisions are compacted: " + proposal.reason);
    return {};
  }

  BumpProposal Propose() const {
    if (wishes_.bump == PlanWishes::Bump::kGiven) {
      return {.by = wishes_.bump_by, .reason = "as given with --bump-revision"};
    }
    const bool is_blind = !wishes_.unseen.empty() && wishes_.told_revision == 0;
    return is_blind ? ProposeBlindBump(facts_.revision, seen_)
                    : ProposeBump(facts_.revision, seen_, now_);
  }

  Status CheckBump() const {
    std::int64_t reached = plan_.moment ? facts_.revision : 0;
    for (const RevisionPoint& point : seen_) reached = std::max(reached, point.revision);
    if (plan_.new_revision() <= reached) {
      return CannotPlan("--bump-revision " + std::to_string(plan_.bump->by) +
                            ": the new cluster would start at revision " +
                            std::to_string(plan_.new_revision()) +
                            ", but the old cluster reached " + std::to_string(reached),
                        "specify a larger number, or auto");
    }
    // Says what is wrong with a number that was given.
    const MemberDirectories& place = plan_.places.front();
    return datadir::EditBuckets(plan_.cluster, OptionsOf(plan_, place.name, place).database)
        .status();
  }

  void RemarkOnNoBump(bool kubernetes) {
    const std::string what = "revisions start again at " + std::to_string(plan_.new_revision()) +
                             ", so clients that remember later revisions can miss changes";
    if (kubernetes) {
      Risk("revision", what +
                           "; this affects Kubernetes caches. To raise the revision, give "
                           "--bump-revision a number");
    } else {
      Note("revision", what + "; --bump-revision auto raises them");
    }
    if (wishes_.told_revision == 0) return;
    Risk("revision", "--highest-revision " + std::to_string(wishes_.told_revision) +
                         " is only used to show how much is lost, because the revisions are not "
                         "raised; --bump-revision auto raises them above it");
  }

  void RemarkOnContents() {
    if (!facts_.alarms.empty()) {
      const std::string alarms = Join(facts_.alarms, ", ");
      if (wishes_.keep_alarms) {
        Risk("alarms", "alarms are kept, because of --keep-alarms: " + alarms +
                           "; the new cluster refuses writes until "
                           "`etcdctl alarm disarm`");
      } else {
        Note("alarms", "alarms are removed: " + alarms + ", raised by members of the old cluster");
      }
      if (alarms.find("CORRUPT") != std::string::npos) {
        Risk("alarms",
             "the CORRUPT alarm was active when the snapshot was taken, so its data may be wrong: "
             "use an older backup, or compare it with an older backup using `snapshot diff`");
      }
    }
    if (facts_.auth_enabled) {
      Note("auth", "authentication is on, with " + Count(facts_.users, "user") +
                       " and the passwords from the time of the snapshot");
    }
    if (facts_.leases > 0) {
      Note("leases",
           Count(facts_.leases, "lease") + " will restart with the full TTL when etcd starts");
    }
    if (facts_.restored_bytes() > wishes_.quota_bytes) {
      Risk("quota", "the database may take " + FormatBytes(facts_.restored_bytes()) +
                        ", which is above the quota of " + FormatBytes(wishes_.quota_bytes) +
                        ": start etcd with a larger --quota-backend-bytes, or it can raise the "
                        "NOSPACE alarm and reject writes");
    }
  }

  void RemarkOnLoss() {
    const std::int64_t lost = CountLost(
        {.cluster_id = facts_.cluster_id, .revision = facts_.revision, .taken = facts_.taken},
        seen_);
    const std::string since = facts_.taken ? " (" + FormatTime(*facts_.taken) + ")" : "";
    if (lost > 0) {
      Risk("loss", "at least " + std::to_string(lost) +
                       " revisions were written after the snapshot" + since + " and are lost");
    } else if (facts_.taken) {
      Risk("loss", "all changes after the snapshot" + since + " are lost");
    } else {
      Risk("loss", "all changes after the snapshot are lost");
    }
  }

  const SnapshotFacts& facts_;
  const snapshot::MembersEvidence& evidence_;
  const PlanWishes& wishes_;
  const WallTime now_;
  std::vector<RevisionPoint> seen_;  // and told
  Plan plan_;
};

}  // namespace

Files::Path WantedDirectories::Of(const std::string& name) const {
  const auto found = by_name.find(name);
  return found == by_name.end() ? usual : found->second;
}

std::string LowestVersion(const SnapshotFacts& snapshot) {
  const auto minor = [](const std::string& version) {
    return version.substr(0, version.find('.', version.find('.') + 1));
  };
  const std::string storage = minor(snapshot.storage_version);
  const std::string cluster = minor(snapshot.cluster_version);
  // Versions of one length, as all there are: "3.4" to "3.7". Every cluster says 3.0.0 until all of
  // its members have answered once: what is older than any etcd here says nothing.
  const std::string lowest = std::max(storage, cluster);
  return lowest < "3.4" ? "" : lowest;
}

std::string FreshToken() {
  constexpr std::size_t kBytes = 16;
  std::random_device random;
  std::string bytes;
  for (std::size_t i = 0; i < kBytes; ++i) bytes.push_back(static_cast<char>(random()));
  return "etcd-" + FormatHex(bytes);
}

Result<Plan> MakePlan(const ReadFacts& snapshot, const PlanWishes& wishes, WallTime now) {
  return Maker(snapshot, wishes, now).Make();
}

}  // namespace warden::restore
