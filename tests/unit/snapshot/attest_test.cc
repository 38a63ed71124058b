// Who is asked for a hash, in which order, and what the answers come to.
#include "exporter/snapshot/attest.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "exporter/snapshot/vote.h"
#include "tests/unit/snapshot/attest_fixture.h"
#include "tests/unit/support/golden_text.h"
#include "tests/unit/support/has_parts.h"

namespace warden::snapshot {
namespace {

// `named` lists the members that differ or have no vote.
void ExpectVotes(const Attestation& attestation, Verdict verdict, int agreed, int voters,
                 std::initializer_list<std::string_view> named = {}) {
  const std::string text = Describe(attestation);
  EXPECT_EQ(attestation.verdict, verdict) << text;
  EXPECT_EQ(attestation.agreed, agreed) << text;
  EXPECT_EQ(attestation.voters, voters) << text;
  EXPECT_TRUE(testing::HasParts(text, named));
}

TEST_F(AttestTest, AsksWhomThePolicyAllows) {
  std::string messages;
  struct Case {
    AttestPolicy policy;
    std::string asked;
    int agreed;
  };
  const Case cases[] = {
      {AttestPolicy::kFollowers, "3 2", 2},
      {AttestPolicy::kAll, "3 2 1", 3},
      {AttestPolicy::kOff, "", 0},
  };
  for (const Case& each : cases) {
    const std::size_t before = cluster_.hashed().size();
    SayAll(WholeHash());
    const Attestation attestation = Ask(each.policy);
    EXPECT_EQ(attestation.agreed, each.agreed);
    messages += Describe(attestation) + "\n";
    EXPECT_EQ(Asked(before), each.asked);
  }
  for (const auto& [url, revision] : cluster_.hashed()) EXPECT_EQ(revision, kRevision);
  testing::ExpectGoldenText("snapshot/attest-policies", messages);
}

TEST_F(AttestTest, TheLeaderIsAskedOnlyIfItCompletesAQuorum) {
  struct Case {
    int voters;
    int failed;  // followers
    bool asks_leader;
    Verdict verdict;
  };
  const Case cases[] = {
      {1, 0, false, Verdict::kUnattested}, {2, 0, true, Verdict::kAttested},
      {3, 0, false, Verdict::kAttested},   {3, 1, true, Verdict::kAttested},
      {3, 2, false, Verdict::kUnattested}, {4, 1, true, Verdict::kAttested},
  };
  for (const Case& each : cases) {
    SCOPED_TRACE(std::to_string(each.failed) + " of " + std::to_string(each.voters) + " failed");
    cluster_.SetView(MakeView(each.voters));
    SayAll(WholeHash());
    for (int n = 2; n < 2 + each.failed; ++n) Refuse(n, "connection reset");
    const std::size_t before = cluster_.hashed().size();
    EXPECT_EQ(Ask(AttestPolicy::kQuorum).verdict, each.verdict);
    EXPECT_EQ(Asked(before).ends_with('1'), each.asks_leader);
  }
}

TEST_F(AttestTest, ADegradedClusterIsSparedALongPauseOfItsLeader) {
  SayAll(WholeHash());
  Refuse(2, "connection reset");
  cluster_.OnHash([&](const Deadline&) { clock_.Advance(kLeaderPauseMax + Seconds(1)); });
  ExpectVotes(Ask(AttestPolicy::kQuorum), Verdict::kUnattested, 1, 3, {"pause writes", "m1"});
  EXPECT_EQ(Asked(), "3 2");
}

TEST_F(AttestTest, TheLeaderOfALargeDatabaseIsAskedOnlyOnRequest) {
  etcd::ClusterView view = MakeView();
  for (etcd::EndpointView& each : view.endpoints) each.status.value->db_bytes = 1'000'000'000;
  cluster_.SetView(view);
  SayAll(WholeHash());
  Refuse(2, "connection reset");
  ExpectVotes(Ask(AttestPolicy::kQuorum), Verdict::kUnattested, 1, 3, {"pause writes", "m1"});
  ExpectVotes(Ask(AttestPolicy::kQuorum, testing::kMemberIds[3]), Verdict::kUnattested, 1, 3);
  ExpectVotes(Ask(AttestPolicy::kQuorum, testing::kMemberIds[1]), Verdict::kAttested, 2, 3);
  EXPECT_EQ(Asked(), "3 2 3 2 3 2");
  ExpectVotes(Ask(AttestPolicy::kAll), Verdict::kAttested, 2, 3);
}

TEST_F(AttestTest, AQuorumOutweighsTheVotersThatDiffer) {
  SayAll(WholeHash());
  Say(3, Answer(3, kOtherHash));
  const Attestation all = Ask(AttestPolicy::kAll);
  EXPECT_EQ(all.verdict, Verdict::kAttested);
  EXPECT_EQ(all.agreed, 2);
  EXPECT_EQ(all.voters, 3);
  EXPECT_EQ(all.differing, std::vector<std::string>{"m3 (a5c40fe21b7d396)"});
}

TEST_F(AttestTest, RecordsTheVoteOfEachMemberThatWasCompared) {
  SayAll(WholeHash());
  Say(3, Answer(3, kOtherHash));
  Refuse(1, "connection reset");
  EXPECT_EQ(WriteRecord(Ask())["votes"].dump(),
            R"([{"member_id":"a5c40fe21b7d396","agrees":false},)"
            R"({"member_id":"91bc3c398fb3c146","agrees":true}])");
}

// A follower holds other data, so the policy of sparing the leader no longer holds.
TEST_F(AttestTest, TheLeaderIsAskedWhereAFollowerDiffers) {
  SayAll(WholeHash());
  Say(3, Answer(3, kOtherHash));
  ExpectVotes(Ask(), Verdict::kAttested, 2, 3, {"m3"});
  EXPECT_EQ(Asked(), "3 2 1");

  Say(1, Answer(1, kOtherHash));
  ExpectVotes(Ask(), Verdict::kMismatch, 1, 3, {"m3", "m1"});

  Refuse(1, "connection reset");
  ExpectVotes(Ask(), Verdict::kUnattested, 1, 3, {"m3", "m1", "connection reset"});
}

TEST_F(AttestTest, AMismatchIsCertainWhereNoQuorumCanAgree) {
  struct Case {
    int voters, same, other;  // of them; the others cannot be asked
    Verdict verdict;
  };
  const Case cases[] = {
      {1, 1, 0, Verdict::kAttested},   {1, 0, 1, Verdict::kMismatch},
      {1, 0, 0, Verdict::kUnattested}, {2, 1, 1, Verdict::kMismatch},
      {2, 1, 0, Verdict::kUnattested}, {2, 0, 1, Verdict::kMismatch},
      {3, 2, 1, Verdict::kAttested},   {3, 2, 0, Verdict::kAttested},
      {3, 1, 1, Verdict::kUnattested}, {3, 1, 2, Verdict::kMismatch},
      {3, 0, 2, Verdict::kMismatch},   {3, 0, 1, Verdict::kUnattested},
      {4, 2, 2, Verdict::kMismatch},   {4, 3, 1, Verdict::kAttested},
      {4, 2, 1, Verdict::kUnattested}, {4, 0, 2, Verdict::kMismatch},
  };
  for (const Case& each : cases) {
    cluster_.SetView(MakeView(each.voters));
    for (int n = 1; n <= each.voters; ++n) {
      if (n <= each.same) {
        Say(n, Answer(n, WholeHash()));
      } else if (n <= each.same + each.other) {
        Say(n, Answer(n, kOtherHash));
      } else {
        Refuse(n, "connection reset");
      }
    }
    const Attestation attestation = Ask(AttestPolicy::kAll);
    const std::string text = Describe(attestation) + " where of " + std::to_string(each.voters) +
                             " voters " + std::to_string(each.other) + " differ";
    EXPECT_EQ(attestation.verdict, each.verdict) << text;
    EXPECT_EQ(attestation.agreed, each.same) << text;
    EXPECT_EQ(attestation.voters, each.voters) << text;
    EXPECT_EQ(attestation.differing.size(), static_cast<std::size_t>(each.other)) << text;
  }
}

TEST_F(AttestTest, AClusterOfOneHasOnlyItsLeader) {
  cluster_.SetView(MakeView(1));
  SayAll(WholeHash());
  ExpectVotes(Ask(), Verdict::kUnattested, 0, 1, {"m1"});
  EXPECT_EQ(Asked(), "");
  ExpectVotes(Ask(AttestPolicy::kAll), Verdict::kAttested, 1, 1);
}

TEST_F(AttestTest, NeverAsksALearner) {
  etcd::ClusterView view = MakeView(4);
  etcd::MemberList list = testing::MakeList(4);
  for (etcd::Member& member : list) member.is_learner = member.name == "m3";
  testing::SetList(view, list);
  view.endpoints[2].status.value->is_learner = true;
  cluster_.SetView(view);
  SayAll(WholeHash());
  ExpectVotes(Ask(AttestPolicy::kAll), Verdict::kAttested, 3, 3);
  EXPECT_EQ(Asked(), "2 4 1");
}

TEST_F(AttestTest, VotersThatAreNotReachedCountForTheQuorum) {
  etcd::ClusterView view = MakeView(3);
  testing::FailStatus(view.endpoints[1]);
  cluster_.SetView(view);
  SayAll(WholeHash());
  ExpectVotes(Ask(), Verdict::kUnattested, 1, 3, {"m2", "m1"});
  ExpectVotes(Ask(AttestPolicy::kAll), Verdict::kAttested, 2, 3, {"m2"});
  EXPECT_EQ(Asked(), "3 3 1");
}

TEST_F(AttestTest, NeverAsksAVoterOfAnotherCluster) {
  SayAll(WholeHash());
  etcd::ClusterView view = MakeView(3);
  view.endpoints[2].status.value->cluster_id = testing::kForeignClusterId;
  cluster_.SetView(view);
  ExpectVotes(Ask(AttestPolicy::kAll), Verdict::kAttested, 2, 3, {"m3"});
  EXPECT_EQ(Asked(), "2 1");
}

TEST_F(AttestTest, AsksNobodyWhereMostEndpointsBelongToAnotherCluster) {
  SayAll(kOtherHash);
  etcd::ClusterView view = MakeView(3);
  view.endpoints[1].status.value->cluster_id = testing::kForeignClusterId;
  view.endpoints[2].status.value->cluster_id = testing::kForeignClusterId;
  cluster_.SetView(view);
  EXPECT_NE(Ask(AttestPolicy::kAll).verdict, Verdict::kMismatch);
  EXPECT_EQ(Asked().find_first_of("23"), std::string::npos) << Asked();
}

TEST_F(AttestTest, CannotTellWithoutAMemberList) {
  etcd::ClusterView view = MakeView(3);
  for (etcd::EndpointView& endpoint : view.endpoints) testing::FailStatus(endpoint);
  cluster_.SetView(view);
  ExpectVotes(Ask(), Verdict::kUnattested, 0, 0);
}

TEST(Attestation, IsDescribedOnOneLine) {
  struct Case {
    Attestation attestation;
    std::string said;
  };
  const Case cases[] = {
      {{}, "unattested"},
      {{.reason = "why"}, "unattested: why"},
      {{.verdict = Verdict::kAttested, .agreed = 3, .voters = 5}, "attested (3 of 5)"},
      {{.verdict = Verdict::kAttested, .agreed = 3, .voters = 5, .differing = {"a", "b"}},
       "attested (3 of 5): other data on a, b"},
      {{.verdict = Verdict::kMismatch, .voters = 3, .differing = {"a"}, .reason = "why"},
       "mismatch: other data on a; why"},
  };
  for (const Case& each : cases) EXPECT_EQ(Describe(each.attestation), each.said);
}

TEST(FindVote, AnOldManifestConfirmsNobodyIfItOmitsAnUnnamedVoter) {
  const std::pair<std::string, Vote> cases[] = {
      {"the leader was not asked (attest: followers)", Vote::kNone},
      {"voters that did not answer: 1", Vote::kNone},
      {"voters that were not reached: 1; m2 (b2): timeout", Vote::kNone},
      {"other data on m1 (a1); voters that did not answer: 1", Vote::kOther},
      {"the leader was not asked (attest: followers): m1 (a1)", Vote::kNone},
      {"the leader was not asked (attest: followers): m2 (b2)", Vote::kSame},
      {"voters that did not answer: m2 (b2)", Vote::kSame}};
  for (const auto& [reason, vote] : cases) {
    EXPECT_EQ(FindVote("attested (3 of 5): " + reason, 0xa1), vote) << reason;
  }
}

}  // namespace
}  // namespace warden::snapshot
