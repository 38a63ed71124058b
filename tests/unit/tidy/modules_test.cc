#include "tests/unit/tidy/modules.h"

#include <gtest/gtest.h>

#include <array>

namespace warden::tidy {
namespace {

using Messages = std::vector<std::string>;

constexpr std::array<std::string_view, 2> kTwoLayers = {"ground", "faces"};

Messages MessagesOf(const Findings& findings) {
  Messages messages;
  for (const Finding& finding : findings) messages.push_back(finding.what);
  return messages;
}

Messages LayerMessages(std::string_view cmake) {
  return MessagesOf(CheckLayers(ParseModules(cmake), kTwoLayers));
}

// Each pair is a file and the file that it includes.
Messages UseMessages(const std::vector<std::pair<std::string, std::string>>& includes) {
  std::vector<Source> sources = {ParseSource("exporter/cli/a.cc", "")};
  for (const auto& [path, included] : includes) {
    sources.push_back(ParseSource("exporter/" + path, "#include \"" + included + "\"\n"));
  }
  const std::vector<Module> modules = {{"base", "ground", {}}, {"cli", "faces", {"base"}}};
  return MessagesOf(CheckUses(modules, sources));
}

TEST(TidyModules, AreReadFromTheBuildFile) {
  const std::vector<Module> modules = ParseModules(
      "function(warden_module name)\n"
      "warden_module(cli\n  LAYER faces\n  USES base\n    app\n  SOURCES a.cc\n  LIBRARIES x)\n");
  ASSERT_EQ(modules.size(), 1U);
  EXPECT_EQ(modules[0].name, "cli");
  EXPECT_EQ(modules[0].layer, "faces");
  EXPECT_EQ(modules[0].uses, (std::set<std::string>{"app", "base"}));
}

TEST(TidyModules, MayUseOnlyEarlierModulesOfTheSameOrALowerLayer) {
  EXPECT_EQ(LayerMessages("warden_module(a LAYER ground)\nwarden_module(b LAYER ground USES a)\n"
                          "warden_module(c LAYER faces USES a b)"),
            Messages{});
  EXPECT_EQ(LayerMessages("warden_module(a LAYER faces)\nwarden_module(b LAYER ground USES a)"),
            Messages{"b is in a lower layer than a"});
  EXPECT_EQ(
      LayerMessages("warden_module(a LAYER faces USES b)\nwarden_module(b LAYER faces USES a)"),
      Messages{"a must be declared after b"});
  EXPECT_EQ(LayerMessages("warden_module(a LAYER roof)"), Messages{"a has no known LAYER"});
}

TEST(TidyModules, IncludeExactlyWhatTheyName) {
  const std::pair<std::string, std::string> allowed = {"cli/a.cc", "exporter/base/b.h"};
  EXPECT_EQ(UseMessages({allowed, {"main.cc", "exporter/cli/a.h"}}), Messages{});
  EXPECT_EQ(UseMessages({}), Messages{"cli does not include base"});
  EXPECT_EQ(UseMessages({allowed, {"base/b.cc", "exporter/cli/a.h"}}),
            Messages{"USES does not allow exporter/cli/a.h"});
  EXPECT_EQ(UseMessages({allowed, {"cli/a.cc", "tests/unit/support/c.h"}}),
            Messages{"USES does not allow tests/unit/support/c.h"});
  EXPECT_EQ(UseMessages({allowed, {"new/c.cc", "exporter/base/b.h"}}),
            Messages{"new is not declared with warden_module"});
}

TEST(TidyModules, HaveNoFoldersThatIncludeEachOther) {
  EXPECT_EQ(UseMessages({{"cli/a.cc", "exporter/base/b.h"},
                         {"cli/x/a.cc", "exporter/cli/y/b.h"},
                         {"cli/y/b.cc", "exporter/cli/x/a.h"}}),
            Messages{"cli/x includes this folder too"});
}

}  // namespace
}  // namespace warden::tidy
