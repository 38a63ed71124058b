#include "exporter/machine/join_settings.h"

#include <re2/re2.h>

#include <algorithm>
#include <utility>

#include "exporter/base/text.h"

namespace warden::machine {
namespace {

// One setting in a text: "--initial-cluster=a=http://a:2380" or one of the other forms.
struct Found {
  std::size_t line = 0;  // where its line begins
  std::size_t name = 0;
  std::size_t separator = 0;
  std::size_t value = 0;
  std::size_t end = 0;  // behind the value, before a closing quote
};

// Finds the setting "initial-cluster" or "initial-cluster-state" outside of comments.
std::optional<Found> Find(std::string_view text, std::string_view flag, std::string_view variable) {
  const RE2 pattern("(--?" + std::string(flag) + "|\\b" + std::string(variable) + "|^\\s*" +
                    std::string(flag) + R"()(=|[ \t]*:[ \t]+|[ \t]+)["']?([^\s"'\\]+))");
  std::size_t line = 0;
  for (const std::string_view each : Split(text, '\n')) {
    const bool is_comment = Trim(each).starts_with('#') || Trim(each).starts_with(';');
    re2::StringPiece name;
    re2::StringPiece separator;
    re2::StringPiece value;
    const re2::StringPiece words(each.data(), each.size());
    if (!is_comment && RE2::PartialMatch(words, pattern, &name, &separator, &value)) {
      const auto at = [&](const re2::StringPiece& part) {
        return static_cast<std::size_t>(part.data() - text.data());
      };
      const std::size_t indent =
          std::string_view(name.data(), name.size()).find_first_not_of(" \t");
      return Found{.line = line,
                   .name = at(name) + indent,
                   .separator = at(separator),
                   .value = at(value),
                   .end = at(value) + value.size()};
    }
    line += each.size() + 1;
  }
  return std::nullopt;
}

bool IsQuote(char c) {
  return c == '"' || c == '\'';
}

// Whether the setting is one of the words of a quoted value, such as ETCD_OPTS="--a --b". `before`
// is the line up to the setting.
bool IsInsideValue(std::string_view before) {
  char open = 0;
  std::size_t begin = 0;
  for (std::size_t at = 0; at < before.size(); ++at) {
    if (open != 0 ? before[at] != open : !IsQuote(before[at])) continue;
    open = open != 0 ? '\0' : before[at];
    begin = at;
  }
  if (open == 0) return false;
  return begin + 1 < before.size() || (begin > 0 && before[begin - 1] == '=');
}

// The state as a setting of its own, in the form in which the text has the cluster. Returns the
// place and the words to insert there.
std::pair<std::size_t, std::string> NewState(std::string_view text, const Found& cluster,
                                             std::string_view value) {
  const std::string_view name = text.substr(cluster.name, cluster.separator - cluster.name);
  const std::string_view before = text.substr(cluster.line, cluster.name - cluster.line);
  const std::string_view separator =
      text.substr(cluster.separator, cluster.value - cluster.separator);
  const bool is_variable = name.starts_with("ETCD_");
  const std::string state = std::string(name) + (is_variable ? "_STATE" : "-state") +
                            std::string(separator.substr(0, separator.find_first_of("\"'"))) +
                            std::string(value);
  if (!is_variable && IsInsideValue(before)) return {cluster.end, " " + state};
  std::size_t end = cluster.end;
  if (end < text.size() && IsQuote(text[end])) ++end;
  const std::size_t line_end = std::min(text.find('\n', end), text.size());
  const std::string quote(!before.empty() && IsQuote(before.back())
                              ? before.substr(before.size() - 1)
                              : std::string_view());
  const std::string_view rest = Trim(text.substr(end));
  if (!quote.empty() && (rest.starts_with(',') || rest.starts_with(']'))) {
    return {end, ", " + quote + state + quote};
  }
  const std::string_view bare = Trim(before.substr(0, before.size() - quote.size()));
  if (is_variable && bare.starts_with("Environment=")) {
    return {line_end, "\nEnvironment=" + state};
  }
  // A flag has its own line only as an item of a list.
  const bool is_own_line = name.starts_with('-') ? bare == "-" : bare.empty() || bare == "export";
  if (is_own_line && Trim(text.substr(end, line_end - end)).empty()) {
    return {line_end, "\n" + std::string(before) + state + quote};
  }
  return {end, " " + quote + state + quote};
}

}  // namespace

std::optional<std::string> SetInitialCluster(std::string_view text,
                                             std::string_view initial_cluster,
                                             std::string_view state_value) {
  const auto cluster = Find(text, "initial-cluster", "ETCD_INITIAL_CLUSTER");
  if (!cluster) return std::nullopt;
  std::string changed(text);
  const auto state = Find(text, "initial-cluster-state", "ETCD_INITIAL_CLUSTER_STATE");
  const auto set_cluster = [&] {
    if (initial_cluster.empty()) return;
    changed.replace(cluster->value, cluster->end - cluster->value, initial_cluster);
  };
  // The later place first, so that the earlier one stays where it is.
  if (!state) {
    const auto [place, words] = NewState(text, *cluster, state_value);
    changed.insert(place, words);
    set_cluster();
    return changed;
  }
  // "--initial-cluster-state=--initial-cluster=a" has one value in the other.
  if (std::max(state->value, cluster->value) < std::min(state->end, cluster->end)) {
    return std::nullopt;
  }
  if (state->value < cluster->value) set_cluster();
  changed.replace(state->value, state->end - state->value, state_value);
  if (state->value > cluster->value) set_cluster();
  return changed;
}

}  // namespace warden::machine
