#include "exporter/offsite/copy_round.h"

#include <gtest/gtest.h>

#include <map>
#include <string>

namespace warden::offsite {
namespace {

// Returns the steps that have run, and the result.
std::string PlayRound(const std::map<std::string, Code>& failures, bool is_check_due = true) {
  std::string trace;
  const auto step = [&](const std::string& name) {
    return [&, name] {
      trace += name + " ";
      const auto failure = failures.find(name);
      return failure == failures.end() ? Status() : Status(failure->second, name + " fails");
    };
  };
  const Status result = RunCopyRound({.admit = step("admit"),
                                      .copy = step("copy"),
                                      .is_check_due = [&] { return is_check_due; },
                                      .check = step("check"),
                                      .prune = step("prune")});
  return trace + "-> " + (result.ok() ? "ok" : result.message());
}

TEST(CopyRoundTest, CopiesWhatTheCheckMissesBeforeItPrunes) {
  EXPECT_EQ(PlayRound({}), "admit copy check copy prune -> ok");
  EXPECT_EQ(PlayRound({}, false), "admit copy prune -> ok");
}

TEST(CopyRoundTest, ChecksAndPrunesAFullDestination) {
  EXPECT_EQ(PlayRound({{"copy", Code::kResourceExhausted}}),
            "admit copy check prune -> copy fails");
}

TEST(CopyRoundTest, TouchesNothingAtTheDestinationOfAnotherCluster) {
  EXPECT_EQ(PlayRound({{"admit", Code::kFailedPrecondition}}), "admit -> admit fails");
}

TEST(CopyRoundTest, EndsWhenTheDestinationIsOutOfReach) {
  EXPECT_EQ(PlayRound({{"copy", Code::kUnavailable}}), "admit copy -> copy fails");
  EXPECT_EQ(PlayRound({{"copy", Code::kDataLoss}, {"check", Code::kDeadlineExceeded}}),
            "admit copy check -> copy fails");
}

}  // namespace
}  // namespace warden::offsite
