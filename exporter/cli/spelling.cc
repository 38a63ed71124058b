#include "exporter/cli/spelling.h"

#include <algorithm>
#include <array>
#include <span>
#include <string_view>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/config/typed_time.h"

namespace warden::cli {
namespace {

// Old spellings, and habits from restic, gh and kubectl. The help shows none of them. An alias
// applies if the command has the flag, and no flag with the alias's name.
struct FlagAlias {
  std::string_view alias;
  const char* name;
  // Limits an alias that could be misunderstood elsewhere: `recover --file` sounds like an input.
  std::string_view only_in = {};
};
constexpr auto kFlagAliases = std::to_array<FlagAlias>({
    {"--plan", "--dry-run"},
    {"--from", "--destination"},
    {"--identity-file", "--identity"},
    {"--hold", "--pin"},
    {"--for", "--pin"},
    {"--hold", "--for", "pin"},
    {"--command-timeout", "--timeout"},
    {"--wait", "--timeout"},
    {"--file", "--output", "export"},
    {"--receipt", "--output", "restore"},
    {"--report", "--output", "recover"},
    {"--until", "--stop-after"},
    {"--host", "--from-host"},
    {"-c", "--config.file"},
    {"--config", "--config.file"},
    {"--format", "--write-out"},
    {"-v", "--verbose"},
    {"-y", "--yes"},
});

// Only exact synonyms. For other guesses, suggestions.cc names the command without running it.
std::string_view ResolveVerb(std::string_view word) {
  if (word == "ls") return "list";
  return word == "create" ? "take" : word;
}

constexpr std::size_t kTimeWordsMax = 7;  // "Thu Dec 24 10:15:00 AM UTC 2026" without quotes

bool IsTimeFlag(const CLI::App& app, const std::string& name) {
  const CLI::Option* option = app.get_option_no_throw(name);
  return option != nullptr && option->get_type_name().starts_with("TIME");
}

std::vector<const CLI::App*> CommandsBelow(const CLI::App& app) {
  return app.get_subcommands([](const CLI::App* /*each*/) { return true; });
}

std::string CurrentName(const CLI::App& app, const std::string& name) {
  if (app.get_option_no_throw(name) != nullptr) return name;
  for (const FlagAlias& each : kFlagAliases) {
    const bool applies = each.only_in.empty() || each.only_in == app.get_name();
    if (each.alias == name && applies && app.get_option_no_throw(each.name) != nullptr)
      return each.name;
  }
  return name;
}

// Rewrites `--json`, and kubectl's `-o json` or `--output json`, if one of them starts at `at`.
void RespellFormat(const CLI::App& app, std::vector<std::string>& words, std::size_t at) {
  if (app.get_option_no_throw("--write-out") == nullptr) return;
  std::string& word = words[at];
  if (word == "--json") word = "--write-out=json";
  const bool is_long = word == "--output" || word.starts_with("--output=");
  if (!is_long && !word.starts_with("-o")) return;
  // In `restore plan` and `files extract`, the value has always been a path.
  const CLI::Option* file = app.get_option_no_throw("--output");
  if (file != nullptr && (file->get_required() || !file->get_snames().empty())) return;

  std::string attached = word.substr(std::string_view(is_long ? "--output" : "-o").size());
  if (!attached.empty() && !attached.starts_with('=')) attached.insert(0, "=");
  const std::string next = at + 1 < words.size() ? words[at + 1] : "";
  const std::string value = attached.empty() ? next : attached.substr(1);
  if (std::ranges::count(Split("json yaml table text wide", ' '), value) > 0) {
    word = "--write-out" + attached;
  } else if (file != nullptr && word == "-o") {
    word = "--output";
  }
}

// Whether the command, or a command below it, has a flag of that name with a value.
bool TakesValue(const CLI::App& app, const std::string& name) {
  const CLI::Option* option = app.get_option_no_throw(CurrentName(app, name));
  if (option != nullptr && option->get_items_expected_max() > 0) return true;
  return std::ranges::any_of(CommandsBelow(app),
                             [&](const CLI::App* each) { return TakesValue(*each, name); });
}

// With etcdctl, people also write flags before the command. Moves the words of the command to
// `command`, and returns this command.
const CLI::App& TakeCommand(const CLI::App& root, std::vector<std::string>& words,
                            std::vector<std::string>& command) {
  const CLI::App* app = &root;
  for (auto word = words.begin(); word != words.end();) {
    if (*word == "--" || root.get_option_no_throw(*word) != nullptr) break;
    if (word->starts_with('-')) {
      const bool has_next = word + 1 != words.end();
      // The --cluster of etcdctl has no value.
      const bool is_switch =
          has_next && *word == "--cluster" && (word[1] == "endpoint" || word[1] == "defrag");
      word += has_next && !is_switch && TakesValue(*app, *word) ? 2 : 1;
      continue;
    }
    const std::vector<const CLI::App*> below = CommandsBelow(*app);
    const auto found = std::ranges::find(below, ResolveVerb(*word), &CLI::App::get_name);
    // `members` and `backups` are groups only if a verb follows.
    const bool has_verb = app == &root && word + 1 != words.end() && !word[1].starts_with('-');
    const CLI::App* group = has_verb ? FindCommandGroup(root, *word) : nullptr;
    if (group == nullptr && found == below.end()) break;
    app = group != nullptr ? group : *found;
    command.push_back(app->get_name());
    word = words.erase(word);
  }
  return *app;
}

// If the zone is unknown, only a time that does not depend on it is accepted.
Result<WallTime> ParseInZone(const std::string& text, WallTime now,
                             const Result<config::TimeZone>& zone) {
  if (zone.ok()) return config::ParseTypedTime(text, now, *zone);
  Result<WallTime> time = config::ParseTypedTime(text, now, config::TimeZone());
  const auto other = config::ParseTypedTime(text, now, config::TimeZone::WithOffset(Seconds(3600)));
  if (time.status().code() == Code::kInvalidArgument) return time;
  if (time.ok() && other.ok() && *time == *other) return time;
  return zone.error().WithCode(Code::kFailedPrecondition);
}

// `typed` begins with the value of the flag. Returns the number of words that the time has.
Result<std::size_t> AddTime(const std::string& name, std::span<const std::string> typed,
                            WallTime now, const Result<config::TimeZone>& zone, CommandLine& line) {
  if (ParseTime(typed.front()).ok()) {
    line.words.push_back(typed.front());
    return std::size_t{1};
  }
  for (std::size_t count = std::min(typed.size(), kTimeWordsMax);; --count) {
    const std::span<const std::string> used = typed.first(count);
    const std::string text = Join({used.begin(), used.end()}, " ");
    // As with kubectl and journalctl, "--since 2h" means two hours ago.
    const bool is_age = name != "--at-time" && text != "0" && ParseDuration(text).ok();
    const Result<WallTime> time = ParseInZone(text + (is_age ? " ago" : ""), now, zone);
    if (time.status().code() == Code::kInvalidArgument && count > 1) continue;
    const std::string flag = name + " \"" + ToSingleLine(text, 64) + "\"";
    if (!time.ok()) return time.error().WithContext(flag).WithCode(Code::kInvalidArgument);
    line.words.push_back(FormatTime(*time));
    line.notes.push_back(flag + " is " +
                         config::FormatInZone(*time, zone.ok() ? *zone : config::TimeZone()) +
                         " (" + FormatTime(*time) + ")");
    return count;
  }
}

}  // namespace

const CLI::App* FindCommandGroup(const CLI::App& root, const std::string& word) {
  for (const CLI::App* each : CommandsBelow(root)) {
    const std::string& name = each->get_name();
    const bool matches = word == name || word == name + "s" || word + "s" == name;
    if (matches && !CommandsBelow(*each).empty()) return each;
  }
  return nullptr;
}

Result<CommandLine> Normalize(const CLI::App& root, std::vector<std::string> words, WallTime now,
                              const Result<config::TimeZone>& zone) {
  CommandLine line;
  const CLI::App& app = TakeCommand(root, words, line.words);
  bool has_flags = CommandsBelow(app).empty();
  for (std::size_t i = 0; i < words.size(); ++i) {
    has_flags = has_flags && words[i] != "--";
    if (has_flags) RespellFormat(app, words, i);
    if (has_flags && words[i].size() == 2) words[i] = CurrentName(app, words[i]);
    if (!has_flags || !words[i].starts_with("--")) {
      line.words.push_back(words[i]);
      continue;
    }
    const std::size_t equals = std::min(words[i].find('='), words[i].size());
    const std::string name = CurrentName(app, words[i].substr(0, equals));
    std::string attached = words[i].substr(equals);
    // In the commands of etcdctl, the name after --cluster is optional.
    const bool has_name = words[i] == "--cluster" && !TakesValue(app, name) &&
                          i + 1 < words.size() && !words[i + 1].starts_with('-');
    if (has_name && app.get_option_no_throw(name) != nullptr) attached = "=" + words[++i];
    // Without this, CLI11 would take the word after "--prefix=" as the value.
    const bool is_split = TakesValue(app, name) && (attached == "=" || IsTimeFlag(app, name));
    line.words.push_back(is_split ? name : name + attached);
    if (!is_split && (!attached.empty() || !TakesValue(app, name))) continue;
    if (attached.empty() && ++i == words.size()) break;
    if (!attached.empty()) words[i] = attached.substr(1);
    if (!IsTimeFlag(app, name)) {
      line.words.push_back(words[i]);
      continue;
    }
    WARDEN_ASSIGN_OR_RETURN(const std::size_t count,
                            AddTime(name, std::span(words).subspan(i), now, zone, line));
    i += count - 1;
  }
  return line;
}

}  // namespace warden::cli
