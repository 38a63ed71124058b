// What to do about each alert. Pure: the same notification, rules, history and time give the same
// decisions, and each says why.
#pragma once

#include <array>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/backup/queue.h"
#include "exporter/config/config.h"
#include "exporter/webhook/notification.h"

namespace warden::webhook {

// A cluster that can be backed up, and the jobs it already had, oldest first.
struct ClusterState {
  std::string name;
  bool has_backup = false;  // a backup directory is configured
  bool has_space = false;   // a section `space` is configured
  std::vector<backup::Job> jobs;
};

// What became of one alert.
enum class Decision {
  kAccepted,
  kDeduplicated,
  kCooldown,
  kInProgress,
  kNoMatch,
  kResolved,
  kTruncated,
  kRejected,
  kHeartbeat,
  kCapped,
  kDryRun,
};
inline constexpr std::array<std::string_view, 11> kDecisionNames = {
    "accepted",  "deduplicated", "cooldown",  "in_progress", "no_match", "resolved",
    "truncated", "rejected",     "heartbeat", "capped",      "dry_run"};
inline std::string_view DecisionName(Decision decision) {
  return kDecisionNames.at(static_cast<std::size_t>(decision));
}

struct AlertDecision {
  std::size_t alert = 0;  // index in the notification
  Decision decision = Decision::kNoMatch;
  std::string cluster;  // empty if the alert names no configured cluster
  std::string reason;   // for people, one line
  // kAccepted: what to request, as it would be for kDryRun. Otherwise of no meaning.
  backup::JobRequest request;
  // kDeduplicated, kInProgress: the job that already covers the alert; empty if it is one that an
  // earlier alert of this notification asks for.
  std::string job;
};

// One decision per alert, in order. Of each alert: resolved ones never trigger; the heartbeat is
// only noted; the first rule whose matchers all match decides; the cluster is named by the label
// `webhook.cluster_label`, or is the only one configured if the alert lacks that label. A cluster +
// fingerprint + startsAt that already had a job is a duplicate (one whose job failed may ask again
// after the rule's cooldown); a job that still waits will cover this alert too; and within the
// rule's cooldown since the last job that the rule asked for on that cluster, and that did not
// fail, nothing is done; nor if alerts have asked for `max_backups_per_hour` jobs within the hour,
// on all clusters. A test alert is decided upon like any other, with a cooldown and a cap of its
// own. A rule that frees space does what pin-before does for a test alert, and on a cluster without
// a section `space`.
std::vector<AlertDecision> Decide(const Notification& notification,
                                  const config::WebhookConfig& webhook,
                                  const std::vector<ClusterState>& clusters, WallTime now);

}  // namespace warden::webhook
