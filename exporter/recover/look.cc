#include "exporter/recover/look.h"

#include <algorithm>
#include <span>

#include "exporter/base/text.h"
#include "exporter/datadir/data_directory.h"
#include "exporter/datadir/startup_check.h"
#include "exporter/restore/run/down.h"
#include "exporter/upkeep/data_fault.h"
#include "exporter/upkeep/membership.h"
#include "exporter/upkeep/replace_journal.h"

namespace warden::recover {
namespace {

constexpr Seconds kAskTimeout{3};
constexpr std::size_t kLogHeadBytes = 64UL << 10;

Member MemberOf(const machine::InstalledEtcd& etcd) {
  return {.name = etcd.name.empty() ? "default" : etcd.name,
          .peer_urls = etcd.peer_urls.empty() ? std::vector<std::string>{"http://localhost:2380"}
                                              : etcd.peer_urls,
          .client_urls = etcd.client_urls};
}

LiveView AskOnce(etcd::Cluster& cluster, const Clock& clock, const std::stop_token& stop) {
  LiveView view;
  const Result<upkeep::Look> look = upkeep::LookAtMembers(cluster, clock, kAskTimeout, stop);
  if (!look.ok()) {
    view.failure = look.error().message();
    return view;
  }
  const diagnosis::Verdict verdict = look->Diagnose();
  view.cluster_id = verdict.cluster_id.value_or(0);
  for (const diagnosis::MemberVerdict& each : verdict.members) {
    if (!each.listed) continue;
    std::string remedies = each.remedies.empty() ? "" : "; " + Join(each.remedies, "; ");
    for (const diagnosis::Finding& finding : verdict.findings) {
      const bool is_own = finding.member_id == each.id || !finding.is_of_member;
      if (remedies.empty() && is_own && !finding.advice.empty()) remedies = "; " + finding.advice;
    }
    view.members.push_back(
        {.member = MembersOf({*each.listed}).front(),
         .answers = each.answers,
         .works = each.works(),
         .revision = each.status ? each.status->revision : 0,
         .fault = each.faults.empty() ? "" : Join(each.faults, ", and ") + remedies});
  }
  return view;
}

// Each file of the log tells whose data this is, also if the rest is damaged.
void ReadLogHead(Files& files, const machine::InstalledEtcd& etcd, MemberData& data) {
  const Files::Path directory = etcd.wal_dir.value_or(etcd.data_dir / "member" / "wal");
  auto entries = files.List(directory);
  if (!entries.ok()) return;
  std::ranges::sort(*entries, {}, &DirectoryEntry::name);
  for (const DirectoryEntry& entry : *entries) {
    const auto file = files.Open(directory / entry.name);
    if (!datadir::IsWalFile(entry.name) || !file.ok()) continue;
    std::string head(kLogHeadBytes, '\0');
    if (!(*file)->ReadAt(0, std::as_writable_bytes(std::span(head))).ok()) continue;
    const Result<datadir::WalIds> ids = datadir::ReadWalIds(head);
    if (!ids.ok()) continue;
    data.cluster_id = ids->cluster_id;
    data.began_empty = entry.name == datadir::kWalFileName && datadir::BeginsEmpty(head);
    return;
  }
}

void ReadData(const machine::InstalledEtcd& etcd, const machine::PreflightTools& tools,
              MachineFacts& facts) {
  constexpr int kTries = 5;
  MemberData& data = facts.data;
  const auto read = [&] {
    return upkeep::ReadMemberFiles(tools.files, etcd, facts.version, tools.stop);
  };
  Result<upkeep::MemberFiles> found = read();
  // An etcd that ends after each start changes its files for a moment.
  for (int tries = 1; found.status().code() == Code::kAborted && tries < kTries; ++tries) {
    Pause(Milliseconds(300), tools.stop);
    found = read();
  }
  if (!found.ok()) {
    data.fault = found.error().message();
    return;
  }
  const upkeep::Fault fault = found->found.fault;
  data.fault = found->found.text;
  data.state = fault == upkeep::Fault::kDataLost ? DataState::kLost : DataState::kDamaged;
  if (fault == upkeep::Fault::kStopped) data.state = DataState::kWhole;
  if (!found->database || !found->database->inspection) {
    const auto log =
        datadir::ReadLog(tools.files, etcd.wal_dir.value_or(etcd.data_dir / "member/wal"));
    if (log.ok()) data.last_index = log->last_index();
    return;
  }
  const mvcc::Inspection& inspection = *found->database->inspection;
  const std::uint64_t applied = inspection.contents.consistent_index.value_or(0);
  data.revision = inspection.revision();
  data.members = MembersOf(inspection.contents.members);
  data.last_term = found->log.last_term;
  data.last_index = std::max(found->log.last_index(), applied);
  data.later_entries = static_cast<std::int64_t>(data.last_index - applied);
}

}  // namespace

Result<machine::InstalledEtcd> FindOwnEtcd(const Member& member,
                                           const std::vector<machine::InstalledEtcd>& installed) {
  const auto rank = [&](const machine::InstalledEtcd& etcd) {
    const Member own = MemberOf(etcd);
    if (etcd.is_hint || etcd.data_dir.empty()) return 0;
    if (IsSameMember(member, own)) return 3;
    if (member.name == own.name) return 2;
    if (!member.name.empty() || !member.peer_urls.empty()) return 0;
    const bool has_url =
        std::ranges::find_first_of(own.client_urls, member.client_urls) != own.client_urls.end();
    return has_url || installed.size() == 1 ? 1 : 0;
  };
  const auto best = std::ranges::max_element(installed, {}, rank);
  if (best != installed.end() && rank(*best) > 0) return *best;
  std::vector<std::string> others;
  others.reserve(installed.size());
  for (const machine::InstalledEtcd& etcd : installed) {
    others.push_back(etcd.source + (etcd.unknown.empty()
                                        ? " is the member " + MemberOf(etcd).name
                                        : " has unknown settings (" + etcd.unknown + ")"));
  }
  return Status(Code::kNotFound, "the machine has no service or static pod of this member" +
                                     (others.empty() ? "" : ": " + Join(others, ", ")));
}

LiveView AskCluster(const etcd::ClusterOptions& options, const Clock& clock,
                    const std::stop_token& stop) {
  if (options.endpoints.empty()) return {.failure = "no client URL is known"};
  const auto cluster = etcd::MakeCluster(options, clock);
  LiveView first = AskOnce(*cluster, clock, stop);
  // A revision is read at the same time as the read that proves it, so it needs a second look.
  const LiveView second = std::ranges::any_of(first.members, &LiveMember::works)
                              ? AskOnce(*cluster, clock, stop)
                              : LiveView();
  for (LiveMember& member : first.members) {
    const LiveMember* again = second.Find(member.member);
    if (again != nullptr) member.revision = std::max(member.revision, again->revision);
  }
  return first;
}

HashVerdict CompareHashes(const etcd::ClusterOptions& options, const Clock& clock,
                          const std::stop_token& stop) {
  const auto cluster = etcd::MakeCluster(options, clock);
  const Result<upkeep::Look> look = upkeep::LookAtMembers(*cluster, clock, kAskTimeout, stop);
  if (!look.ok()) return {.failure = look.error().message()};
  const collector::HashCheck check = upkeep::CompareMemberHashes(*cluster, clock, stop);
  const bool is_complete =
      check.outcome == collector::HashCheck::Outcome::kCompared && check.left_out == 0;
  return {.mismatched = MembersOf(check.mismatched),
          .is_disputed = upkeep::IsDisputed(*look, check),
          .failure = is_complete            ? ""
                     : check.detail.empty() ? "a member has not sent its hash"
                                            : check.detail};
}

MachineFacts LookAtMachine(const machine::InstalledEtcd& etcd, const etcd::ClusterOptions& own,
                           const machine::PreflightTools& tools) {
  Files& files = tools.files;
  MachineFacts facts{.member = MemberOf(etcd),
                     .source = etcd.source,
                     .initial_cluster = etcd.initial_cluster,
                     .data_dir = etcd.data_dir,
                     .wal_dir = etcd.wal_dir,
                     .is_pod = !etcd.image.empty()};
  if (const auto version = machine::FindProgramVersion(etcd, tools); version.ok()) {
    facts.version = *version;
  }
  if (const auto free = files.FreeBytes(machine::NearestDirectory(files, etcd.data_dir));
      free.ok()) {
    facts.free_bytes = *free;
  }
  const auto replacement = upkeep::LoadReplaceJournal(files, etcd.data_dir);
  facts.is_being_replaced = replacement.ok() && *replacement && !(*replacement)->is_over() &&
                            (*replacement)->step >= upkeep::ReplaceStep::kRemoving;
  const auto is_running = [&] {
    const Result<bool> is_locked = files.IsLocked(datadir::DatabaseIn(etcd.data_dir));
    return is_locked.ok() && *is_locked;
  };
  const LiveView view = is_running() ? AskCluster(own, tools.clock, tools.stop) : LiveView();
  const LiveMember* live = view.Find(facts.member);
  if (live != nullptr && live->works) {
    facts.data = {.state = DataState::kWhole, .revision = live->revision};
  } else {
    ReadData(etcd, tools, facts);
  }
  if (live != nullptr && live->answers) facts.data.members = view.Listed();
  ReadLogHead(files, etcd, facts.data);
  if (facts.data.cluster_id == 0) facts.data.cluster_id = view.cluster_id;
  facts.is_running = is_running();
  return facts;
}

void AddPreflight(const machine::InstalledEtcd& etcd, const Members& members,
                  const machine::PreflightTools& tools, LiveView& view) {
  machine::StartConditions conditions;
  for (const Member& each : members) {
    if (IsSameMember(each, MemberOf(etcd))) continue;
    std::ranges::copy(each.peer_urls, std::back_inserter(conditions.other_peer_urls));
  }
  const auto listeners = restore::AskUrls(conditions.other_peer_urls,
                                          {tools.files, tools.resolver, tools.clock, tools.stop});
  if (listeners.ok()) view.listening = listeners->answered;
  if (listeners.ok()) view.silent = listeners->silent;
  for (const Finding& each : machine::CheckStart(etcd, conditions, tools)) {
    if (each.subject == machine::kCertificateCheck) view.certificate = SeverityName(each.severity);
    if (each.severity == Severity::kError ||
        (each.severity == Severity::kWarning && each.subject == machine::kForceNewClusterCheck))
      view.obstacles.push_back(each.found + "; " + each.advice);
  }
  // etcd reserves the next file of its log when it starts.
  const Result<std::string> room =
      machine::CheckRoom(tools.files, etcd.wal_dir.value_or(etcd.data_dir), datadir::kWalFileBytes);
  if (room.status().code() == Code::kResourceExhausted) {
    view.obstacles.push_back(room.error().message());
  }
}

}  // namespace warden::recover
