// What one voter's answer is worth.
#include "exporter/snapshot/attest.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "exporter/etcd/membership.h"
#include "exporter/mvcc/hashes.h"
#include "exporter/snapshot/take.h"
#include "tests/unit/snapshot/attest_fixture.h"
#include "tests/unit/support/golden_text.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/memory_files.h"

namespace warden::snapshot {
namespace {

TEST_F(AttestTest, ComputesTheHashOfEachVotersOwnCompaction) {
  for (const std::int64_t of_file : {0, 3}) {
    if (of_file != 0) UseFileCompactedAt(of_file);
    Say(1, Answer(1, HashCompactedAt(3), 3));
    Say(2, Answer(2, HashCompactedAt(4), 4));
    Say(3, Answer(3, HashCompactedAt(5), 5));
    EXPECT_EQ(Ask(AttestPolicy::kAll).agreed, 3) << of_file;
    Say(3, Answer(3, HashCompactedAt(4), 5));
    EXPECT_EQ(Ask(AttestPolicy::kAll).differing.size(), 1U) << of_file;
  }
}

TEST_F(AttestTest, SaysWhyAVoterHasNoVote) {
  std::string messages;
  struct Case {
    std::string error;
    etcd::Reason reason;
  };
  const Case cases[] = {
      {"etcdserver: mvcc: required revision has been compacted", etcd::Reason::kOther},
      {"etcdserver: permission denied", etcd::Reason::kPermissionDenied},
      {"etcdserver: user name is empty", etcd::Reason::kUnauthenticated},
      {"connection refused", etcd::Reason::kConnect},
  };
  for (const Case& each : cases) {
    SayAll(WholeHash());
    Refuse(2, each.error, each.reason);
    EXPECT_EQ(Ask().verdict, Verdict::kUnattested) << each.error;
    const Attestation all = Ask(AttestPolicy::kAll);
    EXPECT_EQ(all.verdict, Verdict::kAttested) << each.error;
    EXPECT_EQ(all.agreed, 2) << each.error;
    messages += Describe(all) + "\n";
  }
  testing::ExpectGoldenText("snapshot/no-vote", messages);
}

TEST_F(AttestTest, AnotherMemberBehindTheEndpointHasNoVote) {
  etcd::KvHash foreign = Answer(2, WholeHash());
  foreign.cluster_id = testing::kForeignClusterId;
  etcd::KvHash other_revision = Answer(2, WholeHash());
  other_revision.revision = kRevision - 1;
  for (const etcd::KvHash& answer : {Answer(3, WholeHash()), foreign, other_revision}) {
    SayAll(WholeHash());
    Say(2, answer);
    const Attestation attestation = Ask();
    EXPECT_EQ(attestation.verdict, Verdict::kUnattested);
    EXPECT_EQ(attestation.agreed, 1);
    EXPECT_TRUE(attestation.differing.empty());
    EXPECT_TRUE(testing::HasParts(attestation.reason, {"m2 (91bc3c398fb3c146): "}));
  }
}

// What the members answer when they are asked for their newest revision.
struct Newest {
  std::string name;
  std::uint32_t hash;
  std::int64_t compacted;
  std::int64_t revision;  // as answered; 0: a server below 3.6, which does not say
  std::int64_t current;
  Verdict verdict;
};

TEST_F(AttestTest, AsksForTheNewestWhereAServerRemembersAnOlderCompaction) {
  UseFileCompactedAt(4);
  const std::uint32_t good = HashCompactedAt(4);
  const std::uint32_t of_five = HashCompactedAt(5);
  const Newest cases[] = {
      {"equal at the same revision", good, 4, 6, 6, Verdict::kAttested},
      {"another at the same revision", kOtherHash, 4, 6, 6, Verdict::kMismatch},
      {"equal, and compacted further meanwhile", of_five, 5, 6, 6, Verdict::kAttested},
      {"of a newer revision", kOtherHash, 4, 7, 7, Verdict::kUnattested},
      {"still of an older compaction", good, 3, 6, 6, Verdict::kUnattested},
      {"3.5, equal", good, 4, 0, 6, Verdict::kAttested},
      {"3.5, another: of which revision is not said", kOtherHash, 4, 0, 6, Verdict::kUnattested},
      {"3.5, of a newer revision", good, 4, 0, 7, Verdict::kUnattested},
  };
  for (const Newest& each : cases) {
    const std::size_t before = cluster_.hashed().size();
    cluster_.OnHash([&](const Deadline&) {
      const bool is_newest = cluster_.hashed().back().second == 0;
      for (int n = 1; n <= 3; ++n) {
        etcd::KvHash answer = Answer(n, kOtherHash, 3);
        if (is_newest) {
          answer = Answer(n, each.hash, each.compacted);
          answer.revision = each.revision;
          answer.current_revision = each.current;
        }
        Say(n, answer);
      }
    });
    const Attestation attestation = Ask();
    EXPECT_EQ(attestation.verdict, each.verdict) << each.name << ": " << Describe(attestation);
    if (each.verdict == Verdict::kUnattested) {
      EXPECT_TRUE(attestation.differing.empty());
      EXPECT_EQ(attestation.agreed, 0) << each.name;
    }
    Calls calls = cluster_.hashed();
    calls.erase(calls.begin(), calls.begin() + static_cast<std::ptrdiff_t>(before));
    Calls wanted = {{UrlOf(3), 6}, {UrlOf(3), 0}, {UrlOf(2), 6}, {UrlOf(2), 0}};
    // Where followers differ the leader is asked as well.
    if (each.verdict == Verdict::kMismatch)
      wanted.insert(wanted.end(), {{UrlOf(1), 6}, {UrlOf(1), 0}});
    EXPECT_EQ(calls, wanted) << each.name;
  }
}

TEST_F(AttestTest, AMemberThatFailsTheSecondQuestionHasNoVote) {
  UseFileCompactedAt(4);
  cluster_.OnHash([&](const Deadline&) {
    SayAll(HashCompactedAt(3), 3);
    if (cluster_.hashed().back().second == 0) Refuse(3, "connection reset");
    if (cluster_.hashed().back().second == 0) Say(2, Answer(1, HashCompactedAt(4), 4));
  });
  const Attestation attestation = Ask();
  EXPECT_EQ(attestation.verdict, Verdict::kUnattested);
  EXPECT_EQ(attestation.agreed, 0) << "and another member's answer counts for nobody";
  EXPECT_NE(attestation.reason.find("m3 (a5c40fe21b7d396): connection reset"), std::string::npos)
      << attestation.reason;
}

const std::string kFuture = "etcdserver: mvcc: required revision is a future revision";

etcd::ClusterView MakeViewWithLag(std::size_t member) {
  etcd::ClusterView view = MakeView();
  view.endpoints.at(member - 1).status.value->raft_applied_index = 39;  // the snapshot has 40
  return view;
}

TEST_F(AttestTest, WaitsForAMemberThatIsAMomentBehind) {
  SayAll(WholeHash());
  Refuse(3, kFuture);
  cluster_.OnHash([&](const Deadline&) {
    if (cluster_.hashed().size() == 2) Say(3, Answer(3, WholeHash()));
  });
  EXPECT_EQ(Ask().verdict, Verdict::kAttested);
  EXPECT_EQ(Asked(), "3 3 2");
}

TEST_F(AttestTest, AMemberThatHasAppliedTheSnapshotButLacksItsRevisionDiffers) {
  SayAll(WholeHash());
  Refuse(3, kFuture);
  cluster_.OnHash([&](const Deadline&) { clock_.Advance(Seconds(6)); });
  const Attestation attestation = Ask();
  EXPECT_EQ(attestation.verdict, Verdict::kAttested);
  EXPECT_EQ(attestation.differing, std::vector{etcd::Describe(testing::MakeMember(3))});
}

TEST_F(AttestTest, AsksALeaderThatHasDifferedBefore) {
  SayAll(WholeHash());
  const AttestContext context{.env = {.clock = clock_},
                              .cluster = cluster_,
                              .cluster_id = testing::kClusterId,
                              .suspects = {testing::kMemberIds[1]}};
  EXPECT_EQ(Attest(context, *keys_, kRevision, context.env.After(Seconds(60))).agreed, 3);
}

TEST_F(AttestTest, TakeKeepsTheVerdictOnARejectedSnapshot) {
  const std::string database = testing::MakeEtcdDatabase(65536);
  cluster_.SetDatabase(database);
  testing::MemoryFile file(database);
  const std::uint32_t hash =
      *mvcc::HashKv(*mvcc::KeySpace::Open(file, file.size()), testing::kDatabaseRevision, -1, {});
  for (const bool is_silent : {false, true}) {
    const std::size_t before = cluster_.asked().size();
    cluster_.SetView(MakeView());
    // m2 sends the first snapshot. It has no vote on the second one.
    cluster_.OnHash([&](const Deadline&) {
      for (const int n : {1, 3}) {
        etcd::KvHash answer = Answer(n, cluster_.asked().size() == before + 1 ? kOtherHash : hash);
        answer.revision = answer.current_revision = testing::kDatabaseRevision;
        Say(n, answer);
      }
      Refuse(2, "etcdserver: mvcc: required revision has been compacted");
      etcd::ClusterView view = MakeView();
      if (is_silent) testing::FailStatus(view.endpoints[1]);
      cluster_.SetView(view);
    });
    testing::MemoryFiles files;
    ASSERT_TRUE(files.MakeDirectories("/b").ok());
    const Env env{.files = files, .clock = clock_};
    const TakeOutcome outcome = Take({env, cluster_}, "/b/x", env.After(Seconds(60)));
    ASSERT_TRUE(outcome.taken) << outcome.error.status.message();
    EXPECT_EQ(outcome.taken->source.member_name, "m3");
    EXPECT_EQ(outcome.taken->level(), Level::kAttested);
    EXPECT_EQ(outcome.taken->attestation.differing,
              std::vector{etcd::Describe(testing::MakeMember(2))});
  }
}

TEST_F(AttestTest, DoesNotWaitForLongerThanFiveSeconds) {
  cluster_.SetView(MakeViewWithLag(3));
  SayAll(WholeHash());
  Refuse(3, kFuture);
  cluster_.OnHash([&](const Deadline&) { clock_.Advance(Seconds(3)); });
  const Attestation attestation = Ask();
  EXPECT_EQ(Asked(), "3 3 2") << "at 0 s and 3 s, not at 6 s";
  EXPECT_TRUE(attestation.differing.empty());
  EXPECT_TRUE(testing::HasParts(attestation.reason, {"m3 (a5c40fe21b7d396): "}));
}

TEST_F(AttestTest, GivesEachVoterAMinuteAndNoMoreThanTheDeadline) {
  SayAll(WholeHash());
  std::vector<Nanoseconds> patience;
  cluster_.OnHash([&](const Deadline& deadline) {
    patience.push_back(deadline.at - clock_.Steady());
    clock_.Advance(Seconds(45));
  });
  Attest({{.clock = clock_}, cluster_, AttestPolicy::kAll, testing::kClusterId}, *keys_, kRevision,
         {.at = clock_.Steady() + Seconds(100)});
  // The 20 MB database adds one second.
  EXPECT_EQ(patience, (std::vector<Nanoseconds>{Seconds(61), Seconds(55), Seconds(10)}));
}

TEST_F(AttestTest, EndsWhenItIsStopped) {
  cluster_.SetView(MakeViewWithLag(2));
  SayAll(WholeHash());
  Refuse(2, kFuture);
  cluster_.OnHash([&](const Deadline&) { stop_.request_stop(); });
  const Attestation attestation = Ask();
  EXPECT_EQ(attestation.verdict, Verdict::kUnattested) << "the file's own hash was not computed";
  EXPECT_NE(attestation.reason.find("m3 (a5c40fe21b7d396): cancelled"), std::string::npos)
      << attestation.reason;
  EXPECT_EQ(Asked(), "3 2") << "and nobody is waited for";
}

TEST_F(AttestTest, ADamagedFileHasNoHash) {
  testing::BoltFile broken(testing::EtcdBuckets());
  broken.Set(broken.RootOf("key"), testing::bolt::kFlags, 0);
  file_ = std::make_unique<testing::MemoryFile>(broken.bytes());
  keys_.emplace(*mvcc::KeySpace::Open(*file_, file_->size()));
  SayAll(WholeHash());
  const Attestation attestation = Ask();
  EXPECT_EQ(attestation.verdict, Verdict::kUnattested);
  EXPECT_TRUE(attestation.differing.empty());
  EXPECT_TRUE(testing::HasParts(attestation.reason, {"page 2"}));
}

}  // namespace
}  // namespace warden::snapshot
