#include "exporter/machine/etcd_end.h"

#include <fmt/core.h>
#include <re2/re2.h>

#include <algorithm>
#include <initializer_list>
#include <set>
#include <span>

#include "exporter/base/json.h"
#include "exporter/base/text.h"

// adapter: this file parses the output of etcd, the Go runtime, systemd, K3s and k0s.
namespace warden::machine {
namespace {

using LogMarks = std::initializer_list<std::string_view>;

bool Mentions(std::string_view line, LogMarks marks) {
  return std::ranges::any_of(marks, [&](auto mark) { return line.find(mark) != line.npos; });
}

bool BeginsWith(std::string_view line, LogMarks marks) {
  return std::ranges::any_of(marks, [&](auto mark) { return line.starts_with(mark); });
}

std::optional<WallTime> TimeOfLine(std::string_view line) {
  return ParseTime(line.substr(0, line.find(' '))).IgnoreError("not every line has a timestamp");
}

bool IsGoPanic(std::string_view line) {
  return BeginsWith(line, {"panic: ", "fatal error: "});
}

struct LogrusEntry {
  std::string level;
  std::string message;
  std::string fields;  // such as " component=etcd stream=stderr"
};

std::optional<LogrusEntry> ParseLogrus(std::string_view line) {
  static const RE2 pattern(R"(time="[^"]*" level=(\w+) msg=("(?:[^"\\]|\\.)*"|\S*)(.*))");
  LogrusEntry entry;
  if (!line.starts_with("time=") ||
      !RE2::FullMatch(std::string(line), pattern, &entry.level, &entry.message, &entry.fields))
    return std::nullopt;
  // Go's quoting is JSON's, except for control characters. A message with those stays quoted.
  const Result<ParsedJson> text = ParseJson(entry.message);
  if (text.ok() && text->is_string()) entry.message = text->get<std::string>();
  return entry;
}

// A corrupt page can crash bbolt with any runtime error, so only the stack identifies it.
bool IsCrashInBbolt(std::string_view line, std::span<const std::string> stack) {
  if (!BeginsWith(line, {"panic: ", "fatal error: fault"})) return false;
  const auto frame =
      std::ranges::find_if(stack, [](const auto& each) { return Mentions(each, {"go.etcd.io/"}); });
  return frame != stack.end() && Mentions(*frame, {"go.etcd.io/bbolt"});
}

std::optional<EtcdEnd> FindLastExit(std::span<const std::string> log, bool survives_restart) {
  std::optional<EtcdEnd> end;
  bool is_exiting = false;  // `end` belongs to the run that is being read
  for (std::size_t i = 0; i < log.size(); ++i) {
    const std::string_view line = WithoutLogPrefix(log[i]);
    if (IsReadyLine(line) || IsStartLine(line)) {
      is_exiting = false;
      if (IsReadyLine(line) || !survives_restart) end.reset();
    }
    // A panic after a fatal line only repeats it with less detail, or comes from the cleanup.
    if (IsGoPanic(line) ? is_exiting : !IsFatalLine(line)) continue;
    const std::string message = MessageOfLine(line);
    EndCause cause = ClassifyEnd(message);
    if (cause == EndCause::kOther && is_exiting) continue;  // such as "server is stopping"
    if (cause == EndCause::kOther && IsCrashInBbolt(line, log.subspan(i + 1)))
      cause = EndCause::kDatabaseCorrupt;
    end = {cause, message};
    is_exiting = true;
  }
  return end;
}

// journalctl writes the offset without a colon.
std::optional<WallTime> TimeOfJournalLine(std::string_view line) {
  std::string stamp(line.substr(0, line.find(' ')));
  if (stamp.size() == std::string_view("2026-01-02T03:04:05+0100").size() && !stamp.ends_with('Z'))
    stamp.insert(stamp.size() - 2, ":");
  return TimeOfLine(stamp);
}

// etcd 3.4 logs rejected connections at the level "info".
bool IsErrorLine(std::string_view line) {
  return Mentions(
      line, {R"("level":"warn")", R"("level":"error")", " W | ", " E | ", "rejected connection"});
}

// Repetitions of a message differ only in words with digits, such as times, IDs and addresses.
std::string WithoutNumbers(std::string_view message) {
  std::string words;
  for (const std::string_view word : Split(message, ' ')) {
    if (word.find_first_of("0123456789") == word.npos) words += word;
  }
  return words;
}

}  // namespace

bool IsStartLine(std::string_view line) {
  return line.starts_with("Starting ") ||
         Mentions(line, {R"("msg":"Running: ")",
                         "etcdmain: etcd Version: ", R"("msg":"configuring peer listeners")"});
}

bool IsReadyLine(std::string_view line) {
  return Mentions(line, {"ready to serve client requests"});
}

// etcd 3.4 writes plain lines by default, and later versions write JSON. Bad flags and a removal
// end etcd without a fatal log level.
bool IsFatalLine(std::string_view line) {
  // K3s runs etcd as a library, and exits with the errors that it returns.
  if (const auto entry = ParseLogrus(line)) return entry->level == "fatal";
  if (Mentions(line, {"the member has been permanently removed"})) return true;
  if (Mentions(line, {R"({"level":)"})) {
    return Mentions(line, {R"("level":"fatal")", R"("level":"panic")",
                           R"("msg":"failed to verify flags")", R"("msg":"failed to start")"});
  }
  return Mentions(line, {" C | ", "\tfatal\t", "\tpanic\t", "error verifying flags"}) ||
         BeginsWith(line,
                    {"flag provided but not defined", "invalid value ", "invalid boolean value "});
}

void EtcdEnd::ListFields(RecordFields& fields) {
  fields("cause", Named{cause, EndCauseName, EndCause::kOther});
  fields("message", message);
}

std::string_view WithoutLogPrefix(std::string_view line) {
  const std::vector<std::string_view> words = Split(line, ' ');
  const bool has_time = words.size() > 1 && words[0].size() > 19 && words[0][4] == '-' &&
                        words[0][10] == 'T' && HasOnly(words[0], "-+:.");
  if (!has_time) return Trim(line);
  const bool has_origin = words.size() > 3 && (words[1] == "stderr" || words[1] == "stdout" ||
                                               words[2].ends_with("]:"));
  const std::string_view first = words[has_origin ? 3 : 1];
  return Trim(line.substr(first.data() - line.data()));
}

std::optional<std::string> UnwrapSupervisorLine(std::string_view line) {
  const std::string_view text = WithoutLogPrefix(line);
  const std::optional<LogrusEntry> entry = ParseLogrus(text);
  if (!entry || entry->level == "fatal") return std::string(line);
  if (!Mentions(entry->fields + " ", {" component=etcd "})) return std::nullopt;
  if (!Mentions(entry->fields, {" stream="})) return std::string(line);  // k0s's note on an exit
  return std::string(line.substr(0, text.data() - line.data())) + entry->message;
}

std::string MessageOfLine(std::string_view line) {
  line = WithoutLogPrefix(line);
  std::vector<std::string> parts;
  if (const auto entry = ParseLogrus(line)) {
    parts.push_back(entry->message + entry->fields);
  } else if (const Result<ParsedJson> json = ParseJson(line); json.ok()) {
    for (const char* field : {"msg", "environment-variable", "error", "panic"}) {
      if (auto text = FindString(*json, field)) parts.push_back(*std::move(text));
    }
  }
  if (parts.empty()) parts.emplace_back(line);
  return ToSingleLine(Join(parts, ": "), 600);
}

std::optional<EtcdEnd> FindEtcdEnd(const std::vector<std::string>& log) {
  return FindLastExit(log, /*survives_restart=*/false);
}

std::vector<std::string> ListNewLines(const EtcdLog& before, const EtcdLog& now) {
  if (!before.failure.ok()) return {};  // old lines would look new
  std::multiset<std::string_view> seen(before.lines.begin(), before.lines.end());
  const auto since = before.lines.empty() ? std::nullopt : TimeOfLine(before.lines.back());
  std::vector<std::string> added;
  for (const std::string& line : now.lines) {
    // An older log shows up when the kubelet deletes the newest one.
    if (const auto time = TimeOfLine(line); time && time < since) continue;
    if (seen.extract(line).empty()) added.push_back(line);
  }
  return added;
}

std::optional<EtcdEnd> FindNewEtcdEnd(const EtcdLog& before, const EtcdLog& now) {
  return FindLastExit(ListNewLines(before, now), /*survives_restart=*/true);
}

std::optional<EtcdEnd> FindStartupBlocker(const std::vector<std::string>& log) {
  std::optional<EtcdEnd> blocker;
  for (const std::string& each : log) {
    const std::string_view line = WithoutLogPrefix(each);
    if (IsReadyLine(line) || IsStartLine(line)) blocker.reset();
    const EndCause cause = ClassifyEnd(line);
    // Clients cause TLS errors too, but those do not affect the member.
    const bool is_about_peer = Mentions(line, {"rafthttp", "on peer endpoint"});
    if (cause == EndCause::kDataInUse || cause == EndCause::kClusterIdMismatch ||
        cause == EndCause::kMemberRemoved ||
        (cause == EndCause::kPeerCertificateRejected && is_about_peer)) {
      blocker = {cause, MessageOfLine(line)};
    }
  }
  return blocker;
}

std::vector<std::string> KeepRecentLines(const std::vector<std::string>& log, WallTime now) {
  constexpr Seconds kRecentTime{300};
  constexpr std::size_t kRecentLines = 200;
  std::vector<std::string> recent;
  for (std::size_t i = 0; i < log.size(); ++i) {
    const std::optional<WallTime> time = TimeOfJournalLine(log[i]);
    if (time ? now - *time <= kRecentTime : log.size() - i <= kRecentLines)
      recent.push_back(log[i]);
  }
  return recent;
}

std::vector<std::string> ListCurrentErrors(const std::vector<std::string>& log) {
  constexpr std::size_t kErrorsMax = 3;
  std::vector<std::string> errors;
  std::vector<std::string> others;
  std::set<std::string> seen;
  for (auto each = log.rbegin(); each != log.rend(); ++each) {
    const std::string_view line = WithoutLogPrefix(*each);
    if (IsStartLine(line) || IsReadyLine(line)) break;
    if (!IsErrorLine(line)) continue;
    std::string message = ToSingleLine(MessageOfLine(line), 300);
    if (!seen.insert(WithoutNumbers(message)).second) continue;
    // Timeouts are the most frequent errors, and follow from any of the others.
    const bool is_about_peers = Mentions(line, {"rafthttp", "rejected connection"});
    (is_about_peers ? errors : others).push_back(std::move(message));
  }
  errors.insert(errors.end(), others.begin(), others.end());
  errors.resize(std::min(errors.size(), kErrorsMax));
  return errors;
}

std::string DescribeEnd(const EtcdEnd& end) {
  const std::string_view meaning = FailureOf(end.cause).meaning;
  // Uses brackets, because the terminal output never wraps quoted text, and the message can contain
  // quotes of its own.
  return fmt::format("[{}]{}{}", end.message, meaning.empty() ? "" : ": ", meaning);
}

}  // namespace warden::machine
