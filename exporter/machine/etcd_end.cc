#include "exporter/machine/etcd_end.h"

#include <algorithm>
#include <array>

#include "exporter/base/text.h"

namespace warden::machine {
namespace {

// etcd 3.4 writes plain lines by default, and later versions write JSON.
constexpr std::array<std::string_view, 5> kFatalMarks = {
    "panic: ", R"("level":"fatal")", R"("level":"panic")", " C | ", "fatal error: "};

bool Mentions(std::string_view line, std::string_view words) {
  return line.find(words) != std::string_view::npos;
}

// The value of a field in a line of JSON, which can be cut off.
std::string ReadLogField(std::string_view line, const std::string& name) {
  const std::string key = "\"" + name + "\":\"";
  const std::size_t begin = line.find(key);
  if (begin == std::string_view::npos) return "";
  line.remove_prefix(begin + key.size());
  return std::string(line.substr(0, std::min(line.find("\","), line.find("\"}"))));
}

std::string MessageOfLine(std::string_view line) {
  const std::string message = ReadLogField(line, "msg");
  const std::string error = ReadLogField(line, "error");
  if (message.empty()) return std::string(Trim(line));
  return error.empty() ? message : message + ": " + error;
}

}  // namespace

std::string_view EndCauseName(EndCause cause) {
  return cause == EndCause::kSetBack ? "set-back" : "other";
}

void EtcdEnd::ListFields(RecordFields& fields) {
  fields("cause", Named{cause, EndCauseName, EndCause::kSetBack});
  fields("message", message);
}

std::optional<EtcdEnd> FindEtcdEnd(const std::vector<std::string>& log) {
  std::optional<EtcdEnd> end;
  for (const std::string& line : log) {
    const bool has_begun = Trim(line).starts_with("Starting ");  // a line of systemd
    if (has_begun || Mentions(line, "ready to serve client requests")) end.reset();
    const auto is_in_line = [&](std::string_view mark) { return Mentions(line, mark); };
    if (std::ranges::none_of(kFatalMarks, is_in_line)) continue;
    const bool is_set_back = Mentions(line, "tocommit(") && Mentions(line, "is out of range");
    end = {is_set_back ? EndCause::kSetBack : EndCause::kOther, MessageOfLine(line)};
  }
  return end;
}

}  // namespace warden::machine
