// What is made of the answers of a restored cluster: one row for each way in which they can differ
// from what was to be.
#include "exporter/restore/check/check.h"

#include <fmt/core.h>
#include <gtest/gtest.h>

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "exporter/base/text.h"
#include "tests/unit/restore/check/answers.h"
#include "tests/unit/support/golden_text.h"
#include "tests/unit/support/has_parts.h"

namespace warden::restore {
namespace {

using etcd::Reason;
using testing::kForeignClusterId;
using testing::kMemberIds;

struct CheckCase {
  std::string name;
  std::function<void(World&)> change;
  std::string_view check;
  Severity verdict;
  bool may_pass_later = false;
};

// Nothing but this check says anything else than it did.
std::string ExpectOf(const CheckCase& one) {
  SCOPED_TRACE(one.name);
  World world;
  one.change(world);
  const Findings report = Judge(world.expected, world.answers);
  const Finding& check = Find(report, one.check);
  EXPECT_EQ(check.severity, one.verdict);
  EXPECT_EQ(check.may_pass_later, one.may_pass_later);
  const bool fails = one.verdict == Severity::kError || one.verdict == Severity::kUnknown;
  EXPECT_EQ(check.ok(), !fails);
  return fmt::format("{}: {}\n", one.name, check.found);
}

void ExpectOfEach(const std::vector<CheckCase>& cases) {
  std::string messages;
  for (const CheckCase& one : cases) messages += ExpectOf(one);
  testing::ExpectGoldenText(fmt::format("restore/check-{}", cases.front().check), messages);
}

TEST(RestoreCheck, PassesAClusterThatIsWhatWasPlanned) {
  const Findings report = Judge(MakeExpected(), MakeAllAnswers());
  EXPECT_TRUE(AllOk(report));
  EXPECT_TRUE(IsFinal(report));
  std::vector<std::string> lines;
  for (const Finding& check : report) {
    EXPECT_EQ(check.severity, Severity::kOk) << check.subject;
    lines.push_back(std::string(check.subject) + ": " + check.found);
  }
  testing::ExpectGoldenText("restore/check-passed", Join(lines, "\n") + "\n");
}

TEST(RestoreCheck, SaysWhichMembersListenOnlyOnTheirOwnHosts) {
  for (const std::size_t local : {0, 1, 2}) {
    ClusterAnswers answers = MakeAllAnswers();
    std::set<std::uint64_t> others;
    for (const MemberAnswers& each : answers.members) others.insert(each.identity.member_id);
    answers.members = {answers.members[local]};
    others.erase(answers.members.front().identity.member_id);
    EXPECT_FALSE(AllOk(Judge(MakeExpected(), answers)));
    answers.hidden = others;
    const Findings report = Judge(MakeExpected(), answers);
    EXPECT_TRUE(AllOk(report)) << FirstProblem(report);
    EXPECT_EQ(Find(report, "members").severity, Severity::kNotChecked);
    EXPECT_EQ(Find(report, "snapshot-hash").severity, Severity::kOk);
  }
}

TEST(RestoreCheck, WantsEveryMemberOfThePlanAndNobodyElse) {
  const auto silent = [](World& world, const std::string& why, bool refuses) {
    world.answers.members.pop_back();
    world.answers.silent = {{.url = "https://10.0.0.13:2379", .why = why, .refuses = refuses}};
  };
  ExpectOfEach({
      {"silent", [&](World& world) { silent(world, "connection refused", false); }, "members",
       Severity::kError, true},
      {"refuses", [&](World& world) { silent(world, "user name is empty", true); }, "members",
       Severity::kError},
      {"refuses, and is none of them",
       [](World& world) {
         world.answers.silent = {{.url = "https://10.0.0.19:2379", .why = "no", .refuses = true}};
       },
       "members", Severity::kOk},
      {"not started",
       [](World& world) {
         world.answers.members.pop_back();
         world.answers.list->front().name = "";
       },
       "members", Severity::kError, true},
      {"no URL", [](World& world) { world.answers.members.pop_back(); }, "members",
       Severity::kError, true},
      {"not listed",
       [](World& world) {
         world.answers.members.pop_back();
         world.answers.list->erase(world.answers.list->begin());
       },
       "members", Severity::kError, true},
      {"other id",
       [](World& world) {
         world.answers.list->front().id = 7;
         world.answers.members.back().identity.member_id = 7;
       },
       "members", Severity::kError, true},
      {"listed stranger",
       [](World& world) { world.answers.list->push_back(testing::MakeMember(4)); }, "members",
       Severity::kError, true},
      {"other cluster",
       [](World& world) { world.answers.members[2].identity.cluster_id = kForeignClusterId; },
       "members", Severity::kError, true},
      {"no list", [](World& world) { world.answers.list.reset(); }, "members", Severity::kError,
       true},
      {"no plan", [](World& world) { world.expected.cluster.reset(); }, "members", Severity::kOk},
  });
}

TEST(RestoreCheck, ChecksNothingWhereNobodyOfTheClusterAnswers) {
  ClusterAnswers answers;
  answers.cluster_id = testing::kClusterId;
  answers.silent = {{.url = "https://10.0.0.11:2379", .why = "connection refused"}};
  const Findings report = Judge(MakeExpected(), answers);
  for (const Finding& check : report) {
    EXPECT_FALSE(check.ok()) << check.subject;
    EXPECT_TRUE(check.may_pass_later) << check.subject;
    if (check.subject == "members") continue;
    EXPECT_EQ(check.severity, Severity::kUnknown) << check.subject;
    EXPECT_EQ(check.found, report.back().found) << check.subject;
  }
  EXPECT_FALSE(AllOk(report));
  EXPECT_FALSE(IsFinal(report));
  testing::ExpectGoldenText("restore/check-silent",
                            fmt::format("{}\n{}\n", FirstProblem(report), report.back().found));
}

TEST(RestoreCheck, AsksForAUserWhereEveryMemberRefuses) {
  ClusterAnswers answers;
  answers.cluster_id = testing::kClusterId;
  answers.silent = {{.url = "https://10.0.0.11:2379", .why = "refused", .refuses = true}};
  const Findings report = Judge(MakeExpected(), answers);
  EXPECT_TRUE(IsFinal(report));
  EXPECT_EQ(Find(report, "keys").severity, Severity::kUnknown);
  EXPECT_TRUE(testing::HasParts(Find(report, "keys").found,
                                {"https://10.0.0.11:2379", "refused", "--user", "--cert"}));
}

TEST(RestoreCheck, WantsOneLeaderAndAQuorum) {
  ExpectOfEach({
      {"none", [](World& world) { world.answers.members[1].status.value->leader_id = 0; }, "leader",
       Severity::kError, true},
      {"two",
       [](World& world) { world.answers.members[1].status.value->leader_id = kMemberIds[2]; },
       "leader", Severity::kError, true},
      {"silent", [](World& world) { world.answers.members.erase(world.answers.members.begin()); },
       "leader", Severity::kError, true},
      {"no quorum",
       [](World& world) {
         world.answers.members[2].keys_now =
             Failure<etcd::KeyCount>(MakeError(Reason::kTimeout, "etcdserver: request timed out"));
       },
       "quorum", Severity::kUnknown, true},
  });
}

TEST(RestoreCheck, WantsEveryMemberAtTheRestoredRevision) {
  const auto at = [](World& world, std::size_t member, std::int64_t revision) {
    world.answers.members.at(member).status.value->revision = revision;
  };
  ExpectOfEach({
      {"behind", [&](World& world) { at(world, 2, 4241); }, "revision", Severity::kError, true},
      {"ahead", [&](World& world) { at(world, 1, 4250); }, "revision", Severity::kNote},
      {"refused",
       [](World& world) {
         world.answers.members[1].status = Failure<etcd::MemberStatus>(NoUser());
       },
       "revision", Severity::kUnknown},
  });
}

TEST(RestoreCheck, WantsTheMembersToHashTheSame) {
  const auto hash = [](World& world) -> etcd::KvHash& {
    return *world.answers.members[1].hash.value;
  };
  ExpectOfEach({
      {"differs", [&](World& world) { hash(world).hash = 0xbad; }, "hash", Severity::kError},
      {"compacting", [&](World& w) { hash(w).compact_revision = 4100; }, "hash",
       Severity::kNotChecked, true},
      {"compacting, others differ",
       [&](World& w) {
         hash(w).compact_revision = 4100;
         w.answers.members[2].hash.value->hash = 0xbad;
       },
       "hash", Severity::kError},
      {"newest of each",
       [&](World& world) {
         world.answers.hashed_revision = 0;
         hash(world).revision = 4243;
       },
       "hash", Severity::kNotChecked, true},
      // Below 3.6, the revision is not named.
      {"newest of all", [&](World& world) { hash(world).revision = 0; }, "hash", Severity::kOk},
      {"balancer", [&](World& world) { hash(world).member_id = kMemberIds[1]; }, "hash",
       Severity::kUnknown},
      {"alone", [](World& world) { world.answers.members.resize(1); }, "hash",
       Severity::kNotChecked},
      {"late",
       [](World& world) {
         world.answers.members[1].hash = Failure<etcd::KvHash>(
             MakeError(Reason::kOther, "etcdserver: mvcc: required revision is a future revision"));
       },
       "hash", Severity::kError, true},
  });
}

TEST(RestoreCheck, ComparesTheHashWithTheSnapshotsWhereThatCanBe) {
  ExpectOfEach({
      {"differs", [](World& world) { world.answers.members[1].hash.value->hash = 0xbad; },
       "snapshot-hash", Severity::kError},
      {"gone", [](World& world) { world.answers.members[1].hash.value->revision = 4300; },
       "snapshot-hash", Severity::kNotChecked},
      {"compacted",
       [](World& world) {
         world.answers.members[0].wanted_hash.reset();
         world.answers.members[0].why_no_hash = "the member has compacted up to revision 4100";
       },
       "snapshot-hash", Severity::kNotChecked},
      {"compacted beside one that differs",
       [](World& world) {
         world.answers.members[0].wanted_hash.reset();
         world.answers.members[0].why_no_hash = "the member has compacted up to revision 4100";
         world.answers.members[1].hash.value->hash = 0xbad;
       },
       "snapshot-hash", Severity::kError},
  });
}

TEST(RestoreCheck, CountsKeysAtTheRestoredRevision) {
  ExpectOfEach({
      {"fewer", [](World& world) { world.answers.members[1].keys.value->keys = 499; }, "keys",
       Severity::kError},
      {"gone",
       [](World& world) { world.answers.members[2].keys = Failure<etcd::KeyCount>(Compacted()); },
       "keys", Severity::kNotChecked},
      {"gone beside one that has fewer",
       [](World& world) {
         world.answers.members[0].keys = Failure<etcd::KeyCount>(Compacted());
         world.answers.members[1].keys.value->keys = 499;
       },
       "keys", Severity::kError},
      {"refused",
       [](World& world) { world.answers.members[0].keys = Failure<etcd::KeyCount>(NoUser()); },
       "keys", Severity::kUnknown},
      {"not asked", [](World& world) { world.answers.members[0].keys = {}; }, "keys",
       Severity::kNotChecked},
  });
}

TEST(RestoreCheck, LetsLeasesRunOutButNotAllOfMany) {
  const auto leases = [](World& world, std::uint64_t had, std::uint64_t have) {
    world.expected.snapshot.leases = had;
    for (MemberAnswers& member : world.answers.members) member.leases.value->leases = have;
  };
  ExpectOfEach({
      {"fewer", [&](World& world) { leases(world, 20, 3); }, "leases", Severity::kNote},
      {"more", [&](World& world) { leases(world, 20, 21); }, "leases", Severity::kNote},
      {"none of few", [&](World& world) { leases(world, 9, 0); }, "leases", Severity::kNote},
      {"none of many", [&](World& world) { leases(world, 10, 0); }, "leases", Severity::kError},
      {"one", [&](World& world) { leases(world, 1, 1); }, "leases", Severity::kOk},
  });
}

TEST(RestoreCheck, FailsForAnAlarmUnlessThePlanKeptIt) {
  const auto raise = [](World& world, bool is_old, bool keeps) {
    if (is_old) world.expected.snapshot.alarms = {"NOSPACE of 7"};
    world.expected.keeps_alarms = keeps;
    for (MemberAnswers& member : world.answers.members) {
      member.status.value->alarms = {{.member_id = 7, .type = etcd::AlarmType::kNoSpace}};
    }
  };
  ExpectOfEach({
      {"new", [&](World& world) { raise(world, false, false); }, "alarms", Severity::kError},
      {"new beside kept", [&](World& world) { raise(world, false, true); }, "alarms",
       Severity::kError},
      {"old", [&](World& world) { raise(world, true, false); }, "alarms", Severity::kError},
      {"kept", [&](World& world) { raise(world, true, true); }, "alarms", Severity::kNote},
  });
}

TEST(RestoreCheck, WantsUsersAskedForAsInTheSnapshot) {
  const auto off = Failure<bool>(MakeError(Reason::kTimeout, "timed out"));
  ExpectOfEach({
      {"off", [](World& world) { world.expected.snapshot.auth_enabled = true; }, "auth",
       Severity::kError},
      {"on", [](World& world) { world.answers.auth = Answer(true); }, "auth", Severity::kError},
      {"still on",
       [](World& world) {
         world.expected.snapshot.auth_enabled = true;
         world.answers.auth = Answer(true);
       },
       "auth", Severity::kOk},
      {"silent", [&](World& world) { world.answers.auth = off; }, "auth", Severity::kUnknown, true},
  });
}

}  // namespace
}  // namespace warden::restore
