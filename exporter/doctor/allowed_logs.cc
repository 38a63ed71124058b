#include "exporter/doctor/allowed_logs.h"

#include <algorithm>
#include <array>
#include <map>

#include "exporter/base/number.h"
#include "exporter/base/text.h"
#include "exporter/machine/etcd_end.h"

// adapter: this file reads the logs of any version of etcd and etcd-warden.
namespace warden::doctor {
namespace {

// The patterns of machine::StartupFailures are known phrases too.
constexpr auto kKnownPhrases = std::to_array<std::string_view>(
    {// etcd
     "apply request took too long", "took too long", "read-only range request", "slow fdatasync",
     "sync duration of", "waiting for ReadIndex response", "timed out waiting for read index",
     "failed to send out heartbeat on time", "likely overloaded", "is starting a new election",
     "became pre-candidate", "became candidate", "became follower", "became leader",
     "elected leader", "changed leader", "lost leader", "stepped down to follower",
     "leadership transfer", "switched to configuration", "added member", "removed member",
     "became active", "became inactive", "lost TCP streaming connection",
     "lost the TCP streaming connection", "established TCP streaming connection",
     "established a TCP streaming connection", "prober detected unhealthy status",
     "health check for peer", "clock drift", "clock difference", "dropped internal Raft message",
     "failed to reach the peer", "rejected connection", "failed to publish local member",
     "starting etcd server", "starting an etcd server", "restarting local member",
     "restarting member", "ready to serve client requests", "received signal", "closed etcd server",
     "cluster version", "triggering snapshot", "saved snapshot", "applying snapshot",
     "sending database snapshot", "compacted Raft logs", "finished scheduled compaction",
     "finished defragmenting", "defragmenting", "alarm raised", "alarm disarmed", "NOSPACE",
     "CORRUPT", "database space exceeded", "found different hash", "corruption check",
     "failed to apply request", "failed to revoke lease", "invalid auth token",
     "authentication failed", "request timed out", "request is too large", "too many requests",
     "required revision has been compacted", "leader changed", "no leader", "request stats",
     "panic:", "fatal error:",
     // etcd-warden
     "backup taken", "backup failed", "backup skipped", "backup copied", "alert received",
     "refused a notification", "drill failed", "drill succeeded", "data loss detected",
     "mass deletion detected", "is not responding", "is responding again", "is not running",
     "cannot copy backups", "cannot copy the archive", "archiving is interrupted",
     "archive maintenance failed", "missing or damaged", "a local backup is damaged",
     "is inconsistent", "are inconsistent", "snapshot failed", "snapshot stream failed",
     "no member can be reached", "no retention rule keeps", "space freed", "cannot free space",
     "cannot store", "cannot read", "cannot reload", "reloaded the configuration", "shutting down",
     "suspicious configuration value", "anyone who can reach this address",
     // The operating system, TLS, object stores and systemd
     "connection refused", "connection reset", "no route to host", "network is unreachable",
     "no such host", "i/o timeout", "deadline exceeded", "context canceled", "broken pipe",
     "no such file or directory", "too many open files", "out of memory", "bad certificate",
     "certificate has expired", "unknown authority", "AccessDenied", "InvalidAccessKeyId",
     "SignatureDoesNotMatch", "NoSuchBucket", "Main process exited", "Scheduled restart job",
     "oom-kill"});

constexpr auto kLogQuantityFields =
    std::to_array<std::string_view>({"took", "duration", "expected-duration", "exceeded-duration",
                                     "clock-drift", "revision", "compact-revision", "bytes"});
constexpr auto kLogMemberFields =
    std::to_array<std::string_view>({"local-member-id", "remote-peer-id", "peer-id"});

struct LevelSpelling {
  std::string_view name;
  std::string_view plain;  // in the default format of etcd 3.4
};
constexpr auto kLevelSpellings = std::to_array<LevelSpelling>({{"debug", " D |"},
                                                               {"info", " I |"},
                                                               {"notice", " N |"},
                                                               {"warn", " W |"},
                                                               {"error", " E |"},
                                                               {"fatal", " C |"},
                                                               {"panic", " C |"}});

// Returns the offset of the first space outside of quotes, or the size.
std::size_t FindEndOfLogfmtField(std::string_view text) {
  bool is_quoted = false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == ' ' && !is_quoted) return i;
    if (text[i] == '"') is_quoted = !is_quoted;
    if (text[i] == '\\') ++i;
  }
  return text.size();
}

ParsedJson ParseLogfmt(std::string_view line) {
  ParsedJson fields = ParsedJson::object();
  while (!line.empty()) {
    const std::string_view field = line.substr(0, FindEndOfLogfmtField(line));
    const std::size_t equals = field.find('=');
    if (equals == std::string_view::npos) break;
    fields[std::string(field.substr(0, equals))] = field.substr(equals + 1);
    line = Trim(line.substr(field.size()));
  }
  return fields;
}

// etcd 3.4 writes "2026-11-23 10:15:00.123456 W | etcdserver: ... took too long (1.2s) to execute".
ParsedJson ParsePlainLine(std::string_view line) {
  constexpr std::string_view kAfterDuration = ") to execute";
  ParsedJson fields{{"msg", line}};
  const std::string_view head = line.substr(0, line.find('|') + 1);
  for (const LevelSpelling& level : kLevelSpellings) {
    if (head.ends_with(level.plain)) fields.emplace("level", level.name);
  }
  if (line.ends_with(kAfterDuration)) {
    line.remove_suffix(kAfterDuration.size());
    fields["took"] = line.substr(line.rfind('(') + 1);
  }
  return fields;
}

ParsedJson ParseLogFields(std::string_view line) {
  if (line.starts_with("ts=")) return ParseLogfmt(line);
  Result<ParsedJson> json = ParseJson(line);
  return json.ok() && json->is_object() ? *std::move(json) : ParsePlainLine(line);
}

// Logs spell times in several ways, some without a time zone, so this only checks the shape.
std::string_view LeadingTimestamp(std::string_view text) {
  constexpr std::string_view kShortest = "2026-11-23T10:15:00";
  const std::string_view time = text.substr(0, text.find(' ', kShortest.size()));
  const bool is_time = time.size() >= kShortest.size() && time[4] == '-' && time[13] == ':' &&
                       time.find_first_not_of("0123456789-+:.TZ ") == std::string_view::npos;
  return is_time ? time : "";
}

// journalctl's default format starts with a time such as "Jan 02 02:55:53".
std::string_view LeadingSyslogTime(std::string_view line) {
  constexpr std::string_view kMonths = "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec ";
  constexpr std::size_t kLength = 15;
  const std::string_view time = line.substr(0, kLength);
  const bool is_time = time.size() == kLength && time[3] == ' ' && time[9] == ':' &&
                       kMonths.find(time.substr(0, 4)) != std::string_view::npos &&
                       time.find_first_not_of("0123456789: ", 3) == std::string_view::npos;
  return is_time ? time : "";
}

// Removes "etcd-1  | " from Compose, and "Jan 02 02:55:53 node1 etcd[812]: " from journalctl.
std::string_view WithoutViewerPrefix(std::string_view line) {
  const std::string_view rest = Trim(line.substr(std::min(line.find(' '), line.size())));
  if (rest.starts_with("| ")) return Trim(rest.substr(1));
  // The month can be in any language, so the prefix is recognized by the time that follows it.
  const std::size_t end = rest.find(": ");
  const std::vector<std::string_view> words = Split(rest.substr(0, end), ' ');
  const bool is_syslog = end != std::string_view::npos && words.size() == 4 &&
                         ParseNumber<int>(words[0]) && std::ranges::count(words[1], ':') == 2;
  return is_syslog ? Trim(rest.substr(end + 1)) : line;
}

// etcd's "caller", such as "etcdserver/util.go:170", identifies a message that is not known here.
bool IsGoSourceLocation(std::string_view text) {
  const std::vector<std::string_view> parts = Split(text, ':');
  return parts.size() == 2 && parts[0].ends_with(".go") && ToLower(text) == text &&
         HasOnly(parts[0], "/_.@-") && ParseNumber<int>(parts[1]);
}

}  // namespace

std::vector<std::string> FindKnownPhrases(std::string_view text) {
  const std::string lower = ToLower(text);
  std::map<std::size_t, std::string_view> longest;  // by offset
  const auto search = [&](std::string_view phrase) {
    const std::size_t offset = lower.find(ToLower(phrase));
    if (offset == std::string::npos) return;
    if (phrase.size() > longest[offset].size()) longest[offset] = phrase;
  };
  std::ranges::for_each(kKnownPhrases, search);
  for (const machine::StartupFailure& failure : machine::StartupFailures()) {
    std::ranges::for_each(failure.patterns, search);
  }

  std::vector<std::string> phrases;
  std::size_t covered = 0;
  for (const auto& [offset, phrase] : longest) {
    if (offset + phrase.size() <= covered) continue;
    phrases.emplace_back(phrase);
    covered = offset + phrase.size();
  }
  return phrases;
}

bool IsQuantity(std::string_view text) {
  if (ParseDuration(text).ok() || ParseBytes(text).ok()) return true;
  // Go writes durations with fractions, such as 1m2.5s.
  return TakeNumber<double>(text) && text.find_first_not_of("0123456789.hmµns") == text.npos;
}

Json FilterLogLine(std::string_view line) {
  const std::string_view entry = WithoutViewerPrefix(line);
  const ParsedJson fields = ParseLogFields(machine::WithoutLogPrefix(entry));
  const auto field = [&](std::string_view name) { return FindString(fields, name).value_or(""); };
  Json filtered = Json::object();

  const std::string time = fields.contains("ts") ? field("ts") : std::string(entry);
  std::string_view timestamp = LeadingTimestamp(time);
  if (timestamp.empty()) timestamp = LeadingSyslogTime(line);
  if (!timestamp.empty()) filtered["time"] = timestamp;
  for (const LevelSpelling& level : kLevelSpellings) {
    if (field("level") == level.name) filtered["level"] = level.name;
  }
  filtered["phrases"] = FindKnownPhrases(field("msg") + "\n" + field("error"));
  if (IsGoSourceLocation(field("caller"))) filtered["caller"] = field("caller");

  for (const std::string_view name : kLogQuantityFields) {
    if (const auto number = FindInteger(fields, name)) filtered[std::string(name)] = *number;
    if (IsQuantity(field(name))) filtered[std::string(name)] = field(name);
  }
  for (const std::string_view name : kLogMemberFields) {
    if (const auto id = ParseId(field(name)); id.ok()) filtered[std::string(name)] = FormatId(*id);
  }
  return filtered;
}

}  // namespace warden::doctor
