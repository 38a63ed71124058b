#include "exporter/kubernetes/yaml.h"

#include <algorithm>
#include <cctype>

#include "exporter/base/text.h"
#include "exporter/base/visible.h"
#include "exporter/config/yaml.h"

namespace warden::kubernetes {
namespace {

// Strings that begin with a letter or a slash cannot be numbers or times.
bool NeedsNoQuotes(std::string_view text) {
  const std::string lower = ToLower(text);
  const bool begins_well =
      !text.empty() && (std::isalpha(static_cast<unsigned char>(text[0])) != 0 || text[0] == '/');
  return begins_well && HasOnly(text, "-_./:=@+ ") && !text.ends_with(' ') &&
         !text.ends_with(':') && text.find(": ") == std::string_view::npos && lower != "null" &&
         !config::ParseOldBoolean(lower);
}

// YAML accepts JSON's escapes, but Unicode line breaks and control characters must be escaped too.
std::string FormatYamlScalar(const ParsedJson& value) {
  if (!value.is_string()) return DumpJson(value);
  const auto& text = value.get_ref<const std::string&>();
  return NeedsNoQuotes(text) ? text : Visible(DumpJson(value));
}

bool FitsBlock(const ParsedJson& value) {
  if (!value.is_string()) return false;
  const auto& text = value.get_ref<const std::string&>();
  return text.find('\n') != std::string::npos && text.find_first_of(" \t\n") != 0 &&
         !text.ends_with("\n\n") && VisibleLines(ToValidUtf8(text)) == text;
}

void AppendBlock(std::string_view text, const std::string& indent, std::string& yaml) {
  yaml += text.ends_with('\n') ? "|\n" : "|-\n";
  if (text.ends_with('\n')) text.remove_suffix(1);
  for (const std::string_view line : Split(text, '\n')) {
    yaml.append(line.empty() ? "" : indent).append(line).append("\n");
  }
}

// The first line continues the text; further lines begin with `indent`.
void AppendYaml(const ParsedJson& value, const std::string& indent, std::string& yaml) {
  if (FitsBlock(value)) return AppendBlock(value.get_ref<const std::string&>(), indent, yaml);
  if (!value.is_structured() || value.empty()) {
    yaml += FormatYamlScalar(value) + "\n";
    return;
  }
  bool is_first = true;
  for (const auto& each : value.items()) {
    if (!std::exchange(is_first, false)) yaml += indent;
    const ParsedJson& child = each.value();
    const bool is_nested = value.is_object() && child.is_structured() && !child.empty();
    const std::string inner = is_nested && child.is_array() ? indent : indent + "  ";
    yaml += value.is_array() ? "-" : FormatYamlScalar(each.key()) + ":";
    yaml += is_nested ? "\n" + inner : " ";
    AppendYaml(child, inner, yaml);
  }
}

}  // namespace

std::string FormatYaml(const ParsedJson& document) {
  std::string yaml;
  AppendYaml(document, document.is_structured() ? "" : "  ", yaml);
  return yaml;
}

}  // namespace warden::kubernetes
