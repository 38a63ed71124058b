// One idea has one spelling in all commands, and the older spellings still work.
#include "exporter/cli/spelling.h"

#include <gtest/gtest.h>

#include <map>
#include <set>

#include "exporter/base/text.h"
#include "exporter/cli/command.h"
#include "tests/unit/support/transcript.h"

namespace warden::cli {
namespace {

std::vector<const CLI::App*> ListedBelow(const CLI::App& app) {
  return app.get_subcommands([](const CLI::App* each) { return !each->get_group().empty(); });
}

std::map<std::string, const CLI::App*> ListedCommands(const CLI::App& root) {
  std::map<std::string, const CLI::App*> commands;
  for (const CLI::App* top : ListedBelow(root)) {
    const std::vector<const CLI::App*> below = ListedBelow(*top);
    if (below.empty()) commands[top->get_name()] = top;
    for (const CLI::App* each : below) commands[top->get_name() + " " + each->get_name()] = each;
  }
  return commands;
}

TEST(Spelling, EveryCommandHasTheCommonFlagsThatApplyToIt) {
  const std::set<std::string> without_result = {"serve", "help", "completion", "rules"};
  const std::set<std::string> only_reading = {
      "alarm list",      "backup list",     "backup ranges",   "backup show",
      "check-config",    "doctor",          "endpoint hashkv", "endpoint health",
      "endpoint status", "keys diff",       "keys history",    "keys show",
      "keys export",     "keys top",        "member list",     "ping",
      "restore check",   "snapshot diff",   "snapshot get",    "snapshot keys",
      "snapshot status", "snapshot verify", "status",          "version",
      "files list"};
  const std::map<std::string, std::string> types = {{"--key-file", "FILE"},
                                                    {"--ignore", "CHECK"},
                                                    {"--destination", "NAME"},
                                                    {"--at-time", "TIME"}};
  Program program;
  const std::string help = ListAllCommands();
  for (const auto& [name, app] : ListedCommands(program.app())) {
    SCOPED_TRACE(name);
    const auto has = [app = app](const char* flag) {
      return app->get_option_no_throw(flag) != nullptr;
    };
    const bool prints = !without_result.contains(name);
    EXPECT_NE(help.find("\n  " + name + " "), std::string::npos);
    EXPECT_EQ(has("--write-out"), prints);
    EXPECT_EQ(has("--dry-run"), prints && !only_reading.contains(name));
    EXPECT_EQ(has("--from"),
              name == "recover" || (name.starts_with("keys ") && name != "keys undo"));
    EXPECT_EQ(has("--plan"), name == "restore run" || name == "restore check");
    EXPECT_FALSE(has("--identity-file"));
    EXPECT_TRUE(!has("--identity") || has("--key-file"));
    for (const char* old : {"--hold", "--file", "--receipt", "--report"}) EXPECT_FALSE(has(old));
    // Elsewhere, this is the old name of --timeout.
    EXPECT_EQ(has("--wait"), name.starts_with("maintenance "));
    EXPECT_FALSE(has("--config.file") && app->get_option("--config.file")->get_required());
    EXPECT_TRUE(!has("--ignore") || app->get_option("--ignore")->get_delimiter() == ',');
    for (const auto& [flag, type] : types) {
      if (!has(flag.c_str()) || name == "init" || name == "prepare-chart") continue;
      EXPECT_TRUE(app->get_option(flag)->get_type_name().starts_with(type)) << flag;
    }
  }
}

std::string Normalized(const std::string& line) {
  const std::vector<std::string_view> words = Split(line, ' ');
  const Result<CommandLine> result =
      Normalize(Program().app(), {words.begin(), words.end()}, *ParseTime("2026-12-24T12:00:00Z"),
                config::TimeZone());
  return result.ok() ? Join(result->words, " ") : result.error().message();
}

TEST(Spelling, OlderFlagsMeanTheCurrentOnes) {
  for (const auto& [typed, meant] : std::initializer_list<std::pair<const char*, const char*>>{
           {"defragment --plan", "defragment --dry-run"},
           {"restore run --plan p --from=s3", "restore run --plan p --destination=s3"},
           {"keys restore --from latest --prefix --for",
            "keys restore --from latest --prefix --for"},
           {"--identity-file k drill", "drill --identity k"},
           {"backup pin --hold 1d -- --hold", "backup pin --for 1d -- --hold"},
           {"backup take --hold=1d", "backup take --pin=1d"},
           {"keys export --file json", "keys export --output json"},
           {"keys restore --receipt f", "keys restore --output f"},
           {"recover --report f --host a=b", "recover --output f --host a=b"},
           {"recover --file f", "recover --file f"},
           {"files extract --host a", "files extract --from-host a"},
           {"backup take --command-timeout=1m", "backup take --timeout=1m"},
           {"restore check --wait 0 --command-timeout 1s",
            "restore check --timeout 0 --command-timeout 1s"},
           {"--cluster endpoint health", "endpoint health --cluster"},
           {"keys top --since 2h", "keys top --since 2026-12-24T10:00:00.000Z"},
           {"restore run --until=stopped", "restore run --stop-after=stopped"},
           {"defrag --cluster prod", "defrag --cluster=prod"},
           {"endpoint --cluster status", "endpoint status --cluster"},
           {"keys restore --prefix= --apply", "keys restore --prefix  --apply"}}) {
    EXPECT_EQ(Normalized(typed), meant);
  }
}

TEST(Spelling, AcceptsTheHabitsOfOtherTools) {
  for (const auto& [typed, meant] : std::initializer_list<std::pair<const char*, const char*>>{
           {"backup ls --json", "backup list --write-out=json"},
           {"backups ls", "backup list"},
           {"members list", "member list"},
           {"members -w json", "members -w json"},
           {"key show keys", "keys show keys"},
           {"backup create -v", "backup take --verbose"},
           {"-o json --config f status", "status --write-out json --config.file f"},
           {"keys show k -oyaml", "keys show k --write-out=yaml"},
           {"backup delete ls -y", "backup delete ls --yes"},
           {"keys export -o yaml", "keys export --write-out yaml"},
           {"keys export -o a.yaml", "keys export --output a.yaml"},
           {"restore plan latest -o json", "restore plan latest -o json"},
           {"files extract --output json", "files extract --output json"},
           {"keys restore --prefix -y -- -y", "keys restore --prefix -y -- -y"}}) {
    EXPECT_EQ(Normalized(typed), meant);
  }
}

TEST(Spelling, ATimeWithoutQuotesIsNotTakenForKeys) {
  const std::string meant = "keys restore --at-time 2026-12-24T10:15:00.000Z /key";
  EXPECT_EQ(Normalized("keys restore --at-time 2026-12-24 10:15 /key"), meant);
  EXPECT_EQ(Normalized("keys restore --at-time=105 min ago /key"), meant);
  testing::Transcribe(Normalized("keys restore --at-time 2026-12-24 10:15 CET"));
}

TEST(Spelling, ATimeOfTheDayNeedsAKnownZone) {
  const auto accepts = [](const char* time) {
    return Normalize(Program().app(), {"keys", "show", "--at-time", time},
                     *ParseTime("2026-12-24T12:00:00Z"), Status(Code::kInvalidArgument, "TZ"))
        .ok();
  };
  EXPECT_FALSE(accepts("10:15"));
  EXPECT_FALSE(accepts("2026-12-24 10:15"));
  EXPECT_TRUE(accepts("2026-12-24 10:15 +01:00"));
  EXPECT_TRUE(accepts("10m ago"));
}

}  // namespace
}  // namespace warden::cli
