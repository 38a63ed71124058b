#include "exporter/recovery_point/target.h"

#include <fmt/core.h>

#include "exporter/base/text.h"

namespace warden::recovery_point {
namespace {

// A resolved time is imprecise if the last known revision is older than this.
constexpr std::chrono::minutes kImpreciseAfter{10};

// Refuses a revision that the snapshot does not have, and says where to find it.
Status RefuseRevision(const std::string& cause, const RecoveryWindow& window, std::int64_t revision,
                      const std::string& more = "") {
  const std::string backup = window.timeline.BackupWith(revision);
  if (!backup.empty()) {
    return {Code::kFailedPrecondition,
            fmt::format("{}; backup {} has revision {}{}", cause, backup, revision, more)};
  }
  const char* remedy = revision < window.oldest ? "use an older snapshot" : "use a newer snapshot";
  return {Code::kFailedPrecondition, cause, remedy + more};
}

std::string DescribeState(const backup::StateAt& state) {
  const auto at = [](std::int64_t revision, WallTime time) {
    return "at revision " + std::to_string(revision) + " at " + FormatTime(time);
  };
  return "the cluster was " + at(state.before.revision, state.before.to) + " and " +
         at(state.after.revision, state.after.from);
}

Result<ResolvedTarget> ResolveTime(WallTime time, const std::string& text,
                                   const RecoveryWindow& window) {
  const std::string flag = "--at-time " + text + ": ";
  const std::optional<backup::StateAt> state = window.timeline.At(time);
  if (!state) {
    const std::string times = window.DescribeTimes();
    const std::string revisions = "; --at-revision accepts the " + window.DescribeRevisions();
    if (times.empty()) {
      return Status(Code::kFailedPrecondition,
                    flag +
                        "no times are known for this snapshot: its file is not in a backup "
                        "directory, or is the only backup there",
                    "specify a backup ID together with --config.file" + revisions);
    }
    return Status(Code::kFailedPrecondition,
                  fmt::format("{}the revision at this time is unknown; the snapshot covers {}{}",
                              flag, times, revisions));
  }
  const std::int64_t revision = state->before.revision;
  const std::string known = DescribeState(*state);
  if (revision < window.oldest || revision > window.newest) {
    const bool may_have = revision < window.oldest && state->after.revision > window.first_used();
    return RefuseRevision(
        flag + known + ", but the snapshot has the " + window.DescribeRevisions(), window, revision,
        may_have ? ". This snapshot may have a state closer to this time: look for it with "
                   "`snapshot diff --keys --at-revision`, and use --at-revision"
                 : "");
  }
  return ResolvedTarget{
      .revision = revision,
      .certainty = flag + known + "; this is revision " + std::to_string(revision),
      .is_vague = time - state->before.to > kImpreciseAfter};
}

}  // namespace

std::string RecoveryWindow::DescribeRevisions() const {
  return "revisions " + std::to_string(first_used()) + " to " + std::to_string(newest);
}

std::string RecoveryWindow::DescribeTimes() const {
  const auto known = times();
  return known ? FormatTime(known->first) + " to " + FormatTime(known->last) : "";
}

Result<archive::Moment> RecoveryTarget::Parse() const {
  if (!by_time()) return archive::Moment{.revision = revision};
  if (revision) {
    return Status(Code::kInvalidArgument, "--at-revision and --at-time cannot be used together",
                  "use one of the two flags");
  }
  WARDEN_ASSIGN_OR_RETURN(const WallTime parsed, ParseTime(time));
  return archive::Moment{.time = parsed};
}

Result<ResolvedTarget> ResolveTarget(const RecoveryTarget& target, const RecoveryWindow& window) {
  WARDEN_ASSIGN_OR_RETURN(const archive::Moment moment, target.Parse());
  if (moment.time) return ResolveTime(*moment.time, target.time, window);
  const std::int64_t revision = moment.revision.value_or(window.newest);
  if (window.oldest <= revision && revision <= window.newest) return ResolvedTarget{revision};
  const std::string what = revision < window.oldest ? "this revision has been compacted"
                                                    : "the snapshot is older than this revision";
  return RefuseRevision("--at-revision " + std::to_string(revision) + ": " + what +
                            "; the snapshot has the " + window.DescribeRevisions(),
                        window, revision);
}

}  // namespace warden::recovery_point
