// A ChangeLog that reads a snapshot's history since its last compaction.
#include <algorithm>
#include <utility>

#include "exporter/history/change_log.h"

namespace warden::history {
namespace {

class SnapshotLog final : public ChangeLog {
 public:
  SnapshotLog(recovery_point::RecoveryPoint point, std::stop_token stop)
      : point_(std::move(point)), stop_(std::move(stop)) {}

  Status Prepare(const Period& period) {
    constexpr std::size_t kRecordsOfPart = 2'000;
    WARDEN_RETURN_IF_ERROR(point_.snapshot->CheckDigest());
    base_ = std::max<std::int64_t>(snapshot().contents().compaction().revision, 1);
    std::size_t count = 0;
    const auto add = [&](const Change& change) {
      const std::int64_t revision = change.record.revision.main;
      if (parts_.empty() || (++count >= kRecordsOfPart && revision > parts_.back().last)) {
        parts_.push_back({.first = revision});
        count = 0;
      }
      parts_.back().last = revision;
    };
    WARDEN_RETURN_IF_ERROR(VisitRecords(
        snapshot(), {.first = base_ + 1}, [](std::string_view /*key*/) { return true; }, add,
        stop_));
    wanted_.first = period.since.revision.value_or(0) + 1;
    wanted_.last = period.until.revision.value_or(wanted_.last);
    notes_.push_back("without the continuous archive, only the changes in " + point_.location.name +
                     " are known, and not their times: " +
                     (parts_.empty() ? "it has none"
                                     : "revisions " + std::to_string(parts_.front().first) +
                                           " to " + std::to_string(parts_.back().last)));
    return {};
  }

  Status Visit(Revisions part, const KeyTest& keys, const ChangeVisitor& visitor) override {
    return VisitRecords(snapshot(), part, keys, visitor, stop_);
  }
  std::int64_t BaseBefore(std::int64_t /*revision*/) override { return base_; }
  Status VisitBase(std::int64_t base, const KeyTest& keys, const ChangeVisitor& visitor) override {
    return Visit({.last = base}, keys, visitor);
  }

 private:
  const mvcc::KeySpace& snapshot() const { return point_.snapshot->keys(); }

  recovery_point::RecoveryPoint point_;
  const std::stop_token stop_;
  std::int64_t base_ = 0;
};

}  // namespace

Result<std::unique_ptr<ChangeLog>> OpenSnapshotLog(recovery_point::Request request,
                                                   const Period& period, const Env& env) {
  if (period.since.by_time() || period.until.by_time()) {
    return Status(
        Code::kFailedPrecondition, "change times are only available from the archive",
        "use --since-revision and --until-revision, or set `backup.archive` in the configuration");
  }
  request.target = {};
  request.opens_keys = true;
  WARDEN_ASSIGN_OR_RETURN(recovery_point::RecoveryPoint point, recovery_point::Open(request, env));
  auto log = std::make_unique<SnapshotLog>(std::move(point), env.stop);
  WARDEN_RETURN_IF_ERROR(log->Prepare(period));
  return std::unique_ptr<ChangeLog>(std::move(log));
}

}  // namespace warden::history
