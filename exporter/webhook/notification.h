// What Alertmanager posts to a webhook receiver, version 4 of its payload:
// https://prometheus.io/docs/alerting/latest/configuration/#webhook_config
// and Grafana's own alerting, version 1: the same alerts among more fields.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/result.h"
#include "exporter/config/matcher.h"

namespace warden::webhook {

struct Alert {
  bool firing = false;  // else resolved
  config::Labels labels;
  std::string fingerprint;  // Alertmanager's hash of the labels
  std::string starts_at;    // RFC 3339, as sent: part of what tells one incident from the next

  // The label's value, or "".
  std::string Label(std::string_view name) const;
  // Whether the notification only tests the alert path: it has the label test="true", or comes from
  // the test button of a Grafana contact point.
  bool IsTest() const;
};

struct Notification {
  std::vector<Alert> alerts;
  std::uint64_t truncated_alerts = 0;  // left out by Alertmanager, or above kAlertsMax
  bool is_over_limit = false;          // it had more than kAlertsMax alerts
};

// Bodies above the first are refused by the HTTP server. Alerts above the second are left out here:
// a refused notification would only come again as it is.
inline constexpr std::size_t kBodyBytesMax = 4 << 20;
inline constexpr std::size_t kAlertsMax = 1'000;

// Unknown fields are ignored: newer senders add some. kInvalidArgument says what is no
// notification.
Result<Notification> ParseNotification(std::string_view body);

}  // namespace warden::webhook
