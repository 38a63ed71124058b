#include "exporter/health/disk_reader.h"

#include <utility>

namespace warden::health {

DiskReader::DiskReader(std::function<DiskFacts()> read) : read_(std::move(read)) {
  work_.Start({}, {.round = [this](const std::stop_token& /*stop*/) { return Read(); },
                   .first_rest = kUntilWoken});
}

std::uint64_t DiskReader::Request() {
  const MutexLock lock(mutex_);
  requested_ = begun_ + 1;
  work_.Wake();
  return requested_;
}

backup::SummaryPtr DiskReader::LastBackups() {
  const MutexLock lock(mutex_);
  return facts_.listing;
}

Nanoseconds DiskReader::Read() {
  {
    const MutexLock lock(mutex_);
    if (requested_ == begun_) return kUntilWoken;
    ++begun_;
  }
  DiskFacts facts = read_();
  const MutexLock lock(mutex_);
  facts_ = std::move(facts);
  finished_ = begun_;
  ended_.NotifyAll();
  return kUntilWoken;
}

DiskFacts DiskReader::Await(std::uint64_t reading, SteadyTime until) {
  const MutexLock lock(mutex_);
  while (finished_ < reading && SystemClock().Steady() < until) ended_.WaitUntil(mutex_, until);
  if (finished_ >= reading) return facts_;
  return DiskFacts::Unknown(
      {Code::kDeadlineExceeded, "the disk of the backup directory has not answered in time"});
}

}  // namespace warden::health
