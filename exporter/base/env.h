// The environment of a procedure: everything through which it reaches the host and the user. A
// caller replaces the parts that it needs, and a test puts its fakes here.
#pragma once

#include <stop_token>

#include "exporter/base/clock.h"
#include "exporter/base/files.h"
#include "exporter/base/log.h"
#include "exporter/base/progress.h"
#include "exporter/base/resolver.h"

namespace warden {

// The defaults of Env. They are thread-safe, and live as long as the process.
Files& MachineFiles();
const Clock& MachineClock();
Logger& WarningLog();  // writes warnings and errors to standard error
ProgressSink& NoProgress();
Resolver& MachineResolver();

// Copies are cheap. The referenced objects must outlive every copy.
struct Env {
  Files& files = MachineFiles();
  const Clock& clock = MachineClock();
  Logger& log = WarningLog();
  ProgressSink& progress = NoProgress();
  Resolver& resolver = MachineResolver();
  std::stop_token stop = {};

  Deadline After(Nanoseconds time) const { return {.at = clock.Steady() + time, .stop = stop}; }

  Env WithStop(const std::stop_token& other) const {
    return {files, clock, log, progress, resolver, other};
  }
  Env WithProgress(ProgressSink& other) const { return {files, clock, log, other, resolver, stop}; }
  Env WithFiles(Files& other) const { return {other, clock, log, progress, resolver, stop}; }
};

}  // namespace warden
