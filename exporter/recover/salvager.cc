#include "exporter/recover/salvager.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <utility>

#include "exporter/recover/later_writes.h"
#include "exporter/recover/salvage.h"
#include "exporter/recover/salvage_notes.h"
#include "exporter/salvage/salvage.h"
#include "exporter/snapshot/stored_file.h"

namespace warden::recover {
namespace {

bool MayImprove(const BackupState& backup, const SalvageAttempts& attempts) {
  if (!attempts.report) return attempts.log_failure.ok() || attempts.lacks_base();
  const salvage::Report& best = *attempts.report;
  return !best.is_complete() && best.not_replayed.ok() && backup.revision() > best.revision;
}

}  // namespace

Result<Files::Path> Salvager::ScratchPath(const std::string& name) {
  if (!scratch_) {
    WARDEN_ASSIGN_OR_RETURN(scratch_, TemporaryDirectory::Create(env_.files, ScratchDirectory()));
  }
  return scratch_->path() / name;
}

Result<Files::Path> Salvager::SnapshotOf(std::size_t index) {
  return ScratchPath(fmt::format("member-{}.db", index));
}

Result<Findings> Salvager::ConvertDirectory(std::string& source) {
  if (options_.plan || recovery_point::NamesBackup(source)) return Findings();
  const std::optional<Files::Path> data_dir = salvage::FindDataDirectory(env_.files, source);
  if (!data_dir) return Findings();
  agents_.Print("Reading the data directory " + data_dir->string());
  WARDEN_ASSIGN_OR_RETURN(const Files::Path snapshot, ScratchPath("data-directory.db"));
  WARDEN_ASSIGN_OR_RETURN(
      const salvage::Report report,
      SalvageCopy(*data_dir, snapshot, options_.timeout, env_).WithContext("--from"));
  source = snapshot.string();
  return DescribeSalvagedCopy(*data_dir, report);
}

Status Salvager::SendBase(std::size_t index, const Files::Path& path) {
  WARDEN_ASSIGN_OR_RETURN(const auto file, snapshot::OpenStoredFile(env_.files, path));
  WARDEN_ASSIGN_OR_RETURN(const FileState state, file->State());
  WARDEN_RETURN_IF_ERROR(
      agents_.Ask(index, {.step = Step::kPrepareBase, .base_bytes = state.size_bytes}).status());
  const auto send = [&](remote::Link& link) { return link.SendFile(*file); };
  return agents_.Ask(index, {.step = Step::kReceiveBase}, {.send = send}).status();
}

Status Salvager::SendGivenBase(std::size_t index) {
  WARDEN_ASSIGN_OR_RETURN(
      const recovery_point::RecoveryPoint base,
      recovery_point::Open(
          {.source = options_.base, .fetch = options_.source.fetch, .is_plain_file = true}, env_));
  return SendBase(index, base.file.path());
}

// Previewing a restore fetches and authenticates the backup, wherever it is stored.
Status Salvager::SendBackup(std::size_t index, const BackupState& state) {
  restore::PlanOptions wanted{.source = options_.source, .is_preview = true};
  wanted.source.source = state.backup_id;
  wanted.source.destination = state.destination;
  if (options_.cluster.backup) wanted.source.cluster = &options_.cluster;
  std::optional<Status> sent;
  wanted.on_verified = [&](const Files::Path& file) { return sent.emplace(SendBase(index, file)); };
  const Status planned = store_.CreatePlan(std::move(wanted), state.daemon).status();
  return sent.value_or(planned);
}

Status Salvager::Fetch(std::size_t index) {
  WARDEN_ASSIGN_OR_RETURN(const Files::Path file, SnapshotOf(index));
  return agents_.Ask(index, {.step = Step::kSendSalvaged}, {.receive = file}).status();
}

Status Salvager::Attempt(std::size_t index, const std::string& base) {
  SalvageAttempts& attempts = At(index).salvage;
  WARDEN_ASSIGN_OR_RETURN(
      SalvageResult result,
      agents_.AskFor<SalvageResult>(index, {.step = Step::kSalvage, .has_base = !base.empty()}));

  // Every attempt examines the member's own files again. The agent knows a snapshot only by the
  // path of its copy.
  std::erase_if(attempts.rejected, [](const salvage::Rejection& each) {
    return each.base.kind != salvage::BaseKind::kSnapshot;
  });
  const auto restore_name = [&](salvage::Base& each) {
    if (Files::Path(each.path).filename() == kSentBaseName) each.path = base;
  };
  for (salvage::Rejection& each : result.rejected) {
    restore_name(each.base);
    const auto is_same = [&](const salvage::Rejection& other) {
      return other.base.kind == each.base.kind && other.base.path == each.base.path;
    };
    if (std::ranges::none_of(attempts.rejected, is_same)) attempts.rejected.push_back(each);
  }

  if (!result.report) {
    if (!attempts.report) attempts.log_failure = result.failure.WithContext(At(index).Label());
    return {};
  }
  salvage::Report& report = *result.report;
  if (attempts.report && attempts.report->revision >= report.revision) return {};
  restore_name(report.base);
  report.rejected = attempts.rejected;
  attempts.report = std::move(report);
  attempts.log_failure = {};
  return Fetch(index);
}

Status Salvager::AttemptWithBackups(std::size_t index) {
  SalvageAttempts& attempts = At(index).salvage;
  const mvcc::HistorySummary& own = At(index).host_facts.value().data.history;
  std::set<std::string> tried;
  for (const BackupState& state : agents_.survey().states) {
    if (!MayImprove(state, attempts)) continue;
    if (tried.contains(state.backup_id)) continue;
    if (mvcc::IsSameCluster(own, state.history) == mvcc::Answer::kNo) continue;

    agents_.Print(fmt::format("Trying backup {} as the base", state.backup_id));
    if (const Status sent = SendBackup(index, state); !sent.ok()) {
      agents_.Print("  skipped: " + sent.cause());
      continue;
    }
    tried.insert(state.backup_id);
    WARDEN_RETURN_IF_ERROR(Attempt(index, state.backup_id));
  }
  return {};
}

Result<Database> Salvager::Admit(std::size_t index, mvcc::HistorySummary history) {
  WARDEN_ASSIGN_OR_RETURN(const Files::Path file, SnapshotOf(index));
  WARDEN_ASSIGN_OR_RETURN(Database snapshot, Database::Open(env_.files, file));
  const mvcc::Contents& contents = snapshot.keys().contents();
  SalvageAttempts& attempts = At(index).salvage;
  attempts.members = MembersOf(contents.members);
  history.member_ids = IdsOf(attempts.members);
  history.auth = mvcc::AuthSummary::Of(contents);
  attempts.applied = std::move(history);
  return snapshot;
}

Status Salvager::Replay(std::size_t index) {
  MemberFacts& member = At(index);
  const MemberData& data = member.host_facts.value().data;
  if (data.state == DataState::kIntact) {
    agents_.Print("Copying data from " + member.Label());
    WARDEN_RETURN_IF_ERROR(Attempt(index, ""));
  } else {
    agents_.Print(fmt::format("Salvaging a copy of {}'s data", member.Label()));
    if (!options_.base.empty()) {
      WARDEN_RETURN_IF_ERROR(SendGivenBase(index).WithContext("--base"));
      WARDEN_RETURN_IF_ERROR(Attempt(index, options_.base));
    }
    WARDEN_RETURN_IF_ERROR(AttemptWithBackups(index));
    // Either there is no snapshot, or its copy took up the space that the replay needs.
    const Status& failure = member.salvage.log_failure;
    if (!member.salvage.report && (failure.ok() || failure.code() == Code::kResourceExhausted)) {
      WARDEN_RETURN_IF_ERROR(Attempt(index, ""));
    }
  }
  if (!member.salvage.report) return {};
  WARDEN_ASSIGN_OR_RETURN(Database snapshot,
                          Admit(index, SummarizeSalvaged(data, *member.salvage.report)));
  return sampler_.Add(std::move(snapshot), member.salvage.applied.value());
}

Status Salvager::RebuildPartially(std::size_t index) {
  MemberFacts& member = At(index);
  agents_.Print(fmt::format("Scanning {}'s database for readable pages", member.Label()));
  const auto report = agents_.AskFor<salvage::PartialReport>(index, {.step = Step::kSalvagePages});
  member.salvage.partial_failure = report.status();
  if (!report.ok()) return {};
  WARDEN_RETURN_IF_ERROR(Fetch(index));
  member.salvage.partial_report = *report;

  // Partial data is not sampled: a matching record would not imply that earlier ones are present.
  const mvcc::HistorySummary& own = member.host_facts.value().data.history;
  return Admit(index, {.cluster_id = own.cluster_id, .revision = report->revision}).status();
}

Status Salvager::CountLaterWrites(const Database& snapshot, std::int64_t revision, KeptData& kept) {
  if (snapshot.is_partial()) return {};
  const DataCopy& holder = kept.holders.front();
  for (const std::size_t i : agents_.Reached()) {
    const MemberData& data = At(i).host_facts.value().data;
    const std::optional<salvage::Report>& report = At(i).salvage.report;
    if (holder.member == i || !IsSalvageable(data) || (report && report->is_complete())) continue;
    if (mvcc::IsSameCluster(holder.history, data.history) == mvcc::Answer::kNo) continue;

    WARDEN_ASSIGN_OR_RETURN(const LastPuts last,
                            ReadLastPuts(snapshot.keys(), revision, env_.stop));
    const auto response = agents_.Ask(i, {.step = Step::kCountLaterWrites, .last_puts = last})
                              .IgnoreError("the guard then reports the WAL as not compared");
    const auto count = response ? FindInteger(*response, "count") : std::nullopt;
    if (count) kept.later_writes[i] = *count;
  }
  return {};
}

}  // namespace warden::recover
