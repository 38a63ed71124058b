#include "exporter/cli/output/command_printer.h"

#include <gtest/gtest.h>
#include <re2/re2.h>

#include <cstdlib>
#include <filesystem>
#include <map>
#include <sstream>

#include "exporter/base/files.h"
#include "exporter/base/text.h"
#include "exporter/cli/command.h"
#include "exporter/cli/flags/connection.h"
#include "tests/unit/support/temp_dir.h"

namespace warden::cli {
namespace {

std::vector<std::string> WordsOfLine(std::string_view line) {
  std::vector<std::string> words;
  for (const std::string_view word : Split(line, ' ')) {
    if (word != "sudo" && word != "etcd-warden") words.emplace_back(word);
  }
  return words;
}

// A parsed command line. No word may contain a blank.
struct ParsedLine {
  explicit ParsedLine(std::string_view line) {
    program.Parse(WordsOfLine(line));
    while (!command->get_subcommands().empty()) command = command->get_subcommands().front();
  }
  CommandPrinter printer() { return MakeCommandPrinter(program.app(), *command); }
  // Returns nullopt if the command lacks or ignores the flag.
  std::optional<std::vector<std::string>> Values(const std::string& flag) const {
    const CLI::Option* option = command->get_option_no_throw(flag);
    if (option == nullptr || option->get_group().empty()) return std::nullopt;
    return option->results();
  }

  Program program;
  const CLI::App* command = &program.app();
};

TEST(CommandPrinter, RepeatsTheTargetAndNoSecret) {
  struct Case {
    std::string typed;
    Invocation suggested;
    std::string printed;
  };
  const std::vector<Case> cases = {
      {"status -w json", {"backup take"}, "backup take"},
      {"status --config.file=f --cluster a", {"drill"}, "drill --config.file f --cluster a"},
      {"status --config.file f --cluster a",
       {"drill", {"--config.file=g"}},
       "drill --config.file=g"},
      {"status --config.file f", {"status", {"--endpoints", "a:1"}}, "status --endpoints a:1"},
      {"status --config.file f", {.command = "status", .runs_elsewhere = true}, "status"},
      {"status --config.file f", {"help"}, "help"},
      {"defrag --cluster --endpoints a:1,b:1", {"status"}, "status --endpoints a:1,b:1"},
      {"status --insecure-transport=false", {"doctor"}, "doctor --insecure-transport=false"},
      {"init --cluster a --destination /b", {"backup list"}, "backup list"},
      // Secrets.
      {"status --user root:secret", {"doctor"}, "doctor --user root"},
      {"status --user root --password secret", {"doctor"}, "doctor --user root"},
      {"status --endpoints http://root:secret@a:1", {"doctor"}, "doctor --endpoints URL"},
      {"drill --destination s3://id:secret@b", {"backup list"}, "backup list --destination URL"},
      // Destinations.
      {"drill --destination /b --key-file k", {"recover"}, "recover --destination /b --key-file k"},
      {"drill --destination /b --key-file k --identity i",
       {"backup verify"},
       "backup verify --destination /b --key-file k --key-file i"},
      {"drill --key-file k",
       {"backup fetch", {"1", "--key-file", "k"}},
       "backup fetch 1 --key-file k"},
      {"drill --key-file k", {"doctor"}, "doctor"},
      {"drill --destination far", {"backup prune"}, "backup prune"},
      {"drill --destination /b", {"drill", {"--destination", "name"}}, "drill --destination /b"},
      {"recover --destination /b --cluster c --endpoints a:1",
       {"status"},
       "status --endpoints a:1"},
      // Workloads and ssh.
      {"status sts/e -n x", {"member replace", {"m", "--remote"}}, "member replace m sts/e -n x"},
      {"keys top -n x", {"status"}, "status"},
      {"recover --ssh-config s", {"member replace", {"m"}}, "member replace m"},
      {"recover --host a=x --host b=y",
       {"recover", {"--host", "a=z"}},
       "recover --host a=z --host b=y"},
      // The suggested command cannot select the same target.
      {"status --endpoints a:1", {"backup take"}, "backup take --config.file FILE"},
      {"status sts/e -n x", {"defragment"}, "defragment --endpoints URL"},
      {"status --endpoints a:1", {"snapshot status", {"f"}}, "snapshot status f"},
  };
  for (const Case& each : cases) {
    EXPECT_EQ(ParsedLine(each.typed).printer()(each.suggested), "etcd-warden " + each.printed);
    EXPECT_NO_THROW(ParsedLine{each.printed}) << each.printed;
  }
}

TEST(CommandPrinter, NamesADiscoveredContainer) {
  const CommandPrinter printer = NameContainer(FormatInvocation, "container/e");
  EXPECT_EQ(printer({"recover", {"--undo"}}), "etcd-warden recover container/e --undo");
  EXPECT_EQ(printer({"member replace", {"m", "--remote"}}),
            "etcd-warden member replace m container/e");
}

// NOLINTBEGIN(concurrency-mt-unsafe): no other thread runs
TEST(CommandPrinter, PassesVariablesThatSudoDropsAsFlags) {
  const Invocation as_root{.command = "doctor", .needs_root = true};
  setenv("ETCD_WARDEN_CONFIG", "f", 1);
  EXPECT_EQ(ParsedLine("status").printer()({"doctor"}), "etcd-warden doctor");
  EXPECT_EQ(ParsedLine("status").printer()(as_root), "sudo etcd-warden doctor --config.file f");
  setenv("ETCDCTL_ENDPOINTS", "a:1", 1);
  EXPECT_EQ(ParsedLine("status").printer()(as_root), "sudo etcd-warden doctor --endpoints a:1");
  EXPECT_EQ(ParsedLine("status --config.file g").printer()(as_root),
            "sudo etcd-warden doctor --config.file g");
  EXPECT_EQ(ParsedLine("status").printer()({"drill"}), "etcd-warden drill --config.file FILE");
  unsetenv("ETCDCTL_ENDPOINTS");
  unsetenv("ETCD_WARDEN_CONFIG");
}

TEST(CommandPrinter, KeepsSudoOnlyIfThisCommandWasRunWithIt) {
  setenv("SUDO_COMMAND", "/usr/bin/etcd-warden status", 1);
  EXPECT_EQ(ParsedLine("status").printer()({"drill"}), "sudo etcd-warden drill");
  EXPECT_EQ(ParsedLine("status").printer()({"help"}), "etcd-warden help");
  setenv("SUDO_COMMAND", "/bin/bash", 1);
  EXPECT_EQ(ParsedLine("status").printer()({"drill"}), "etcd-warden drill");
  unsetenv("SUDO_COMMAND");
}

TEST(CommandPrinter, DoesNotSendAFileOnTheNodeToThePod) {
  setenv("ETCD_WARDEN_COMMAND", "/opt/etcd-warden/etcd-warden", 1);
  setenv("ETCD_WARDEN_POD_COMMAND", "kubectl exec pod -- etcd-warden", 1);
  ParsedLine run("status");
  const std::string printed =
      run.printer()({"keys restore", {"--incident", "1-a", "--from", "snap.db"}});
  unsetenv("ETCD_WARDEN_COMMAND");
  unsetenv("ETCD_WARDEN_POD_COMMAND");
  EXPECT_EQ(printed.find("kubectl"), std::string::npos) << printed;
}
// NOLINTEND(concurrency-mt-unsafe)

// Turns the source text of an argument list into words. An expression becomes "1".
std::vector<std::string> ArgumentsInSource(std::string list) {
  while (RE2::GlobalReplace(&list, R"(\([^()]*\))", "") > 0) continue;
  RE2::GlobalReplace(&list, R"re("(\w+),[\w,]+")re", R"("\1")");  // keeps the first of "a,b"
  std::vector<std::string> words;
  for (const std::string_view item : Split(list, ',')) {
    if (Trim(item).empty()) continue;
    std::string word = "1";
    RE2::FullMatch(std::string(Trim(item)), R"re("([\w./=-]+)")re", &word);
    // Placeholders and expressions stand for a value that the flag accepts.
    if (!words.empty() && words.back() == "--at-time") word = "2026-01-01T00:00:00Z";
    if (!words.empty() && words.back() == "--at-revision") word = "1";
    words.push_back(word);
  }
  return words;
}

// Every braced list in the product that initializes an Invocation, by its command line.
std::map<std::string, Invocation> FindInvocationsInSources() {
  const RE2 pattern(R"re((?:Invocation[\w =(]*|Invocation \w+\([^{]*\{\s*return |printer[()]+|)re"
                    R"re( format\(| ", [\w.]+[()],?|Remedy[\w ]*\([\w.]+,|(?: |[({]")",)\s*)re"
                    R"re(\{(?:\.command = )?"([a-z][a-z-]*(?: [a-z]+)?)")re"
                    R"re((?:,\s*(?:\.arguments = )?\{([^{}]*)\})?[,}])re");
  std::map<std::string, Invocation> found;
  for (const auto& entry :
       std::filesystem::recursive_directory_iterator(WARDEN_SOURCE_DIR "/exporter")) {
    if (entry.path().extension() != ".cc" && entry.path().extension() != ".h") continue;
    const std::string source = *PosixFiles().ReadAll(entry.path(), entry.file_size());
    re2::StringPiece rest(source);
    std::string command;
    std::string list;
    while (RE2::FindAndConsume(&rest, pattern, &command, &list)) {
      const Invocation invocation{command, ArgumentsInSource(list)};
      found.emplace(FormatInvocation(invocation), invocation);
    }
  }
  return found;
}

// Returns the cluster that the line's flags would select in a command that connects to etcd.
config::ClusterConfig ClusterOfLine(const ParsedLine& line) {
  std::vector<std::string> reversed;  // CLI11 parses from the back
  for (const char* flag : {"--config.file", "--cluster", "--endpoints"}) {
    const std::string value = Join(line.Values(flag).value_or(std::vector<std::string>()), ",");
    if (value == "true") continue;  // the --cluster switch of etcdctl
    if (!value.empty()) reversed.insert(reversed.end(), {value, flag});
  }
  if (reversed.empty()) return {};  // must not discover the etcd of this host
  CLI::App app;
  ConnectionFlags flags;
  flags.Declare(app, "5s");
  app.parse(reversed);
  std::ostringstream notes;
  Console console{notes, notes};
  const auto target = flags.Resolve(SystemClock(), console);
  EXPECT_TRUE(target.ok()) << target.status().message();
  return target.ok() ? target->cluster : config::ClusterConfig();
}

void ExpectSameTarget(const ParsedLine& run, const ParsedLine& pasted) {
  const auto workload = run.Values("workload");
  if (workload && !workload->empty()) {
    if (!pasted.Values("workload")) return;
    EXPECT_EQ(pasted.Values("workload"), workload);
    EXPECT_EQ(pasted.Values("-n"), run.Values("-n"));
  } else if (pasted.Values("--config.file") && pasted.Values("--cluster")) {
    const bool uses_endpoints = run.command->count("--endpoints") > 0;
    if (uses_endpoints && !pasted.Values("--endpoints")) return;  // gets a placeholder
    EXPECT_TRUE(ClusterOfLine(pasted) == ClusterOfLine(run));
  }
}

TEST(CommandPrinter, EverySuggestionInTheSourcesParsesAndKeepsTheTarget) {
  const testing::TempDir dir;
  const std::string file = dir.Write("warden.yaml",
                                     "clusters: [{name: a, endpoints: ['http://127.0.0.1:1']},"
                                     " {name: b, endpoints: ['http://127.0.0.1:2']}]\n");
  const std::vector<std::string> runs = {"recover --host m=h --cluster b --config.file " + file,
                                         "status --endpoints 127.0.0.1:3", "status sts/e -n x"};
  const auto invocations = FindInvocationsInSources();
  EXPECT_GT(invocations.size(), 40U) << "the pattern no longer matches the sources";
  for (const std::string& typed : runs) {
    ParsedLine run(typed);
    for (const auto& [line, invocation] : invocations) {
      const std::string printed = run.printer()(invocation);
      SCOPED_TRACE(printed);
      try {
        const ParsedLine pasted(printed);
        const bool has_own_target = RE2::PartialMatch(line, "--(config.file|cluster|endpoints) ");
        if (!has_own_target) ExpectSameTarget(run, pasted);
      } catch (const CLI::ParseError& error) {
        ADD_FAILURE() << error.what();
      }
    }
  }
}

}  // namespace
}  // namespace warden::cli
