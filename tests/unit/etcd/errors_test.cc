#include "exporter/etcd/errors.h"

#include <gtest/gtest.h>

#include "tests/unit/etcd/fixture.h"
#include "tests/unit/support/golden_text.h"

namespace warden::etcd {
namespace {

using grpc::StatusCode;

config::Endpoint At(const std::string& host, bool tls) {
  return {.url = (tls ? "https://" : "http://") + host + ":2379",
          .target = "dns:///" + host + ":2379",
          .tls = tls};
}

TEST(Classify, KnowsTheTextsOfEtcdWhateverTheirCode) {
  struct Case {
    StatusCode code;
    std::string text;
    Reason reason;
  };
  const Case cases[] = {
      // Learners: 3.4 and 3.5, then 3.6.
      {StatusCode::UNAVAILABLE, "etcdserver: rpc not supported for learner", Reason::kLearner},
      {StatusCode::FAILED_PRECONDITION, "etcdserver: rpc not supported for learner",
       Reason::kLearner},
      // Maintenance on 3.4 and 3.5, then everything else.
      {StatusCode::UNKNOWN, "auth: user name is empty", Reason::kUnauthenticated},
      {StatusCode::UNKNOWN, "auth: invalid auth token", Reason::kUnauthenticated},
      {StatusCode::UNKNOWN, "auth: permission denied", Reason::kPermissionDenied},
      {StatusCode::UNKNOWN, "auth: user not found", Reason::kPermissionDenied},
      {StatusCode::INVALID_ARGUMENT, "etcdserver: user name is empty", Reason::kUnauthenticated},
      {StatusCode::INVALID_ARGUMENT,
       "etcdserver: authentication failed, invalid user ID or password", Reason::kUnauthenticated},
      {StatusCode::INVALID_ARGUMENT, "etcdserver: revision of auth store is old",
       Reason::kUnauthenticated},
      {StatusCode::UNAUTHENTICATED, "etcdserver: invalid auth token", Reason::kUnauthenticated},
      {StatusCode::PERMISSION_DENIED, "etcdserver: permission denied", Reason::kPermissionDenied},
      {StatusCode::UNAVAILABLE, "etcdserver: no leader", Reason::kNoLeader},
      {StatusCode::UNAVAILABLE, "etcdserver: leader changed", Reason::kOther},
      {StatusCode::UNAVAILABLE, "etcdserver: request timed out", Reason::kTimeout},
      {StatusCode::UNAVAILABLE,
       "etcdserver: request timed out, possibly due to previous leader failure", Reason::kTimeout},
      {StatusCode::RESOURCE_EXHAUSTED, "etcdserver: too many requests", Reason::kOverload},
      {StatusCode::UNIMPLEMENTED, "unknown service etcdserverpb.Maintenance",
       Reason::kUnimplemented},
      {StatusCode::DATA_LOSS, "etcdserver: corrupt cluster", Reason::kOther},
      {StatusCode::INTERNAL, "what", Reason::kOther},
      {StatusCode::UNAVAILABLE, "etcdserver: server stopped", Reason::kConnect},
  };
  for (const Case& c : cases) {
    for (const bool tls : {false, true}) {
      const RpcError error = Classify(grpc::Status(c.code, c.text), At("etcd-1", tls));
      EXPECT_EQ(error.reason, c.reason) << c.text;
      EXPECT_EQ(error.code, static_cast<Code>(c.code)) << c.text;
      EXPECT_EQ(error.message, c.text);
      EXPECT_EQ(Detailed(error), c.text);
    }
  }
}

// The texts as libgrpc 1.51 writes them, and some of other versions.
TEST(Classify, SaysInPlainWordsWhyAConnectionFailed) {
  const std::string all = "failed to connect to all addresses; last error: ";
  const std::string at = "UNKNOWN: ipv4:10.0.0.11:2379: ";
  const struct {
    std::string text;
    Reason reason;
  } cases[] = {
      {all + at + "Failed to connect to remote host: Connection refused", Reason::kConnect},
      {all + "UNAVAILABLE: ipv4:10.0.0.11:2379: connect: Connection refused (111)",
       Reason::kConnect},
      {all + "UNKNOWN: ipv6:%5Bfd00::11%5D:2379: Connection refused", Reason::kConnect},
      {all + at + "Network is unreachable", Reason::kConnect},
      {all + at + "No route to host", Reason::kConnect},
      {all + at + "tcp handshaker shutdown", Reason::kConnect},
      {all + at + "connection attempt timed out before receiving SETTINGS frame", Reason::kConnect},
      {all + "UNKNOWN: unix:/run/etcd.sock: No such file or directory", Reason::kConnect},
      {all + at + "Too many open files", Reason::kConnect},
  };
  std::string messages;
  for (const auto& each : cases) {
    const RpcError error =
        Classify(grpc::Status(StatusCode::UNAVAILABLE, each.text), At("etcd-1", false));
    EXPECT_EQ(error.reason, each.reason) << each.text;
    messages += error.message + "\n";
    EXPECT_FALSE(error.remedy.empty()) << each.text;
    EXPECT_EQ(Detailed(error), error.message + " (" + each.text + ")");
    EXPECT_EQ(ToStatus(error).message(), error.message + "; " + error.remedy);
  }
  testing::ExpectGoldenText("etcd_connection_errors", messages);
  const auto known =
      Classify(grpc::Status(StatusCode::UNAVAILABLE, cases[0].text), At("10.0.0.11", false));
  EXPECT_EQ(known.message.find("10.0.0.11"), std::string::npos) << "the endpoint has the address";
}

TEST(Classify, NamesTheMistakeBehindABrokenConnection) {
  for (const std::string text : {"Socket closed", "Endpoint read failed",
                                 "Connection reset by peer", "recvmsg:Connection reset by peer"}) {
    const grpc::Status status(StatusCode::UNAVAILABLE, text);
    const RpcError plain = Classify(status, At("etcd-1", false));
    EXPECT_EQ(plain.reason, Reason::kConnect) << text;
    EXPECT_NE(plain.remedy.find("https://"), std::string::npos) << plain.remedy;
    const RpcError tls = Classify(status, At("etcd-1", true));
    EXPECT_EQ(tls.reason, Reason::kTls) << text;
    testing::ExpectGoldenText("etcd_broken_tls_remedy", tls.remedy + "\n");
    EXPECT_TRUE(BrokeOff(tls));
  }
}

TEST(Classify, NamesTimeOutsAndCancellationsByTheirCode) {
  const auto late = Classify({StatusCode::DEADLINE_EXCEEDED, "Deadline Exceeded"}, At("a", true));
  EXPECT_EQ(late.reason, Reason::kTimeout);
  EXPECT_EQ(late.message, NoAnswerInTime().message);
  const auto stopped = Classify({StatusCode::CANCELLED, "CANCELLED"}, At("a", true));
  EXPECT_EQ(stopped.reason, Reason::kCanceled);
  EXPECT_EQ(stopped.message, "cancelled");
}

TEST(Classify, KnowsATimeOutThatTheServerNoticedFirst) {
  const RpcError late =
      Classify(grpc::Status(StatusCode::UNKNOWN, "context deadline exceeded"), At("etcd-1", false));
  EXPECT_EQ(late.reason, Reason::kTimeout);
  EXPECT_EQ(late.code, Code::kDeadlineExceeded);
  EXPECT_EQ(Detailed(late), NoAnswerInTime().message + " (context deadline exceeded)");
}

TEST(Reasons, HaveEachRemedyOnce) {
  Reasons reasons;
  reasons.Add("http://a:2379", NoAnswerInTime());
  reasons.Add("http://b:2379", NoAnswerInTime());
  reasons.Add("http://c:2379", "another cause");
  const RpcError late = NoAnswerInTime();
  EXPECT_EQ(reasons.ToStatus().message(), "http://a:2379: " + late.message +
                                              "; http://b:2379: " + late.message +
                                              "; http://c:2379: another cause; " + late.remedy);
}

TEST(Classify, MakesOneLineOfAMessage) {
  const RpcError error =
      Classify(grpc::Status(StatusCode::INTERNAL, "first\nsecond\x1b[31m" + std::string(9999, 'x')),
               At("a", false));
  EXPECT_EQ(error.message.find('\n'), std::string::npos);
  EXPECT_EQ(error.message.find('\x1b'), std::string::npos);
  EXPECT_LE(error.message.size(), 515U);
}

TEST(Says, KnowsWhatEtcdMeans) {
  const auto error = [](Reason reason, const std::string& message) {
    return RpcError{.reason = reason, .code = Code::kUnknown, .message = message};
  };
  const RpcError compacted =
      error(Reason::kOther, "etcdserver: mvcc: required revision has been compacted");
  const RpcError future =
      error(Reason::kOther, "etcdserver: mvcc: required revision is a future revision");
  EXPECT_TRUE(SaysCompacted(compacted));
  EXPECT_FALSE(SaysCompacted(future));
  EXPECT_TRUE(SaysFuture(future));
  EXPECT_FALSE(SaysFuture(compacted));
  EXPECT_TRUE(IsRefusal(error(Reason::kUnauthenticated, "etcdserver: user name is empty")));
  EXPECT_TRUE(IsRefusal(error(Reason::kPermissionDenied, "etcdserver: permission denied")));
  EXPECT_FALSE(IsRefusal(compacted));
}

TEST(ToStatus, KeepsTheCodeAndTheMessage) {
  const Status status = ToStatus({Reason::kTimeout, Code::kDeadlineExceeded, "too late"});
  EXPECT_EQ(status.code(), Code::kDeadlineExceeded);
  EXPECT_EQ(status.message(), "too late");
}

}  // namespace
}  // namespace warden::etcd
