#include "exporter/http/audit.h"

#include <gtest/gtest.h>

#include "tests/unit/support/recording_logger.h"

namespace warden::http {
namespace {

class AuditTest : public ::testing::Test {
 protected:
  void Note(const std::string& client, int code, const std::string& method = "POST") {
    Request request{.method = method, .path = "/-/reload"};
    request.client = client;
    Response response = ErrorResponse(code, "because");
    audit_.Note(request, response, now_);
  }
  std::size_t Lines() const { return log_.lines().size(); }

  testing::RecordingLogger log_;
  Audit audit_{log_};
  SteadyTime now_ = SteadyTime() + std::chrono::hours(1);
};

TEST_F(AuditTest, HasRefusalsAndChangesAlone) {
  for (const int code : {401, 403, 429}) Note("10.0.0.1", code, "GET");
  EXPECT_EQ(Lines(), 3U);
  for (const int code : {200, 202, 303}) Note("10.0.0.1", code);
  EXPECT_EQ(Lines(), 6U);
  for (const int code : {200, 404, 503}) Note("10.0.0.1", code, "GET");
  for (const int code : {400, 404, 413, 503}) Note("10.0.0.1", code);
  EXPECT_EQ(Lines(), 6U);
}

TEST_F(AuditTest, SaysWhoAndWhy) {
  Request request{.method = "GET", .path = "/metrics"};
  request.client = "10.0.0.1";
  request.headers["authorization"] = "Basic YWxpY2U6aHVudGVyMg==";  // alice:hunter2
  audit_.Note(request, ErrorResponse(401, "wrong password"), now_);
  for (const char* part : {"client=10.0.0.1", "user=alice", "path=/metrics", "code=401",
                           "reason=\"wrong password\""}) {
    EXPECT_TRUE(log_.Contains(part)) << part << log_.lines().back();
  }
  EXPECT_FALSE(log_.Contains("hunter2"));
  request.user = "carol";  // proven, as by a certificate
  audit_.Note(request, ErrorResponse(403, "no operator"), now_);
  EXPECT_TRUE(log_.Contains("user=carol"));
  request.user.clear();
  request.method = "POST";
  audit_.Note(request, {.code = 200}, now_);
  EXPECT_EQ(log_.lines().back().find("alice"), std::string::npos) << "nobody has proven this name";
}

TEST_F(AuditTest, LimitsTheLinesOfEachClientAndCountsTheRest) {
  for (int i = 0; i < Audit::kLinesAtOnce + 5; ++i) Note("10.0.0.1", 401);
  EXPECT_EQ(Lines(), static_cast<std::size_t>(Audit::kLinesAtOnce));
  Note("10.0.0.2", 401);
  Note("10.0.0.1", 200);
  EXPECT_EQ(Lines(), static_cast<std::size_t>(Audit::kLinesAtOnce + 2)) << "others are not drowned";
  now_ += Audit::kInterval;
  Note("10.0.0.1", 401);
  EXPECT_TRUE(log_.Contains("suppressed_lines=5")) << log_.lines().back();
}

TEST_F(AuditTest, KeepsABoundedNumberOfAccounts) {
  for (std::size_t i = 0; i < Audit::kClientsMax + 2 * Audit::kLinesAtOnce; ++i) {
    Note(std::to_string(i), 401);
  }
  EXPECT_EQ(Lines(), Audit::kClientsMax + Audit::kLinesAtOnce) << "the newest share one account";
  Note("actor", 200);
  EXPECT_EQ(Lines(), Audit::kClientsMax + Audit::kLinesAtOnce + 1) << "refusals hide no change";
  now_ += Audit::kInterval * (Audit::kLinesAtOnce + 1);
  Note("another", 401);
  EXPECT_EQ(Lines(), Audit::kClientsMax + Audit::kLinesAtOnce + 2);
}

}  // namespace
}  // namespace warden::http
