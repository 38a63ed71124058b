// Which deletions belong together, when they began, and which are unusual.
#include "exporter/archive/incidents.h"

#include <gtest/gtest.h>

#include "exporter/archive/mass_deletion.h"

namespace warden::archive {
namespace {

constexpr std::string_view kBeingDeleted = R"({"metadata":{"uid":"u","deletionTimestamp":"t"}})";

class IncidentsTest : public ::testing::Test {
 protected:
  // Each returns the revision of the change.
  std::int64_t Put(const std::string& key, std::string_view value = "{}", std::int64_t lease = 0) {
    tracker_.Add({.revision = {++revision_},
                  .key = key,
                  .value = value,
                  .version = ++versions_[key],
                  .lease = lease},
                 now_);
    return revision_;
  }
  std::int64_t Delete(const std::string& key, int count = 1) {
    ++revision_;
    for (int i = 0; i < count; ++i) {
      const std::string own = count == 1 ? key : key + std::to_string(i);
      versions_.erase(own);
      tracker_.Add({.revision = {revision_, i}, .is_tombstone = true, .key = own}, now_);
    }
    return revision_;
  }
  // "first revision: description" of each incident.
  std::vector<std::string> Found() {
    std::vector<std::string> found;
    for (const Incident& each : tracker_.List()) {
      found.push_back(std::to_string(each.first_revision) + ": " + each.Describe());
    }
    return found;
  }
  static std::string At(std::int64_t revision, const std::string& description) {
    return std::to_string(revision) + ": " + description;
  }

  const kubernetes::EncryptionKeys keys_{};
  IncidentTracker tracker_{keys_, 10};
  std::map<std::string, std::int64_t> versions_;
  std::int64_t revision_ = 1;
  WallTime now_{};
};

TEST_F(IncidentsTest, ANamespaceBeginsWithItsTimestampAndCanBeDeletedTwice) {
  std::vector<std::string> expected;
  for (int round = 0; round < 2; ++round) {
    Put("/registry/namespaces/shop");
    expected.push_back(
        At(Put("/registry/namespaces/shop", kBeingDeleted), "namespace shop, 5 objects"));
    now_ += Seconds(300);
    Delete("/registry/secrets/shop/", 3);
    Put("/registry/persistentvolumeclaims/shop/a", kBeingDeleted);
    Delete("/registry/persistentvolumeclaims/shop/a");
    Delete("/registry/events/shop/", 50);
    Delete("/registry/namespaces/shop");
  }
  EXPECT_EQ(Found(), expected);
}

TEST_F(IncidentsTest, AnEncryptedNamespaceBeginsWithItsLastWriteBefore) {
  const auto write = [&] { return Put("/registry/namespaces/shop", "k8s:enc:aescbc:v1:k:x"); };
  write();
  write();
  const std::int64_t began = write();
  now_ += Seconds(6);
  Delete("/registry/secrets/shop/", 3);
  now_ += Seconds(20);
  write();
  Delete("/registry/namespaces/shop");
  EXPECT_EQ(Found(), std::vector{At(began, "namespace shop, 4 objects")});
}

TEST_F(IncidentsTest, AnEncryptedNamespaceThatWaitsForItsPodsIsOneIncident) {
  const auto write = [&] { return Put("/registry/namespaces/shop", "k8s:enc:aescbc:v1:k:x"); };
  write();
  const std::int64_t began = write();
  now_ += Seconds(5);
  Delete("/registry/pods/shop/", 2);
  write();
  now_ += Seconds(90);
  Delete("/registry/secrets/shop/", 3);
  write();
  Delete("/registry/namespaces/shop");
  EXPECT_EQ(Found(), std::vector{At(began, "namespace shop, 6 objects")});
}

TEST_F(IncidentsTest, FinishedPodsAndLeasesDoNotCount) {
  Put("/registry/pods/shop/done", R"({"status":{"phase":"Succeeded"}})");
  Put("/locks/a", "", 7);
  Delete("/registry/pods/shop/done");
  Delete("/locks/a");
  Delete("/registry/leases/shop/", 200);
  EXPECT_TRUE(Found().empty());
}

TEST_F(IncidentsTest, WorkBetweenTwoDeletionsSeparatesThem) {
  Put("/app/0");
  const std::int64_t first = Delete("/app/old");
  Put("/app/0");
  const std::int64_t second = Delete("/app/", 5);
  now_ += Seconds(50);
  Delete("/app/late");
  EXPECT_EQ(Found(), (std::vector{At(first, "/app/old"), At(second, "/app/, 6 keys")}));
}

TEST_F(IncidentsTest, OneCommandInManyNamespacesIsOneIncident) {
  const std::int64_t first = revision_ + 1;
  for (const char* name : {"a/", "b/", "c/"}) Delete(std::string("/registry/secrets/") + name, 2);
  EXPECT_EQ(Found(), std::vector{At(first, "secrets in a, b and 1 more, 6 objects")});
}

TEST_F(IncidentsTest, ReplacedPodsAndDailyCleanupsAreNotMassDeletions) {
  Delete("/registry/pods/shop/old", 100);
  for (int i = 0; i < 100; ++i) Put("/registry/pods/shop/new" + std::to_string(i));
  for (int hour = 0; hour < 5; ++hour) {
    now_ += Seconds(3600);
    Delete("/cache/", hour < 4 ? 100 : 1'000);
  }
  std::vector<std::uint64_t> sizes;
  for (const Incident& each : FindMassDeletions(tracker_.List(), 100, now_)) {
    sizes.push_back(each.keys);
  }
  EXPECT_EQ(sizes, (std::vector<std::uint64_t>{100, 100, 100, 1'000}));
  EXPECT_TRUE(FindMassDeletions(tracker_.List(), 0, now_).empty());
}

}  // namespace
}  // namespace warden::archive
