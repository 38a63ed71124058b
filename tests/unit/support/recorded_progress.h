// Keeps what a procedure reports, so that a test can read it.
#pragma once

#include <string>
#include <vector>

#include "exporter/base/progress.h"

namespace warden::testing {

struct RecordedProgress final : ProgressSink {
  void Step(const std::string& line) override { steps.push_back(line); }
  void Note(const std::string& line) override { notes.push_back(line); }
  ByteProgress Measure(const std::string& /*task*/) override { return {}; }

  std::vector<std::string> steps;
  std::vector<std::string> notes;
};

}  // namespace warden::testing
