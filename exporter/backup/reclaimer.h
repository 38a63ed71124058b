// Carries out the steps of reclaim_plan.h, as far as `when_full` allows.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>

#include "exporter/backup/housekeeper.h"
#include "exporter/backup/reclaim_plan.h"
#include "exporter/backup/thinning.h"

namespace warden::backup {

// Create one for each attempt to free space. `context` must outlive it.
class Reclaimer {
 public:
  // `member` will send the snapshot. Between backups there is none.
  Reclaimer(const Housekeeper::Context& context, const disk::Budget& budget,
            const etcd::MemberStatus* member = nullptr)
      : context_(context), budget_(budget), member_(member) {}

  // Makes room for a snapshot and for the archive until the next one; between backups, it only
  // offloads. Before each step, `compress` may make the request fit, and returns whether it has
  // changed a backup. An error says why the snapshot may not fit. kAborted: a destination is busy.
  Status Run(const std::function<bool(const disk::Request&)>& compress = {});
  // Fails unless Run would make the snapshot fit. Changes nothing.
  Status Preview();
  // How much room the next backup could make.
  Result<std::uint64_t> CountReclaimableBytes();

 private:
  using Kind = ReclaimStep::Kind;

  Result<disk::Space> Measure();
  Result<ReclaimOptions> ListOptions();
  Kind FindLimit() const;
  disk::Request Goal(const ReclaimOptions& options) const;
  Result<ReclaimSteps> Plan(const ReclaimOptions& options);
  Status Execute(const ReclaimStep& step) const;
  Status ExecuteAndRecord(const ReclaimStep& step, bool is_last);
  Status AwaitFreeBytes(std::uint64_t bytes) const;
  bool IsStalled() const;
  Thinning LoadThinning() const;
  Status SaveThinning(const Thinning& record) const;

  const Housekeeper::Context& context_;
  const disk::Budget budget_;
  const etcd::MemberStatus* const member_;
  SummaryPtr summary_;                      // set by ListOptions
  std::optional<std::uint64_t> our_share_;  // the free space plus the directory's size, at first
  std::set<std::string> not_offloadable_;
  std::set<std::string> tried_cuts_;
  bool follows_bad_snapshot_ = false;  // also once that snapshot is deleted
  Status offload_failure_;
  // What was removed without a visible effect so far, and the free space before that.
  std::uint64_t unconfirmed_bytes_ = 0;
  std::optional<std::uint64_t> free_before_;
};

}  // namespace warden::backup
