#include "exporter/salvage/candidate.h"

#include "exporter/bbolt/older_meta.h"
#include "exporter/datadir/data_directory.h"
#include "exporter/salvage/wal.h"
#include "exporter/snapshot/verify.h"

namespace warden::salvage {
namespace {

Result<Candidate> OpenCandidate(BaseKind kind, const Files::Path& path, Files& files) {
  Candidate candidate{.base = {.kind = kind, .path = path.string()}};
  WARDEN_ASSIGN_OR_RETURN(candidate.file, files.Open(path));
  WARDEN_ASSIGN_OR_RETURN(candidate.state, candidate.file->State());
  candidate.view = candidate.file;
  return candidate;
}

Status AddDatabase(const Request& request, Files& files, std::vector<Candidate>& candidates) {
  const Files::Path path = datadir::DatabaseIn(request.data_dir);
  WARDEN_ASSIGN_OR_RETURN(auto database,
                          IfPresent(OpenCandidate(BaseKind::kDatabase, path, files)));
  if (!database) {
    candidates.push_back({.base = {.path = path.string()}});
    candidates.back().Reject(Flaw::kDamaged, "the file is missing");
    return {};
  }
  candidates.push_back(*database);
  if (database->state.size_bytes == 0)
    candidates.back().Reject(Flaw::kDamaged, "the file is empty");
  if (request.trusts_database) return {};

  auto older = bbolt::WithOlderMeta(*database->file).IgnoreError("the database reports the damage");
  if (!older) return {};
  database->base.kind = BaseKind::kOlderMetaPage;
  database->view = *std::move(older);
  candidates.push_back(*std::move(database));
  return {};
}

Status AddReceived(const Request& request, Files& files, std::vector<Candidate>& candidates) {
  const Files::Path directory = datadir::DatabaseIn(request.data_dir).parent_path();
  WARDEN_ASSIGN_OR_RETURN(const auto entries, IfPresent(files.List(directory)));
  if (!entries) return {};
  for (const DirectoryEntry& entry : *entries) {
    if (!entry.is_regular || !entry.name.ends_with(".snap.db")) continue;
    WARDEN_ASSIGN_OR_RETURN(Candidate received,
                            OpenCandidate(BaseKind::kReceived, directory / entry.name, files));
    candidates.push_back(std::move(received));
  }
  return {};
}

Status AddNamed(const Files::Path& path, Files& files, std::vector<Candidate>& candidates) {
  WARDEN_ASSIGN_OR_RETURN(Candidate named, OpenCandidate(BaseKind::kSnapshot, path, files));
  bool is_listed = false;
  for (Candidate& other : candidates) {
    if (other.state != named.state) continue;
    other.is_forced = other.is_own();
    is_listed = true;
  }
  if (!is_listed) candidates.push_back(std::move(named));
  return {};
}

Result<snapshot::Verification> VerifyPages(const Candidate& candidate, const Env& env) {
  const ByteProgress progress = env.progress.Measure("verifying " + Describe(candidate.base));
  if (!candidate.is_own()) {
    return snapshot::VerifyFile(env.files, candidate.base.path,
                                {.stop = env.stop, .progress = progress});
  }
  const auto inspect = [&](std::uint64_t size_bytes) {
    return snapshot::FromInspection(
        mvcc::Inspect(*candidate.view, size_bytes, {.stop = env.stop, .progress = progress}));
  };
  WARDEN_ASSIGN_OR_RETURN(const FileState state, candidate.view->State());
  WARDEN_ASSIGN_OR_RETURN(auto verified, inspect(state.size_bytes));
  if (verified.inspection) return verified;

  // A truncation may have removed only free pages. Reading a missing page still fails.
  constexpr std::uint64_t kShrinkFactorMax = 16;
  WARDEN_ASSIGN_OR_RETURN(auto at_full_size, inspect(kShrinkFactorMax * state.size_bytes));
  return at_full_size.ok() ? at_full_size : verified;
}

}  // namespace

Status VerifyCandidate(Candidate& candidate, const Env& env) {
  WARDEN_ASSIGN_OR_RETURN(const snapshot::Verification verified, VerifyPages(candidate, env));
  // Even a damaged database can show which Raft index the member had reached.
  if (verified.inspection)
    candidate.base.index = verified.inspection->contents.consistent_index.value_or(0);
  if (!verified.ok()) {
    candidate.Reject(Flaw::kDamaged, verified.FirstFinding());
    return {};
  }
  if (verified.inspection->meta.is_partial) {
    candidate.Reject(Flaw::kDamaged, "it is the result of a partial rebuild");
    return {};
  }
  candidate.base.revision = verified.inspection->revision();
  candidate.has_checksum = verified.has_trailer;
  if (!candidate.has_checksum) candidate.unverified_records = verified.inspection->census.records();
  WARDEN_ASSIGN_OR_RETURN(candidate.keys,
                          mvcc::KeySpace::Open(*candidate.view, verified.inspection->used_bytes));
  return {};
}

Status Candidate::CheckUnchanged() const {
  if (!file) return {};
  WARDEN_ASSIGN_OR_RETURN(const FileState now, file->State());
  return now == state ? Status() : InputChanged();
}

Status Candidate::CopyTo(WritableFile& output, const datadir::BucketEdits& edits,
                         const Env& env) const {
  const ByteProgress progress = env.progress.Measure("copying " + Describe(base));
  const auto written = datadir::WriteDatabase({*view, keys->database().size_bytes()}, edits, output,
                                              env.stop, progress);
  WARDEN_RETURN_IF_ERROR(CheckUnchanged());
  return written.status();
}

Result<std::vector<Candidate>> OpenCandidates(const Request& request, const Env& env) {
  std::vector<Candidate> candidates;
  WARDEN_RETURN_IF_ERROR(AddDatabase(request, env.files, candidates));
  WARDEN_RETURN_IF_ERROR(AddReceived(request, env.files, candidates));
  for (const Files::Path& path : request.snapshots) {
    WARDEN_RETURN_IF_ERROR(AddNamed(path, env.files, candidates));
  }
  for (Candidate& candidate : candidates) {
    if (candidate.rejection) continue;
    const Status verified = VerifyCandidate(candidate, env);
    WARDEN_RETURN_IF_ERROR(candidate.CheckUnchanged());
    WARDEN_RETURN_IF_ERROR(verified);
  }
  return candidates;
}

}  // namespace warden::salvage
