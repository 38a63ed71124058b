#include "exporter/base/env.h"

#include <memory>
#include <string>

namespace warden {
namespace {

class DiscardedProgress final : public ProgressSink {
 public:
  void Step(const std::string& /*line*/) override {}
  void Note(const std::string& /*line*/) override {}
  ByteProgress Measure(const std::string& /*task*/) override { return {}; }
};

}  // namespace

Files& MachineFiles() {
  static PosixFiles files;
  return files;
}

const Clock& MachineClock() {
  static SystemClock clock;
  return clock;
}

Logger& WarningLog() {
  static std::unique_ptr<Logger> log = MakeStderrLogger(LogLevel::kWarn, LogFormat::kLogfmt);
  return *log;
}

ProgressSink& NoProgress() {
  static DiscardedProgress progress;
  return progress;
}

Resolver& MachineResolver() {
  static SystemResolver resolver(MachineClock());
  return resolver;
}

}  // namespace warden
