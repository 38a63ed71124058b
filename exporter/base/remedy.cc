#include "exporter/base/remedy.h"

#include <fmt/core.h>

#include <utility>

#include "exporter/base/deployment.h"
#include "exporter/base/record.h"
#include "exporter/base/shell_word.h"
#include "exporter/base/text.h"

namespace warden {

void Invocation::ListFields(RecordFields& fields) {
  fields("command", command);
  fields("arguments", arguments);
  fields("needs_root", needs_root);
  fields("runs_elsewhere", runs_elsewhere);
}

std::string FormatInvocation(const Invocation& invocation) {
  std::vector<std::string> words;
  if (invocation.needs_root) words.emplace_back("sudo");
  words.push_back(ShellWord(CommandName()));
  words.push_back(invocation.command);
  for (const std::string& argument : invocation.arguments) words.push_back(ShellWord(argument));
  return Join(words, " ");
}

Remedy::Remedy() = default;
Remedy::Remedy(const Remedy&) = default;
Remedy::Remedy(Remedy&&) noexcept = default;
Remedy& Remedy::operator=(const Remedy&) = default;
Remedy& Remedy::operator=(Remedy&&) noexcept = default;
Remedy::~Remedy() = default;

Remedy::Remedy(std::string text) {
  if (!text.empty()) parts_.push_back({std::move(text)});
}

Remedy::Remedy(const char* text) : Remedy(std::string(text)) {}

Remedy::Remedy(std::string before, Invocation invocation, std::string after) {
  parts_.push_back({std::move(before), std::move(invocation)});
  if (!after.empty()) parts_.push_back({std::move(after)});
}

Remedy Remedy::Then(const Remedy& next) const {
  Remedy joined = *this;
  for (const Part& part : next.parts_) {
    // Adjacent texts are merged, so that equality does not depend on how a remedy was put together.
    if (joined.empty() || joined.parts_.back().invocation) joined.parts_.push_back({""});
    joined.parts_.back().text += part.text;
    joined.parts_.back().invocation = part.invocation;
  }
  return joined;
}

std::string Remedy::Format(const CommandPrinter& printer) const {
  std::string text;
  for (const Part& part : parts_) {
    text += part.text;
    if (part.invocation) text += fmt::format("`{}`", printer(*part.invocation));
  }
  return text;
}

std::string Remedy::Format() const {
  return Format(FormatInvocation);
}

void Remedy::ListFields(RecordFields& fields) {
  fields("parts", parts_);
}

void Remedy::Part::ListFields(RecordFields& fields) {
  fields("text", text);
  fields("invocation", invocation, Presence::kOptional);
}

}  // namespace warden
