// The text that the alert rules put into a notification. It is exported in the labels of
// etcdwarden_problem_info, which an annotation looks up by the labels of its alert. It is not in
// the labels of the alert itself, so a change neither restarts its `for` nor sends it again.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/cause.h"
#include "exporter/base/clock.h"
#include "exporter/base/mutex.h"

namespace warden::collector {

// Prometheus fails the whole scrape if a value exceeds the job's label_value_length_limit.
inline constexpr std::size_t kLabelBytesMax = 200;

struct ProblemText {
  Cause cause = Cause::kNone;
  std::string reason = {};   // a few words for the summary
  std::string finding = {};  // as in `status`, with the measurements
  std::string effect = {};
  std::string first_step = {};
  std::vector<std::string> unusual = {};
};

// Two label values that give the text when concatenated.
struct LabelPair {
  std::string start;
  std::string rest;
};

// Splits the text over two labels. If it is still too long, drops its last clauses, but never part
// of a command.
LabelPair SplitIntoLabels(std::string_view text);

// Joins as many whole facts as fit into one label.
std::string JoinIntoLabel(const std::vector<std::string>& facts);

// Each new text is a new series in Prometheus, and error messages differ in their timestamps and
// request IDs. So this cache refreshes a problem's text less often the longer it lasts.
// Thread-safe.
class ProblemTextCache {
 public:
  // Returns `current`, or an earlier text of the same problem if that is still recent enough.
  ProblemText Get(const std::string& problem, ProblemText current, WallTime now)
      WARDEN_EXCLUDES(mutex_);

 private:
  struct Entry {
    ProblemText text;
    WallTime began{};
    WallTime renewed{};
    WallTime used{};
  };

  Mutex mutex_;
  std::map<std::string, Entry> entries_ WARDEN_GUARDED_BY(mutex_);
};

}  // namespace warden::collector
