#include "exporter/restore/check/reference.h"

#include <utility>

#include "exporter/base/text.h"
#include "exporter/mvcc/hashes.h"
#include "exporter/restore/check/hash.h"
#include "exporter/restore/run/facts.h"

namespace warden::restore {

Result<Reference> LoadReference(const ReferenceOptions& options, const Env& env) {
  if (options.plan_file.empty() && options.snapshot_file.empty()) {
    return Status(Code::kInvalidArgument,
                  "--plan or --snapshot is required, because the cluster is compared with it");
  }
  std::optional<Plan> plan;
  if (!options.plan_file.empty()) {
    WARDEN_ASSIGN_OR_RETURN(plan, LoadPlan(env.files, options.plan_file));
  }
  if (options.snapshot_file.empty()) return Reference{.expected = ExpectedOf(*plan)};
  WARDEN_ASSIGN_OR_RETURN(recovery_point::RecoveryPoint point,
                          recovery_point::Open({.source = options.snapshot_file,
                                                .fetch = {.identity_file = options.identity_file},
                                                .is_plain_file = true},
                                               env));
  if (plan && options.is_verified) {
    WARDEN_ASSIGN_OR_RETURN(point.snapshot,
                            recovery_point::SnapshotFile::Open(env.files, point.file));
    return Reference{.expected = ExpectedOf(*plan), .source = std::move(point)};
  }
  const Result<ReadFacts> read = GatherFacts(
      env.files, point.file.path(), std::nullopt,
      {.stop = env.stop, .progress = env.progress.Measure(point.file.name().filename().string())});
  if (!read.ok()) return point.file.Named(read.error());
  if (plan && plan->snapshot.sha256 != read->facts.sha256) {
    return Status(Code::kInvalidArgument, options.snapshot_file + " is not the snapshot of plan " +
                                              options.plan_file + ", which was made from " +
                                              plan->snapshot.file +
                                              ": the SHA-256 of the two files differs");
  }
  WARDEN_ASSIGN_OR_RETURN(point.snapshot,
                          recovery_point::SnapshotFile::Open(env.files, point.file));
  return Reference{.expected = plan ? ExpectedOf(*plan) : ExpectedOf(read->facts),
                   .source = std::move(point)};
}

Findings CompareWithReference(const Reference& reference, CheckContext context,
                              const Deadline& until, ProgressSink& progress) {
  mvcc::HashesByCompaction hashes([&](std::int64_t compacted) {
    if (!reference.source) return HashInFacts(reference.expected, compacted);
    return HashOfSnapshot(reference.source->snapshot->keys(), reference.expected, compacted, {});
  });
  context.wanted_hash = [&](std::int64_t compacted) { return hashes.Of(compacted); };
  std::string noted;
  const auto note = [&](const Findings& report) {
    if (IsFinal(report) || AllOk(report)) return;
    if (const std::string problem = FirstProblem(report); problem != noted) {
      progress.Note("waiting: " + ToSingleLine(problem));
      noted = problem;
    }
  };
  return CheckCluster(context, reference.expected, {.until = until, .on_look = note});
}

}  // namespace warden::restore
