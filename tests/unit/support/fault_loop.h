// Makes every file operation of an action fail in turn, in every way.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <limits>
#include <string>
#include <vector>

#include "tests/unit/support/faulty_files.h"
#include "tests/unit/support/memory_files.h"

namespace warden::testing {

// One operation fails, or it and all that follow, as if the process had ended there; then the
// machine may lose power, and the disk keeps what it keeps of the changes that were not synced.
struct Fault {
  std::string name;
  Code code = Code::kResourceExhausted;
  bool ends_the_process = false;
  std::function<bool(std::size_t)> survives;  // null: the power stays
};

inline std::vector<Fault> AllFaults() {
  std::vector<Fault> faults = {{.name = "ENOSPC"}, {.name = "EIO", .code = Code::kUnknown}};
  faults.push_back({.name = "killed", .code = Code::kUnknown, .ends_the_process = true});
  const auto cut = [&](const std::string& kept, const std::function<bool(std::size_t)>& survives) {
    faults.push_back({"power cut, " + kept + " survives", Code::kUnknown, true, survives});
    faults.push_back(
        {"EIO, then a power cut, " + kept + " survives", Code::kUnknown, false, survives});
  };
  cut("nothing", [](std::size_t) { return false; });
  cut("everything", [](std::size_t) { return true; });
  cut("every other", [](std::size_t i) { return i % 2 == 0; });
  cut("every other from the second", [](std::size_t i) { return i % 2 == 1; });
  for (std::size_t count = 1; count <= 3; ++count) {
    cut("the first " + std::to_string(count), [count](std::size_t i) { return i < count; });
    cut("all but the first " + std::to_string(count),
        [count](std::size_t i) { return i >= count; });
  }
  return faults;
}

inline bool Writes(FileOperation operation) {
  return operation == FileOperation::kCreate || operation == FileOperation::kAppend ||
         operation == FileOperation::kSync || operation == FileOperation::kClose ||
         operation == FileOperation::kRename || operation == FileOperation::kSyncDirectory ||
         operation == FileOperation::kMakeDirectories;
}

// Hits one operation of `act` after the other, on a disk of its own that `prepare` has filled,
// until none is left to hit. `check` looks at the disk afterwards; `ok` is what `act` said.
struct FaultLoop {
  std::function<void(Files&)> prepare;
  std::function<Status(Files&)> act;
  std::function<void(Files&, bool ok, const std::string& when)> check;

  // Every fault; returns how many operations there were at the least. With a `step` each fault hits
  // others of them.
  int RunAll(int step = 1) const {
    int least = std::numeric_limits<int>::max();
    int first = 0;
    for (const Fault& fault : AllFaults()) {
      least = std::min(least, Run(fault, 1 + first++ % step, step));
    }
    return least;
  }
  int Run(const Fault& fault, int first = 1, int step = 1) const {
    for (int n = first;; n += step) {
      MemoryFiles disk;
      prepare(disk);
      FaultyFiles faulty(disk, fault.code);
      faulty.FailWhere([&, left = n](FileOperation operation, const Files::Path&) mutable {
        // A full disk can be read.
        if (fault.code == Code::kResourceExhausted && !Writes(operation)) return false;
        return --left == 0 || (fault.ends_the_process && left < 0);
      });
      const Status status = act(faulty);
      if (fault.survives) disk.CutPower(fault.survives);
      check(disk, status.ok(),
            fault.name + " at operation " + std::to_string(n) + " (" + status.message() + ")");
      if (!faulty.failed() || ::testing::Test::HasFatalFailure()) return n - step;
    }
  }
};

}  // namespace warden::testing
