// The interface through which a procedure reports while it runs. A command prints the reports, and
// the daemon logs them.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "exporter/base/remedy.h"

namespace warden {

// Receives how much of a long task is done. It is thread-safe. An empty function means that the
// caller shows no progress, so check it before a call.
using ByteProgress = std::function<void(std::uint64_t bytes_done, std::uint64_t bytes_total)>;

// Every message is a single line without a trailing newline.
class ProgressSink {
 public:
  virtual ~ProgressSink() = default;

  // Reports what the procedure has done or is about to do.
  virtual void Step(const std::string& line) = 0;
  // Reports a step that a terminal shows only with --verbose.
  virtual void Detail(const std::string& line) { Step(line); }
  // Reports a warning or a note that is not part of the result.
  virtual void Note(const std::string& line) = 0;
  // Begins a long task. The task ends when the last copy of the returned function is destroyed.
  virtual ByteProgress Measure(const std::string& task) = 0;
  // Formats the commands that a report suggests, for whoever reads this sink.
  virtual CommandPrinter printer() const { return FormatInvocation; }
  // Returns the text for a step that ends in a shell command without backticks. A terminal would
  // otherwise wrap the command like a sentence.
  virtual std::string CommandStep(const std::string& label, const std::string& command) const {
    return label + command;
  }
};

}  // namespace warden
