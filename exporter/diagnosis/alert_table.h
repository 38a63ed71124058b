// The alerts that report incidents, in order of precedence. The Prometheus rules take their
// severities, delays and texts from alerts/diagnosis.json, which a test keeps in sync with the
// table in alert_table.cc. Backup alerts are not listed here; see health/backup_problems.h.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "exporter/base/finding.h"

namespace warden::diagnosis {

// Findings with different topics normally belong to different incidents.
enum class Topic : std::uint8_t { kMembers, kSpace, kData };

// How much of the cluster is affected. A rise in impact justifies another notification.
enum class Impact : std::uint8_t { kRisk = 1, kMemberFails, kClusterFails };

enum class Urgency : std::uint8_t {
  kWarning,
  kEscalating,  // a warning that becomes critical if any finding of its incident is critical
  kCritical,
};

// A Remedy that can be a constant: text, optionally followed by a command and more text.
struct FirstStep {
  const char* text = "";
  const char* command = nullptr;
  const char* argument = nullptr;
  const char* after = "";
};

struct AlertDefinition {
  std::string_view name;
  Seconds delay;  // the rule's default `for`
  Topic topic;
  Impact impact;
  Urgency urgency;
  bool has_member_labels;   // the alert has labels that identify a member
  std::string_view effect;  // what it means for clients
  FirstStep first_step;     // for a finding without advice
};

std::span<const AlertDefinition> AlertTable();
// Returns nullptr if the alert is not in the table.
const AlertDefinition* FindAlertDefinition(std::string_view name);
// Whether the alert says that a member is not serving clients.
bool ReportsMemberDown(std::string_view alert);
// Whether the alert says that the whole cluster is unreachable or has no quorum.
bool ReportsClusterDown(std::string_view alert);
// Returns the default `for` of the alert's rule. The daemon cannot see a user's override.
Seconds DefaultDelay(const AlertDefinition& definition, bool is_critical);
// Whether detecting the problem takes minutes of samples or a background check.
bool NeedsHistory(const AlertDefinition& definition);
// Returns the finding's advice, or else the first step of its alert. The commands select `cluster`,
// so that they can be pasted on a host with several clusters. In a pod of the Helm chart, they use
// `kubectl exec` or the tools on the node.
std::string FormatFirstStep(const Finding& finding, const std::string& cluster);

}  // namespace warden::diagnosis
