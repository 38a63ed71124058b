// The whole command line: what leads to which command.
#include <gtest/gtest.h>
#include <CLI/CLI.hpp>

#include <sstream>
#include <string>
#include <vector>

#include "exporter/base/text.h"
#include "exporter/cli/command.h"
#include "tests/unit/support/transcript.h"

namespace warden::cli {
namespace {

// The words of the command that was chosen, and what its --endpoints is; or what was wrong.
std::string ChosenBy(std::vector<std::string> words) {
  Program program;
  try {
    program.Parse(std::move(words));
  } catch (const CLI::ParseError& error) {
    return "(" + program.Complaint(error.what()).message() + ")";
  }
  std::string chosen;
  const CLI::App* app = &program.app();
  while (!app->get_subcommands().empty()) {
    app = app->get_subcommands().front();
    chosen += app->get_name() + " ";
  }
  const CLI::Option* endpoints = app->get_option_no_throw("--endpoints");
  return chosen + (endpoints != nullptr && endpoints->count() > 0 ? endpoints->results()[0] : "");
}

TEST(Program, TakesFlagsBeforeAndAfterTheCommand) {
  for (const std::vector<std::string>& words :
       {std::vector<std::string>{"status", "--endpoints", "a:1", "-w", "json"},
        {"--endpoints", "a:1", "status", "-w", "json"},
        {"--endpoints=a:1", "-w", "json", "status"},
        {"--insecure-skip-tls-verify", "--endpoints=a:1", "status"}}) {
    EXPECT_EQ(ChosenBy(words), "status a:1") << words[0];
  }
  EXPECT_EQ(ChosenBy({"--endpoints", "a:1", "snapshot", "--cacert", "x", "save", "status"}),
            "snapshot save a:1");
}

TEST(Program, NamesWhatItDoesNotKnow) {
  testing::Transcribe(ChosenBy({"--endpoints", "a:1", "stats"}));
  testing::Transcribe(ChosenBy({"stats"}));
}

struct Finished {
  int code = 0;
  std::string out;
  std::string err;
};

Finished RunWords(std::vector<std::string> words) {
  words.insert(words.begin(), "etcd-warden");
  std::vector<char*> argv;
  argv.reserve(words.size());
  for (std::string& word : words) argv.push_back(word.data());
  std::ostringstream out;
  std::ostringstream err;
  Console console{.out = out, .err = err};
  const int code = RunProgram(console, static_cast<int>(argv.size()), argv.data());
  return {code, out.str(), err.str()};
}

TEST(Program, RefusesMistakesAndNamesThem) {
  const std::string nowhere = "--endpoints=127.0.0.1:1";
  const std::pair<std::vector<std::string>, std::string> mistakes[] = {
      {{}, "--help"},
      {{"restore", "latest"}, "etcd-warden recover"},
      {{"destroy"}, "destroy"},
      {{"status", "--endpoint=x"}, "--endpoint"},
      {{"status", "--endpoints=ftp://127.0.0.1:1"}, "ftp"},
      {{"status", "-w", "xml"}, "xml"},
      {{"status", nowhere, "--command-timeout=soon"}, "soon"},
      {{"status", "--config.file=/nonexistent/warden.yaml"}, "/nonexistent/warden.yaml"},
      {{"status", "--endpoints=https://127.0.0.1:1", "--cacert=/nonexistent/ca"},
       "/nonexistent/ca"},
      {{"snapshot", "save"}, "file"},
      {{"backup", "show"}, "backup show latest"},
      {{"serve", nowhere, "--user=root:x"}, "etcd-warden init"},
      {{"snapshot", "keys", "x.db", "--at-time=soon"}, "soon"},
      {{"defragment", nowhere, "--min-free=0x10"}, "0x10"},
      {{"serve", "--config.file=/nonexistent/warden.yaml"}, "/nonexistent/warden.yaml"},
      {{"defragment", nowhere, "--ignore=corrupt"}, "--ignore"},
      {{"defragment", nowhere, "--min-free=200"}, "--min-free"},
      {{"defragment", nowhere, "--compact-after=soon"}, "--compact-after"},
      // An empty prefix is the beginning of all keys.
      {{"keys", "restore", nowhere, "--from", "x.db", "--prefix", ""}, "--prefix"},
      {{"keys", "restore", "/app/", "--prefix"}, "as in --prefix /app/"},
  };
  for (const auto& [words, named] : mistakes) {
    const Finished finished = RunWords(words);
    EXPECT_EQ(finished.code, kUsage) << named;
    EXPECT_NE(finished.err.find(named), std::string::npos) << finished.err;
  }
}

TEST(Program, ABareCommandOrGroupPrintsItsHelp) {
  for (const std::vector<std::string>& words : {std::vector<std::string>{}, {"backup"}, {"keys"}}) {
    std::vector<std::string> with_flag = words;
    with_flag.emplace_back("--help");
    const Finished finished = RunWords(words);
    EXPECT_EQ(finished.code, kUsage);
    EXPECT_EQ(finished.err, RunWords(with_flag).out);
  }
}

TEST(Program, SuggestsWhatWasMeant) {
  const std::pair<std::vector<std::string>, std::string> guesses[] = {
      {{"statsu"}, "`etcd-warden status`"},
      {{"backups"}, "`etcd-warden backup list`"},
      {{"config", "show"}, "`etcd-warden check-config --print`"},
      {{"backup", "restore", "latest"}, "`etcd-warden recover`"},
      {{"member", "rm", "etcd-1"}, "`etcd-warden member remove`"},
      {{"restore", "latest"}, "`etcd-warden recover --from latest --dry-run`"},
      {{"offsite", "status"}, "`etcd-warden backup list --destination NAME`"},
      {{"diff", "latest"}, "`etcd-warden snapshot diff BACKUP-ID latest --keys`"},
      {{"keys", "sizes"}, "`etcd-warden keys top --space`"},
      {{"verify"}, "`etcd-warden backup verify`"},
      {{"get", "members"}, "`etcd-warden member list`"},
      {{"get", "backups"}, "`etcd-warden backup list`"},
      {{"create", "backup"}, "`etcd-warden backup take`"},
      {{"delete", "backup", "24ce8a4a"}, "`etcd-warden backup delete`"},
      {{"show", "config"}, "`etcd-warden check-config --print`"},
      {{"leader", "move", "etcd-1"}, "`etcd-warden move-leader MEMBER`"},
      {{"backup", "take", "--tag", "x"}, "--reason TEXT"},
      {{"backup", "lst", "--help"}, "`etcd-warden backup list`"},
      {{"-v"}, "--version"},
      {{"recover", "--dryrun"}, "--dry-run"},
  };
  for (const auto& [words, meant] : guesses) {
    const Finished finished = RunWords(words);
    EXPECT_EQ(finished.code, kUsage) << meant;
    EXPECT_TRUE(finished.err.ends_with("did you mean " + meant + "?\n")) << finished.err;
  }
}

TEST(Program, ExplainsTasksThatHaveNoCommand) {
  const std::pair<std::vector<std::string>, std::string> guesses[] = {
      {{"jobs"}, "status --verbose"},           {{"get", "events"}, "status --verbose"},
      {{"backup", "logs"}, "status --verbose"}, {{"backup", "schedule"}, "backup list"},
      {{"compact"}, "--compact-after"},         {{"get", "/some/key"}, "etcdctl"},
      {{"config", "set", "x", "1"}, "reload"},  {{"alerts", "test"}, "amtool"},
      {{"restore", "/k"}, "no subcommand /k"},  {{"reload"}, "systemctl reload"},
      {{"encrypt"}, "help encryption"},         {{"destination", "add"}, "help destinations"},
      {{"alert", "--help"}, "Alertmanager"},
  };
  for (const auto& [words, named] : guesses) {
    const Finished finished = RunWords(words);
    EXPECT_EQ(finished.code, kUsage) << named;
    EXPECT_NE(finished.err.find(named), std::string::npos) << finished.err;
  }
}

TEST(Program, WrapsPipedHelpAndPutsCommonOptionsFirst) {
  const std::string help = RunWords({"recover", "--help"}).out;
  for (const std::string_view line : Split(help, '\n')) EXPECT_LE(line.size(), 100U) << line;
  EXPECT_LT(help.find("\n  --at-time "), help.find("\nMore options:"));
  EXPECT_GT(help.find("\n  --bump-revision "), help.find("\nMore options:"));
  EXPECT_EQ(help.find("--identity"), std::string::npos);
}

TEST(Program, ListsItsCommands) {
  const Finished finished = RunWords({"help", "--all"});
  EXPECT_EQ(finished.code, kSuccess);
  for (const char* name : {"serve", "check-config", "member list", "status", "endpoint health",
                           "snapshot", "backup", "version"}) {
    EXPECT_NE(finished.out.find(name), std::string::npos) << name;
  }
}

TEST(Program, SaysItsVersionAsEtcdctlDoes) {
  const Finished finished = RunWords({"--version"});
  EXPECT_EQ(finished.code, kSuccess);
  EXPECT_TRUE(finished.out.starts_with("etcd-warden, version ")) << finished.out;
}

TEST(Program, PrintsOneHintForABadFlag) {
  testing::Transcribe(RunWords({"backup", "list", "-w", "xml"}).err);
  testing::Transcribe(RunWords({"stats"}).err);
}

}  // namespace
}  // namespace warden::cli
