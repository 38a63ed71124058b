#include <gtest/gtest.h>

#include "exporter/doctor/allowed_fields.h"
#include "exporter/doctor/allowed_logs.h"

namespace warden::doctor {
namespace {

const std::vector<std::string> kSlowRequestLines = {
    R"({"level":"warn","ts":"2026-11-23T10:15:00Z","msg":"took too long","took":"1.5s","k":"/a"})",
    R"(2026-11-23T10:15:00Z stderr F {"level":"warn","msg":"took too long","took":"1.5s"})",
    R"(Nov 23 10:15:00 node1 etcd[812]: {"level":"warn","msg":"took too long","took":"1.5s"})",
    R"(etcd-1  | 2026-11-23T10:15:00Z {"level":"warn","msg":"took too long","took":"1.5s"})",
    R"(2026-11-23 10:15:00.1 W | request "key:\"/a\"" took too long (1.5s) to execute)",
    R"(ts=2026-11-23T10:15:00Z level=warn msg="took too long" took=1.5s key="\" bytes=7 ")"};

TEST(BundleLogs, EveryFormatKeepsItsTimeLevelAndDuration) {
  for (const std::string& line : kSlowRequestLines) {
    Json filtered = FilterLogLine(line);
    EXPECT_EQ(filtered.erase("time"), 1U) << line;
    EXPECT_EQ(DumpJson(filtered), R"({"level":"warn","phrases":["took too long"],"took":"1.5s"})");
  }
}

TEST(BundleLogs, ThePrefixesOfJournalctlAndComposeChangeNothing) {
  for (const std::string line :
       {R"({"level":"warn","ts":"2026-11-23T10:15:00Z","msg":"a: b | c","took":"1.5s"})",
        "2026-11-23 10:15:00.1 W | etcdserver: request took too long (1.5s) to execute",
        "ts=2026-11-23T10:15:00Z level=warn took=1.5s"}) {
    for (const char* prefix : {"Jan 02 02:55:53 node1 etcd[812]: ", "Jan  2 02:55:53 node1 etcd: ",
                               "janv. 02 02:55:53 node1 etcd[812]: ", "etcd-1  | "}) {
      EXPECT_EQ(DumpJson(FilterLogLine(prefix + line)), DumpJson(FilterLogLine(line))) << prefix;
    }
  }
}

TEST(BundleLogs, UnknownTextNeverLeaksFromAnyPosition) {
  for (const std::string& line : kSlowRequestLines) {
    for (std::size_t offset = 0; offset <= line.size(); ++offset) {
      const std::string cut = line.substr(0, offset) + "CANARY";
      for (const std::string& text : {cut, cut + line.substr(offset)}) {
        EXPECT_EQ(DumpJson(FilterLogLine(text)).find("CANARY"), std::string::npos) << text;
      }
    }
  }
}

TEST(BundleMetrics, UnknownNamesAndLabelsDropTheSeries) {
  const std::string allowed = "etcd_a 1\netcd_b{To=\"a1\",le=\"+Inf\"} 2e+06\n";
  EXPECT_EQ(FilterMetrics(allowed + R"(# HELP etcd_a CANARY
CANARY 1
etcd_a CANARY
etcd_a{ 1
etcd_a{le="1",key="CANARY"} 1
etcd_a{le="/CANARY"} 1
etcd_a{le="1"CANARY} 1
)"),
            allowed + "# 6 series omitted\n");
}

TEST(BundleFindings, TextIsKeptOnlyForCausesWithFigures) {
  Finding finding{.severity = Severity::kError,
                  .subject = "endpoint https://u:CANARY@host/CANARY",
                  .found = "CANARY: Connection refused",
                  .advice = "CANARY",
                  .problems = {"CANARY"}};
  for (const Cause cause : {Cause::kNone, Cause::kQuotaNear, Cause::kDataLost}) {
    finding.cause = cause;
    const Json filtered = FilterFinding(finding);
    EXPECT_EQ(DumpJson(filtered).find("CANARY"), std::string::npos);
    EXPECT_EQ(filtered["phrases"].size(), 1U);
  }
  EXPECT_EQ(FilterFinding({.cause = Cause::kDiskSlow, .found = "2 s"})["found"], "2 s");
}

TEST(BundleConfig, OnlyListedSettingsKeepTheirValues) {
  config::Problems problems;
  const auto root = config::ReadYaml(
      "{every: 1h, named_prefixes: [4711], future: x, urls: ['https://u:p@host']}", problems);
  ASSERT_NE(root, nullptr);
  const Json filtered = FilterConfig(*root);
  EXPECT_EQ(filtered["every"], "1h");
  EXPECT_EQ(filtered["named_prefixes"][0], "<omitted>");
  EXPECT_EQ(filtered["future"], "<omitted>");
  EXPECT_EQ(DumpJson(filtered).find("u:p"), std::string::npos);
}

}  // namespace
}  // namespace warden::doctor
