// Tests which deletions form one incident, when it began, and which incidents are unusual.
#include <gtest/gtest.h>

#include "exporter/archive/mass_deletion.h"
#include "exporter/deletions/incident_tracker.h"
#include "tests/unit/support/transcript.h"

namespace warden::archive {
namespace {

using Texts = std::vector<std::string>;

constexpr const char* kDeleting = R"(,"deletionTimestamp":"t")";
constexpr const char* kSealed = "k8s:enc:aescbc:v1:k:x";

std::string ObjectOf(const std::string& uid, const std::string& metadata = "",
                     const std::string& more = "") {
  return R"({"apiVersion":"v1","metadata":{"uid":")" + uid + "\"" + metadata + "}" + more + "}";
}

std::string OwnedBy(const std::string& uid, const std::string& kind = "K",
                    const std::string& name = "n") {
  return R"(,"ownerReferences":[{"apiVersion":"v1","uid":")" + uid + R"(","kind":")" + kind +
         R"(","name":")" + name + "\"}]";
}

using KeyCounts = std::vector<std::uint64_t>;

class IncidentsTest : public ::testing::Test {
 protected:
  IncidentsTest() { tracker_.inventory().MarkComplete(); }

  std::string Key(const std::string& path) const {
    return path.starts_with('/') ? path : root_ + path;
  }
  // Each returns the revision of the change.
  std::int64_t Put(const std::string& path, const std::string& value = "", std::int64_t lease = 0) {
    const std::string key = Key(path);
    const std::string stored = value.empty() ? ObjectOf(key) : value;
    tracker_.Add({.revision = {++revision_},
                  .key = key,
                  .value = stored,
                  .version = ++versions_[key],
                  .lease = lease},
                 now_);
    return revision_;
  }
  void PutMany(const std::string& path, int count, const std::string& metadata = "") {
    for (int i = 0; i < count; ++i) {
      const std::string own = path + std::to_string(i);
      Put(own, ObjectOf(Key(own), metadata));
    }
  }
  std::int64_t Delete(const std::string& path, int count = 1) {
    ++revision_;
    for (int i = 0; i < count; ++i) {
      const std::string own = Key(count == 1 ? path : path + std::to_string(i));
      versions_.erase(own);
      tracker_.Add({.revision = {revision_, i}, .is_tombstone = true, .key = own}, now_);
    }
    return revision_;
  }
  void Age() { now_ += std::chrono::hours(48); }
  // "first revision: number of keys" of each incident that is not routine.
  Texts Found() {
    Texts found;
    for (const deletions::DeletionIncident& each : tracker_.List()) {
      if (each.is_routine) continue;
      found.push_back(At(each.first_revision, each.keys));
      testing::Transcribe(each.Describe());
    }
    return found;
  }
  KeyCounts Alerts() {
    KeyCounts found;
    for (const deletions::DeletionIncident& each :
         FindMassDeletions(tracker_.List(), 100, memory_)) {
      found.push_back(each.keys);
      testing::Transcribe(each.Describe());
    }
    return found;
  }
  std::vector<deletions::DeletionIncident> memory_;
  static std::string At(std::int64_t revision, std::uint64_t keys) {
    return std::to_string(revision) + ": " + std::to_string(keys);
  }

  const kubernetes::EncryptionKeys keys_{};
  deletions::IncidentTracker tracker_{keys_, 10};
  std::string root_ = "/registry/";
  std::map<std::string, std::int64_t> versions_;
  std::int64_t revision_ = 1;
  WallTime now_{};
};

TEST_F(IncidentsTest, ANamespaceBeginsWithItsTimestampBelowEveryRoot) {
  Texts expected;
  for (const std::string root : {"/registry/", "/kubernetes.io/", "/tenants/a/"}) {
    root_ = root;
    Put("namespaces/shop");
    expected.push_back(At(Put("namespaces/shop", ObjectOf("n", kDeleting)), 5));
    now_ += Seconds(300);
    Delete("secrets/shop/", 3);
    Put("persistentvolumeclaims/shop/a", ObjectOf("c", kDeleting));
    Delete("persistentvolumeclaims/shop/a");
    Delete("events/shop/", 50);
    EXPECT_TRUE(tracker_.List().back().is_unfinished);
    Delete("namespaces/shop");
    EXPECT_FALSE(tracker_.List().back().is_unfinished);
  }
  EXPECT_EQ(Found(), expected);
}

TEST_F(IncidentsTest, AnEncryptedNamespaceThatWaitsForItsPodsIsOneIncident) {
  Put("namespaces/shop", kSealed);
  Put("namespaces/shop", kSealed);
  const std::int64_t began = Put("namespaces/shop", kSealed);
  now_ += Seconds(5);
  Delete("pods/shop/", 2);
  Put("namespaces/shop", kSealed);
  EXPECT_EQ(Found(), Texts()) << "the write may have been harmless";
  now_ += Seconds(90);
  Delete("secrets/shop/", 3);
  Put("namespaces/shop", kSealed);
  Delete("namespaces/shop");
  EXPECT_EQ(Found(), Texts{At(began, 6)});
}

TEST_F(IncidentsTest, ARescueEndsTheIncidentOfANamespace) {
  Put("namespaces/shop");
  const std::int64_t first = Put("namespaces/shop", ObjectOf("n", kDeleting));
  Put("namespaces/shop");
  now_ += Seconds(600);
  const std::int64_t second = Delete("secrets/shop/db");
  EXPECT_EQ(Found(), (Texts{At(first, 1), At(second, 1)}));
}

TEST_F(IncidentsTest, OwnersAndCrdsGroupSlowDeletionsIntoOneIncident) {
  const std::string definition = "apiextensions.k8s.io/customresourcedefinitions/ws.example.com";
  Put(definition);
  Put("example.com/ws/a/w", ObjectOf("w"));
  Put("persistentvolumeclaims/a/data", ObjectOf("c", OwnedBy("w")));
  Put("persistentvolumes/v", ObjectOf("v", "", R"(,"spec":{"claimRef":{"uid":"c"}})"));
  Age();
  const std::int64_t began = Put(definition, ObjectOf("d", kDeleting));
  for (const char* key : {"example.com/ws/a/w", "persistentvolumeclaims/a/data",
                          "persistentvolumes/v", definition.c_str()}) {
    now_ += Seconds(100);
    Delete(key);
  }
  EXPECT_EQ(Found(), Texts{At(began, 4)});
}

TEST_F(IncidentsTest, AnEncryptedOwnerIsKnownByItsName) {
  Put("secrets/a/owner", kSealed);
  Put("pods/a/p", ObjectOf("p", OwnedBy("unknown", "Secret", "owner")));
  const std::int64_t began = Delete("secrets/a/owner");
  now_ += Seconds(100);
  Delete("pods/a/p");
  EXPECT_EQ(Found(), Texts{At(began, 2)});
}

TEST_F(IncidentsTest, ARequestTakesKeysWithALeaseAlongAndPlainKeysAreOnlyWrittenAgain) {
  Put("/services/0", "address", 7);
  Put("/services/1", "setting");
  Age();
  const std::int64_t deleted = Delete("/services/", 2);
  EXPECT_EQ(Found(), Texts{At(deleted, 2)});
  Put("/services/1", "default");
  EXPECT_EQ(tracker_.List().back().restored, 1U);
  testing::Transcribe(tracker_.List().back().DescribeState());
  now_ += Seconds(60);
  Delete("/services/1");
  EXPECT_EQ(tracker_.List().front().deleted_again, 1U);
  testing::Transcribe(tracker_.List().front().DescribeState());
}

TEST_F(IncidentsTest, AClaimIsStillBeingDeletedUntilItIsGoneOrRescued) {
  const std::string claim = "persistentvolumeclaims/shop/data";
  Put(claim, ObjectOf("c"));
  for (const bool is_rescued : {true, false}) {
    Age();
    Put(claim, ObjectOf("c", kDeleting));
    EXPECT_TRUE(tracker_.List().back().is_unfinished);
    if (is_rescued) Put(claim, ObjectOf("c"));
    if (!is_rescued) Delete(claim);
    EXPECT_FALSE(tracker_.List().back().is_unfinished);
  }
}

TEST_F(IncidentsTest, FinishedWorkAndLeasesDoNotCount) {
  Put("pods/shop/done", ObjectOf("p", "", R"(,"status":{"phase":"Succeeded"})"));
  Put("jobs/shop/done", ObjectOf("j", "", R"(,"status":{"conditions":[{"type":"Complete"}]})"));
  tracker_.inventory().Apply({.key = "/locks/old", .version = 9, .lease = 7}, std::nullopt);
  for (const char* key : {"pods/shop/done", "jobs/shop/done", "/locks/old"}) Delete(key);
  Delete("leases/shop/", 200);
  EXPECT_TRUE(tracker_.List().empty());
}

TEST_F(IncidentsTest, ChurnNeitherHidesNorJoinsTheAccident) {
  PutMany("configmaps/shop/c", 130);
  PutMany("pods/shop/p", 120, OwnedBy("set"));
  Age();
  const auto churn = [&](int rounds) {
    for (int i = 0; i < rounds; ++i) {
      now_ += Seconds(2);
      const std::string name = "example.com/reports/shop/" + std::to_string(revision_);
      Put(name);
      Delete(name);
    }
  };
  churn(5);
  now_ += Seconds(30);
  const std::size_t learning = Found().size();
  const std::int64_t began = Delete("configmaps/shop/c", 130);
  Delete("pods/shop/p", 115);
  churn(5'000);
  ASSERT_EQ(Found().size(), learning + 1);
  EXPECT_EQ(Found().back(), At(began, 130));
  EXPECT_EQ(Alerts(), KeyCounts{130});
  std::vector<deletions::DeletionIncident> all = tracker_.List();
  deletions::SortByWeight(all);
  EXPECT_EQ(all.front().id, deletions::MakeIncidentId(began, "/registry/configmaps/shop/c0"));
  EXPECT_EQ(deletions::RevisionOfIncident(all.front().id), began);
}

TEST_F(IncidentsTest, OneCommandIsOneIncidentAlthoughAnOperatorCreatesObjectsAgain) {
  for (const char* space : {"a", "b", "c"}) Put(std::string("secrets/") + space + "/s", kSealed);
  Put("configmaps/other/c");
  Age();
  const std::int64_t first = revision_ + 1;
  for (const char* space : {"a", "b", "c"}) {
    Delete(std::string("secrets/") + space + "/s");
    Put(std::string("secrets/") + space + "/s", std::string(kSealed) + "other");
  }
  EXPECT_EQ(tracker_.List().back().restored, 0U);
  const std::int64_t other = Delete("configmaps/other/c");
  EXPECT_EQ(Found(), (Texts{At(first, 3), At(other, 1)}));
}

TEST_F(IncidentsTest, OldObjectsOfALiveOwnerAreRoutineOnlyWhenItHasReplacedThem) {
  PutMany("example.com/certificates/shop/c", 120, OwnedBy("ingress"));
  Age();
  Delete("example.com/certificates/shop/c", 120);
  EXPECT_EQ(Alerts(), KeyCounts{120});
  for (int i = 0; i < 120; ++i)
    Put("example.com/certificates/shop/c" + std::to_string(i), ObjectOf("new"));
  EXPECT_EQ(Found(), Texts());
}

TEST_F(IncidentsTest, AllObjectsOfAResourceAreAMassDeletion) {
  PutMany("clusterrolebindings/b", 49);
  PutMany("clusterroles/r", 70);
  Age();
  Delete("clusterroles/r", 10);
  now_ += Seconds(60);
  Delete("clusterrolebindings/b", 49);
  EXPECT_EQ(Alerts(), KeyCounts{49});
}

TEST_F(IncidentsTest, RepeatedCiCleanupsAreIgnoredButDeletingAnOldNamespaceIsNot) {
  PutMany("configmaps/prod/c", 111);
  Age();
  for (const std::string space : {"a", "b", "c", "d"}) {
    PutMany("configmaps/" + space + "/c", 100);
    now_ += Seconds(600);
    Delete("configmaps/" + space + "/c", 100);
  }
  now_ += Seconds(600);
  Delete("configmaps/prod/c", 111);
  ASSERT_EQ(Alerts().size(), 4U);
  EXPECT_EQ(Alerts().back(), 111U);
  EXPECT_TRUE(FindMassDeletions(tracker_.List(), 0, memory_).empty());
}

TEST_F(IncidentsTest, ANightlyCleanupIsReportedOnlyForItsFirstThreeRuns) {
  for (int night = 0; night < 12; ++night) {
    const std::string prefix = "configmaps/jobs/night" + std::to_string(night) + "-";
    now_ += std::chrono::hours(12);
    PutMany(prefix, 150);
    now_ += std::chrono::hours(12) + Seconds(1);
    const std::int64_t revision = Delete(prefix, 150);
    tracker_.ForgetBefore(now_ - std::chrono::hours(24));
    const auto found = FindMassDeletions(tracker_.List(), 100, memory_);
    EXPECT_EQ(!found.empty() && found.back().first_revision == revision, night < 3) << night;
  }
}

TEST_F(IncidentsTest, NewKeysAreNoAccidentUnlessARestoreCreatedThem) {
  const auto write = [&](const std::string& prefix) {
    for (int i = 0; i < 200; ++i) Put(prefix + std::to_string(i), "plain");
  };
  write("/app/");
  Age();
  write("/benchmark/");
  now_ += Seconds(240);
  Put("/other", "plain");  // makes the inventory forget what is old
  Delete("/benchmark/", 200);
  EXPECT_EQ(Alerts(), KeyCounts());

  now_ += Seconds(60);
  Delete("/app/", 200);
  now_ += Seconds(60);
  write("/app/");
  now_ += Seconds(60);
  Delete("/app/", 150);
  EXPECT_EQ(Alerts(), (KeyCounts{200, 150}));
}

TEST_F(IncidentsTest, CatchingUpWithAFewKeysThatComeAndGoIsNoMassDeletion) {
  const auto key = [](int i) { return "/flags/" + std::to_string(i % 50); };
  for (int i = 0; i < 50; ++i) Put(key(i), "plain");
  Age();
  for (int i = 0; i < 500; ++i) {
    Delete(key(i));
    Put(key(i), "plain");
  }
  EXPECT_EQ(Alerts(), KeyCounts());
}

TEST(DescribeForMetrics, NamesOnlyResourcesAndTheNamedPrefixes) {
  deletions::DeletionIncident incident{
      .id = "", .keys = 30, .resources = {{"/customer/", {.name = "", .keys = 30}}}};
  EXPECT_EQ(DescribeForMetrics(incident, {}), "30 keys outside of `backup.named_prefixes`");
  EXPECT_EQ(DescribeForMetrics(incident, {"/customer/"}), "30 keys in /customer/");
  incident.resources["/registry/secrets/"].keys = 70;
  incident.keys = 100;
  EXPECT_EQ(DescribeForMetrics(incident, {}), "100 keys (70 in secrets, 30 elsewhere)");
}

TEST_F(IncidentsTest, QueueTurnoverIsNotAMassDeletionButLosingTheQueueIs) {
  PutMany("/queue/", 2'000);
  Age();
  for (int i = 1'999; i >= 1'000; --i) {
    now_ += Milliseconds(100);
    Delete("/queue/" + std::to_string(i));
    Put("/queue/new" + std::to_string(i));
  }
  EXPECT_EQ(Alerts(), KeyCounts());
  Delete("/queue/", 1'000);
  EXPECT_EQ(Alerts(), KeyCounts{1000});
}

}  // namespace
}  // namespace warden::archive
