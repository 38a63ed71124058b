#include "exporter/collector/problem_text.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <random>
#include <set>
#include <string>

#include "exporter/base/text.h"

namespace warden::collector {
namespace {

TEST(SplitIntoLabels, AnyTextFitsTheLimitWithItsCommandsIntact) {
  const auto pieces = std::to_array<std::string>({"word ", "größer", "; ", ". ", "\xff", "\n",
                                                  "`etcd-warden defragment --compact-after 5s`",
                                                  std::string(70, 'x')});
  std::mt19937 random(1);  // NOLINT(cert-msc32-c,cert-msc51-cpp): the test must be repeatable
  for (int round = 0; round < 2000; ++round) {
    std::string text;
    for (auto count = random() % 60; count > 0; --count) text += pieces[random() % pieces.size()];
    const LabelPair labels = SplitIntoLabels(text);
    const std::string joined = labels.start + labels.rest;
    for (const std::string& label : {labels.start, labels.rest}) {
      ASSERT_LE(label.size(), kLabelBytesMax) << text;
      ASSERT_EQ(ToValidUtf8(label), label) << text;
    }
    ASSERT_EQ(std::ranges::count(joined, '`') % 2, 0) << joined;
    if (const std::string line = ToSingleLine(text, text.size()); line.size() <= 380) {
      ASSERT_EQ(joined, line);
    }
  }
}

TEST(JoinIntoLabel, LeavesOutWholeFactsThatDoNotFit) {
  const std::string fact(90, 'a');
  EXPECT_EQ(JoinIntoLabel({fact, fact, fact}), fact + "; " + fact);
  EXPECT_EQ(JoinIntoLabel({std::string(300, 'a'), "b"}), "b");
}

TEST(ProblemTextCache, AnErrorThatAlwaysDiffersMakesFewSeriesAndStaysRecent) {
  ProblemTextCache cache;
  std::set<std::string> series;
  for (int second = 0; second < 24 * 3600; second += 15) {
    const WallTime now = WallTime() + Seconds(second);
    const std::string shown = cache.Get("a", {.finding = std::to_string(second)}, now).finding;
    ASSERT_LE(second - std::stoi(shown), std::clamp(second / 3, 20, 600));
    ASSERT_EQ(cache.Get("b", {.finding = "other"}, now).finding, "other");
    series.insert(shown);
  }
  EXPECT_LT(series.size(), 170U);
}

TEST(ProblemTextCache, AProblemThatReturnsDoesNotShowItsOldText) {
  ProblemTextCache cache;
  WallTime now{};
  for (; now < WallTime() + Seconds(1900); now += Seconds(100))
    cache.Get("a", {.finding = "old"}, now);
  EXPECT_EQ(cache.Get("a", {.finding = "new"}, now + Seconds(250)).finding, "new");
}

}  // namespace
}  // namespace warden::collector
