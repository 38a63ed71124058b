// What the process says of itself, and that no family is without a recorded page.
#include <gtest/gtest.h>

#include <filesystem>
#include <iterator>
#include <set>
#include <string>
#include <string_view>

#include "exporter/app/instruments.h"
#include "exporter/app/scrape.h"
#include "exporter/backup/events.h"
#include "exporter/base/text.h"
#include "exporter/webhook/events.h"
#include "tests/unit/support/golden.h"
#include "tests/unit/support/view_builder.h"

namespace warden::app {
namespace {

using testing::kViewTime;

// One event of every kind.
void CountOneOfEach(DaemonInstruments& instruments) {
  instruments.AddCluster("prod", true);
  instruments.RpcFailed("prod", testing::HostOf(1) + ":2379", metrics::Rpc::kStatus,
                        etcd::Reason::kTimeout);
  instruments.TokenRefreshed("prod");
  instruments.ScrapeCoalesced("prod");
  instruments.FanOutStarted();
  instruments.ScrapeRejected(metrics::Rejection::kOverload);
  instruments.ConfigLoaded(true, kViewTime);
  backup::CountAttempt(instruments, "prod", backup::TriggerKind::kWebhook);
  backup::CountFailure(instruments, "prod", snapshot::FailureStage::kStream);
  backup::CountSuccess(instruments, "prod");
  backup::ObserveStage(instruments, "prod", backup::TimedStage::kStream, Seconds(42));
  webhook::CountAnswer(instruments, 202);
  webhook::CountAlert(instruments, /*firing=*/true);
  webhook::CountDecision(instruments, "prod", webhook::Decision::kAccepted);
  webhook::SetLastHeartbeat(instruments, kViewTime);
  instruments.HttpAnswered("/metrics", 200, Milliseconds(30));
}

TEST(SelfPage, IsAsRecorded) {
  DaemonInstruments instruments;
  CountOneOfEach(instruments);
  metrics::Page page;
  RenderSelf(page, {.queued = 2,
                    .has_webhook = true,
                    .channels = {{"ready", 3}},
                    .instruments = instruments,
                    .build = {.version = "1.2.3",
                              .revision = "0123abc",
                              .branch = "main",
                              .compiler = "GNU 12.2.0",
                              .grpc_version = "1.51.1",
                              .openssl_version = "3.0.17"},
                    .process = {.cpu_seconds = 1.5,
                                .virtual_bytes = 1 << 28,
                                .resident_bytes = 1 << 24,
                                .start_unix_seconds = ToUnixSeconds(kViewTime),
                                .open_fds = 20,
                                .max_fds = 1024}});
  RenderPageInfo(page, "http://10.0.0.11:12379");
  testing::ExpectGoldenPage("self", page.Text());
}

// The names that dashboards and alerts rely on.
constexpr std::string_view kCatalogue[] = {
    "alert_suppressed",
    "archive_change_bytes_total",
    "archive_changes_total",
    "archive_copy_covered_timestamp_seconds",
    "archive_copy_holes",
    "archive_copy_pending",
    "archive_copy_up",
    "archive_covered_timestamp_seconds",
    "archive_following",
    "archive_gaps",
    "archive_holes",
    "archive_mass_deletion_began_timestamp_seconds",
    "archive_mass_deletion_info",
    "archive_mass_deletion_timestamp_seconds",
    "archive_proven_revision",
    "archive_quarantined",
    "archive_revision",
    "archive_revisions_at_risk",
    "archive_stored_bytes",
    "auth_enabled",
    "auth_token_refreshes_total",
    "available",
    "backup_age_seconds",
    "backup_attempts_total",
    "backup_copy_last_success_timestamp_seconds",
    "backup_copy_lost",
    "backup_copy_pending",
    "backup_copy_stored",
    "backup_copy_stored_bytes",
    "backup_copy_up",
    "backup_damaged",
    "backup_due_timestamp_seconds",
    "backup_failures_total",
    "backup_in_progress",
    "backup_last_attempt_timestamp_seconds",
    "backup_last_duration_seconds",
    "backup_last_success_revision",
    "backup_last_success_size_bytes",
    "backup_last_success_timestamp_seconds",
    "backup_last_verified_timestamp_seconds",
    "backup_next_run_timestamp_seconds",
    "backup_objective_seconds",
    "backup_oldest_timestamp_seconds",
    "backup_pinned",
    "backup_quarantined",
    "backup_resource_bytes",
    "backup_resource_keys",
    "backup_revisions_at_risk",
    "backup_runs_skipped_total",
    "backup_source_info",
    "backup_stage_duration_seconds",
    "backup_store_floor_bytes",
    "backup_store_free_bytes",
    "backup_store_full",
    "backup_store_low_bytes",
    "backup_store_thinned_timestamp_seconds",
    "backup_stored",
    "backup_stored_bytes",
    "backup_successes_total",
    "backup_verification_level",
    "certificate_lifetime_seconds",
    "certificate_not_after_timestamp_seconds",
    "cluster_client_urls_uncovered",
    "cluster_distinct_cluster_ids",
    "cluster_distinct_leaders",
    "cluster_distinct_member_lists",
    "cluster_distinct_versions",
    "cluster_endpoints_unknown",
    "cluster_failure_tolerance",
    "cluster_member_list_timestamp_seconds",
    "cluster_member_metrics_complete",
    "cluster_members",
    "cluster_members_expected",
    "cluster_quorum_read_success",
    "cluster_voters_reachable",
    "cluster_voters_working",
    "destination_restorable_timestamp_seconds",
    "diagnosis_ready",
    "drill_files_only_timestamp_seconds",
    "drill_interval_seconds",
    "drill_last_duration_seconds",
    "drill_last_result",
    "drill_last_success_timestamp_seconds",
    "drill_last_timestamp_seconds",
    "drill_next_run_timestamp_seconds",
    "drill_objective_seconds",
    "drill_running",
    "endpoint_rpc_duration_seconds",
    "endpoint_rpc_success",
    "endpoint_tls",
    "endpoint_tls_fault",
    "endpoint_up",
    "exporter_build_info",
    "exporter_config_last_reload_success_timestamp_seconds",
    "exporter_config_last_reload_successful",
    "exporter_grpc_channels",
    "exporter_http_request_duration_seconds",
    "exporter_http_requests_total",
    "exporter_maintenance_end_timestamp_seconds",
    "exporter_page_info",
    "exporter_scrapes_coalesced_total",
    "exporter_scrapes_in_flight",
    "exporter_scrapes_rejected_total",
    "finding",
    "hashkv_compared_members",
    "hashkv_duration_seconds",
    "hashkv_interval_seconds",
    "hashkv_last_success_timestamp_seconds",
    "hashkv_mismatched_members",
    "incident_alert",
    "incident_began_timestamp_seconds",
    "incident_ended_timestamp_seconds",
    "incidents_open",
    "maintenance_end_timestamp_seconds",
    "member_alarm",
    "member_backend_commit_seconds",
    "member_compact_revision",
    "member_db_bytes",
    "member_db_in_use_bytes",
    "member_downgrade_enabled",
    "member_downgrade_target_info",
    "member_errors",
    "member_failing",
    "member_founds_cluster",
    "member_has_leader",
    "member_info",
    "member_is_leader",
    "member_is_learner",
    "member_leader_info",
    "member_leases",
    "member_listed",
    "member_listed_as_learner",
    "member_metrics_timestamp_seconds",
    "member_quota_bytes",
    "member_raft_applied_index",
    "member_raft_index",
    "member_raft_term",
    "member_revision",
    "member_start_time_seconds",
    "member_started",
    "member_up",
    "member_wal_fsync_seconds",
    "member_watchers",
    "member_working",
    "problem",
    "recovery_check",
    "recovery_check_timestamp_seconds",
    "recovery_point_timestamp_seconds",
    "problem_info",
    "rpc_failures_total",
    "scrape_duration_seconds",
    "scrape_sample_skew_seconds",
    "scrape_shared",
    "scrape_timeout_seconds",
    "space_in_progress",
    "space_last_run_freed_bytes",
    "space_last_run_success",
    "space_last_run_timestamp_seconds",
    "up",
    "webhook_alerts_total",
    "webhook_decisions_total",
    "webhook_enabled",
    "webhook_last_heartbeat_timestamp_seconds",
    "webhook_queue_depth",
    "webhook_requests_total",
};

// The families of all recorded pages, without the prefix.
std::set<std::string> RecordedFamilies() {
  constexpr std::string_view kType = "# TYPE etcdwarden_";
  std::set<std::string> families;
  for (const auto& file :
       std::filesystem::directory_iterator(testing::GoldenPath("self").parent_path())) {
    const std::string golden = testing::ReadGolden(file.path().stem().string());
    for (std::string_view line : Split(golden, '\n')) {
      if (!line.starts_with(kType)) continue;
      line.remove_prefix(kType.size());
      families.emplace(line.substr(0, line.find(' ')));
    }
  }
  return families;
}

TEST(GoldenPages, ShowEveryFamilyOfTheCatalogue) {
  const std::set<std::string> catalogue(std::begin(kCatalogue), std::end(kCatalogue));
  EXPECT_EQ(RecordedFamilies(), catalogue);
}

}  // namespace
}  // namespace warden::app
