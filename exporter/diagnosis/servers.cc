// Checks the processes behind the endpoints: restarts, outages, certificate expiry, and servers
// that share a member ID.
#include <fmt/core.h>

#include <algorithm>
#include <cmath>

#include "exporter/base/alert_names.h"
#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/diagnosis/cause_table.h"
#include "exporter/diagnosis/context.h"
#include "exporter/diagnosis/thresholds.h"
#include "exporter/etcd/membership.h"

namespace warden::diagnosis {
namespace {

// The finding about elections names the flapping member, and its alert has no delay. But that alert
// is only a warning, so a page for the failing calls would name whichever member served them.
bool IsReportedWithElections(const Verdict& verdict) {
  return verdict.Has(Cause::kElections) &&
         std::ranges::count(verdict.findings, alerts::kGrpcErrorsHigh, &Finding::alert) == 0;
}

void CheckStability(const Context& context, const ObservedMember& observed) {
  const MemberRecord& record = observed.member.record;
  const auto is_frequent = [&](const std::vector<SteadyTime>& times, std::ptrdiff_t explained) {
    return std::ssize(times) - explained >= context.limits().restarts &&
           context.evidence.view.began - times.back() <= kWindow;
  };
  const std::string within = " times within " + Span(kElectionWindow);
  if (is_frequent(record.restarts, 0)) {
    context.Add(observed,
                {.cause = Cause::kRestarts,
                 .found = "has restarted " + std::to_string(record.restarts.size()) + within,
                 .advice = FirstStepFor(Cause::kRestarts),
                 .alert = alerts::kMemberRestarting});
  } else if (is_frequent(record.outages, std::ssize(record.restarts)) &&
             !IsReportedWithElections(context.verdict)) {
    context.Add(observed,
                {.cause = Cause::kFlapping,
                 .found = "has dropped out " + std::to_string(record.outages.size()) + within,
                 .advice = FirstStepFor(Cause::kFlapping),
                 .alert = alerts::kMemberAtRisk});
  }
}

std::string NameInOwnList(const etcd::EndpointView& endpoint) {
  if (!endpoint.member_list || !endpoint.member_list->value || !endpoint.status.value) return "";
  return etcd::MemberName(*endpoint.member_list->value, endpoint.status.value->member_id);
}

const etcd::MetricsReading* FindOwnReading(const Context& context,
                                           const etcd::EndpointView& endpoint) {
  const MetricsHistory* readings = context.ReadingsOf(endpoint);
  if (readings == nullptr || !readings->attempt().metrics.ok() || !endpoint.status.value)
    return nullptr;
  const etcd::MetricsReading& reading = readings->attempt();
  return reading.metrics->member_id == endpoint.status.value->member_id ? &reading : nullptr;
}

// Whether two processes with different start times have run at the same time.
bool AreTwoProcesses(const etcd::MetricsReading* one, const etcd::MetricsReading* other) {
  if (one == nullptr || other == nullptr) return false;
  // The start time includes the boot time, which Linux reports in whole seconds and which can shift
  // by one. Any other difference means two processes.
  const double apart = std::abs(one->metrics->started - other->metrics->started);
  const bool differ = apart > 1.5 || std::abs(apart - std::round(apart)) > 0.005;
  const auto remote_time = [](const etcd::MetricsReading* reading) {
    return ToUnixSeconds(reading->time + reading->clock_offset.value_or(Seconds(0)));
  };
  return differ && std::min(remote_time(one), remote_time(other)) >
                       std::max(one->metrics->started, other->metrics->started) + 2;
}

// Servers that were bootstrapped separately with the same settings have the same IDs.
void CheckDuplicates(const Context& context, const ObservedMember& observed) {
  if (observed.endpoint_view == nullptr || !observed.member.status || !observed.member.listed)
    return;
  const etcd::EndpointView& own = *observed.endpoint_view;
  std::vector<std::string> urls = {own.endpoint.url};
  for (const etcd::EndpointView& other : context.evidence.view.endpoints) {
    const auto identity = etcd::IdentityOf(other);
    if (&other == &own || !identity || identity->member_id != observed.member.id) continue;
    const std::string own_name = NameInOwnList(own);
    const std::string other_name = NameInOwnList(other);
    const bool has_other_name = !own_name.empty() && !other_name.empty() && own_name != other_name;
    const bool run_separately = has_other_name || AreTwoProcesses(FindOwnReading(context, own),
                                                                  FindOwnReading(context, other));
    const auto relation = etcd::RelateServers(*etcd::IdentityOf(own), *identity, run_separately);
    if (relation == etcd::ServerRelation::kSplitOrClone) urls.push_back(other.endpoint.url);
  }
  if (urls.size() == 1) return;
  context.Add(observed,
              {.cause = Cause::kDuplicateMember,
               .severity = Severity::kError,
               .found = "shares its member id with other servers: " + Join(urls, " and ") +
                        " are separate servers, each with its own data",
               .advice = FirstStepFor(Cause::kDuplicateMember),
               .alert = alerts::kSplitView});
}

}  // namespace

std::optional<Finding> JudgeExpiry(const std::string& whose, const Validity& validity,
                                   WallTime now) {
  const WallTime end = validity.not_after;
  const double left = ToUnixSeconds(end) - ToUnixSeconds(now);
  const auto is_within = [&](Seconds time, double share) {
    return left <= std::clamp(share * validity.LifetimeSeconds(), 0.0, ToSeconds(time));
  };
  if (!is_within(kCertificateWarning, kCertificateWarningShare)) return std::nullopt;
  const bool is_critical = is_within(kCertificateCritical, kCertificateCriticalShare);
  return Finding{
      .severity = is_critical ? Severity::kError : Severity::kWarning,
      .found = fmt::format("{} {} {}, on {}", whose, end > now ? "expires" : "expired",
                           Relative(end, now), Absolute(end)),
      .alert = is_critical ? alerts::kCertificateExpiringSoon : alerts::kCertificateExpiring};
}

void CheckServers(const Context& context) {
  for (const ObservedMember& observed : context.members) {
    CheckStability(context, observed);
    CheckDuplicates(context, observed);
  }
}

}  // namespace warden::diagnosis
