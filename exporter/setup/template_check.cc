#include "exporter/setup/template_check.h"

#include <re2/re2.h>

#include <algorithm>
#include <string>
#include <vector>

#include "exporter/base/text.h"

namespace warden::setup {
namespace {

// Prometheus and vmalert define these. The chart's _template_check.tpl repeats the list.
constexpr std::string_view kTemplateVariables =
    "$ $labels $value $externalLabels $externalURL "
    "$activeAt $alertID $expr $for $groupID $interval $isPartial $type";

using TemplateTokens = std::vector<std::string>;

bool IsTemplateWord(std::string_view list, std::string_view word) {
  return std::ranges::count(Split(list, ' '), word) > 0;
}

Status InvalidTemplate(const std::string& cause, const char* remedy) {
  return {Code::kInvalidArgument, "invalid template: " + cause, remedy};
}

// Consumes an action, starting after its opening braces.
Result<TemplateTokens> ConsumeAction(re2::StringPiece& rest) {
  static const RE2 end(R"((?:\s+-|\s*)\}\})");
  static const RE2 token(R"(\s*((?s:/\*.*?\*/)|"(?:[^"\\\n]|\\.)*"|`[^`]*`|'(?:[^'\\]|\\[^']*'?)')"
                         R"(|[-+]?\d[\w.+-]*|[$.][\pL\w]*|[\pL\w]+|:=|[=|(),]))");
  TemplateTokens tokens;
  while (!RE2::Consume(&rest, end)) {
    if (RE2::Consume(&rest, token, &tokens.emplace_back())) continue;
    std::string excerpt;
    if (!RE2::PartialMatch(rest, R"((\S.{0,20}))", &excerpt))
      return InvalidTemplate("{{ is not closed", "add }}");
    return InvalidTemplate("syntax error at \"" + excerpt + "\"",
                           "close each {{ with }}, and put text in double quotes");
  }
  if (tokens.empty()) return InvalidTemplate("{{ }} is empty", "remove it");
  if (std::ranges::count(tokens, "(") != std::ranges::count(tokens, ")"))
    return InvalidTemplate("unbalanced parentheses", "close each ( with )");
  return tokens;
}

// `scopes` has the variables of each open block, separated by spaces.
Status CheckTemplateVariables(const TemplateTokens& tokens, std::vector<std::string>& scopes) {
  for (auto token = tokens.begin(); token != tokens.end(); ++token) {
    if (!token->starts_with('$')) continue;
    if (token + 1 != tokens.end() && IsTemplateWord(":= ,", token[1]))
      scopes.back().append(" ").append(*token);
    if (IsTemplateWord(Join(scopes, " "), *token)) continue;
    return InvalidTemplate("undefined variable " + *token,
                           "use $labels, $value, $externalLabels or $externalURL");
  }
  return {};
}

}  // namespace

Status CheckTemplate(std::string_view text) {
  static const RE2 start(R"(\{\{(?:-\s)?)");
  std::vector<std::string> scopes = {std::string(kTemplateVariables)};
  re2::StringPiece rest(text.data(), text.size());
  while (RE2::FindAndConsume(&rest, start)) {
    WARDEN_ASSIGN_OR_RETURN(const TemplateTokens tokens, ConsumeAction(rest));
    const std::string& keyword = tokens.front();
    if (IsTemplateWord("else end", keyword) && scopes.size() == 1)
      return InvalidTemplate("unexpected " + keyword, "remove it, or add its if, with or range");
    if (IsTemplateWord("block define if range with", keyword)) scopes.emplace_back();
    if (keyword == "end") scopes.pop_back();
    WARDEN_RETURN_IF_ERROR(CheckTemplateVariables(tokens, scopes));
  }
  if (scopes.size() > 1) return InvalidTemplate("a block is not closed", "add {{ end }}");
  return {};
}

}  // namespace warden::setup
