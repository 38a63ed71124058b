#include <algorithm>
#include <memory>
#include <optional>
#include <ostream>
#include <string>
#include <vector>

#include "exporter/base/act_as_owner.h"
#include "exporter/base/clock.h"
#include "exporter/base/deployment.h"
#include "exporter/base/interruption.h"
#include "exporter/base/terminal.h"
#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/cli/backup/activity.h"
#include "exporter/cli/cluster/doctor.h"
#include "exporter/cli/command.h"
#include "exporter/cli/flags/backup_target.h"
#include "exporter/cli/flags/connection.h"
#include "exporter/cli/output/output.h"
#include "exporter/cli/output/progress.h"
#include "exporter/cli/output/status_screen.h"
#include "exporter/diagnosis/verdict.h"
#include "exporter/doctor/abandoned_backups.h"
#include "exporter/doctor/credentials.h"
#include "exporter/doctor/data_disk.h"
#include "exporter/doctor/down_members.h"
#include "exporter/doctor/host_problems.h"
#include "exporter/doctor/members.h"
#include "exporter/etcd/membership.h"
#include "exporter/etcd/survey.h"
#include "exporter/health/assess.h"
#include "exporter/health/checkup.h"
#include "exporter/health/recovery_report.h"
#include "exporter/offsite/share.h"
#include "exporter/recover/daemon_store.h"

namespace warden::cli {
namespace {

const Row kStatusHeader = {"ENDPOINT",
                           "ID",
                           "NAME",
                           "VERSION",
                           "DB SIZE",
                           "IN USE",
                           "IS LEADER",
                           "IS LEARNER",
                           "RAFT TERM",
                           "RAFT INDEX",
                           "RAFT APPLIED INDEX",
                           "ERRORS",
                           "STATE"};

std::string Bool(bool value) {
  return value ? "true" : "false";
}

Row ToRow(const diagnosis::MemberVerdict& member) {
  const std::string name = member.listed ? member.listed->name : "";
  if (!member.status) {
    const std::string id = member.listed ? FormatId(member.listed->id) : "";
    return {member.endpoint, id, name, "", "", "", "", "", "", "", "", "", StateOf(member)};
  }
  const etcd::MemberStatus& status = *member.status;
  return {member.endpoint,
          FormatId(status.member_id),
          name,
          status.version,
          FormatBytes(static_cast<std::uint64_t>(status.db_bytes)),
          FormatBytes(static_cast<std::uint64_t>(status.db_in_use_bytes)),
          Bool(member.is_leader),
          Bool(status.is_learner),
          std::to_string(status.raft_term),
          std::to_string(status.raft_index),
          std::to_string(status.raft_applied_index),
          Join(status.errors, ", "),
          StateOf(member)};
}

Json MemberVerdictToJson(const diagnosis::MemberVerdict& member, const diagnosis::Verdict& verdict,
                         const CommandPrinter& printer) {
  Json json{{"endpoint", member.endpoint}};
  if (member.listed) {
    json["member_id"] = FormatId(member.listed->id);
    json["name"] = member.listed->name;
    json["host"] = member.Host();
    json["is_learner"] = member.listed->is_learner;
  }
  if (member.status) {
    const etcd::MemberStatus& status = *member.status;
    json["member_id"] = FormatId(status.member_id);
    json["cluster_id"] = FormatId(status.cluster_id);
    json["version"] = status.version;
    if (status.storage_version) json["storage_version"] = *status.storage_version;
    json["db_size"] = status.db_bytes;
    json["db_size_in_use"] = status.db_in_use_bytes;
    if (status.quota_bytes) json["db_size_quota"] = *status.quota_bytes;
    if (member.quota.bytes) json["db_size_quota"] = *member.quota.bytes;
    json["is_leader"] = member.is_leader;
    json["is_learner"] = status.is_learner;
    json["leader"] = FormatId(status.leader_id);
    json["revision"] = status.revision;
    json["raft_term"] = status.raft_term;
    json["raft_index"] = status.raft_index;
    json["raft_applied_index"] = status.raft_applied_index;
    json["errors"] = status.errors;
  }
  json["healthy"] = member.is_healthy();
  json["state"] = diagnosis::StateName(member.state);
  json["faults"] = member.faults;
  Json& unusual = json["unusual"] = Json::array();
  for (const diagnosis::UnusualFact& fact : verdict.unusual) {
    if (fact.member_id == member.id) unusual.push_back(fact.text);
  }
  Json& findings = json["findings"] = Json::array();
  for (const Finding& finding : verdict.findings) {
    if (!finding.member.empty() && finding.key() != member.key()) continue;
    findings.push_back(
        {{"cause", diagnosis::CauseName(finding.cause)},
         {"level", diagnosis::LevelName(finding.severity)},
         {"member", finding.member},
         {"member_id", finding.member_id == 0 ? Json(nullptr) : Json(FormatId(finding.member_id))},
         {"text", finding.found},
         {"advice", finding.advice.Format(printer)},
         {"since", TimeOrNull(finding.since)}});
  }
  return json;
}

// Name and endpoint, as far as there are any; a member that never started has neither.
std::string NameOf(const diagnosis::MemberVerdict& member) {
  std::vector<std::string> parts;
  if (member.listed && !member.listed->name.empty()) parts.push_back(member.listed->name);
  if (!member.endpoint.empty()) parts.push_back(member.endpoint);
  if (parts.empty() && member.listed) parts.push_back("member " + FormatId(member.listed->id));
  return Join(parts, " ");
}

std::string FormatFindingLine(const Console& console, const Finding& finding) {
  if (finding.advice.empty()) return finding.found;
  return finding.found + "; " + finding.advice.Format(console.printer);
}

// Below the table, where there is room for reasons.
void PrintFindings(Console& console, const diagnosis::Verdict& verdict) {
  for (const diagnosis::MemberVerdict& member : verdict.members) {
    std::vector<std::string> parts = member.faults;
    parts.insert(parts.end(), member.warnings.begin(), member.warnings.end());
    if (parts.empty()) continue;
    for (const Remedy& remedy : member.remedies) parts.push_back(remedy.Format(console.printer));
    console.out << NameOf(member) << ": " << Join(parts, "; ") << "\n";
  }
  for (const Finding& finding : verdict.findings) {
    const bool is_minor = finding.severity < Severity::kWarning;
    if (finding.is_of_member && !is_minor) continue;
    if (finding.cause == Cause::kLearner) continue;  // the table shows it
    console.out << diagnosis::LevelName(finding.severity) << ": "
                << FormatFindingLine(console, finding) << "\n";
  }
  for (const std::string& fact : verdict.ListMostUnusual())
    console.out << "unusual: " << fact << "\n";
}

struct StatusFlags {
  ConnectionFlags connection;
  FormatFlag format;
  bool watches = false;
  std::size_t stopped_members = 0;
};

void PrintMembers(Console& console, Format format, const diagnosis::Verdict& verdict,
                  const std::vector<doctor::DownMember>& down, const etcd::ClusterView& view,
                  const Json& recovery = {}) {
  const auto& window = view.maintenance;
  std::vector<Row> rows;
  Json json = Json::array();
  for (const diagnosis::MemberVerdict& member : verdict.members) {
    rows.push_back(ToRow(member));
    json.push_back(MemberVerdictToJson(member, verdict, console.printer));
    // The output is a list of members, so each repeats what concerns the whole cluster.
    if (!recovery.is_null()) json.back()["recoverability"] = recovery;
    if (window && window->member_id == member.id)
      json.back()["maintenance_until"] = FormatTime(window->until);
    for (const doctor::DownMember& each : down) {
      if (each.endpoint != member.endpoint || !each.end) continue;
      json.back()["startup_failure"] = {{"reason", machine::EndCauseName(each.end->cause)},
                                        {"message", each.end->message},
                                        {"source", each.source}};
    }
  }
  Print(console, format, kStatusHeader, rows, json);
  if (format != Format::kTable) return;
  if (window) console.out << "planned: " << etcd::DescribeWindow(*window, view.started) << "\n";
  PrintFindings(console, verdict);
}

bool IsNodeTool() {
  return !GetVariable(kCommandVariable).empty();
}

// Returns an empty string unless this host has a configuration that is for another etcd.
std::string DescribeUnmatchedConfig(const setup::Target& target) {
  if (target.is_named || target.workload || !target.config_file.empty()) return "";
  const std::string file = setup::FindConfigFile(MachineFiles());
  if (file.empty()) return "";
  return file +
         " does not match this etcd, so it is not backed up from this host, and data loss is not "
         "checked";
}

health::RecoveryReport ReportRecovery(const setup::Target& target,
                                      const diagnosis::Verdict& verdict,
                                      health::DaemonState daemon) {
  const config::ClusterConfig& config = target.cluster;
  health::RecoveryCheck all;
  if (IsNodeTool() && target.config_file.empty()) {
    // Only the pod knows the schedules and destinations.
    all.text = config.backup ? "used only to check for data loss"
                             : "none in use, so data loss is not checked";
    all.next_step = "for their state, run this command in the etcd-warden pod";
  } else if (config.backup) {
    return health::ReadRecoveryReport(config, verdict, daemon);
  } else if (target.config_failure.Is(kAccessDenied)) {
    all.text = "not checked, and neither is data loss: this user cannot read the configuration";
    all.next_step =
        Remedy("run ", {.command = "status", .needs_root = true, .runs_elsewhere = true});
  } else if (!target.config_failure.ok()) {
    all.text = "not checked, and neither is data loss: the configuration cannot be loaded";
    all.next_step = Remedy("run ", {.command = "check-config", .runs_elsewhere = true});
  } else if (config.name.empty()) {
    if (!target.is_named) {
      if (auto abandoned = doctor::FindAbandonedBackups(MachineFiles(), verdict.cluster_id))
        return {*std::move(abandoned)};
      all.text = DescribeUnmatchedConfig(target);
      if (!all.text.empty()) {
        all.next_step =
            "if its addresses have changed, update `endpoints` in that file and restart the "
            "service; otherwise, add this cluster to the file";
        return {health::Recoverability::Uniform(all)};
      }
    }
    all.text = "no configuration in use, so data loss is not checked";
    all.next_step = Remedy("run ", {.command = "init", .needs_root = true}, " to set up backups");
  } else {
    return {health::AssessWithoutBackups()};
  }
  return {health::Recoverability::Uniform(all)};
}

Result<DaemonActivity> ReadActivityAsOwner(const config::ClusterConfig& cluster) {
  const Files::Path& directory = cluster.backup.value().directory;
  WARDEN_RETURN_IF_ERROR(offsite::PingShare(directory));
  WARDEN_ASSIGN_OR_RETURN(const ActAsOwner acting, ActAsOwner::Of(directory));
  return ReadDaemonActivity(cluster);
}

// Adds the next backup to the checklist. Returns the recent jobs and incidents for --verbose.
std::string ReportActivity(const Console& console, const setup::Target& target,
                           health::DaemonState daemon, health::RecoveryReport& report) {
  const config::ClusterConfig& cluster = target.cluster;
  const bool shows_next = console.is_screen() && daemon == health::DaemonState::kRunning;
  if (!cluster.backup || report.recovery.is_uniform() || !(shows_next || console.is_verbose))
    return "";
  const Result<DaemonActivity> activity = ReadActivityAsOwner(cluster);
  if (!activity.ok()) {
    // The checklist already reports records that cannot be read.
    return console.is_verbose ? "\nThe jobs are UNKNOWN: " + activity.error().cause() + "\n" : "";
  }
  const WallTime now = report.recovery.now;
  if (shows_next && activity->next_run) {
    report.others.push_back(
        DescribeSchedule(target.config_file, cluster, *activity->next_run, now));
  }
  return console.is_verbose ? FormatRecentActivity(*activity, console) : "";
}

struct StatusResult {
  const etcd::ClusterView& view;
  const diagnosis::Verdict& verdict;
  const std::vector<doctor::DownMember>& down;
  const Findings& credentials;
  health::DaemonState daemon;
};

void PrintStatus(Console& console, Format format, const setup::Target& target,
                 const StatusResult& result, const Clock& clock) {
  const diagnosis::Verdict& verdict = result.verdict;
  PosixFiles files;
  collector::CertificateFiles certificates(target.cluster.tls);
  const auto log = MakeStderrLogger(LogLevel::kError, LogFormat::kLogfmt);
  health::EtcdFacts facts = health::GatherEtcd({.config = target.cluster,
                                                .files = files,
                                                .clock = clock,
                                                .log = *log,
                                                .certificates = certificates},
                                               result.view, {});
  facts.subject.verdict = verdict;
  const health::Cluster cluster = health::AssessEtcd(facts);
  // The disk of the backups can be slow, so the members are shown first.
  if (console.is_screen()) {
    console.out << FormatClusterScreen(cluster, verdict, facts.now, console) << std::flush;
  } else if (format != Format::kJson) {
    PrintMembers(console, format, verdict, result.down, result.view);
    console.out.flush();
  }
  health::RecoveryReport report = ReportRecovery(target, verdict, result.daemon);
  const std::string activity =
      format == Format::kJson ? "" : ReportActivity(console, target, result.daemon, report);
  Findings notes = result.credentials;
  notes.insert(notes.end(), verdict.unchecked.begin(), verdict.unchecked.end());
  if (console.is_screen()) {
    report.others.insert(report.others.end(), notes.begin(), notes.end());
    console.out << FormatRecoveryScreen(report.recovery, report.others, console) << activity
                << FormatRecoverHint(verdict, console);
    return;
  }
  if (format == Format::kJson) {
    PrintMembers(console, format, verdict, result.down, result.view,
                 health::ToJson(report.recovery, console.printer));
    notes.insert(notes.end(), report.others.begin(), report.others.end());
  } else if (!target.config_file.empty() || !target.config_failure.ok() ||
             !report.recovery.is_uniform()) {
    // With flags alone, the output stays a drop-in for etcdctl's.
    console.out << FormatClusterHeadline(cluster, verdict, facts.now) << "\n"
                << FormatRecoveryScreen(report.recovery, report.others, console) << activity;
  } else if (const std::string text = DescribeUnmatchedConfig(target); !text.empty()) {
    Note(console, text);
  }
  for (const Finding& each : notes) {
    if (each.severity >= Severity::kNotChecked) Note(console, FormatFindingLine(console, each));
  }
}

// The daemon sees only connection errors. The container engine or the API server knows the cause.
void PrintDownReplicas(Console& console, Format format,
                       const std::vector<machine::DownEtcd>& down) {
  Findings findings;
  for (const machine::DownEtcd& etcd : down) {
    if (const auto explained = machine::ExplainDownEtcd(etcd))
      findings.push_back(explained->finding);
  }
  if (findings.empty()) return;
  if (format == Format::kJson) {
    for (const Finding& each : findings) Note(console, FormatFindingLine(console, each));
    return;
  }
  console.out << "\nThese members are unreachable because etcd is not running:\n";
  if (console.is_screen()) {
    console.out << FormatChecksScreen(findings, console);
    return;
  }
  for (const Finding& each : findings) console.out << FormatFindingLine(console, each) << "\n";
}

// Only the etcd-warden next to the members can resolve their names, and knows their backups.
// Returns the exit code, or why there is no daemon to ask.
Result<int> RunStatusInDaemon(Console& console, const StatusFlags& flags,
                              const workload::Workload& workload) {
  const Interruption interruption;
  ConsoleProgress progress(console, console.err, "etcd-warden: ");
  const auto daemon =
      recover::DaemonStore::Find(workload, ProgramIdentity(), Seconds(60),
                                 {.progress = progress, .stop = interruption.token()});
  const Status failure =
      daemon ? daemon->failure()
             : Status(Code::kNotFound, "no etcd-warden next to the members watches them");
  WARDEN_RETURN_IF_ERROR(failure);
  const Format format = flags.format.format();
  const char* const name = console.is_screen() ? "summary" : "table";
  warden::Command command;
  command.argv = daemon->CommandFor({"status", "-w", format == Format::kJson ? "json" : name});
  if (flags.watches) command.argv.emplace_back("--watch");
  if (console.is_verbose) command.argv.emplace_back("--verbose");
  const std::vector<machine::DownEtcd> down = workload.ListDown();
  const auto stopped =
      std::ranges::count(down, std::optional(false), &machine::DownEtcd::is_running);
  if (stopped > 0 && !flags.watches)
    command.argv.push_back("--stopped-members=" + std::to_string(stopped));
  command.sink = [&](std::span<const std::byte> bytes) {
    console.out << AsText(bytes) << std::flush;
    return Status();
  };
  const Seconds limit(flags.watches ? 365 * 24 * 3600 : 120);
  const Result<Ended> ended =
      RunProgram(command, {.at = MachineClock().Steady() + limit, .stop = interruption.token()});
  if (!ended.ok()) return Fail(console, kFailed, ended.error());
  // kubectl adds a line about the exit code.
  console.err << ended->errors.substr(0, ended->errors.find("command terminated with"));
  if (!ended->succeeded()) PrintDownReplicas(console, format, down);
  if (!ended->succeeded() && console.is_screen()) {
    const Remedy hint(
        "this check ran in the etcd-warden container; to preview a repair from here, run ",
        {"recover", {"--dry-run"}});
    Note(console, hint.Format(console.printer));
  }
  return ended->succeeded() ? kSuccess : kFailed;
}

// On k0s, a follower cannot tell whether the other followers work. That is normal there, so it is
// no fault, but exit code 0 would claim more than is known.
bool HasUncheckedHiddenMember(const diagnosis::Verdict& verdict) {
  return std::ranges::any_of(verdict.members, [](const diagnosis::MemberVerdict& each) {
    return each.is_hidden && each.state == diagnosis::MemberState::kUnknown;
  });
}

void SuggestLeader(diagnosis::Verdict& verdict, const CommandPrinter& printer) {
  const diagnosis::MemberVerdict* leader = verdict.Find(verdict.leader_id);
  if (!HasUncheckedHiddenMember(verdict) || leader == nullptr || !leader->is_hidden) return;
  // The summary shows advice only for problems, so this is part of the finding.
  const Remedy ways("to check all members, run `status` on the leader, " + leader->Label() +
                        ", or use SSH from this host with ",
                    {.command = "recover", .arguments = {"--dry-run"}, .needs_root = true});
  verdict.unchecked.push_back(
      {.severity = Severity::kNotChecked, .subject = "members", .found = ways.Format(printer)});
}

// A member that Raft does not know looks like any unreachable one, but must not be removed.
void AddStaleMembers(const etcd::ClusterView& view, const etcd::ClusterOptions& options,
                     const Env& env, diagnosis::Verdict& verdict) {
  if (verdict.IsHealthy()) return;
  const upkeep::Look look{.view = view,
                          .members = etcd::AgreedMembers(view).value_or(etcd::MemberList())};
  const auto cluster = etcd::MakeCluster(options, env.clock);
  for (Finding& each : doctor::CheckStaleMembers(look, *cluster, env)) {
    // That it could not be checked would only distract from an ordinary outage.
    if (each.severity == Severity::kWarning)
      verdict.findings.insert(verdict.findings.begin(), std::move(each));
  }
}

int RunStatus(Console& console, const StatusFlags& flags) {
  // The chart's pod disappears with etcd's data, so only its backups on the node show the loss.
  const setup::TargetScope scope{.containers = setup::ContainerUse::kAskDaemon,
                                 .asks_peers = true,
                                 .uses_local_backups = IsNodeTool(),
                                 .if_denied = setup::IfConfigDenied::kUseLocalEtcd};
  const auto resolved = flags.connection.Resolve(SystemClock(), console, scope);
  if (!resolved.ok()) return Fail(console, kUsage, resolved.error());
  const ConnectionFlags::Target& target = *resolved;
  for (const Finding& each : target.workload ? target.workload->CheckStorage() : Findings()) {
    Note(console, "warning: " + FormatFindingLine(console, each));
  }
  if (target.asks_daemon) {
    const Result<int> exit_code = RunStatusInDaemon(console, flags, *target.workload);
    if (exit_code.ok()) return *exit_code;
    const Status& failure = exit_code.error();
    if (target.cluster.endpoints.empty()) {
      PrintDownReplicas(console, flags.format.format(), target.workload->ListDown());
      const Remedy look("", {"recover", {"--dry-run"}}, " looks at the members");
      return Fail(console, kFailed, failure.AndRemedy(look));
    }
    Note(console, failure.message());
  }
  if (target.is_named && target.config_file.empty()) NoteUnusedConfig(console);
  const SystemClock clock;
  constexpr Seconds kWatchPause{2};
  constexpr std::string_view kClearScreen = "\x1b[H\x1b[2J";
  const bool is_terminal = OutputGoesToTerminal() && ErrorsGoToTerminal();
  const Format format = flags.format.format();
  std::optional<Interruption> interruption;
  if (flags.watches) interruption.emplace();
  const std::stop_token stop = interruption ? interruption->token() : std::stop_token();
  int exit_code = kFailed;
  while (!stop.stop_requested()) {
    const Deadline deadline{.at = clock.Steady() + target.timeout, .stop = stop};
    doctor::CredentialUse use;
    const auto ask_daemon = doctor::AskForReadings(target.config_file, target.cluster, use);
    health::Checkup checkup(target.cluster, ask_daemon, MachineFiles(), clock, deadline);
    const etcd::ClusterView view = etcd::SurveyMembers(
        target.options, clock, deadline, [&](const auto& endpoints) { checkup.Begin(endpoints); });
    diagnosis::Verdict verdict = checkup.Finish(view);
    doctor::AccountForStoppedMembers(flags.stopped_members, verdict);
    const auto down =
        doctor::ExplainDownMembers(doctor::FindDownEtcds(MachineFiles(), verdict), verdict);
    doctor::AddHostProblems(MachineFiles(), clock.Now(), verdict);
    doctor::AddFullDisks(MachineFiles(), verdict);
    AddStaleMembers(view, target.options, {.clock = clock, .stop = stop}, verdict);
    SuggestLeader(verdict, console.printer);
    const Findings credentials =
        doctor::CheckCredentialCopies(MachineFiles(), target.cluster.tls, use, clock.Now());
    if (stop.stop_requested()) break;  // the answers were cut off
    if (flags.watches && is_terminal) console.cursor() << kClearScreen << std::flush;
    PrintStatus(console, format, target, {view, verdict, down, credentials, checkup.daemon_state()},
                clock);
    exit_code = verdict.IsHealthy() && !HasUncheckedHiddenMember(verdict) ? kSuccess : kFailed;
    if (WorstOf(credentials) == Severity::kError) exit_code = kFailed;
    if (flags.watches && format != Format::kJson)
      console.out << "\nchecked at " << Absolute(clock.Now()) << "\n";
    if (!flags.watches || console.out.flush().fail()) break;
    Pause(kWatchPause, stop);
  }
  return exit_code;
}

}  // namespace

Run DeclareStatus(CLI::App& app) {
  auto flags = std::make_shared<StatusFlags>();
  flags->connection.DeclareWorkload(app, false);
  flags->connection.Declare(app, "5s");
  flags->format.Declare(app, "table|summary|json");
  app.add_flag("--watch", flags->watches, "Refresh every two seconds until interrupted");
  // Internal: RunStatusInDaemon passes it to the same version of this command.
  app.add_option("--stopped-members", flags->stopped_members)->group("");
  app.footer(
      "Checks every member, and whether the cluster could be recovered right now. It reads the\n"
      "daemon's records and contacts no destination. --verbose adds recent jobs and incidents.\n"
      "Exits with 1 if a member is unhealthy or cannot be checked, data may have been lost, or\n"
      "the daemon still uses an expired certificate. Use `doctor` to also fail on backup "
      "problems.");
  return [flags](Console& console) { return RunStatus(console, *flags); };
}

}  // namespace warden::cli
