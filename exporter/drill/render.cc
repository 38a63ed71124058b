#include "exporter/drill/render.h"

#include <algorithm>
#include <functional>

#include "exporter/backup/manifest.h"
#include "exporter/metrics/labels.h"

namespace warden::drill {
namespace {

using metrics::Label;
using metrics::Page;

void RenderPlan(Page& page, const DrillPlan& plan, const Label& cluster) {
  page.Gauge("drill_running", "1 while this process runs a drill for the cluster.",
             plan.running ? 1 : 0, {cluster});
  if (plan.interval) {
    page.Gauge("drill_interval_seconds",
               "Time between two drills: the configured time, or the time between the next two "
               "runs of a cron expression. Absent without a schedule.",
               ToSeconds(*plan.interval), {cluster});
  }
  if (plan.next_run) {
    page.Gauge("drill_next_run_timestamp_seconds",
               "Time at which the next drill starts. It is in the past while a drill has to wait. "
               "Absent without a schedule.",
               ToUnixSeconds(*plan.next_run), {cluster});
  }
  if (plan.objective) {
    page.Gauge("drill_objective_seconds",
               "Configured maximum duration of a restore (recovery time objective).",
               ToSeconds(*plan.objective), {cluster});
  }
}

void RenderReceipts(Page& page, const DrillSubject& subject,
                    const std::vector<DrillReceipt>& receipts, const Label& cluster) {
  const std::vector<DrillReceipt> drills = NewestFirst(receipts, subject.now);
  const DrillReceipt* last = drills.empty() ? nullptr : &drills.front();
  const auto found = std::ranges::find(drills, true, &DrillReceipt::succeeded);
  const DrillReceipt* good = found == drills.end() ? nullptr : &*found;
  page.Gauge("drill_last_success_timestamp_seconds",
             "Time at which the last successful drill ended. It is read from the receipt, so it "
             "survives restarts. 0 if there was none.",
             good != nullptr ? ToUnixSeconds(good->finished) : 0, {cluster});
  if (last != nullptr) {
    page.Gauge("drill_last_timestamp_seconds",
               "Time at which the last drill ended, whether it succeeded or not. Absent before the "
               "first drill.",
               ToUnixSeconds(last->finished), {cluster});
  }
  if (last != nullptr && last->is_files_only()) {
    page.Gauge("drill_files_only_timestamp_seconds",
               "Time at which the last drill ended, if it verified the files and found no etcd to "
               "start on them. Absent otherwise.",
               ToUnixSeconds(last->finished), {cluster});
  } else if (last != nullptr) {
    page.Gauge("drill_last_result",
               "1 if the last drill succeeded: a real etcd ran on the restored data, and its "
               "answers matched the backup. Absent before the first drill, and if the last one "
               "found no etcd.",
               last->succeeded ? 1 : 0, {cluster});
  }
  if (good != nullptr && good->restore_duration) {
    page.Gauge("drill_last_duration_seconds",
               "Duration of the restore in the last successful drill, from the first byte of the "
               "data directory to the first linearizable read.",
               ToSeconds(*good->restore_duration), {cluster});
  }
}

}  // namespace

std::vector<DrillReceipt> NewestFirst(std::vector<DrillReceipt> receipts, WallTime now) {
  std::erase_if(receipts, [&](const DrillReceipt& receipt) {
    return receipt.finished > now + backup::kClockSkewMax;
  });
  std::ranges::stable_sort(receipts, std::greater(), &DrillReceipt::finished);
  return receipts;
}

void RenderDrills(Page& page, const DrillSubject& subject,
                  const Result<std::vector<DrillReceipt>>& receipts) {
  const Label cluster{metrics::kClusterLabel, subject.cluster};
  if (receipts.ok() && (subject.plan || !receipts->empty())) {
    RenderReceipts(page, subject, *receipts, cluster);
  }
  if (subject.plan) RenderPlan(page, *subject.plan, cluster);
}

}  // namespace warden::drill
