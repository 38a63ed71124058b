#include "exporter/archive/standing.h"

#include <algorithm>
#include <utility>

namespace warden::archive {
namespace {

constexpr std::size_t kPulsesMax = 1'000;
constexpr std::size_t kLeasesAskedMax = 1'000'000;

}  // namespace

Standing StandingBoard::Get() const {
  MutexLock lock(mutex_);
  return standing_;
}

void StandingBoard::SetFollowing(bool is_following, std::string trouble) {
  MutexLock lock(mutex_);
  standing_.is_following = is_following;
  standing_.trouble = std::move(trouble);
}

std::uint64_t StandingBoard::cluster_id() const {
  MutexLock lock(mutex_);
  return standing_.recorded.cluster_id;
}

void StandingBoard::SetRecorded(const Recorded& recorded) {
  MutexLock lock(mutex_);
  if (standing_.recorded == recorded) return;
  if (recorded.chain != standing_.recorded.chain) standing_.newest = 0;
  standing_.recorded = recorded;
  GrowSpan();
}

void StandingBoard::AddPulse(std::uint64_t cluster_id, const Pulse& pulse) {
  MutexLock lock(mutex_);
  if (cluster_id == 0 || cluster_id != standing_.recorded.cluster_id) return;
  standing_.newest = pulse.revision;
  if (pulses_.size() == kPulsesMax) pulses_.clear();
  pulses_.push_back(pulse);
}

std::vector<Pulse> StandingBoard::TakePulses() {
  MutexLock lock(mutex_);
  return std::exchange(pulses_, {});
}

void StandingBoard::GrowSpan() {
  if (!standing_.kept || !standing_.kept->growth) return;
  const Kept::Growth& growth = *standing_.kept->growth;
  const Recorded& recorded = standing_.recorded;
  if (growth.chain != recorded.chain || growth.period_from != recorded.period_from) return;
  Kept::Span& span = standing_.kept->spans.back();
  span.to = std::max(span.to, std::min(recorded.covered, growth.limit));
}

void StandingBoard::NoteMassDeletion(MassDeletion deletion) {
  constexpr std::size_t kDeletionsMax = 10;  // each one is an alert
  MutexLock lock(mutex_);
  std::vector<MassDeletion>& all = standing_.mass_deletions;
  std::erase_if(all, [&](const MassDeletion& each) { return each.incident == deletion.incident; });
  const auto later = std::ranges::upper_bound(all, deletion.time, {}, &MassDeletion::time);
  all.insert(later, std::move(deletion));
  if (all.size() > kDeletionsMax) all.erase(all.begin());
}

void StandingBoard::SetKept(const Kept& kept) {
  MutexLock lock(mutex_);
  standing_.kept = kept;
  GrowSpan();
}

void StandingBoard::Judge(Judgement judgement) {
  MutexLock lock(mutex_);
  judgements_.push_back(std::move(judgement));
}

std::optional<Judgement> StandingBoard::TakeJudgement() {
  MutexLock lock(mutex_);
  if (judgements_.empty()) return std::nullopt;
  Judgement judgement = std::move(judgements_.front());
  judgements_.pop_front();
  return judgement;
}

void StandingBoard::AskForLeases(const std::vector<std::int64_t>& leases) {
  if (leases.empty()) return;
  MutexLock lock(mutex_);
  // The lives of further leases stay unknown.
  const std::size_t room = kLeasesAskedMax - std::min(kLeasesAskedMax, asked_leases_.size());
  const auto end = leases.begin() + static_cast<std::ptrdiff_t>(std::min(room, leases.size()));
  asked_leases_.insert(asked_leases_.end(), leases.begin(), end);
}

std::optional<std::int64_t> StandingBoard::NextAskedLease() const {
  MutexLock lock(mutex_);
  return asked_leases_.empty() ? std::nullopt : std::optional(asked_leases_.front());
}

void StandingBoard::AnswerLease(const LeaseLife& life) {
  MutexLock lock(mutex_);
  if (!asked_leases_.empty()) asked_leases_.pop_front();
  lease_lives_.push_back(life);
}

std::vector<LeaseLife> StandingBoard::TakeLeaseLives() {
  MutexLock lock(mutex_);
  return std::exchange(lease_lives_, {});
}

}  // namespace warden::archive
