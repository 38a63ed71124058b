// Edits of keys, against members that answer as a test says. A real cluster is asked in
// tests/integration/keys_restore_test.py.
#include "exporter/etcd/edits.h"

#include <gtest/gtest.h>

#include "tests/unit/etcd/fixture.h"

namespace warden::etcd {
namespace {

using testing::FakeEtcd;
using testing::Rpc;

class EditsTest : public ::testing::Test {
 protected:
  Result<EditAnswer> Create(const std::string& key) {
    const Edit edit{.key = key, .value = "v"};
    return edits_->Apply({&edit, 1}, Within(kPlenty));
  }
  void FailBoth(Rpc rpc, grpc::StatusCode code, const std::string& message) {
    first_.Fail(rpc, {code, message});
    second_.Fail(rpc, {code, message});
  }

  const std::shared_ptr<testing::FakeEtcdKv> kv_ = std::make_shared<testing::FakeEtcdKv>();
  FakeEtcd first_{std::nullopt, 0, "127.0.0.1", kv_};
  FakeEtcd second_{std::nullopt, 0, "127.0.0.1", kv_};
  const std::unique_ptr<Edits> edits_ =
      MakeEdits(OptionsFor({first_.endpoint(), second_.endpoint()}), TestClock());
};

TEST_F(EditsTest, ChangesNothingThatHasChanged) {
  const Result<EditAnswer> created = Create("a");
  ASSERT_TRUE(created.ok()) << created.status().message();
  EXPECT_TRUE(created->done);
  EXPECT_FALSE(Create("a")->done);
  const Result<KeyPage> page = edits_->Read({.from = "a", .end = {}}, Within(kPlenty));
  ASSERT_TRUE(page.ok());
  ASSERT_EQ(page->entries.size(), 1U);
  EXPECT_EQ(page->entries[0].value, "v");
}

TEST_F(EditsTest, SaysThatALostAnswerMayHaveHadAnEffect) {
  first_.LoseAnswers(Rpc::kTxn, 1);
  const Result<EditAnswer> answer = Create("a");
  ASSERT_TRUE(answer.ok()) << answer.status().message();
  EXPECT_FALSE(answer->done);
  EXPECT_TRUE(answer->was_repeated);
  EXPECT_TRUE(kv_->Find("a"));
}

TEST_F(EditsTest, TellsFailuresApart) {
  struct Case {
    grpc::StatusCode status;
    std::string message;
    Code code;
    std::string advice;
  };
  const Case cases[] = {
      {grpc::StatusCode::INVALID_ARGUMENT, "etcdserver: request is too large", Code::kOutOfRange,
       "too large"},
      {grpc::StatusCode::RESOURCE_EXHAUSTED, "etcdserver: mvcc: database space exceeded",
       Code::kResourceExhausted, "defragment"},
      {grpc::StatusCode::PERMISSION_DENIED, "etcdserver: permission denied",
       Code::kPermissionDenied, "readwrite"},
      {grpc::StatusCode::NOT_FOUND, "etcdserver: requested lease not found", Code::kNotFound,
       "lease"}};
  for (const Case& each : cases) {
    FailBoth(Rpc::kTxn, each.status, each.message);
    const Status failed = Create("a").status();
    EXPECT_EQ(failed.code(), each.code) << failed.message();
    EXPECT_NE(failed.message().find(each.advice), std::string::npos) << failed.message();
  }
}

}  // namespace
}  // namespace warden::etcd
