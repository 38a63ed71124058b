#include "exporter/workload/client.h"

#include <algorithm>
#include <span>

#include "exporter/base/shell_word.h"
#include "exporter/base/text.h"

namespace warden::workload {
namespace {

constexpr std::size_t kClientOutputMax = std::size_t{64} << 20;
constexpr std::size_t kObjectDepthMax = 64;

const ParsedJson& Null() {
  static const ParsedJson null;
  return null;
}

}  // namespace

Words Client::Argv(const Words& words) const {
  Words line = prefix_;
  line.insert(line.end(), words.begin(), words.end());
  return line;
}

std::string Client::ShellLine(const Words& words) const {
  Words quoted = Argv(words);
  for (std::string& word : quoted) word = ShellWord(word);
  return Join(quoted, " ");
}

Result<std::string> Client::Run(const Words& words, const Call& call) const {
  std::string output;
  std::string_view input = call.input;
  Command command;
  command.argv = Argv(words);
  command.merges_errors = call.includes_stderr;
  command.source = [&]() -> Result<std::span<const std::byte>> {
    return std::as_bytes(std::span(std::exchange(input, {})));
  };
  command.sink = [&](std::span<const std::byte> bytes) {
    output += AsText(bytes);
    if (output.size() <= kClientOutputMax) return Status();
    return Status(Code::kResourceExhausted,
                  prefix_.front() + ": the output exceeds the size limit");
  };
  WARDEN_ASSIGN_OR_RETURN(
      const Ended ended,
      RunProgram(command, {.at = SystemClock().Steady() + call.limit, .stop = {}}));
  if (ended.succeeded()) return output;
  const std::string_view error_output = Trim(call.includes_stderr ? output : ended.errors);
  if (error_output.empty()) return ended.ToStatus();
  auto lines = Split(error_output, '\n');
  // `kubectl exec` appends this line to the command's own error.
  if (lines.size() > 1 && lines.back().starts_with("command terminated with exit code"))
    lines.pop_back();
  return Status(Code::kUnavailable,
                prefix_.front() + " " + words.front() + ": " + ToSingleLine(lines.back(), 1024));
}

Result<ParsedJson> Client::Get(const Words& words) const {
  WARDEN_ASSIGN_OR_RETURN(const std::string output, Run(words));
  if (Trim(output).empty()) return ParsedJson();
  return ParseJson(output, kObjectDepthMax).WithContext(prefix_.front() + " " + words.front());
}

const ParsedJson& At(const ParsedJson& json, std::string_view path) {
  const ParsedJson* found = &json;
  for (const std::string_view key : Split(path, '/')) {
    found = found->is_object() ? FindField(*found, key) : nullptr;
    if (found == nullptr) return Null();
  }
  return *found;
}

std::string TextAt(const ParsedJson& json, std::string_view path) {
  const ParsedJson& value = At(json, path);
  return value.is_string() ? value.get<std::string>() : "";
}

const ParsedJson& FindNamed(const ParsedJson& list, std::string_view name) {
  for (const ParsedJson& each : list) {
    if (TextAt(each, "name") == name) return each;
  }
  return Null();
}

Status Await(Seconds limit, const std::stop_token& stop,
             const std::function<Result<std::string>()>& missing) {
  const SystemClock clock;
  const SteadyTime end = clock.Steady() + limit;
  while (true) {
    WARDEN_ASSIGN_OR_RETURN(const std::string what, missing());
    if (what.empty()) return {};
    if (stop.stop_requested()) return {Code::kCancelled, "interrupted"};
    if (clock.Steady() >= end)
      return {Code::kDeadlineExceeded, "after " + FormatDuration(limit) + ", " + what};
    Pause(Seconds(1), stop);
  }
}

}  // namespace warden::workload
