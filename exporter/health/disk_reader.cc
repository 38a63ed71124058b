#include "exporter/health/disk_reader.h"

#include <utility>

namespace warden::health {

DiskReader::DiskReader(std::function<DiskFacts()> read) : read_(std::move(read)) {
  work_.Start({}, {.round = [this](const std::stop_token& /*stop*/) { return Read(); },
                   .first_rest = kUntilWoken});
}

std::uint64_t DiskReader::Request() {
  const MutexLock lock(mutex_);
  requested_ = started_ + 1;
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
    if (requested_ == started_) return kUntilWoken;
    ++started_;
  }
  DiskFacts facts = read_();
  const MutexLock lock(mutex_);
  facts_ = std::move(facts);
  finished_ = started_;
  read_finished_.NotifyAll();
  return kUntilWoken;
}

DiskFacts DiskReader::Await(std::uint64_t read_number, SteadyTime until) {
  const MutexLock lock(mutex_);
  while (finished_ < read_number && SystemClock().Steady() < until)
    read_finished_.WaitUntil(mutex_, until);
  if (finished_ >= read_number) return facts_;
  return DiskFacts::Unknown(
      {Code::kDeadlineExceeded, "the disk of the backup directory has not answered in time"});
}

}  // namespace warden::health
