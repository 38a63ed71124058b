#include "exporter/base/result.h"

#include <gtest/gtest.h>

#include "exporter/base/record.h"

namespace warden {
namespace {

constexpr ErrorReason kMemberDown{"member_down"};

Status MemberDown() {
  const Invocation replace{.command = "member replace", .arguments = {"m 1"}, .needs_root = true};
  return {Code::kUnavailable, "m 1 is down", Remedy("run ", replace, " there"), kMemberDown};
}

TEST(Status, KeepsReasonAndRemedyWhenWrapped) {
  const Status status =
      MemberDown().WithContext("back up").WithCode(Code::kAborted).AndRemedy("or wait");
  EXPECT_EQ(status.code(), Code::kAborted);
  EXPECT_TRUE(status.Is(kMemberDown));
  EXPECT_EQ(status.cause(), "back up: m 1 is down");
  EXPECT_EQ(status.remedy(), MemberDown().remedy().Then("; or wait"));
  EXPECT_EQ(status.message(),
            "back up: m 1 is down; run `sudo etcd-warden member replace 'm 1'` there; or wait");
}

TEST(Status, SuccessStaysSuccess) {
  const Status status = Status()
                            .WithContext("a")
                            .WithCause("b")
                            .WithCode(Code::kAborted)
                            .WithReason(kMemberDown)
                            .AndRemedy("c");
  EXPECT_TRUE(status.ok());
  EXPECT_FALSE(status.Is(kMemberDown));
  EXPECT_EQ(status.message(), "");
}

struct StatusReply {
  Status status;
  void ListFields(RecordFields& fields) { fields("status", status); }
};

TEST(Status, RoundTripsThroughJson) {
  for (const Status& sent : {Status(), MemberDown(), Status(Code::kDataLoss, "no remedy")}) {
    const auto reply =
        ReadRecord<StatusReply>(*ParseJson(DumpJson(WriteRecord(StatusReply{sent}))));
    ASSERT_TRUE(reply.ok()) << reply.error().message();
    EXPECT_EQ(reply->status.code(), sent.code());
    EXPECT_EQ(reply->status.cause(), sent.cause());
    EXPECT_EQ(reply->status.remedy(), sent.remedy());
    EXPECT_EQ(reply->status.Is(kMemberDown), sent.Is(kMemberDown));
  }
}

TEST(Remedy, EqualityIgnoresHowItWasBuilt) {
  EXPECT_EQ(Remedy("first ").Then(Remedy("run ", {"status"})).Then("").Then(" again"),
            Remedy("first run ", {"status"}, " again"));
  EXPECT_TRUE(Remedy("").empty());
}

TEST(IfPresent, SeparatesAbsentFromUnreadable) {
  EXPECT_EQ(*IfPresent<int>(7), 7);
  EXPECT_FALSE(IfPresent<int>(Status(Code::kNotFound, "absent"))->has_value());
  EXPECT_TRUE(IfPresent<int>(MemberDown()).status().Is(kMemberDown));
}

}  // namespace
}  // namespace warden
