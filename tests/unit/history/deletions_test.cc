// Tests which incident a command finds, and which values its keys get.
#include "exporter/history/deletions.h"

#include <gtest/gtest.h>

#include "tests/unit/history/memory_log.h"

namespace warden::history {
namespace {

using Keys = std::set<std::string, std::less<>>;

const std::string kShop = "/registry/namespaces/shop";
const std::string kSecret = "/registry/secrets/shop/db";
const std::string kJob = "/registry/jobs/shop/bill";
const std::string kPod = "/registry/pods/shop/web";
const std::string kOwned = R"(,"ownerReferences":[{"uid":"set"}])";

class DeletionsTest : public ::testing::Test {
 protected:
  DeletionsTest() {
    for (const std::string& key : {kShop, kSecret, kJob}) log_.Put(key, ObjectOf(key));
    log_.Put(kPod, ObjectOf("p", "", kOwned));
    log_.TakeBackup();
    log_.Wait(Seconds(3'600));
  }
  std::string DeleteNamespace() {
    const std::int64_t began = log_.Put(kShop, ObjectOf(kShop, "", kDeleting));
    log_.Wait(Seconds(100));
    log_.Put(kJob, ObjectOf(kJob, R"(,"status":"done")"));
    log_.Put(kSecret, ObjectOf(kSecret, "", kDeleting));
    log_.TakeBackup();
    log_.Wait(Seconds(100));
    for (const std::string& key : {kPod, kJob, kSecret, kShop}) log_.Delete(key);
    return deletions::MakeIncidentId(began, kShop);
  }

  MemoryLog log_;
  const kubernetes::EncryptionKeys keys_{};
  const kubernetes::Selector shop_{.namespaces = {"shop"}};
};

TEST_F(DeletionsTest, EachKeyHasItsLastValueBeforeItsOwnDeletion) {
  const Result<DeletedKeys> found = FindIncident(log_, DeleteNamespace(), keys_);
  ASSERT_TRUE(found.ok()) << found.status().message();
  EXPECT_EQ(found->keys, (Keys{kShop, kSecret, kJob, kPod}));
  ASSERT_EQ(found->later_values.size(), 1U);
  EXPECT_TRUE(found->later_values.at(kJob).View().value.ends_with(R"("status":"done"})"));
}

TEST_F(DeletionsTest, TheIdDependsOnNeitherThePeriodNorTheSelection) {
  const std::string id = DeleteNamespace();
  log_.Want({.first = log_.LastRevision() - 2});
  for (const kubernetes::Selector& selector : {kubernetes::Selector(), {.names = {kJob}}}) {
    const Result<Incidents> listed = ListIncidents(log_, selector, keys_);
    ASSERT_TRUE(listed.ok() && listed->all.size() == 1);
    EXPECT_EQ(listed->all[0].id, id);
    EXPECT_EQ(listed->all[0].keys, 4U);
  }
}

TEST_F(DeletionsTest, AnIdOfAnotherHistoryIsRefused) {
  const std::string id = DeleteNamespace();
  const std::string other =
      deletions::MakeIncidentId(deletions::RevisionOfIncident(id).value_or(0), "/a");
  EXPECT_EQ(FindIncident(log_, other, keys_).status().code(), Code::kNotFound);
  EXPECT_EQ(FindIncident(log_, "999999-abcd", keys_).status().code(), Code::kNotFound);
  EXPECT_EQ(FindIncident(log_, "shop", keys_).status().code(), Code::kInvalidArgument);
}

TEST_F(DeletionsTest, AReplacedPodDoesNotHideTheAccident) {
  log_.Delete(kSecret);
  log_.Wait(Seconds(200'000));
  log_.Delete(kPod);
  const Result<DeletedKeys> found = ChooseIncident(log_, shop_, keys_);
  ASSERT_TRUE(found.ok()) << found.status().message();
  EXPECT_EQ(found->keys, Keys{kSecret});
  EXPECT_EQ(found->notes.size(), 2U) << "one for the incident, one for the skipped pod";
  EXPECT_EQ(ChooseIncident(log_, {.names = {kPod}}, keys_)->keys, Keys{kPod});
}

TEST_F(DeletionsTest, APartOfAnIncidentIsDescribedWithItsOwnKeysAndTime) {
  for (const char* key : {"/app/a", "/app/b", "/app/c"}) log_.Put(key, "value");
  log_.Delete("/app/a");
  log_.Delete("/app/b");
  log_.Wait(Seconds(1));
  log_.Delete("/app/c");
  const Result<DeletedKeys> found = ChooseIncident(log_, {.names = {"/app/c"}}, keys_);
  ASSERT_TRUE(found.ok()) << found.status().message();
  ASSERT_EQ(found->incident.keys, 3U);
  EXPECT_GE(found->began.value_or(WallTime()) - found->incident.began, Seconds(1));
  EXPECT_TRUE(found->notes.at(0).starts_with("/app/c ")) << found->notes[0];
  EXPECT_EQ(found->notes[0].find("3 keys"), std::string::npos) << found->notes[0];
}

TEST_F(DeletionsTest, TwoIncidentsWithMissingKeysNeedAnId) {
  const std::string first = deletions::MakeIncidentId(log_.Delete(kSecret), kSecret);
  log_.Wait(Seconds(600));
  log_.Delete(kJob);
  const Status refused = ChooseIncident(log_, shop_, keys_).status();
  EXPECT_EQ(refused.code(), Code::kFailedPrecondition);
  EXPECT_NE(refused.message().find(first), std::string::npos) << refused.message();
  log_.Put(kSecret, ObjectOf(kSecret));
  EXPECT_EQ(ChooseIncident(log_, shop_, keys_)->keys, Keys{kJob});
}

TEST_F(DeletionsTest, APlainKeyThatWasDeletedTwiceGetsItsLastValue) {
  log_.Put("/app/a", "first");
  const std::string id = deletions::MakeIncidentId(log_.Delete("/app/a"), "/app/a");
  log_.Put("/app/a", "second");
  log_.Delete("/app/a");
  EXPECT_EQ(FindIncident(log_, id, keys_)->later_values.at("/app/a").View().value, "second");
}

TEST_F(DeletionsTest, AnObjectThatWasDeletedTwiceKeepsItsOriginalAndGetsANote) {
  const std::string id = deletions::MakeIncidentId(log_.Delete(kSecret), kSecret);
  log_.Put(kSecret, ObjectOf("recreated"));
  log_.Delete(kSecret);
  const Result<DeletedKeys> found = FindIncident(log_, id, keys_);
  EXPECT_TRUE(found->later_values.empty());
  EXPECT_EQ(found->notes.size(), 2U);
}

TEST_F(DeletionsTest, OnlyTheValueMakesAKeyUnderRegistryAnObject) {
  log_.Put("/registry/events/concert", R"({"seats":3})");
  log_.Put("/registry/leases/shop/a", ObjectOf("lease"));
  log_.Put("/registry/leases/stray", "text");
  log_.Delete("/registry/events/concert");
  log_.Delete("/registry/leases/shop/a");
  const Result<Incidents> listed = ListIncidents(log_, {}, keys_);
  ASSERT_EQ(listed->all.size(), 1U);
  EXPECT_EQ(listed->all[0].examples, std::vector<std::string>{"/registry/events/concert"});
}

TEST_F(DeletionsTest, AnOriginalCountsAsRestoredAfterItsReplacementWasDeleted) {
  for (const char* uid : {"original", "replacement"}) {
    log_.Put("/registry/secrets/shop/api", ObjectOf(uid));
    log_.Delete("/registry/secrets/shop/api");
    log_.Wait(Seconds(3'600));
  }
  log_.Put("/registry/secrets/shop/api", ObjectOf("original"));
  const Result<Incidents> listed = ListIncidents(log_, {}, keys_);
  EXPECT_EQ(listed->all.at(0).restored, 1U);
  EXPECT_EQ(listed->all.at(0).missing, 0U);
  EXPECT_EQ(listed->all.at(1).restored, 0U);
}

TEST_F(DeletionsTest, AKeyStopsBeingMissingOnlyOnce) {
  log_.Delete(kSecret);
  log_.Delete(kJob);
  log_.Put(kSecret, ObjectOf("recreated"));
  log_.Put(kSecret, ObjectOf(kSecret));
  EXPECT_EQ(ListIncidents(log_, {}, keys_)->all.at(0).missing, 1U);
}

}  // namespace
}  // namespace warden::history
