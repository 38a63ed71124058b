#include "exporter/cli/complete.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/cli/help_text.h"

namespace warden::cli {
namespace {

constexpr std::size_t kDescriptionBytes = 100;

// A group of no name hides.
bool IsShown(const CLI::App& app) {
  return !app.get_group().empty();
}

bool TakesValue(const CLI::Option& option) {
  return option.get_items_expected_max() > 0;
}

std::vector<std::string> SpellingsOf(const CLI::Option& option) {
  std::vector<std::string> all;
  for (const std::string& name : option.get_lnames()) all.push_back("--" + name);
  for (const std::string& name : option.get_snames()) all.push_back("-" + name);
  return all;
}

const CLI::Option* FindOption(const CLI::App& app, std::string_view spelling) {
  for (const CLI::Option* option : app.get_options()) {
    if (std::ranges::count(SpellingsOf(*option), spelling) > 0) return option;
  }
  return nullptr;
}

const CLI::App* FindCommand(const CLI::App& app, std::string_view name) {
  for (const CLI::App* each : app.get_subcommands([](const CLI::App*) { return true; })) {
    if (each->get_name() == name) return each;
  }
  return nullptr;
}

// "FILE|DIR" is FILE and DIR; what a validator has added, as in "TEXT:{auto,other}", counts too.
std::vector<std::string> WordsOf(const std::string& type) {
  std::vector<std::string> words(1);
  for (const char c : type) {
    if (std::string_view("|:{,}").find(c) == std::string_view::npos) {
      words.back() += c;
    } else {
      words.emplace_back();
    }
  }
  return words;
}

bool IsLower(std::string_view word) {
  return !word.empty() &&
         std::ranges::all_of(word, [](char c) { return (c >= 'a' && c <= 'z') || c == '-'; });
}

std::string Shortened(const std::string& text) {
  return ToSingleLine(text.substr(0, text.find('\n')), kDescriptionBytes);
}

std::optional<ValueKind> FindValueKind(const CLI::Option& option) {
  const std::string name = option.nonpositional() ? option.get_name() : PositionalName(option);
  const std::string type = option.get_type_name();
  const auto is_one_of = [&](std::string_view names) {
    return std::ranges::count(Split(names, ' '), name) > 0;
  };
  if (is_one_of("id backup") || type.ends_with("BACKUP-ID")) return ValueKind::kBackup;
  if (type == "NAME|ID" || is_one_of("--member --from-member --gone")) return ValueKind::kMember;
  if (type == "TOPIC") return ValueKind::kTopic;
  if (!type.starts_with("NAME")) return std::nullopt;
  if (is_one_of("--destination --from-destination")) return ValueKind::kDestination;
  return name == "--cluster" ? std::optional(ValueKind::kCluster) : std::nullopt;
}

class Offers {
 public:
  // Of what follows `kept`, which stays.
  Offers(std::string kept, std::string typed) : kept_(std::move(kept)), typed_(std::move(typed)) {}

  void Add(const std::string& word, const std::string& description) {
    if (word.starts_with(typed_)) {
      result_.offers.push_back({kept_ + word, Shortened(description)});
    }
  }

  void AddValues(const CLI::Option& option, const ValueSource& source,
                 const std::map<std::string, std::string>& flags) {
    if (const std::optional<ValueKind> kind = FindValueKind(option); kind && source) {
      // `backup delete`, for example, wants an explicit ID.
      if (option.get_description().find("\"latest\"") != std::string::npos) Add("latest", "");
      for (const Offer& each : source({*kind, typed_, flags})) Add(each.word, each.description);
    }
    for (const std::string& word : WordsOf(option.get_type_name())) {
      if (IsLower(word)) Add(word, "");
      if (word == "DIR" && result_.paths == Paths::kNone) result_.paths = Paths::kDirectories;
      if (word == "FILE" || word == "PATH" || word == "SNAPSHOT") result_.paths = Paths::kFiles;
    }
  }

  void AddCommands(const CLI::App& app) {
    for (const CLI::App* each : app.get_subcommands([](const CLI::App*) { return true; })) {
      if (IsShown(*each)) Add(each->get_name(), each->get_description());
    }
  }

  void AddOptions(const CLI::App& app) {
    for (const CLI::Option* option : app.get_options()) {
      if (option->get_group().empty()) continue;
      for (const std::string& name : ListShownNames(*option)) Add(name, option->get_description());
    }
  }

  Completion Take() && { return std::move(result_); }

 private:
  std::string kept_;
  std::string typed_;
  Completion result_;
};

// Where the words lead.
struct CompletionCursor {
  const CLI::App* app;
  const CLI::Option* awaited = nullptr;  // its value comes next
  std::size_t positionals = 0;
  bool only_positionals = false;
  bool unknown = false;
  std::map<std::string, std::string> flags = {};

  void Pass(const std::string& word) {
    if (awaited != nullptr) {
      flags[std::exchange(awaited, nullptr)->get_name()] = word;
    } else if (!only_positionals && word == "--") {
      only_positionals = true;
    } else if (!only_positionals && word.size() > 1 && word.starts_with('-')) {
      const std::size_t sign = word.find('=');
      const CLI::Option* option = FindOption(*app, word.substr(0, sign));
      if (option == nullptr || !TakesValue(*option)) return;
      if (sign == std::string::npos) {
        awaited = option;
      } else {
        flags[option->get_name()] = word.substr(sign + 1);
      }
    } else if (const CLI::App* command = FindCommand(*app, word)) {
      app = command;
    } else {
      ++positionals;
      unknown = unknown || PositionalsOf(*app).empty();
    }
  }

  static std::vector<const CLI::Option*> PositionalsOf(const CLI::App& app) {
    return app.get_options([](const CLI::Option* each) { return each->get_positional(); });
  }

  // Nullptr if there are enough.
  const CLI::Option* NextPositional() const {
    const std::vector<const CLI::Option*> all = PositionalsOf(*app);
    if (positionals < all.size()) return all[positionals];
    const bool repeated = !all.empty() && all.back()->get_items_expected_max() > 1;
    return repeated ? all.back() : nullptr;
  }
};

}  // namespace

Completion Complete(const CLI::App& root, std::span<const std::string> words,
                    const ValueSource& source) {
  CompletionCursor cursor{.app = &root};
  if (words.empty()) return {};
  for (const std::string& word : words.first(words.size() - 1)) cursor.Pass(word);
  if (cursor.unknown) return {};

  const std::string& typed = words.back();
  const std::size_t sign = typed.find('=');
  if (cursor.awaited == nullptr && !cursor.only_positionals && typed.starts_with("--") &&
      sign != std::string::npos) {
    Offers offers(typed.substr(0, sign + 1), typed.substr(sign + 1));
    const CLI::Option* option = FindOption(*cursor.app, typed.substr(0, sign));
    if (option != nullptr && TakesValue(*option)) offers.AddValues(*option, source, cursor.flags);
    return std::move(offers).Take();
  }
  Offers offers("", typed);
  if (cursor.awaited != nullptr) {
    offers.AddValues(*cursor.awaited, source, cursor.flags);
  } else if (!cursor.only_positionals && typed.starts_with('-')) {
    offers.AddOptions(*cursor.app);
  } else {
    if (!cursor.only_positionals) offers.AddCommands(*cursor.app);
    if (const CLI::Option* next = cursor.NextPositional())
      offers.AddValues(*next, source, cursor.flags);
  }
  return std::move(offers).Take();
}

}  // namespace warden::cli
