#include "exporter/backup/save.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "exporter/backup/origins.h"
#include "exporter/backup/queue.h"
#include "exporter/base/text.h"
#include "exporter/etcd/membership.h"
#include "exporter/etcd/observe_all.h"

namespace warden::backup {
namespace {

Files::Path QuarantinePath(const Files::Path& path) {
  return path.string() + ".quarantined";
}

Status CheckPath(Files& files, const SaveOptions& options) {
  WARDEN_ASSIGN_OR_RETURN(const auto existing, IfPresent(files.Stat(options.path)));
  if (!existing) return files.Stat(options.path.parent_path()).status();
  const std::string path = options.path.string();
  if (!options.overwrites) {
    return {Code::kAlreadyExists, path + ": the file already exists",
            "add --overwrite, or choose another file name"};
  }
  if (existing->is_regular) return {};
  return {Code::kAlreadyExists,
          path + ": only a regular file can be overwritten, not a link or directory",
          "choose another file name"};
}

Result<Files::Path> PrepareTemporaryPath(const SaveOptions& options,
                                         const snapshot::Context& context) {
  const std::string unique = options.is_exclusive ? "" : "." + NewId(context.env.clock);
  Files::Path partial = options.path.string() + unique + std::string(kPartialSuffix);
  const Status removed = options.is_exclusive ? context.env.files.Remove(partial) : Status();
  if (!removed.ok() && removed.code() != Code::kNotFound) return removed;
  return partial;
}

std::shared_ptr<etcd::Observation> DiscoverMembers(etcd::Cluster& cluster, const Clock& clock,
                                                   const Deadline& deadline) {
  const auto left = std::chrono::floor<Milliseconds>(deadline.at - clock.Steady());
  return etcd::ObserveAll(cluster, clock, std::min<Milliseconds>(left, Seconds(5)), deadline.stop);
}

// A snapshot is usable without its member list, so a failure is only a note.
void StoreMemberList(Files& files, SavedFile& file) {
  const Status kept = KeepOrigin(files, file.path, file.taken.stream.sha256, file.taken.origin());
  if (kept.ok()) return;
  file.has_member_list = false;
  file.taken.notes.push_back(
      "the member list of the cluster could not be stored next to the file (" + kept.message() +
      "); store the output of `etcdctl member list` for a restore");
}

Files::Path MemberFilePath(const Files::Path& path, const std::string& name, std::uint64_t id) {
  const std::string member = !name.empty() && HasOnly(name, "_.-") ? name : FormatId(id);
  return path.parent_path() / (path.stem().string() + "." + member + path.extension().string());
}

std::vector<std::string> DescribeUnreachable(const etcd::ClusterView& view,
                                             const std::vector<snapshot::Source>& sources) {
  std::set<std::uint64_t> found;
  for (const snapshot::Source& source : sources) found.insert(source.status.member_id);
  std::vector<std::string> lines;
  const etcd::MemberList members = etcd::AgreedMembers(view).value_or(etcd::MemberList());
  for (const etcd::Member& member : members) {
    if (found.contains(member.id)) continue;
    lines.push_back("snapshot of member " + etcd::Describe(member) +
                    ": the member did not respond or cannot send snapshots");
  }
  // Without a member list, only the endpoints can be named.
  for (const etcd::EndpointView& endpoint : view.endpoints) {
    if (!members.empty() || !endpoint.status.error) continue;
    lines.push_back(endpoint.endpoint.url + ": " +
                    etcd::ToStatus(*endpoint.status.error).message());
  }
  return lines;
}

}  // namespace

Status CheckSaveTarget(Files& files, const SaveOptions& options) {
  WARDEN_RETURN_IF_ERROR(CheckPath(files, options));
  const Files::Path quarantined = QuarantinePath(options.path);
  // A recurring job with a fixed file name must keep working after one snapshot was quarantined.
  const auto exists = Exists(files, quarantined).IgnoreError("RenameNew never replaces it");
  if (options.overwrites || exists != true) return {};
  return {Code::kAlreadyExists, quarantined.string() + ": the file already exists",
          "move it away, or choose another file name"};
}

SaveResult SaveSnapshot(const SaveOptions& options, const snapshot::Context& context,
                        const Deadline& deadline) {
  if (const Status is_new = CheckPath(context.env.files, options); !is_new.ok()) return {is_new};
  const Result<Files::Path> partial = PrepareTemporaryPath(options, context);
  if (!partial.ok()) return {partial.error()};
  if (context.voters != nullptr) DiscoverMembers(*context.voters, context.env.clock, deadline);
  snapshot::TakeOutcome outcome =
      options.source ? snapshot::TakeFrom(context, *options.source, *partial, deadline)
                     : snapshot::Take(context, *partial, deadline);
  if (!outcome.taken) return {outcome.error.status};
  const bool differs = outcome.taken->attestation.IsContradicted();
  SavedFile file{.path = differs ? QuarantinePath(options.path) : options.path,
                 .taken = *std::move(outcome.taken)};
  StoreMemberList(context.env.files, file);
  Files& files = context.env.files;
  const Status renamed = options.overwrites && !differs ? files.Rename(*partial, file.path)
                                                        : files.RenameNew(*partial, file.path);
  Status status =
      renamed.WithContext("the snapshot is complete, and is kept as " + partial->string());
  if (status.ok()) status = files.SyncDirectory(file.path.parent_path());
  // An older file in quarantine must not look like a good snapshot at `options.path`.
  if (!status.ok()) return {differs ? status.WithCode(Code::kDataLoss) : status};
  if (differs) {
    status = {Code::kDataLoss, "the snapshot is inconsistent with the cluster and was saved as " +
                                   file.path.string() + ": " +
                                   snapshot::Describe(file.taken.attestation)};
  }
  return {status, std::move(file)};
}

Result<SaveAllResult> SaveAllMembers(const SaveOptions& options, const snapshot::Context& context,
                                     const Deadline& deadline, ProgressSink& progress) {
  // Without a quorum each observation can use all of its time, so a third stays for the snapshots.
  const auto third = (deadline.at - context.env.clock.Steady()) / 3;
  const auto observation = DiscoverMembers(context.cluster, context.env.clock,
                                           {.at = deadline.at - 2 * third, .stop = deadline.stop});
  WARDEN_ASSIGN_OR_RETURN(
      const auto sources,
      snapshot::FindSources(context, {.at = deadline.at - third, .stop = deadline.stop}));
  SaveAllResult all{.files = {}, .unreachable = DescribeUnreachable(observation->Wait(), sources)};
  all.is_complete = all.unreachable.empty();
  std::set<Files::Path> used;
  for (const snapshot::Source& source : sources) {
    Files::Path own = MemberFilePath(options.path, source.member_name, source.status.member_id);
    // etcd allows two members with the same name.
    if (!used.insert(own).second) own = MemberFilePath(options.path, "", source.status.member_id);
    snapshot::Context measured = context;
    measured.meter = progress.Measure(own.filename().string());
    SaveResult saved = SaveSnapshot(
        {.path = own, .source = source, .overwrites = options.overwrites}, measured, deadline);
    measured.meter = nullptr;  // ends the task before the note
    if (saved.file) all.files.push_back(*std::move(saved.file));
    if (saved.status.ok()) continue;
    all.is_complete = false;
    progress.Note(saved.status.WithContext(source.endpoint.url).message());
  }
  return all;
}

Result<snapshot::Taken> StreamSnapshot(
    const std::function<Status(std::span<const std::byte>)>& write,
    const snapshot::Context& context, const Deadline& deadline, ProgressSink& progress) {
  WARDEN_ASSIGN_OR_RETURN(const auto sources, snapshot::FindSources(context, deadline));
  Status failure;
  bool has_written = false;
  const auto forward = [&](std::span<const std::byte> bytes) {
    has_written = true;
    return write(bytes);
  };
  for (const snapshot::Source& source : sources) {
    if (!failure.ok()) progress.Note(failure.message());
    snapshot::Context measured = context;
    measured.meter = progress.Measure("snapshot");
    snapshot::TakeOutcome outcome = snapshot::Relay(measured, source, forward, deadline);
    if (outcome.taken) return *std::move(outcome.taken);
    failure = outcome.error.status.WithContext("snapshot from " + source.endpoint.url);
    if (has_written) break;
  }
  return failure;
}

}  // namespace warden::backup
