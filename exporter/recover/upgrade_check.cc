#include "exporter/recover/upgrade_check.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <iterator>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/base/version.h"
#include "exporter/datadir/startup_check.h"
#include "exporter/drill/upgrade_drill.h"
#include "exporter/etcd/membership.h"
#include "exporter/machine/mismatches.h"
#include "exporter/machine/preflight.h"
#include "exporter/machine/startup_failures.h"
#include "exporter/recover/member_data.h"
#include "exporter/recover/proposal.h"
#include "exporter/recover/survey.h"
#include "exporter/upkeep/stale_members.h"

namespace warden::recover {
namespace {

constexpr Seconds kUpgradeQueryTimeout{10};
// The patch release that etcd's upgrade guide requires before the next minor version.
constexpr std::array<std::pair<int, int>, 2> kPatchBeforeUpgrade = {{{5, 32}, {6, 11}}};

Finding ToUpgradeFinding(Severity severity, std::string subject, const Status& problem) {
  return {.severity = severity,
          .subject = std::move(subject),
          .found = problem.cause(),
          .advice = problem.remedy()};
}

// etcd loads the newest .snap file, and replays the entries after it.
Result<bool> HasV2KeysAtStart(Files& files, const machine::InstalledEtcd& etcd) {
  WARDEN_ASSIGN_OR_RETURN(const bool is_in_snapshot,
                          datadir::HasV2KeysInSnapFile(files, etcd.data_dir));
  if (is_in_snapshot) return true;
  WARDEN_ASSIGN_OR_RETURN(const datadir::LogState log,
                          datadir::ReadLog(files, WalDirectoryOf(etcd)));
  return log.last_v2_write > (log.snapshots.empty() ? 0 : std::ranges::max(log.snapshots));
}

Status CheckMinorStep(int from, int to, bool is_downgrading) {
  if (to > from + 1) {
    return Refusal(fmt::format("etcd cannot skip a minor version, and the cluster has 3.{}", from),
                   fmt::format("upgrade all members to 3.{} first", from + 1));
  }
  if (to < from - 1) {
    return Refusal(fmt::format("etcd cannot skip a minor version, and the cluster has 3.{}", from),
                   fmt::format("downgrade all members to 3.{} first", from - 1));
  }
  if (to >= from || is_downgrading) return {};
  return Refusal(
      fmt::format("etcd 3.{} cannot join a cluster of version 3.{}", to, from),
      from < 6
          ? std::string("follow etcd's downgrade guide, which needs extra flags for 3.4")
          : fmt::format("run `etcdctl downgrade enable 3.{}`, take a backup, and check again", to));
}

class UpgradeChecker {
 public:
  UpgradeChecker(const drill::NewEtcd& etcd, const Options& options, const Env& env)
      : etcd_(etcd), options_(options), env_(env) {}

  Result<Findings> Run(const std::string& identity) && {
    const auto cluster = etcd::MakeCluster(etcd::OptionsOf(options_.cluster), env_.clock);
    WARDEN_ASSIGN_OR_RETURN(
        state_, upkeep::LookAtMembers(*cluster, env_.clock, kUpgradeQueryTimeout, env_.stop));
    WARDEN_RETURN_IF_ERROR(CheckHosts(identity));
    std::ranges::move(CheckUpgradePath(state_, etcd_.version, is_downgrading_),
                      std::inserter(findings_, findings_.begin()));
    if (const Status stale = upkeep::CheckNoStaleMembers(state_, *cluster, env_); !stale.ok())
      Add(stale.Is(upkeep::kStaleMember) ? Severity::kError : Severity::kUnknown, "members", stale);
    findings_.push_back(drill::DrillWithNewEtcd(options_.cluster, etcd_, env_));
    if (const auto later =
            drill::CheckDrillsAfterUpgrade(options_.cluster, etcd_, own_binary_, env_))
      findings_.push_back(*later);
    findings_.push_back({.severity = Severity::kNotChecked,
                         .subject = "clients",
                         .found = "whether your clients and monitoring support etcd " +
                                  etcd_.version + "; see its release notes"});
    return std::move(findings_);
  }

 private:
  void Add(Severity severity, const std::string& subject, const Status& problem) {
    if (!problem.ok()) findings_.push_back(ToUpgradeFinding(severity, subject, problem));
  }

  // The agents hold the hosts' recovery locks, so they end before the drill starts.
  Status CheckHosts(const std::string& identity) {
    WARDEN_ASSIGN_OR_RETURN(const auto agents, AgentPool::Create(options_, identity, env_));
    WARDEN_RETURN_IF_ERROR(SurveyCluster(*agents, options_, env_));
    const std::vector<MemberFacts>& members = agents->survey().members;
    for (std::size_t i = 0; i < members.size(); ++i) {
      const MemberFacts& member = members[i];
      if (state_.FindAt(member.member.peer_urls) == nullptr) continue;
      if (member.host_facts) {
        CheckHost(*agents, i);
      } else {
        Add(Severity::kUnknown, member.Label(), ExplainUnreached(agents->survey(), member));
      }
    }
    return {};
  }

  void CheckHost(AgentPool& agents, std::size_t index) {
    const MemberFacts& member = agents.member(index);
    const machine::EtcdSetup& setup = member.host_facts.value().setup;
    const std::string name = member.Label();
    const std::size_t before = findings_.size();
    is_downgrading_ = is_downgrading_ || setup.stored.is_downgrading;
    if (member.host.empty()) own_binary_ = setup.binary;
    for (const machine::Mismatch& each : member.mismatches) {
      // These two concern the installed binary, which is about to be replaced.
      if (each.check == machine::kVersionCheck || each.problem.Is(machine::kRejectedSetting))
        continue;
      if (each.effect != machine::Mismatch::Effect::kPossible)
        Add(Severity::kError, name, DescribeMismatch(each));
    }
    const bool reads_new_formats =
        VersionAtLeast(etcd_.version, 3, 6) && !VersionAtLeast(state_.OldestVersion(), 3, 6);
    if (reads_new_formats)
      Add(Severity::kError, name, upkeep::CheckStoredMembers(setup.stored.members, state_.members));

    const Result<BinaryTrial> trial = AskForTrial(agents, index);
    if (!trial.ok()) return Add(Severity::kUnknown, name, trial.error());
    for (const Status& each : trial->settings.rejected) Add(Severity::kError, name, each);
    for (const Status& each : trial->settings.ignored) Add(Severity::kWarning, name, each);
    Add(Severity::kUnknown, name, trial->settings.unchecked.WithContext("its settings"));
    if (reads_new_formats) Add(Severity::kUnknown, name, trial->v2_unchecked);
    if (reads_new_formats && trial->has_v2_keys && !SkipsV2Check(setup)) {
      Add(Severity::kError, name,
          Refusal(std::string(machine::FailureOf(machine::EndCause::kV2Data).meaning),
                  machine::kV2DataAdvice));
    }
    if (findings_.size() == before)
      findings_.push_back(
          {.subject = name, .found = "etcd " + etcd_.version + " accepts its settings"});
  }

  static bool SkipsV2Check(const machine::EtcdSetup& setup) {
    return setup.Get("v2-deprecation").value == "write-only-skip-check";
  }

  Result<BinaryTrial> AskForTrial(AgentPool& agents, std::size_t index) const {
    WARDEN_ASSIGN_OR_RETURN(const auto file, env_.files.Open(etcd_.path));
    const auto send = [&](remote::Link& link) { return link.SendFile(*file); };
    WARDEN_ASSIGN_OR_RETURN(
        const ParsedJson response,
        agents.Ask(index, {.step = Step::kTryBinary}, {.prefixes_errors = false, .send = send}));
    return ReadRecord<BinaryTrial>(response);
  }

  const drill::NewEtcd& etcd_;
  const Options& options_;
  const Env& env_;
  upkeep::Look state_;
  Findings findings_;
  bool is_downgrading_ = false;
  std::string own_binary_;  // of the member on this host
};

}  // namespace

void BinaryTrial::ListFields(RecordFields& fields) {
  fields("settings", settings);
  fields("has_v2_keys", has_v2_keys);
  fields("v2_unchecked", v2_unchecked);
}

BinaryTrial TryBinary(const machine::InstalledEtcd& etcd, const Files::Path& binary,
                      const Env& env) {
  BinaryTrial trial;
  const Result<bool> has_v2_keys = HasV2KeysAtStart(env.files, etcd);
  trial.has_v2_keys = has_v2_keys.ok() && *has_v2_keys;
  trial.v2_unchecked = has_v2_keys.status().WithContext("its v2 data");

  const machine::InstalledEtcd& next = etcd.at_next_start();
  if (!next.distribution.empty() || next.supervisor || !next.unknown.empty()) {
    trial.settings.unchecked = machine::NotUnderstood(
        next.unknown.empty() ? "they are made by " + next.source + " at each start" : next.unknown);
    return trial;
  }
  std::error_code ignored;  // the trial reports a binary that it cannot run
  std::filesystem::permissions(binary, std::filesystem::perms(0755), ignored);
  trial.settings = TrySettings(next, binary, machine::TrialDepth::kServer, env);
  return trial;
}

Findings CheckUpgradePath(const upkeep::Look& state, const std::string& version,
                          bool is_downgrading) {
  Findings findings;
  const auto add = [&](Severity severity, const char* subject, const Status& problem) {
    findings.push_back(ToUpgradeFinding(severity, subject, problem));
  };
  const std::optional<int> from = machine::MinorOfVersion(state.OldestVersion());
  const std::optional<int> to = machine::MinorOfVersion(version);
  const diagnosis::Verdict verdict = state.Diagnose();
  std::vector<std::string> unhealthy;
  for (const diagnosis::MemberVerdict& each : verdict.members) {
    if (each.listed && !each.is_healthy() && !each.is_hidden) unhealthy.push_back(each.Label());
    if (!each.status) continue;
    is_downgrading = is_downgrading || (each.status->downgrade && each.status->downgrade->enabled);
    for (const auto& [minor, patch] : kPatchBeforeUpgrade) {
      if (from != minor || to <= from || VersionAtLeast(each.status->version, 3, minor, patch))
        continue;
      add(Severity::kWarning, "version",
          Refusal(fmt::format("{} runs {}, but etcd's upgrade guide requires 3.{}.{}", each.Label(),
                              each.status->version, minor, patch),
                  "install the latest patch release first"));
    }
  }
  if (!from || !to) {
    add(Severity::kUnknown, "version", Refusal("the rules for etcd " + version + " are unknown"));
  } else if (const Status step = CheckMinorStep(*from, *to, is_downgrading); !step.ok()) {
    add(Severity::kError, "version", step);
  } else {
    findings.push_back(
        {.subject = "version", .found = "from " + state.OldestVersion() + " to " + version});
  }
  if (!unhealthy.empty()) {
    add(Severity::kError, "members",
        Refusal(
            "a rolling restart needs healthy members, but these are not: " + Join(unhealthy, ", "),
            {"", {"status"}, " shows why"}));
  } else if (verdict.voters <= 2) {
    add(Severity::kNote, "members", Refusal("the cluster is down while a member restarts"));
  }
  return findings;
}

Result<UpgradeCheck> CheckUpgrade(const Files::Path& binary, const Options& options,
                                  const std::string& identity, const Env& env) {
  WARDEN_ASSIGN_OR_RETURN(const drill::NewEtcd etcd, drill::OpenNewEtcd(binary, env));
  Options survey = options;
  survey.compares_hashes = false;
  survey.is_preview = true;
  WARDEN_ASSIGN_OR_RETURN(Findings findings, UpgradeChecker(etcd, survey, env).Run(identity));
  if (env.stop.stop_requested()) return Status(Code::kCancelled, "interrupted");
  return UpgradeCheck{etcd.version, std::move(findings)};
}

}  // namespace warden::recover
