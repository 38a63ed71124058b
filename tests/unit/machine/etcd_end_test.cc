// tests/integration/startup_failures_test.py checks the patterns against real etcd.
#include "exporter/machine/etcd_end.h"

#include <fmt/core.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace warden::machine {
namespace {

constexpr const char* kStartLine = R"({"level":"info","msg":"Running: "})";
constexpr const char* kReadyLine = R"({"level":"info","msg":"ready to serve client requests"})";
constexpr const char* kFlagLine = "flag provided but not defined: -enable-v2";

std::string_view ReasonOf(const std::optional<EtcdEnd>& end) {
  return end ? EndCauseName(end->cause) : "none";
}

TEST(StartupFailures, AreInOrderAndDoNotShadowEachOther) {
  for (const StartupFailure& failure : StartupFailures()) {
    EXPECT_EQ(&FailureOf(failure.cause), &failure) << failure.name;
    for (const std::string_view pattern : failure.patterns)
      EXPECT_EQ(ClassifyEnd(pattern), failure.cause) << pattern;
  }
  EXPECT_EQ(ClassifyEnd("failed to read WAL: input/output error"), EndCause::kDiskFailed);
}

TEST(StartupFailures, AreOnTheTroubleshootingPage) {
  PosixFiles files;
  const auto page = files.ReadAll(WARDEN_SOURCE_DIR "/docs/troubleshooting/errors.md", 1 << 20);
  ASSERT_TRUE(page.ok());
  for (const StartupFailure& failure : StartupFailures()) {
    if (failure.cause == EndCause::kOther) continue;
    const std::string row = fmt::format("| {} | [`{}`](#", failure.meaning, failure.name);
    EXPECT_NE(page->find(row), std::string::npos) << row;
    // `help` searches this page, and must know every message that `status` does.
    for (const std::string_view pattern : failure.patterns)
      EXPECT_NE(page->find(pattern), std::string::npos) << pattern;
  }
}

TEST(FatalLine, IsFoundInEveryLogFormatBeforeALongTail) {
  for (const std::string prefix :
       {"", "2026-01-02T03:04:05+0100 node etcd[7]: ", "2026-01-02T03:04:05.123456789Z ",
        "2026-01-02T03:04:05.123456789-05:00 stderr F "}) {
    std::vector<std::string> log(500, prefix + "\tmain.go:1");
    log.front() = prefix + kFlagLine;
    EXPECT_EQ(FindEtcdEnd(log).value_or(EtcdEnd()).message, kFlagLine);
    log.front() = prefix + R"({"level":"panic","msg":"new \"a\"","error":"b"})";
    log.back() = prefix + "panic: runtime error: invalid memory address";
    EXPECT_EQ(FindEtcdEnd(log).value_or(EtcdEnd()).message, R"(new "a": b)");
    log.push_back(prefix + kStartLine);
    EXPECT_FALSE(FindEtcdEnd(log));
  }
}

constexpr const char* kLogrusPrefix =
    R"(2026-01-02T03:04:05+0100 node k0s[7]: time="2026-01-02 03:04:05" )";

std::vector<std::string> ReadLogrusJournal(const std::vector<std::string>& entries) {
  std::string text;
  for (const std::string& entry : entries) text += kLogrusPrefix + entry + "\n";
  return MakeEtcdLog(text, "").lines;
}

TEST(FatalLine, IsFoundInTheEntriesOfK0s) {
  const auto quote = [](const std::string& line, const std::string& component = "etcd") {
    return fmt::format("level=info msg={} component={} stream=stderr", DumpJson(Json(line)),
                       component);
  };
  std::vector<std::string> entries = {
      quote(R"({"level":"panic","msg":"failed to open database","error":"invalid database"})"),
      quote("panic: failed to open database"),
      quote(""),
      R"(level=info msg="respawning in 5s" component=etcd)",
      quote("Starting controller", "kube-apiserver"),
      quote("panic: other", "etcd-proxy")};
  const std::optional<EtcdEnd> end = FindEtcdEnd(ReadLogrusJournal(entries));
  EXPECT_EQ(ReasonOf(end), "database-corrupt");
  EXPECT_EQ(end.value_or(EtcdEnd()).message, "failed to open database: invalid database");
  entries.push_back(quote(kStartLine));
  EXPECT_FALSE(FindEtcdEnd(ReadLogrusJournal(entries)));
}

TEST(FatalLine, CanBeThatOfK3s) {
  const std::string error = "listen tcp 127.0.0.1:2380: bind: address already in use";
  EXPECT_FALSE(FindEtcdEnd(ReadLogrusJournal({"level=error msg=\"" + error + "\""})));
  const auto end = FindEtcdEnd(ReadLogrusJournal({"level=fatal msg=\"" + error + "\""}));
  EXPECT_EQ(ReasonOf(end), "port-in-use");
  EXPECT_EQ(end.value_or(EtcdEnd()).message, error);
}

TEST(FatalLine, IsNotTakenFromALoggedKey) {
  EXPECT_FALSE(FindEtcdEnd({R"({"level":"warn","request":"key:\"panic: A C | B\""})"}));
}

TEST(FatalLine, IsNoticedInARestartLoopOnlyIfItIsNew) {
  const EtcdLog before{.lines = {"scrolls out", kFlagLine}};
  EtcdLog now{.lines = {kFlagLine, "Started etcd.service."}};
  EXPECT_FALSE(FindNewEtcdEnd(before, now));
  now.lines.insert(now.lines.end(), {kFlagLine, kStartLine});
  EXPECT_EQ(ReasonOf(FindNewEtcdEnd(before, now)), "flag-unknown");
  EXPECT_FALSE(FindNewEtcdEnd({.failure = {Code::kUnavailable, "timed out"}}, now));
  now.lines.emplace_back(kReadyLine);
  EXPECT_FALSE(FindNewEtcdEnd(before, now));
}

TEST(FatalLine, IsNotNewInAnOlderLogFile) {
  const EtcdLog older{.lines = {"2026-01-02T03:04:05.1Z stderr F panic: a"}};
  const EtcdLog newer{.lines = {"2026-01-02T03:04:06.1Z stderr F panic: b"}};
  EXPECT_FALSE(FindNewEtcdEnd(newer, older));
  EXPECT_TRUE(FindNewEtcdEnd(older, newer));
}

TEST(StartupBlocker, IgnoresClientsAndEarlierRuns) {
  const std::string peer = "W | rafthttp: health check: x509: certificate has expired";
  EXPECT_EQ(ReasonOf(FindStartupBlocker({peer})), "peer-certificate-rejected");
  EXPECT_FALSE(FindStartupBlocker({peer, kStartLine}));
  EXPECT_FALSE(FindStartupBlocker({"embed: rejected connection: x509: certificate has expired"}));
}

}  // namespace
}  // namespace warden::machine
