// The activity line appears while a command prints nothing, and never corrupts its output.
#include "exporter/cli/output/activity_line.h"

#include <gtest/gtest.h>

#include <optional>
#include <sstream>

#include "tests/unit/support/fake_clock.h"

namespace warden::cli {
namespace {

class ActivityLineTest : public ::testing::Test {
 protected:
  // What the terminal shows after this much silence.
  std::string ScreenAfter(Seconds silence) {
    clock_.Advance(silence);
    if (line_) line_->ShowIfSilent("working");
    std::string screen = terminal_.str();
    const std::string erase = "\r\x1b[K";
    for (auto at = screen.find(erase); at != std::string::npos; at = screen.find(erase)) {
      const std::size_t start = screen.rfind('\n', at) + 1;
      screen.erase(start, at + erase.size() - start);
    }
    return screen;
  }

  warden::testing::FakeClock clock_;
  std::stringbuf terminal_;
  std::optional<ActivityLine> line_{std::in_place, terminal_, terminal_, clock_};
  std::ostream out_{&line_->out()};
  std::ostream err_{&line_->err()};
};

TEST_F(ActivityLineTest, AppearsWhileIdleAndIsErasedAfterward) {
  EXPECT_EQ(ScreenAfter(Seconds(1)), "");
  EXPECT_EQ(ScreenAfter(Seconds(2)), "working");
  out_ << "step\n";
  EXPECT_EQ(ScreenAfter(Seconds(1)), "step\n");
  EXPECT_EQ(ScreenAfter(Seconds(2)), "step\nworking");
  line_.reset();
  EXPECT_EQ(ScreenAfter(Seconds(0)), "step\n");
}

TEST_F(ActivityLineTest, ReplacesAFinishedMeterButNotAPrompt) {
  err_ << "8 GB of 8 GB";
  line_->AllowReplacing();
  EXPECT_EQ(ScreenAfter(Seconds(3)), "working");
  err_ << "Continue? ";
  EXPECT_EQ(ScreenAfter(Seconds(600)), "Continue? ");
}

}  // namespace
}  // namespace warden::cli
