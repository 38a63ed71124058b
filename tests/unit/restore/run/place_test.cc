// Tests the choice of the data directory and its owner.
#include "exporter/restore/run/directories.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "exporter/restore/run/apart.h"
#include "tests/unit/restore/run/planned.h"
#include "tests/unit/support/has_parts.h"

namespace warden::restore {
namespace {

using machine::InstalledEtcd;
using Path = Files::Path;

const Path kUsual = "/var/lib/etcd";
const Path kDebian = "/var/lib/etcd/default";
constexpr FileOwner kEtcdUser{.user = 103, .group = 106};

class PlaceTest : public PlannedTest {
 protected:
  PlaceTest() {
    for (MemberDirectories& place : plan_.places) place.data_dir = kUsual;
    plan_.assumes_data_dirs = true;
  }
  void AddData(const Path& data_dir) {
    Put(disk_, data_dir / "member" / "snap" / "db", "data");
    Put(disk_, data_dir / "member" / "wal" / "0.wal", "a log");
  }
  // Returns the directory for member b, or the error.
  std::string Find(const std::vector<InstalledEtcd>& installed) {
    const auto found = FindDirectories(disk_, plan_, "b", installed);
    if (!found.ok()) {
      EXPECT_EQ(found.error().code(), Code::kFailedPrecondition);
      return found.error().message();
    }
    return found->place.data_dir.string();
  }
  static InstalledEtcd UnitAt(const Path& data_dir, const std::string& name = "") {
    return {.source = "etcd.service",
            .name = name,
            .data_dir = data_dir,
            .user = "etcd",
            .owner = kEtcdUser};
  }
};

TEST_F(PlaceTest, IsWhereTheUnitReads) {
  EXPECT_EQ(Find({UnitAt(kDebian)}), kDebian) << "a new disk";
  AddData(kDebian);
  EXPECT_EQ(Find({UnitAt(kDebian)}), kDebian);
  AddData("/var/lib/etcd/default.old");
  EXPECT_EQ(Find({UnitAt(kDebian)}), kDebian) << "what somebody has put aside is no matter";
  InstalledEtcd with_log = UnitAt(kDebian);
  with_log.wal_dir = "/wal";
  EXPECT_EQ(FindDirectories(disk_, plan_, "b", {with_log})->place.wal_dir, "/wal");
}

TEST_F(PlaceTest, IsWhereTheDataIsIfNothingIsInstalled) {
  EXPECT_TRUE(Find({}).ends_with("--data-dir")) << "a guess is no target";
  AddData("/var/lib/etcd/default.etcd");
  AddData("/var/lib/etcd/default.etcd.pre-restore-20261123T101500042Z");
  EXPECT_EQ(Find({}), "/var/lib/etcd/default.etcd");
  AddData("/var/lib/etcd/other");
  EXPECT_TRUE(testing::HasParts(
      Find({}), {"/var/lib/etcd/default.etcd", "/var/lib/etcd/other", "--data-dir"}));
  AddData(kUsual);
  EXPECT_EQ(Find({}), kUsual);
}

// An interrupted swap can leave the directory without data.
TEST_F(PlaceTest, IsFoundAgainByTheJournal) {
  AddData(kDebian);
  plan_.places.at(1).data_dir = kDebian;
  const Result<Journal> journal = Prepare(Options(), MakeEnv(disk_));
  ASSERT_TRUE(journal.ok()) << journal.status().message();
  plan_.places.at(1).data_dir = kUsual;
  ASSERT_TRUE(disk_.Rename(kDebian, "/aside").ok());
  EXPECT_EQ(Find({}), kDebian);
  EXPECT_EQ(FindRestored(disk_, kUsual, {}), std::vector<Path>{kDebian});
}

TEST_F(PlaceTest, IsNotThatOfAnotherMemberOfThePlan) {
  InstalledEtcd other = UnitAt(kUsual, "a");
  other.peer_urls = {"http://a:2380"};
  AddData(kUsual);
  EXPECT_NE(Find({other}).find("--member a"), std::string::npos);
}

TEST_F(PlaceTest, IsTheMembersOwnWhereAMachineHasSeveral) {
  const InstalledEtcd a = UnitAt("/srv/a", "a");
  const InstalledEtcd b = UnitAt("/srv/b", "b");
  EXPECT_EQ(Find({a, b}), "/srv/b");
  InstalledEtcd by_url = UnitAt("/srv/c", "renamed");
  by_url.peer_urls = {"http://b:2380"};
  by_url.runner = machine::Runner::kProcess;
  EXPECT_EQ(Find({a, b, by_url}), "/srv/c");
  AddData(kUsual);
  EXPECT_EQ(Find({a}), kUsual) << "that is another member's";
  InstalledEtcd stranger = UnitAt("/srv/x");
  stranger.runner = machine::Runner::kProcess;
  EXPECT_EQ(Find({stranger}), kUsual) << "whatever runs here besides";
}

TEST_F(PlaceTest, IsAskedForWhereTwoMayBeMeant) {
  AddData(kUsual);
  std::string refusal = Find({UnitAt(kDebian)});
  EXPECT_TRUE(testing::HasParts(
      refusal, {"/var/lib/etcd ", "/var/lib/etcd/default", "etcd.service", "--data-dir"}));
  AddData(kDebian);
  EXPECT_EQ(Find({UnitAt(kDebian)}), kDebian);
  refusal = Find({UnitAt("/srv/x"), UnitAt("/srv/y")});
  EXPECT_TRUE(testing::HasParts(refusal, {"/srv/x", "/srv/y", "--data-dir"}));
  AddData("/srv/y");
  refusal = Find({UnitAt("/srv/x"), UnitAt("/srv/y")});
  EXPECT_EQ(refusal, "/srv/y");
}

// This also applies to older plans.
TEST_F(PlaceTest, IsAsThePlanWasToldUnlessEtcdReadsBelowIt) {
  plan_.assumes_data_dirs = false;
  EXPECT_EQ(Find({}), kUsual);
  EXPECT_EQ(Find({UnitAt("/srv/x")}), kUsual);
  EXPECT_TRUE(testing::HasParts(FindDirectories(disk_, plan_, "b", {UnitAt("/srv/x", "b")})->doubt,
                                {"etcd.service", "/srv/x"}));
  EXPECT_TRUE(testing::HasParts(Find({UnitAt(kDebian)}), {"/var/lib/etcd/default", "etcd.service",
                                                          "--data-dir", "--ignore data-dir"}));
  AddData(kDebian);
  EXPECT_TRUE(testing::HasParts(Find({}), {"/var/lib/etcd/default", "--ignore data-dir"}));
  AddData(kUsual);
  EXPECT_EQ(Find({UnitAt(kDebian)}), kUsual);
}

TEST_F(PlaceTest, IsAssumedForEveryMemberAsItIsHere) {
  AssumeDirectories(plan_, {UnitAt(kDebian)});
  for (const MemberDirectories& place : plan_.places) EXPECT_EQ(place.data_dir, kDebian);
  InstalledEtcd with_log = UnitAt(kDebian, "a");
  with_log.wal_dir = "/log";
  plan_.assumes_data_dirs = true;
  AssumeDirectories(plan_, {with_log});
  for (const MemberDirectories& place : plan_.places) {
    EXPECT_EQ(place.wal_dir.has_value(), place.name == "a") << "others may have no such disk";
  }
  AssumeDirectories(plan_, {UnitAt("/srv/b", "b")});
  EXPECT_EQ(plan_.PlaceOf("a")->data_dir, kDebian) << "the path has b's name";
  EXPECT_EQ(plan_.PlaceOf("b")->data_dir, "/srv/b");
  plan_ = *MakePlan(facts_, WishesFor("s=http://s:2380"), clock_.Now());
  ASSERT_TRUE(StandsApart(plan_));
  plan_.assumes_data_dirs = true;
  AssumeDirectories(plan_, {UnitAt(kDebian)});
  EXPECT_EQ(plan_.PlaceOf("s")->data_dir, kDataDir) << "that may be the old cluster's";
  InstalledEtcd production = UnitAt(kDataDir, "a");
  const auto refused = FindDirectories(disk_, plan_, "s", {production});
  EXPECT_EQ(refused.status().code(), Code::kFailedPrecondition);
  EXPECT_TRUE(testing::HasParts(refused.status().message(),
                                {kDataDir.string(), "etcd.service", "--data-dir"}));
}

// Every user can start a process that says so.
TEST_F(PlaceTest, IsAskedForWhereOnlyAProcessNamesIt) {
  const auto process = [](const Path& data_dir) {
    return InstalledEtcd{.source = "process 812",
                         .runner = machine::Runner::kProcess,
                         .peer_urls = {"http://b:2380"},
                         .data_dir = data_dir,
                         .is_hint = true};
  };
  EXPECT_TRUE(CheckHints(plan_, {process(kUsual)}).ok());
  AddData(kUsual);
  EXPECT_EQ(Find({process("/home/x")}), kUsual) << "it decides nothing";
  for (const char* directory : {"/home/x", ""}) {
    const Status refused = CheckHints(plan_, {process(directory)});
    EXPECT_EQ(refused.code(), Code::kFailedPrecondition);
    EXPECT_TRUE(testing::HasParts(refused.message(), {"process 812", directory, "--data-dir"}));
  }
  InstalledEtcd unit = UnitAt(kUsual);
  unit.peer_urls = {"http://b:2380"};
  EXPECT_TRUE(CheckHints(plan_, {process("/home/x"), unit}).ok()) << "a service names it";
  EXPECT_EQ(*ChooseOwner(disk_, {process("/home/x")}, "/home/x", {}), std::nullopt);
}

TEST_F(PlaceTest, IsNoDirectoryInsideOfAnother) {
  AddData(kUsual);
  plan_.assumes_data_dirs = false;
  for (const char* inside : {"/var/lib/etcd/member", "/var/lib/etcd/member/snap"}) {
    plan_.places.at(1).data_dir = inside;
    const std::string refusal = Find({});
    EXPECT_TRUE(refusal.ends_with(" /var/lib/etcd")) << refusal;
  }
}

TEST_F(PlaceTest, IsAskedForWhereAContainerHidesIt) {
  AddData(kUsual);
  const std::string refusal = Find({UnitAt("")});
  EXPECT_TRUE(testing::HasParts(refusal, {"etcd.service", "--data-dir"}));
  AssumeDirectories(plan_, {UnitAt("")});
  EXPECT_EQ(plan_.PlaceOf("b")->data_dir, kUsual);
  plan_.assumes_data_dirs = false;
  EXPECT_EQ(Find({UnitAt("")}), kUsual) << "--data-dir names it";
}

TEST_F(PlaceTest, IsNotThatOfAStoppedSourceUnlessItIsNamed) {
  Put(disk_, kDataDir / "member" / "snap" / "db",
      testing::BoltFile(testing::EtcdBuckets(), {}).bytes());
  for (MemberDirectories& place : plan_.places) place.data_dir = kDataDir;
  EXPECT_EQ(FindDirectories(disk_, plan_, "a", {}).status().message(), "")
      << "it replaces the source";
  plan_ = *MakePlan(facts_, WishesFor("s=http://s:2380"), clock_.Now());
  plan_.assumes_data_dirs = true;
  const std::string refusal = FindDirectories(disk_, plan_, "s", {}).status().message();
  EXPECT_TRUE(testing::HasParts(refusal, {"--data-dir " + kDataDir.string()}));
  EXPECT_TRUE(FindDirectories(disk_, plan_, "s", {UnitAt(kDataDir, "s")}).ok())
      << "it is the member's";
  plan_.assumes_data_dirs = false;
  EXPECT_TRUE(FindDirectories(disk_, plan_, "s", {}).ok()) << "--data-dir names it";
}

TEST_F(PlaceTest, BelongsToTheUserThatReadsIt) {
  const std::vector<InstalledEtcd> installed = {UnitAt(kDebian)};
  constexpr FileOwner kOther{.user = 5, .group = 6};
  EXPECT_EQ(*ChooseOwner(disk_, installed, kDebian, {}), kEtcdUser);
  EXPECT_EQ(*ChooseOwner(disk_, installed, kDebian, kOther), kOther);
  EXPECT_EQ(*ChooseOwner(disk_, installed, "/elsewhere", {}), std::nullopt);
  const auto refused = ChooseOwner(disk_, installed, kDebian, FileOwner{});
  EXPECT_EQ(refused.status().code(), Code::kFailedPrecondition);
  EXPECT_TRUE(testing::HasParts(refused.status().message(), {"--owner 0", "etcd.service"}));
  InstalledEtcd unknown = UnitAt(kDebian);
  unknown.owner.reset();
  EXPECT_NE(ChooseOwner(disk_, {unknown}, kDebian, {}).status().message().find("--owner UID:GID"),
            std::string::npos);
  InstalledEtcd roots = UnitAt(kDebian);
  roots.user = "root";
  roots.owner = FileOwner{};
  EXPECT_EQ(*ChooseOwner(disk_, {roots}, kDebian, {}), std::nullopt) << "then as the old data";
}

TEST_F(PlaceTest, GetsTheDirectoryAroundItOnANewDisk) {
  ASSERT_TRUE(disk_.MakeDirectories("/var/lib").ok());
  ASSERT_TRUE(MakeRoomFor(disk_, kDebian, kEtcdUser).ok());
  EXPECT_TRUE(disk_.Stat(kUsual)->is_directory);
  ASSERT_TRUE(MakeRoomFor(disk_, "/not/there/etcd", kEtcdUser).ok());
  EXPECT_FALSE(disk_.Stat("/not").ok()) << "what is not mounted, say";
}

}  // namespace
}  // namespace warden::restore
