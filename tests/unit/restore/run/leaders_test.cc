// Tests which locks and leader keys are recognized, and what a plan does with them.
#include "exporter/recovery_point/leaders.h"

#include <gtest/gtest.h>

#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "exporter/restore/check/check.h"
#include "exporter/restore/run/foreign_tool.h"
#include "exporter/restore/run/plan_text.h"
#include "tests/unit/restore/run/plan_fixture.h"

namespace warden::restore {
namespace {

using recovery_point::LeaderPolicy;
using KeyNames = std::vector<std::string>;

// Serves reads of single keys.
class LivingClaims final : public etcd::Edits {
 public:
  Result<etcd::KeyPage> Read(const etcd::KeyRange& range, const Deadline& /*deadline*/) override {
    ++reads;
    if (is_down) return Status(Code::kUnavailable, "the cluster is down");
    etcd::KeyPage page;
    if (entries.contains(range.from)) page.entries.push_back(entries.at(range.from));
    return page;
  }
  Result<etcd::EditAnswer> Apply(std::span<const etcd::Edit> /*edits*/,
                                 const Deadline& /*deadline*/) override {
    return Status(Code::kUnimplemented, "a plan must not write");
  }
  Result<std::set<std::int64_t>> Leases(const Deadline& /*deadline*/) override {
    return std::set<std::int64_t>();
  }

  std::map<std::string, etcd::KeyEntry> entries;
  bool is_down = false;
  int reads = 0;
};

class LeadersTest : public PlanTest {
 protected:
  static constexpr std::int64_t kLease = 0x77;

  LeadersTest() {
    Write("/db/pg/initialize", "7000000000000000001");
    Write("/db/pg/leader", "pg1", kLease);
    Write("/db/pg/sync", R"({"leader":"pg1","sync_standby":"pg2"})");
    Write("/db/pg/status", R"({"optime":1})");
    Write("/jobs/77", "", kLease);
  }

  void Write(const std::string& key, const std::string& value, std::int64_t lease = 0) {
    ++newest_;
    buckets_["key"].values[testing::RevisionKey(newest_)] =
        testing::KeyValue({key, newest_, newest_, 1, value, lease});
    living_.entries[key] = {.key = key, .value = value, .mod_revision = newest_};
  }
  void Delete(const std::string& key) {
    buckets_["key"].values[testing::TombstoneKey(++newest_)] = testing::KeyValue({key});
    living_.entries.erase(key);
  }
  std::vector<mvcc::Claim> ClaimsAt(std::int64_t revision) const {
    const testing::MemoryFile file(testing::BoltFile(buckets_, {}).bytes());
    return *mvcc::FindClaims(*mvcc::KeySpace::Open(file, file.size()), revision, {});
  }
  KeyNames NamesAt(std::int64_t revision) const {
    KeyNames names;
    for (const mvcc::Claim& claim : ClaimsAt(revision)) names.push_back(claim.key);
    return names;
  }
  Result<Plan> PlanAt(std::int64_t revision, LeaderPolicy policy, std::int64_t bump = 0) {
    WARDEN_ASSIGN_OR_RETURN(ReadFacts facts, FactsOf(buckets_));
    EXPECT_TRUE(facts.may_have_claims);
    if (revision < newest_) {
      facts.moment = *GatherMoment(disk_, facts.facts.file, facts.facts, revision, {});
    }
    facts.leaders = recovery_point::DecideOnLeaders(ClaimsAt(revision), policy, &living_, {});
    PlanWishes wishes = WishesFor("a=http://a:2380,b=http://b:2380,c=http://c:2380");
    if (bump > 0) wishes.bump = PlanWishes::Bump::kGiven;
    wishes.bump_by = bump;
    return MakePlan(facts, wishes, clock_.Now());
  }
  // Runs the plan as it is read from its file, and checks the written database.
  void ExpectRunLeavesOut(const Plan& plan) {
    plan_ = *ParsePlan(DumpJson(ToJson(plan)));
    ASSERT_EQ(plan_.left_out, patroni_);
    RunOptions options = Options();
    options.snapshot = plan_.snapshot.file;
    AddOldData();
    const Result<Journal> journal = Run(disk_, options);
    ASSERT_TRUE(journal.ok()) << journal.status().message();
    const testing::MemoryFile file(*disk_.ReadAll(datadir::DatabaseIn(kDataDir), datadir::kAny));
    const auto inspection = mvcc::Inspect(file, file.size(), {});
    EXPECT_EQ(inspection->revision(), plan_.new_revision());
    EXPECT_EQ(inspection->census.live_keys(), plan_.RestoredFacts().keys - 2);
    const auto claims =
        mvcc::FindClaims(*mvcc::KeySpace::Open(file, file.size()), plan_.new_revision(), {});
    ASSERT_EQ(claims->size(), 1U);
    EXPECT_EQ(claims->front().key, "/jobs/77");
  }

  const KeyNames patroni_ = {"/db/pg/leader", "/db/pg/sync"};
  testing::BoltBuckets buckets_ = testing::EtcdBuckets();
  std::int64_t newest_ = datadir::kSnapshotRevision;
  LivingClaims living_;
};

TEST_F(LeadersTest, RecognizesKeysByTheirShapeAndTheirNeighbours) {
  Write("/club/leader", "ann", kLease);
  Write("/club/initialize", "1");
  Write("/jobs/78", "", kLease);
  Write("/numbers/0", "");
  Write("/db/pg/failover", "{}");
  Write("/x/0/members/a", R"({"conn_url":"postgres://a"})", kLease);
  Write("/x/0/failover", R"({"member":"a"})");
  EXPECT_EQ(NamesAt(newest_),
            KeyNames({"/db/pg/leader", "/db/pg/sync", "/x/0/failover", "/jobs/77"}));
}

TEST_F(LeadersTest, RecognizesOnlyWhatIsAliveAtTheRevision) {
  Delete("/db/pg/leader");
  Delete("/jobs/77");
  EXPECT_EQ(NamesAt(newest_), KeyNames({"/db/pg/sync"}));
  EXPECT_EQ(NamesAt(newest_ - 2).size(), 3U);
  EXPECT_EQ(NamesAt(datadir::kSnapshotRevision), KeyNames());
}

TEST_F(LeadersTest, KeepsOnlyTheKeysThatTheClusterStillHas) {
  Plan plan = *PlanAt(newest_, LeaderPolicy::kKeepUnchanged);
  EXPECT_EQ(plan.kept_leaders.size(), 2U);
  EXPECT_FALSE(HasRemark(plan, "leaders", true, "") || HasRemark(plan, "locks", true, ""));
  EXPECT_EQ(ToJson(plan).at("schema"), 1);
  EXPECT_FALSE(ToJson(plan).contains("left_out"));
  living_.entries["/db/pg/leader"].value = "pg2";
  plan = *PlanAt(newest_, LeaderPolicy::kKeepUnchanged);
  EXPECT_EQ(plan.left_out, KeyNames({"/db/pg/leader"}));
  EXPECT_TRUE(HasRemark(plan, "leaders", true, "/db/pg/leader", "pg1", "pg2"));
  ++living_.entries["/db/pg/sync"].mod_revision;
  EXPECT_EQ(PlanAt(newest_, LeaderPolicy::kKeepUnchanged)->left_out, patroni_);
}

TEST_F(LeadersTest, MissingEvidenceCountsAsAChange) {
  living_.is_down = true;
  const Plan plan = *PlanAt(newest_, LeaderPolicy::kKeepUnchanged);
  EXPECT_EQ(plan.left_out, patroni_);
  EXPECT_TRUE(HasRemark(plan, "locks", true, "/jobs/77"));
  EXPECT_EQ(living_.reads, 1);
}

TEST_F(LeadersTest, APlanForLaterDoesNotRelyOnEvidence) {
  EXPECT_EQ(PlanAt(newest_, LeaderPolicy::kLeaveOut)->left_out, patroni_);
}

TEST_F(LeadersTest, AFaithfulRestoreOnlyWarns) {
  const Plan plan = *PlanAt(newest_, LeaderPolicy::kKeepAll);
  EXPECT_EQ(plan.left_out, KeyNames());
  EXPECT_TRUE(HasRemark(plan, "leaders", true, "/db/pg/leader"));
}

TEST_F(LeadersTest, NeitherOlderVersionsNorEtcdsToolsRunThePlan) {
  const Plan plan = *PlanAt(newest_, LeaderPolicy::kLeaveOut);
  EXPECT_EQ(ToJson(plan).at("schema"), 3);
  EXPECT_EQ(Describe(plan, {}).find("snapshot restore"), std::string::npos);
  EXPECT_EQ(CheckTool({.program = "/bin/etcdutl", .version = "3.6.1"}, plan).code(),
            Code::kFailedPrecondition);
}

TEST_F(LeadersTest, ARunDeletesTheKeysInARevisionOfTheirOwn) {
  ExpectRunLeavesOut(*PlanAt(newest_, LeaderPolicy::kLeaveOut));
  EXPECT_EQ(plan_.new_revision(), newest_ + 1);
  EXPECT_EQ(ExpectedOf(plan_).revision, newest_);
  EXPECT_EQ(ExpectedOf(plan_).snapshot.keys, plan_.snapshot.keys);
}

TEST_F(LeadersTest, ARunRaisesAnEarlierRevisionThatADeletionFollows) {
  Delete("/db/pg/leader");
  ExpectRunLeavesOut(*PlanAt(newest_ - 1, LeaderPolicy::kLeaveOut, 2));
  EXPECT_EQ(ExpectedOf(plan_).revision, newest_ + 1);
  EXPECT_EQ(ExpectedOf(plan_).snapshot.keys, plan_.moment->keys - 2);
}

TEST_F(LeadersTest, ARaisedRevisionLeavesRoomForTheDeletion) {
  EXPECT_EQ(PlanAt(newest_, LeaderPolicy::kLeaveOut, 1).status().code(), Code::kInvalidArgument);
}

}  // namespace
}  // namespace warden::restore
