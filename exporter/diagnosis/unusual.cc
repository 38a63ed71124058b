// Compares each member's record with its peers' and with its own past, and ranks what stands out.
#include <fmt/core.h>

#include <algorithm>
#include <cmath>
#include <tuple>

#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/diagnosis/context.h"
#include "exporter/diagnosis/quantities.h"
#include "exporter/diagnosis/thresholds.h"

namespace warden::diagnosis {
namespace {

// An older value is described as past.
constexpr Seconds kCurrentValueAge{60};
// The weights of the facts that are not measures. A repeated event outranks most measures, because
// it explains them.
constexpr double kWeightOfMetricsTimeout = 5;
constexpr double kWeightPerEvent = 20;
constexpr double kWeightOfGrowthBeforeExit = 1000;

// Rounds to two digits, so that noise does not change the text of a metric label.
std::string FormatRounded(const Quantity& quantity, double value) {
  if (!(value > 0)) return quantity.format(0);
  const double unit = std::pow(10, std::floor(std::log10(value)) - 1);
  return quantity.format(std::round(value / unit) * unit);
}

// A member that has stopped responding keeps its last values for a while.
double RecentValue(const Context& context, const MemberVerdict& member, const Quantity& quantity) {
  const Measure& measure = member.record.*quantity.field;
  const Nanoseconds age = context.evidence.view.began - measure.measured;
  return age <= (member.works() ? kWindow : kElectionWindow) ? measure.value : etcd::kAbsent;
}

// Only the member with the highest value is reported, so that one quantity takes one place.
std::optional<UnusualFact> FindOutlier(const Context& context, const Quantity& quantity) {
  const MemberVerdict* highest = nullptr;
  double value = 0;
  double of_peers = etcd::kAbsent;
  for (const MemberVerdict& member : context.verdict.members) {
    const double own = RecentValue(context, member, quantity);
    if (std::isnan(own)) continue;
    if (highest != nullptr) of_peers = std::fmax(of_peers, std::min(own, value));
    if (highest != nullptr && own <= value) continue;
    highest = &member;
    value = own;
  }
  if (highest == nullptr || value < quantity.floor) return std::nullopt;
  const Measure& measure = highest->record.*quantity.field;
  const bool stands_out = value >= kUnusualFactor * of_peers;
  if (!stands_out && !(value >= kUnusualFactor * measure.usual)) return std::nullopt;

  std::vector<std::string> comparisons;
  if (!std::isnan(of_peers)) comparisons.push_back("peers " + FormatRounded(quantity, of_peers));
  if (!stands_out) comparisons.push_back("usually " + FormatRounded(quantity, measure.usual));
  const bool is_current = context.evidence.view.began - measure.measured <= kCurrentValueAge;
  return UnusualFact{
      .member_id = highest->id,
      .text = fmt::format("{} {}{} ({})", highest->Label(),
                          fmt::format(fmt::runtime(quantity.text), FormatRounded(quantity, value),
                                      highest->record.busiest_method),
                          is_current ? "" : " when last measured", Join(comparisons, ", ")),
      .is_shared = !stands_out,
      .weight = value / quantity.floor};
}

void AddEventFacts(const MemberVerdict& member, std::vector<UnusualFact>& facts) {
  const auto add = [&](const std::string& text, double weight) {
    facts.push_back(
        {.member_id = member.id, .text = member.Label() + " " + text, .weight = weight});
  };
  const MemberRecord& record = member.record;
  const std::string within = " in " + Span(kElectionWindow);
  // A single outage or restart is routine, and each restart is also an outage.
  if (const std::size_t count = record.restarts.size(); count > 1)
    add(fmt::format("restarted {} times{}", count, within),
        kWeightPerEvent * static_cast<double>(count));
  if (const std::size_t count = record.outages.size(); count > record.restarts.size() + 1)
    add(fmt::format("had {} outages{}", count, within),
        kWeightPerEvent * static_cast<double>(count));
  if (const auto& growth = record.growth_before_exit) {
    add(fmt::format("grew from {} to {} of memory before an exit", FormatSize(growth->from_bytes),
                    FormatSize(growth->to_bytes)),
        kWeightOfGrowthBeforeExit);
  }
  if (record.metrics_time_out)
    add("answers small requests, but its metrics page times out", kWeightOfMetricsTimeout);
}

}  // namespace

void RankUnusualFacts(const Context& context) {
  std::vector<UnusualFact>& facts = context.verdict.unusual;
  for (const MemberVerdict& member : context.verdict.members) AddEventFacts(member, facts);
  for (const Quantity& quantity : kQuantities) {
    if (auto fact = FindOutlier(context, quantity)) facts.push_back(*std::move(fact));
  }
  std::ranges::stable_sort(
      facts, {}, [](const UnusualFact& fact) { return std::tuple(fact.is_shared, -fact.weight); });
}

}  // namespace warden::diagnosis
