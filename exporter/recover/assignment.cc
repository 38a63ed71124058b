#include "exporter/recover/assignment.h"

#include <algorithm>
#include <set>

#include "exporter/base/resolver.h"
#include "exporter/base/shell_word.h"
#include "exporter/base/text.h"
#include "exporter/recover/distribution_steps.h"
#include "exporter/recover/host_comparison.h"
#include "exporter/recover/proposal.h"
#include "exporter/remote/connection.h"
#include "exporter/upkeep/tls_failure.h"

namespace warden::recover {
namespace {

bool HasAny(const std::vector<std::string>& urls, const std::vector<std::string>& wanted) {
  return std::ranges::find_first_of(urls, wanted) != urls.end();
}

bool IsMisconfigured(const MemberFacts& member) {
  return HasEffect(member.mismatches, machine::Mismatch::Effect::kOutage);
}

bool IsLastExitExplained(const MemberFacts& member) {
  return HasEffect(member.mismatches, machine::Mismatch::Effect::kLastExit);
}

std::string AdviseOnNetwork(const LiveView& view) {
  if (view.unresolved.empty()) return "check the network and the firewall";
  return "make the names in " + Join(view.unresolved, ", ") + " resolve there (DNS or /etc/hosts)";
}

class Assigner {
 public:
  Assigner(const ClusterSurvey& survey, const DecisionOptions& options, Decision& decision)
      : survey_(survey), options_(options), members_(survey.members), decision_(decision) {}

  void Repair(const QuorumGroup& group) {
    // The CORRUPT alarm fails all reads, but the cluster still has a quorum.
    const bool has_quorum = group.works || HasMismatch();
    for (const std::size_t i : decision_.With({Condition::kStopped})) {
      if (!AddBlockersOf(i) && !RefuseStart(i)) decision_.to_start.push_back(i);
    }
    Indexes running = decision_.With({Condition::kNotWorking});
    std::erase_if(running,
                  [&](std::size_t i) { return IsPartitioned(i) || IsMisconfigured(members_[i]); });
    const std::size_t available_voters = CountVoters(running) + CountVoters(decision_.to_start);
    const bool gets_quorum =
        has_quorum || (!decision_.to_start.empty() && available_voters >= group.quorum);
    if (!gets_quorum) decision_.to_start.clear();
    if (gets_quorum || !RefuseIfMoved(group))
      ExplainRunning(has_quorum || (!gets_quorum && available_voters >= group.quorum));
    if (!decision_.to_start.empty()) decision_.strategy = Strategy::kStart;
    // Both a replacement and the advice for a lost host would remove a member.
    if (Status list = CheckMemberListIsClean(survey_); !list.ok())
      return decision_.blockers.push_back(std::move(list));
    // Members that were started on the wrong directory can form a cluster that must not be kept.
    const bool is_right_cluster =
        std::ranges::none_of(decision_.With({Condition::kWorking}),
                             [&](std::size_t i) { return IsMisconfigured(members_[i]); });
    for (const std::size_t i : decision_.With({Condition::kUnknown, Condition::kLost})) {
      if (decision_.members[i].condition == Condition::kUnknown || !members_[i].host_facts) {
        RefuseUnknown(i, AdviseOnUnreached(members_[i], gets_quorum && is_right_cluster));
      } else if (gets_quorum && !AddBlockersOf(i) && !RefuseReplacement(i)) {
        decision_.to_replace.push_back(i);
      }
    }
    if (!decision_.to_replace.empty()) decision_.strategy = Strategy::kReplace;
  }

  void RestoreAll() {
    for (std::size_t i = 0; i < members_.size(); ++i) {
      const Condition condition = decision_.members[i].condition;
      const MemberFacts& member = members_[i];
      if (condition == Condition::kGone) RefuseIfListening(member);
      if (condition == Condition::kNotMember || condition == Condition::kGone) continue;
      if (options_.needs_no_hosts && !member.host_facts) continue;
      if (IsRestoredManually(member)) {
        decision_.to_restore.push_back(i);
        continue;
      }
      const bool is_known = condition != Condition::kUnknown || options_.has_restore_source;
      if (member.host_facts && member.host_facts->missing_mount.empty() && is_known) {
        decision_.to_restore.push_back(i);
        if (!RefusePortConflict(i) && !RefuseNewCluster(i)) RefuseIfPartitioned(i);
        continue;
      }
      // etcd lists a member without a name until its first start.
      const bool is_unstarted = member.member.id != 0 && member.member.name.empty();
      Remedy remedy = "add --gone " + ShellWord(member.Label()) +
                      (is_unstarted ? " if this member was added but never started"
                                    : " if the host is permanently lost");
      if (member.failure.Is(kNoEtcdOnHost)) {
        remedy =
            remedy.Then({". On a reinstalled Kubernetes node, first restore its files with `files "
                         "extract`; see ",
                         {"help", {"lost-control-plane"}}});
      } else if (options_.uses_ssh && !survey_.needs_handover) {
        remedy = remedy.Then(". Without SSH, `recover --no-ssh` prints the commands for each host");
      }
      RefuseUnknown(i, remedy);
    }
    if (decision_.to_restore.empty() && decision_.blockers.empty() && !options_.needs_no_hosts) {
      Refuse("no host is left for the cluster",
             {"specify the hosts with --host NAME=SSH-TARGET. To restore onto members with new "
              "names, use `restore plan --initial-cluster`; see ",
              {"help", {"manual-restore"}}});
    }
  }

 private:
  void Refuse(std::string cause, Remedy remedy) {
    decision_.blockers.push_back(Refusal(std::move(cause), std::move(remedy)));
  }
  // Adds the blockers to the decision, and returns whether there were any.
  bool RefuseAll(std::size_t i, const std::vector<Status>& blockers) {
    for (const Status& each : blockers)
      decision_.blockers.push_back(each.WithContext(members_[i].Label()));
    return !blockers.empty();
  }

  bool IsRestoredManually(const MemberFacts& member) const {
    return !options_.uses_ssh && !survey_.needs_handover && !member.host_facts &&
           !member.host.empty() && !member.member.name.empty() && !member.member.peer_urls.empty();
  }

  bool RefusePortConflict(std::size_t i) {
    const std::optional<HostFacts>& host_facts = members_[i].host_facts;
    return host_facts && !host_facts->port_conflict.ok() &&
           RefuseAll(i, {host_facts->port_conflict});
  }

  bool RefuseMisconfigured(std::size_t i) {
    std::vector<Status> problems;
    for (const machine::Mismatch& each : members_[i].mismatches) {
      if (IsBlocking(each)) problems.push_back(DescribeMismatch(each));
    }
    return RefuseAll(i, problems);
  }

  // Fixing a mismatch may end the outage, so only the operator can choose to replace data first.
  bool RefuseNewCluster(std::size_t i) {
    if (!options_.has_chosen() && RefuseMisconfigured(i)) return true;
    std::vector<Status> problems;
    for (const machine::Mismatch& each : members_[i].mismatches) {
      if (each.prevents_new_cluster) {
        problems.push_back(each.problem.WithContext("it could not join the new cluster"));
      } else if (IsBlocking(each)) {
        decision_.reasons.push_back(members_[i].Label() + ": " + each.problem.cause() + ".");
      }
    }
    return RefuseAll(i, problems);
  }

  static Remedy AdviseOnUnreached(const MemberFacts& member, bool has_quorum) {
    Remedy run_on_host("run ", {"recover"}, " on its host");
    if (!has_quorum) return run_on_host;
    return run_on_host
        .Then({". If the host is permanently lost, run ", {"member remove", {member.Label()}}})
        .Then({", or set it up again and run ",
               {.command = "member replace", .arguments = {member.Label()}, .runs_elsewhere = true},
               " there"});
  }

  bool HasMismatch() const { return survey_.hashes && !survey_.hashes->mismatched.empty(); }
  std::size_t CountVoters(const Indexes& members) const {
    return static_cast<std::size_t>(std::ranges::count_if(
        members, [&](std::size_t i) { return !decision_.members[i].is_learner; }));
  }

  // Whether SSH reaches other hosts, but none of them responds to this host on its peer port.
  bool IsPartitioned(std::size_t own) const {
    // A container loses its address when it exits, so only a running peer has to respond.
    Indexes running = decision_.With({Condition::kWorking, Condition::kNotWorking});
    std::erase(running, own);
    if (survey_.has_workload && running.empty()) return false;

    const auto is_other = [&](const MemberFacts& each) {
      // Silence at a member's former address says nothing about the network.
      return each.host_facts && &each != &members_[own] &&
             SharePeerUrl(each.member, each.host_facts->member);
    };
    return !options_.ignores_network && std::ranges::any_of(members_, is_other) &&
           std::ranges::all_of(members_, [&](const MemberFacts& each) {
             // The name of a pod or container resolves only while it runs.
             const LiveView& view = members_[own].view;
             return !is_other(each) || HasAny(each.member.peer_urls, view.silent) ||
                    (!survey_.has_workload && HasAny(each.member.peer_urls, view.unresolved));
           });
  }

  bool RefuseIfPartitioned(std::size_t i) {
    if (!IsPartitioned(i)) return false;
    Refuse(members_[i].Label() + " cannot reach its peers",
           AdviseOnNetwork(members_[i].view) + ", or add --ignore address");
    return true;
  }

  // Members dial the peer URLs in their data, and updating those requires a quorum.
  bool RefuseIfMoved(const QuorumGroup& group) {
    Indexes moved;
    for (const DataCopy* voter : group.voters) {
      const std::size_t i = voter->member.value();
      if (IsMisconfigured(members_[i])) continue;  // changing its settings back needs no rebuild
      const Member* listed = FindIn(group.list, members_[i].member);
      if (listed != nullptr && !SharePeerUrl(*listed, members_[i].host_facts.value().member))
        moved.push_back(i);
    }
    if (group.quorum == 1 || group.voters.size() - moved.size() >= group.quorum) return false;

    Refuse("the member list has outdated peer URLs for " + survey_.LabelsOf(moved) +
               ", and cannot be updated without a quorum",
           "restore the old addresses, or add --from-member " +
               ShellWord(group.voters.front()->name) +
               " to rebuild the cluster at the new ones. After a rebuild, update the daemon's "
               "`endpoints`, restart it, and run `backup adopt`");
    for (const std::size_t i : decision_.With({Condition::kNotWorking}))
      RefuseAll(i, members_[i].view.blockers);
    return true;
  }

  void RefuseIfListening(const MemberFacts& gone) {
    const auto reaches_it = [&](const MemberFacts& each) {
      return HasAny(gone.member.peer_urls, each.view.listening);
    };
    if (std::ranges::none_of(members_, reaches_it)) return;
    Refuse(gone.Label() + " would not be in the new cluster, but something is still listening on " +
               Join(gone.member.peer_urls, ","),
           "stop that etcd, or power off its host");
  }

  bool AddBlockersOf(std::size_t i) {
    if (RefusePortConflict(i) || RefuseMisconfigured(i)) return true;
    if (decision_.members[i].condition != Condition::kWorking && RefuseIfPartitioned(i))
      return true;
    return RefuseAll(i, members_[i].view.blockers);
  }

  bool RefuseStart(std::size_t i) {
    const MemberFacts& member = members_[i];
    const HostFacts& host_facts = member.host_facts.value();
    if (machine::RestoresItself(host_facts.distribution))
      return RefuseAll(i, {ExplainManagedStart(host_facts)});
    if (member.readiness && RefuseAll(i, member.readiness->start)) return true;
    // A rolled-back member can start once the leader that tracked its progress is gone.
    const bool is_rolled_back =
        host_facts.end && host_facts.end->cause == machine::EndCause::kRolledBack;
    if (!host_facts.has_failed_start || is_rolled_back) return false;
    // Only another start shows whether the operator has fixed the host or the settings.
    if (host_facts.end && NeedsOperator(host_facts.end->cause)) return false;
    if (IsLastExitExplained(member)) return false;
    const Remedy otherwise =
        members_.size() == 1
            ? Remedy(", or rebuild it with ", {"recover", {"--from-member", member.Label()}})
            : Remedy(" or, if the cluster has a quorum, run ",
                     {"member replace", {member.Label(), "--remote", "--force"}});
    Refuse("etcd on " + member.Label() + " exited after the last start" +
               (host_facts.end ? " with " + DescribeEnd(*host_facts.end) : ""),
           Remedy("fix the error in its log and start etcd").Then(otherwise));
    return true;
  }

  bool RefuseReplacement(std::size_t i) {
    if (const HostFacts& host_facts = members_[i].host_facts.value();
        !host_facts.distribution.empty()) {
      return RefuseAll(i, {ExplainManagedReplacement(host_facts)});
    }
    for (const std::size_t other :
         decision_.With({Condition::kWorking, Condition::kNotWorking, Condition::kStopped})) {
      const std::optional<Readiness>& readiness = members_[other].readiness;
      if (readiness && RefuseAll(i, readiness->login)) return true;
    }
    const std::optional<Readiness>& readiness = members_[i].readiness;
    return readiness && RefuseAll(i, readiness->replace);
  }

  Remedy AdviseOnHost(const MemberFacts& member, const Remedy& otherwise) const {
    if (!options_.uses_ssh) return otherwise;
    const std::string set_target =
        "set the SSH target with --host " + ShellWord(member.Label()) + "=SSH-TARGET";
    // Such a host is probably running, so --gone is not suggested first.
    if (member.failure.Is(kHostLookupFailed)) {
      return Remedy("make its name resolve (DNS or /etc/hosts), or " + set_target + ". Otherwise, ")
          .Then(otherwise);
    }
    if (!member.failure.Is(kNoEtcdOnHost)) {
      return Remedy("fix SSH access, " + set_target + ", or ").Then(otherwise);
    }
    const std::string wrong_host = "if this is the wrong host, " + set_target;
    // Removing a member needs a quorum.
    if (decision_.With({Condition::kWorking}).empty())
      return Remedy(wrong_host + ", or ").Then(otherwise);
    return AdviseOnEmptyHost(member).Then("; " + wrong_host);
  }

  void RefuseUnknown(std::size_t i, const Remedy& remedy) {
    const MemberFacts& member = members_[i];
    if (member.failure.Is(remote::kSshMissing)) {
      AddMissingSsh(member.failure, decision_.blockers);
    } else if (!member.host_facts) {
      Status unknown = member.failure.WithContext("the state of " + member.Label() + " is unknown");
      if (!survey_.has_workload) unknown = unknown.AndRemedy(AdviseOnHost(member, remedy));
      decision_.blockers.push_back(std::move(unknown));
    } else if (const std::string& mount = member.host_facts->missing_mount; !mount.empty()) {
      Refuse(
          member.Label() + ": the data disk is not mounted at " + mount,
          "stop its etcd, and run `mount " + ShellWord(mount) +
              "` there. If the disk is lost, mount a new one, or remove its line in /etc/fstab or "
              "its mount unit");
    } else {
      Refuse("the data on " + member.Label() + " cannot be checked: " + decision_.members[i].why,
             "stop etcd there, and run the command again");
    }
  }

  // Adds a blocker that explains why reads fail on a running member with intact data.
  void ExplainNotWorking(std::size_t own) {
    if (AddBlockersOf(own)) return;
    const MemberFacts& member = members_[own];
    Indexes unreachable;
    Indexes silent;
    for (const std::size_t i : decision_.With({Condition::kWorking, Condition::kNotWorking})) {
      if (i != own && !HasAny(members_[i].member.peer_urls, member.view.listening))
        unreachable.push_back(i);
      if (survey_.LiveOf(members_[i]) == nullptr) silent.push_back(i);
    }
    const LiveMember* live = survey_.LiveOf(member);
    const machine::EtcdSetup& setup = member.host_facts.value().setup;
    if (!unreachable.empty()) {
      Refuse(member.Label() + " is running with intact data, but cannot reach the peer URL of " +
                 survey_.LabelsOf(unreachable),
             AdviseOnNetwork(member.view));
    } else if (setup.failure && NeedsOperator(setup.failure->cause)) {
      Refuse(member.Label() + " is running with intact data, but reports " +
                 DescribeEnd(*setup.failure),
             AdviseOnEnd(setup.failure->cause, member.Label()));
    } else if (live == nullptr) {
      RefuseUnresponsive(member);
    } else if (silent.empty() && live->fault.ok()) {
      Refuse("it is unknown whether " + member.Label() + " is healthy", "run the command again");
    } else if (silent.empty()) {
      RefuseFault(own);
    }
  }

  void RefuseUnresponsive(const MemberFacts& member) {
    if (member.view.failure.Is(upkeep::kTlsFailed)) {
      return Refuse(
          member.Label() + " is running with intact data, but TLS fails on its client port: " +
              member.view.failure.cause(),
          {"check its server certificate (--cert-file), the client certificate and their CAs; see ",
           {"help", {"certificates"}}});
    }
    const machine::EtcdSetup& setup = member.host_facts.value().setup;
    const std::string state =
        member.Label() + " is running with intact data, but is not responding";
    // The findings already show why systemd stopped it.
    if (IsLastExitExplained(member))
      return Refuse(state + " after a restart", "fix the cause of its last exit, shown above");
    const std::string failure = member.view.failure.message();
    Refuse(
        state + (failure.empty() ? "" : " (" + failure + ")") + ": " + DescribeUnknownCause(setup),
        setup.log_command.empty() ? "read its etcd log"
                                  : "see `" + setup.log_command + "` on its host");
  }

  // All members report a cluster-wide alarm, so duplicates are dropped.
  void RefuseFault(std::size_t i) {
    const Status& fault = survey_.LiveOf(members_[i])->fault;
    if (fault.ok() || !reported_faults_.insert(fault.message()).second) return;
    Refuse(members_[i].Label() + " " + fault.cause(), fault.remedy());
  }

  // etcd keeps serving from deleted files until it restarts.
  void RefuseIfFilesAreLost(const MemberFacts& member) {
    if (!member.host_facts || member.host_facts->data.state == DataState::kIntact ||
        member.host_facts->data.state == DataState::kUnknown) {
      return;
    }
    Refuse(member.Label() + " is healthy, but would lose its data on restart, because " +
               member.host_facts->data.fault,
           {"save the data now with ",
            {"backup take"},
            ", then stop this etcd and run the command again"});
  }

  // A member that only waits for a quorum needs no explanation.
  void ExplainRunning(bool should_work) {
    for (const std::size_t i : decision_.With({Condition::kNotWorking})) {
      const bool has_own_cause = IsPartitioned(i) || IsMisconfigured(members_[i]);
      if ((should_work || has_own_cause) && !HasMismatch()) ExplainNotWorking(i);
    }
    for (const std::size_t i : decision_.With({Condition::kWorking})) {
      if (!HasMismatch()) RefuseFault(i);
      RefuseIfFilesAreLost(members_[i]);
      AddBlockersOf(i);
    }
  }

  const ClusterSurvey& survey_;
  const DecisionOptions& options_;
  const std::vector<MemberFacts>& members_;
  Decision& decision_;
  std::set<std::string> reported_faults_;
};

}  // namespace

Remedy AdviseOnEmptyHost(const MemberFacts& member) {
  return {"if the host was reinstalled, run ",
          {"member remove", {member.Label()}},
          ", and then add it as a new member, on kubeadm with `kubeadm join --control-plane`"};
}

void PlanRepair(const ClusterSurvey& survey, const DecisionOptions& options,
                const QuorumGroup& group, Decision& decision) {
  Assigner(survey, options, decision).Repair(group);
}

void PlanRestoreOfAll(const ClusterSurvey& survey, const DecisionOptions& options,
                      Decision& decision) {
  Assigner(survey, options, decision).RestoreAll();
}

}  // namespace warden::recover
