// Holds the tree to the rules of the house. The rules are code in tests/unit/tidy/, their data is
// here.
#include <gtest/gtest.h>
#include <re2/re2.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <ostream>

#include "tests/unit/tidy/modules.h"
#include "tests/unit/tidy/rules.h"

namespace warden::tidy {
namespace {

namespace fs = std::filesystem;

constexpr Limits kLimits{
    .columns = 100, .header_lines = 250, .source_lines = 800, .function_lines = 90};

// From the lowest to the highest: see exporter/README.md.
constexpr std::string_view kLayers[] = {"ground",     "formats",  "observation", "stores",
                                        "procedures", "findings", "faces"};

// Spellings with one home in the program; tests are free to use them.
const std::vector<Ban> kProgramBans = {
    {.what = "reading the machine's clock",
     .pattern = R"(system_clock::now|\b(clock_)?gettime(ofday)?\(|(^|[^\w.>:]|std::)time\()",
     .example = "const auto now = std::chrono::system_clock::now();",
     .homes = {"exporter/base/clock.cc"}},
    {.what = "a standard stream",
     .pattern = R"(std::(cout|cerr|clog)\b|\bf?printf\()",
     .example = "std::cerr << text;",
     .homes = {"exporter/main.cc"}},
    {.what = "catching exceptions",
     .pattern = R"(\bcatch \()",
     .example = "} catch (...) {",
     // Around http/tls.cc are the frames of a C library.
     .homes = {"exporter/base/resolver.cc", "exporter/config/yaml.cc", "exporter/http/service.cc",
               "exporter/http/tls.cc", "exporter/cli/program.cc", "exporter/main.cc"}},
    {.what = "the environment",
     .pattern = R"(\b(secure_)?getenv\b|\bsetenv\b|\benviron\b)",
     .example = "const char* home = std::getenv(name);",
     .homes = {"exporter/base/environment.cc"}},
    {.what = "starting a program",
     .pattern = R"(\b(posix_spawnp?|exec[lv]p?e?)\()",
     .example = "execve(path, argv, envp);",
     .homes = {"exporter/base/process.cc"}},
    {.what = "forking",
     .pattern = R"(\bv?fork\()",
     .example = "const pid_t child = fork();",
     .homes = {"exporter/base/process.cc", "exporter/base/file_system_probe.cc"}},
    {.what = "reading a number from text",
     .pattern = R"(\bfrom_chars\(|\bsto(i|l|ul|ll|ull|f|d|ld)\(|\bstrto(l|ul|ll|ull|f|d|ld)\()",
     .example = "const int number = std::stoi(text);",
     .homes = {"exporter/base/number.h"}},
    {.what = "raw new (a factory for a private constructor says so: `// NOLINT: why`)",
     .pattern = R"(\bnew [\w:(])",
     .example = "auto* thing = new Thing(1);",
     .excuse = R"(NOLINT: \w+)"},
    {.what = "raw delete", .pattern = R"((^|[^=] )\bdelete\b[ \[])", .example = "  delete thing;"},
    {.what = "gRPC",
     .pattern = R"(\bgrpc::|<grpc(pp)?/)",
     .example = "grpc::ClientContext context;",
     .homes = {"exporter/etcd/"}},
    {.what = "civetweb",
     .pattern = R"(\bmg_|<civetweb)",
     .example = "mg_stop(context);",
     .homes = {"exporter/http/"}},
    {.what = "yaml-cpp",
     .pattern = R"(\bYAML::|<yaml-cpp/)",
     .example = "#include <yaml-cpp/parser.h>",
     .homes = {"exporter/config/yaml.cc"}},
    {.what = "nlohmann_json",
     .pattern = R"(\bnlohmann\b)",
     .example = "#include <nlohmann/json.hpp>",
     .homes = {"exporter/base/json.h", "exporter/base/json.cc"}},
    {.what = "RE2",
     .pattern = R"(\bRE2::|<re2/)",
     .example = "#include <re2/re2.h>",
     .homes = {"exporter/config/matcher.cc", "exporter/config/pasted_time.cc",
               "exporter/machine/etcd_end.cc", "exporter/machine/join_settings.cc",
               "exporter/machine/services.cc", "exporter/machine/host_errors.cc",
               "exporter/machine/settings_trial.cc", "exporter/machine/trial_launch.cc",
               "exporter/setup/template_check.cc"}},
    {.what = "prometheus-cpp",
     .pattern = R"(\bprometheus::|<prometheus/)",
     .example = "prometheus::Registry registry;",
     .homes = {"exporter/metrics/"}},
    {.what = "CLI11",
     .pattern = R"(\bCLI::|<CLI/)",
     .example = "CLI::App app;",
     .homes = {"exporter/cli/"}},
    {.what = "spdlog",
     .pattern = R"(\bspdlog\b)",
     .example = "spdlog::info(text);",
     .homes = {"exporter/base/log.cc"}},
    {.what = "OpenSSL",
     .pattern = R"(<openssl/)",
     .example = "#include <openssl/evp.h>",
     .homes = {"exporter/base/aes.cc", "exporter/base/base64.cc", "exporter/base/keyed_digest.cc",
               "exporter/base/openssl_lifetime.h", "exporter/base/sha256.h",
               "exporter/base/sha256.cc", "exporter/base/x509.h", "exporter/base/x509.cc",
               "exporter/base/x509_chain.cc", "exporter/http/", "exporter/http_client/",
               "exporter/offsite/", "exporter/datadir/membership.cc"}},
    {.what = "POSIX calls",
     .pattern = R"(<(unistd|fcntl|dirent|poll|netdb|pthread|sys/\w+|netinet/\w+)\.h>)",
     .example = "#include <sys/stat.h>",
     .homes = {"exporter/base/", "exporter/http/"}},
    {.what = "Boost",
     .pattern = R"(\bboost::|<boost/)",
     .example = "#include <boost/beast/http/parser.hpp>",
     .homes = {"exporter/http_client/client.cc"}},
    {.what = "ISA-L",
     .pattern = R"(<isa-l/|\bcrc32_iscsi\b)",
     .example = "#include <isa-l/crc.h>",
     .homes = {"exporter/base/crc32c.cc"}},
    {.what = "xxHash",
     .pattern = R"(<xxhash\.h>|\bXXH)",
     .example = "#include <xxhash.h>",
     .homes = {"exporter/mvcc/key_table.cc"}},
    {.what = "signals",
     .pattern = R"(<(csignal|signal\.h)>)",
     .example = "#include <csignal>",
     .homes = {"exporter/app/signals.h", "exporter/base/interruption.cc",
               "exporter/base/no_signals.h", "exporter/base/process.cc"}},
    {.what = "a detached thread",
     .pattern = R"(\bdetach\()",
     .example = "thread.detach();",
     // A name look-up and a hung share cannot be interrupted. Each thread owns all its data.
     .homes = {"exporter/base/resolver.cc", "exporter/offsite/share.cc"}},
    {.what = "md4c",
     .pattern = R"(<md4c\.h>|\bMD_)",
     .example = "#include <md4c.h>",
     .homes = {"exporter/manual/markdown.cc"}},
    {.what = "zstd",
     .pattern = R"(<zstd(_errors)?\.h>|\bZSTD_)",
     .example = "#include <zstd.h>",
     .homes = {"exporter/offsite/", "exporter/remote/link.cc", "exporter/snapshot/seekable.cc"}},
    {.what = "taking an unreadable path for an absent one (use Exists)",
     .pattern = R"(\bStat\(([^()]|\(([^()]|\([^()]*\))*\))*\)\.ok\(\))",
     .example = "if (!files.Stat(PathOf(id)).ok()) return {};"},
    {.what = "dropping an error without a reason (use IgnoreError)",
     .pattern = R"((^ *|[{;)] |else )[\w.>:-]+(\(.*\))?\.ok\(\);|\(void\) ?\w)",
     .example = "if (is_old) files.Remove(path).ok();",
     // These discard values that are not errors.
     .homes = {"exporter/etcd/channel.cc", "exporter/http/tls.cc"}},
    {.what = "deciding on the wording of a message (an adapter says so: `// adapter: why`)",
     .pattern = R"((\.|->)(message\(\)|cause\(\)|found|Format\(\)))"
                R"((\.(r?find|starts_with|ends_with)\(| [=!]= ""))",
     .example = "if (status.message().starts_with(prefix)) return;",
     .excuse = R"(adapter: \w+)"},
    {.what = "identifying a member by its label (for user input, add `// typed: what`)",
     .pattern = R"(\bLabel\(\) [=!]= |[=!]= [\w.>\[\]()-]*\bLabel\(\))",
     .example = "if (finding.member == member.Label()) return;",
     .excuse = R"(typed: \w+)"},
};

// Texts with one home.
const std::vector<Ban> kTextBans = {
    {.what = "a suggested command that lacks the flags of the target (use an Invocation)",
     .pattern = R"(`(sudo )?etcd-warden [a-z])",
     .example = R"(Note("run `etcd-warden " "status`");)",
     // Help texts, alert annotations and generated files.
     .homes = {"exporter/cli/cluster/endpoint.cc", "exporter/cli/program.cc",
               "exporter/cli/suggestions.cc", "exporter/diagnosis/alert_table.cc",
               "exporter/doctor/snippets.cc", "exporter/setup/config_text.cc",
               "exporter/setup/copies_plan.cc"}},
    {.what = "searching the command lines of processes (the daemon has a socket)",
     .pattern = R"(\bcmdline\b)",
     .example = R"(files.ReadAll(process / "cmdline");)",
     // doctor does not search: it reads the one process that systemd reports.
     .homes = {"exporter/doctor/service.cc", "exporter/machine/", "exporter/workload/"}},
};

// Spellings that have no home at all.
const std::vector<Ban> kBans = {
    {.what = "a shell",
     .pattern = R"((^|[^\w.>])(system|popen)\()",
     .example = "std::system(command);"},
    {.what = "a disabled test", .pattern = R"(\bDISABLED_)", .example = "TEST(X, DISABLED_Y) {"},
    {.what = "a marker of unfinished work",
     .pattern = R"(\b(FIXME|XXX|HACK)\b)",
     .example = "// FIXME",
     .in_comments = true},
    {.what = "a marker that does not say of what kind it is: TODO(kind): what",
     .pattern = R"(\bTODO\b($|[^(]|\(\)|\([^)]+\)($|[^:])))",
     .example = "// TODO later",
     .in_comments = true},
};

// In texts that the program shows: an operator who is tired, and who may not be a native speaker,
// must understand each at the first reading.
const std::vector<Phrase> kPhrases = {
    {.pattern = R"(\b(who|what)ever\b|\b(some|no|any)body\b)",
     .advice = "name the user, the program or the thing",
     .example = "somebody listens at"},
    {.pattern = R"(\b(is|are|was|were) to be\b)",
     .advice = "write must, should, will or cannot",
     .example = "the file is to be read"},
    {.pattern = R"(\b(is|are|was|were) no [a-z]|\bno more\b)",
     .advice = "write is not, has no, or no longer",
     .example = "the text is no number",
     .excuse = R"([Tt]here (is|are|was|were) no |no longer |no more than )"},
    {.pattern = R"((^|[.:;] )(Who|Whose|What|Of|Those|That|Such|Else) )",
     .advice = "begin with the subject or an imperative",
     .example = "Whose the new data is",
     .excuse = R"(What (to do|happens)|\?)"},
    {.pattern = R"(\b(stands?|lies|go(es)? on|lets? go|(is|are) told|knows no|says so)\b)",
     .advice = "write is in, continues, accepts, stops, reports or has no",
     .example = "the restore goes on"},
    {.pattern = R"(\b(anew|all the same|besides?|for want of|of no use|likewise|mend|dialled)\b)",
     .advice =
         "write again, nevertheless, next to, because, has no effect, also, repair or connect",
     .example = "written beside the old data"},
    {.pattern = R"(\b(our|ours|us|we) )",
     .advice = "name the program: etcd-warden, this machine",
     .example = "etcd refuses our user"},
};
// Their texts are older than these rules. Improve them when the file changes.
const std::set<std::string> kOldTexts = {"exporter/config/fields.cc",
                                         "exporter/restore/run/run.cc"};

const fs::path& Root() {
  static const fs::path root = WARDEN_SOURCE_DIR;
  return root;
}

std::string ReadFile(const std::string& path) {
  std::ifstream file(Root() / path, std::ios::binary);
  if (!file) ADD_FAILURE() << path << ": cannot be read";
  return {std::istreambuf_iterator<char>(file), {}};
}

// Every file of the repository, from its root, without the build, git's data and linters' caches.
std::set<std::string> AllPaths() {
  std::set<std::string> paths;
  for (auto entry = fs::recursive_directory_iterator(Root()); entry != end(entry); ++entry) {
    const std::string name = entry->path().filename().string();
    const bool is_cache = name == ".ruff_cache" || name == ".mypy_cache";
    if (is_cache || (entry.depth() == 0 && (name == "build" || name == ".git"))) {
      entry.disable_recursion_pending();
    } else if (entry->is_regular_file() && name != ".git") {
      paths.insert(entry->path().lexically_relative(Root()).string());
    }
  }
  return paths;
}

bool IsCxx(const std::string& path) {
  return path.ends_with(".cc") || path.ends_with(".h");
}

const std::vector<Source>& Sources(const std::string& folder) {
  static std::map<std::string, std::vector<Source>> parsed;  // shared by all tests
  std::vector<Source>& sources = parsed[folder];
  if (!sources.empty()) return sources;
  for (const std::string& path : AllPaths()) {
    if (path.starts_with(folder) && IsCxx(path)) {
      sources.push_back(ParseSource(path, ReadFile(path)));
    }
  }
  EXPECT_FALSE(sources.empty()) << folder << ": no sources in " << Root();
  return sources;
}

std::vector<Source> AllSources() {
  std::vector<Source> all = Sources("exporter/");
  std::ranges::copy(Sources("tests/"), std::back_inserter(all));
  return all;
}

void Report(const Findings& findings) {
  for (const Finding& finding : findings) ADD_FAILURE() << finding;
}

TEST(Tidy, FilesLinesAndFunctionsAreShort) {
  for (const Source& source : AllSources()) Report(CheckSizes(source, kLimits));
}

std::vector<Module> Modules() {
  // The generated code has no sources in the repository, so it is not built with warden_module.
  std::vector<Module> modules = {{.name = "proto", .layer = "observation"}};
  std::ranges::move(ParseModules(ReadFile("exporter/CMakeLists.txt")), std::back_inserter(modules));
  return modules;
}

TEST(Tidy, NoModuleUsesAHigherLayer) {
  Report(CheckLayers(Modules(), kLayers));
}

TEST(Tidy, ModulesIncludeExactlyTheModulesThatTheyName) {
  Report(CheckUses(Modules(), Sources("exporter/")));
}

TEST(Tidy, IncludesStartAtTheRootAndTheOwnHeaderIsFirst) {
  const std::set<std::string> paths = AllPaths();
  for (const Source& source : AllSources()) Report(CheckIncludes(source, paths));
}

TEST(Tidy, EverySpellingStaysInItsHome) {
  for (const Source& source : Sources("exporter/")) Report(CheckBans(source, kProgramBans));
  for (const Source& source : AllSources()) Report(CheckBans(source, kBans));
}

TEST(Tidy, EveryBanFindsItsExampleOutsideItsHomeOnly) {
  std::vector<Ban> bans = kProgramBans;
  bans.insert(bans.end(), kBans.begin(), kBans.end());
  for (const Ban& ban : bans) {
    SCOPED_TRACE(ban.what);
    const std::string example(ban.example);
    EXPECT_EQ(CheckBans(ParseSource("exporter/x/y.cc", example), {&ban, 1}).size(), 1U);
    for (const std::string_view home : ban.homes) {
      const bool is_file = !home.ends_with('/');
      EXPECT_TRUE(fs::exists(Root() / home)) << home;
      const std::string path = std::string(home) + (is_file ? "" : "y.cc");
      EXPECT_TRUE(CheckBans(ParseSource(path, example), {&ban, 1}).empty()) << path;
    }
  }
}

TEST(Tidy, EveryTextStaysInItsHome) {
  for (const Source& source : Sources("exporter/")) Report(CheckTextBans(source, kTextBans));
  for (const Ban& ban : kTextBans) {
    EXPECT_EQ(CheckTextBans(ParseSource("x.cc", ban.example), {&ban, 1}).size(), 1U) << ban.what;
  }
}

TEST(Tidy, TheCauseOfAnErrorContainsNoRemedy) {
  for (const Source& source : Sources("exporter/")) Report(CheckCauses(source));
  const auto count = [](const char* text) { return CheckCauses(ParseSource("x.cc", text)).size(); };
  EXPECT_EQ(count("return {Code::kAborted,\n Join(a, b) + \" is down; \"\n \"start it\"};"), 1U);
  EXPECT_EQ(count(R"(Status(Code::kAborted, "a is down; b too", "wait; start it");)"), 0U);
}

TEST(Tidy, TextsForPeopleUsePlainWords) {
  for (const Source& source : Sources("exporter/")) {
    if (source.path == "exporter/manual/search.cc") continue;  // lists words that users type
    if (!kOldTexts.contains(source.path)) Report(CheckTexts(source, kPhrases));
  }
}

TEST(Tidy, EveryPhraseFindsItsExample) {
  for (const Phrase& phrase : kPhrases) {
    const std::string text = "f(\"" + std::string(phrase.example) + "\");";
    EXPECT_EQ(CheckTexts(ParseSource("x.cc", text), {&phrase, 1}).size(), 1U) << phrase.example;
  }
}

TEST(Tidy, TheArchitecturePageListsEveryModuleInItsLayer) {
  const std::string page = ReadFile("exporter/README.md");
  const std::map<std::string, std::string> titles = {
      {"ground", "Foundation"},     {"formats", "File formats"},  {"observation", "Cluster access"},
      {"stores", "Backup storage"}, {"procedures", "Operations"}, {"findings", "Health reporting"},
      {"faces", "Interfaces"}};
  for (const Module& each : Modules()) {
    const std::string row = "\n| " + titles.at(each.layer) + " | `" + each.name + "/` |";
    EXPECT_NE(page.find(row), std::string::npos) << "exporter/README.md:1: add the row" << row;
  }
}

TEST(Tidy, EverySourceIsBuilt) {
  const std::set<std::string> paths = AllPaths();
  std::set<std::string> built;
  for (const std::string& path : paths) {
    if (fs::path(path).filename() != "CMakeLists.txt") continue;
    for (const std::string& source : ListedSources(ReadFile(path))) {
      built.insert((fs::path(path).parent_path() / source).lexically_normal().string());
    }
  }
  for (const std::string& path : paths) {
    const bool source = path.ends_with(".cc") || path.ends_with(".proto");
    const bool ours = path.starts_with("exporter/") || path.starts_with("tests/");
    if (!source || !ours) continue;
    EXPECT_TRUE(built.contains(path)) << path << ":1: no CMakeLists.txt lists it";
  }
}

TEST(Tidy, TheChangelogNamesTheKindOfEveryEntry) {
  Report(CheckChangelog("CHANGELOG.md", ReadFile("CHANGELOG.md")));
}

TEST(Tidy, NoFileIsHuge) {
  constexpr std::uintmax_t kBytesMax = 512UL * 1024;
  for (const std::string& path : AllPaths()) {
    EXPECT_LE(fs::file_size(Root() / path), kBytesMax) << path << ":1: too many bytes";
  }
}

TEST(Tidy, NoFileNamesTheMachineItWasWrittenOn) {
  // In two parts, so that this file passes too.
  for (const std::string& path : AllPaths()) {
    std::string text = ReadFile(path);
    // `recover` has a directory of this name, which its recorded receipts name.
    RE2::GlobalReplace(&text, "(etcd-warden-recover/[0-9a-f]+)/work", "\\1");
    Report(CheckWord(path, text,
                     "/work"
                     "/"));
    Report(CheckWord(path, text,
                     ".lib"
                     "rary"));
  }
}

}  // namespace
}  // namespace warden::tidy
