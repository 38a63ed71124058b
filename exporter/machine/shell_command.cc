#include "exporter/machine/shell_command.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "exporter/base/text.h"
#include "exporter/machine/settings_files.h"
#include "exporter/machine/unit_syntax.h"

namespace warden::machine {
namespace {

constexpr std::array<std::string_view, 8> kHarmlessCommands = {"mkdir", "chown",  "chmod", "sleep",
                                                               "echo",  "ulimit", "umask", "set"};

// Splits a script into words, one command at a time.
class ShellReader {
 public:
  // `shell` outlives the reader. Each command sees the variables that it has at that time.
  ShellReader(std::string_view script, const Launch& shell) : rest_(Trim(script)), shell_(shell) {}

  bool is_at_end() const { return Trim(rest_).empty(); }

  Result<std::vector<std::string>> TakeCommand() {
    while (!rest_.empty() && !Skip(";") && !Skip("\n") && !Skip("&&")) {
      WARDEN_RETURN_IF_ERROR(TakePart());
    }
    EndWord();
    return std::exchange(words_, {});
  }

 private:
  bool Skip(std::string_view text) {
    if (!rest_.starts_with(text)) return false;
    rest_.remove_prefix(text.size());
    return true;
  }
  std::string_view Take(std::size_t count) {
    const std::string_view taken = rest_.substr(0, count);
    rest_.remove_prefix(taken.size());
    return taken;
  }
  void Append(std::string_view text) { word_ = word_.value_or("") + std::string(text); }
  void EndWord() {
    if (word_ && !std::exchange(is_file_next_, false)) words_.push_back(*word_);
    word_.reset();
  }

  Status TakePart() {
    if (Skip("\\\n")) return {};
    const char c = Take(1).front();
    if (c == '"') return TakeDoubleQuoted();
    if (c == '$') return TakeVariable(false);
    if (c == ' ' || c == '\t') {
      EndWord();
    } else if (c == '\\') {
      Append(Take(1));
    } else if (c == '\'') {
      Append(Take(rest_.find('\'')));
      if (!Skip("'")) return NotUnderstood("unterminated quote");
    } else if (c == '>') {
      if (word_ == "1" || word_ == "2") word_.reset();
      EndWord();
      Take(rest_.starts_with('>') || rest_.starts_with('&') ? 1 : 0);
      is_file_next_ = true;
    } else if (std::string_view("|&()<`*?~{#").find(c) != std::string_view::npos) {
      return NotUnderstood(std::string("a shell command contains the unsupported character ") + c);
    } else {
      Append({&c, 1});
    }
    return {};
  }

  Status TakeDoubleQuoted() {
    Append("");
    while (!Skip("\"")) {
      if (rest_.empty()) return NotUnderstood("unterminated quote");
      if (rest_.starts_with('`')) return NotUnderstood("a shell command runs another command");
      if (Skip("$")) {
        WARDEN_RETURN_IF_ERROR(TakeVariable(true));
        continue;
      }
      if (rest_.starts_with('\\') && rest_.find_first_of("\"\\$`", 1) == 1) Take(1);
      Append(Take(1));
    }
    return {};
  }

  Status TakeVariable(bool is_quoted) {
    // Red Hat's packages set GOMAXPROCS=$(nproc), which does not affect the settings.
    if (word_ == "GOMAXPROCS=" && Skip("(nproc)")) return {};
    if (rest_.starts_with('(')) return NotUnderstood("a shell command runs another command");
    const bool is_braced = Skip("{");
    const auto* const end = std::ranges::find_if_not(rest_, [](char c) {
      return HasOnly({&c, 1}, "_");
    });
    const std::string_view name = Take(static_cast<std::size_t>(end - rest_.begin()));
    if (!IsVariableName(name) || (is_braced && !Skip("}"))) {
      return NotUnderstood("a shell command computes a value");
    }
    WARDEN_ASSIGN_OR_RETURN(const std::string value, shell_.Variable(name));
    const std::string begun = word_.value_or("");
    const std::size_t equals = begun.find('=');
    const bool is_assigned = equals != std::string::npos && IsVariableName(begun.substr(0, equals));
    for (const char c : value) {
      if (is_quoted || is_assigned || (c != ' ' && c != '\t' && c != '\n')) {
        Append({&c, 1});
      } else {
        EndWord();
      }
    }
    return {};
  }

  std::string_view rest_;
  const Launch& shell_;
  std::vector<std::string> words_;
  std::optional<std::string> word_;
  bool is_file_next_ = false;  // the next word is the target of a redirection
};

// Applies the effect of a command that precedes the last one to the shell's state.
Status ApplyCommand(const std::vector<std::string>& words, Launch& shell) {
  if (words.empty() || std::ranges::count(kHarmlessCommands, words.front()) > 0) return {};
  if (words.size() == 2 && words.front() == "cd") {
    shell.directory /= words.back();
    return {};
  }
  const auto assign = [&](const std::string& word) { return Assign(word, shell.environment); };
  if (words.front() == "export" && std::all_of(words.begin() + 1, words.end(), assign)) return {};
  const bool reads_file = words.front() == "." || words.front() == "source";
  // An assignment can contain a secret, so the message includes only the variable's name.
  return NotUnderstood(reads_file ? "a shell reads the settings from " + words.back()
                                  : "a shell first runs " +
                                        words.front().substr(0, words.front().find('=')));
}

}  // namespace

Result<Launch> ReadShellCommand(std::string_view script, Launch shell) {
  ShellReader reader(script, shell);
  while (true) {
    WARDEN_ASSIGN_OR_RETURN(const std::vector<std::string> words, reader.TakeCommand());
    if (!reader.is_at_end()) {
      WARDEN_RETURN_IF_ERROR(ApplyCommand(words, shell));
      continue;
    }
    auto program = words.begin();
    while (program != words.end() && Assign(*program, shell.environment)) ++program;
    if (program != words.end() && *program == "exec") ++program;
    shell.command.assign(program, words.end());
    return shell;
  }
}

}  // namespace warden::machine
