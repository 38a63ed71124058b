// What a plan says, what it refuses, and that a file of it which was touched is not taken.
#include "exporter/restore/run/plan.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "exporter/base/sha256.h"
#include "exporter/base/text.h"
#include "exporter/restore/run/plan_text.h"
#include "tests/unit/restore/run/plan_fixture.h"
#include "tests/unit/support/has_parts.h"

namespace warden::restore {
namespace {

using testing::BoltBuckets;
using testing::EtcdBuckets;

TEST_F(PlanTest, KnowsWhatIsInTheSnapshot) {
  const SnapshotFacts& facts = plan_.snapshot;
  EXPECT_EQ(facts.revision, datadir::kSnapshotRevision);
  EXPECT_EQ(facts.keys, 1U);
  EXPECT_EQ(facts.leases, 1U);
  EXPECT_TRUE(facts.auth_enabled);
  EXPECT_EQ(facts.users, 1U);
  EXPECT_EQ(facts.alarms, std::vector<std::string>{"NOSPACE of 1a"});
  EXPECT_EQ(facts.storage_version, "3.6.0");
  EXPECT_EQ(facts.cluster_version, "3.6.0");
  EXPECT_EQ(facts.removed_members, 1U);
  EXPECT_TRUE(facts.hash.has_value());
  EXPECT_EQ(facts.compact_revision, -1);
  ASSERT_EQ(facts.members.size(), 2U);
  EXPECT_TRUE(facts.members.front().is_learner);
}

TEST_F(PlanTest, SurvivesItsFile) {
  const std::string text = DumpJson(ToJson(plan_));
  const Result<Plan> read = ParsePlan(text);
  ASSERT_TRUE(read.ok()) << read.status().message();
  EXPECT_EQ(DumpJson(ToJson(*read)), text);
  EXPECT_EQ(read->snapshot, plan_.snapshot);
  EXPECT_EQ(read->cluster.id, plan_.cluster.id);
  EXPECT_EQ(read->places, plan_.places);
  EXPECT_EQ(read->remarks, plan_.remarks);
  EXPECT_TRUE(ParsePlan(DumpJson(ToJson(plan_), 2)).ok()) << "however it is spaced";
}

// Whatever is changed in the file is noticed.
TEST_F(PlanTest, IsRefusedOnceItWasEdited) {
  const ParsedJson json = ParsedJson(ToJson(plan_));
  int changed = 0;
  const auto expect_refused = [&](const ParsedJson& edited, const std::string& where) {
    const Result<Plan> read = ParsePlan(edited.dump());
    EXPECT_EQ(read.status().code(), Code::kInvalidArgument) << where;
    ++changed;
  };
  const ParsedJson flat = json.flatten();
  for (const auto& [pointer, value] : flat.items()) {
    ParsedJson edited = json;
    ParsedJson& field = edited[ParsedJson::json_pointer(pointer)];
    if (value.is_string()) {
      field = value.get<std::string>() + "0";
    } else if (value.is_boolean()) {
      field = !value.get<bool>();
    } else {
      field = 77;
    }
    expect_refused(edited, pointer);
  }
  EXPECT_GT(changed, 40);
}

// A later version may say more in it: it stays the plan that the file says it is.
TEST_F(PlanTest, KeepsTheDigestOfAFileThatSaysMore) {
  ParsedJson json = ParsedJson(ToJson(plan_));
  EXPECT_EQ(json.at("digest"), DigestOf(plan_));
  const std::string digits = DigestOf(plan_);
  EXPECT_EQ(ShortDigestOf(plan_), digits.substr(0, 4) + " " + digits.substr(4, 4) + " " +
                                      digits.substr(8, 4) + " " + digits.substr(12, 4));
  json["later"] = {{"more", 1}};
  json["snapshot"]["later"] = "too";
  json.erase("digest");
  Sha256 sha256;
  sha256.Add(DumpJson(Json(json)));
  const std::string digest = FormatHex(sha256.Digest());
  json["digest"] = digest;
  const Result<Plan> read = ParsePlan(json.dump());
  ASSERT_TRUE(read.ok()) << read.status().message();
  EXPECT_EQ(DigestOf(*read), digest);
  EXPECT_NE(digest, DigestOf(plan_));
  EXPECT_TRUE(ParsePlan(DumpJson(ToJson(*read))).ok()) << "written anew, it has its own";
}

TEST_F(PlanTest, IsNoOtherFile) {
  for (const char* text :
       {"", "[]", "{}", "null", "{\"schema\":1}", "not JSON", "{\"schema\":9,\"digest\":\"\"}"}) {
    const Result<Plan> read = ParsePlan(text);
    EXPECT_EQ(read.status().code(), Code::kInvalidArgument) << text;
  }
}

// Only the cluster knows that a member without a name has not started.
// As etcd 3.5.1 to 3.5.19 leave it of members that joined as learners.
// After a restore by etcd 3.4 the members of before are still in the database.
TEST_F(PlanTest, HasATokenOfItsOwnEveryTime) {
  const PlanWishes wishes = WishesFor("a=http://a:2380");
  const Result<Plan> one = Make(EtcdBuckets(), wishes);
  const Result<Plan> other = Make(EtcdBuckets(), wishes);
  EXPECT_NE(one->cluster.token, other->cluster.token);
  EXPECT_NE(one->cluster.id, other->cluster.id);
}

TEST_F(PlanTest, RefusesTheOldClustersId) {
  ReadFacts facts = facts_;
  PlanWishes wishes = WishesFor("a=http://a:2380");
  wishes.token = "tok";
  facts.facts.cluster_id = MakePlan(facts, wishes, clock_.Now())->cluster.id;
  const Result<Plan> again = MakePlan(facts, wishes, clock_.Now());
  EXPECT_EQ(again.status().code(), Code::kFailedPrecondition);
  EXPECT_NE(again.status().message().find("--initial-cluster-token"), std::string::npos);
}

// A newer etcd's database stops an older etcd at its start.
TEST_F(PlanTest, RefusesAnEtcdThatIsTooOld) {
  struct Case {
    std::string storage, cluster, asked, expected;  // "" expected: refused
  };
  for (const auto& [storage, cluster, asked, expected] : std::vector<Case>{
           {"", "3.4.0", "3.4.23", "3.4.23"},
           {"", "3.4.0", "3.7", "3.7"},
           {"", "3.5.0", "3.4.23", ""},
           {"", "3.5.0", "", "3.5"},
           {"3.6.0", "3.6.0", "3.5.21", ""},
           {"3.6.0", "3.6.0", "3.6", "3.6"},
           {"3.6.0", "3.7.0", "3.6.14", ""},
           {"3.7.0", "3.7.0", "3.6.14", ""},
           {"3.7.0", "3.7.0", "3.7.1", "3.7.1"},
           {"", "", "3.6", "3.6"},
       }) {
    BoltBuckets buckets = EtcdBuckets();
    auto& meta = buckets["meta"].values;
    if (storage.empty()) {
      meta.erase("storageVersion");
    } else {
      meta["storageVersion"] = storage;
    }
    auto& cluster_bucket = buckets["cluster"].values;
    cluster_bucket.erase("downgrade");
    if (cluster.empty()) {
      cluster_bucket.erase("clusterVersion");
    } else {
      cluster_bucket["clusterVersion"] = cluster;
    }
    PlanWishes wishes = WishesFor("a=http://a:2380");
    wishes.etcd_version = asked;
    const Result<Plan> plan = Make(buckets, wishes);
    const std::string what = storage + " " + cluster + " on " + asked;
    EXPECT_EQ(plan.ok() ? plan->etcd_version : "", expected)
        << what << ": " << plan.status().message();
    if (!plan.ok()) {
      EXPECT_EQ(plan.status().code(), Code::kFailedPrecondition) << what;
      EXPECT_TRUE(
          testing::HasParts(plan.status().message(),
                            {cluster.substr(0, 3), asked, "keys restore --all", "--leases drop"}));
    }
  }
}

TEST_F(PlanTest, SaysWhatIsAtStake) {
  EXPECT_TRUE(HasRemark(plan_, "alarms", false, "NOSPACE of 1a"));
  EXPECT_TRUE(HasRemark(plan_, "auth", false, " 1 "));
  EXPECT_TRUE(HasRemark(plan_, "leases", false, "1 "));
  EXPECT_TRUE(HasRemark(plan_, "downgrade", true, "3.5.0"));
  EXPECT_TRUE(HasRemark(plan_, "digest", true, "SHA-256"));
  EXPECT_TRUE(HasRemark(plan_, "loss", true));
  EXPECT_TRUE(HasRemark(plan_, "revision", false, " 6", "--bump-revision"));
  PlanWishes wishes = WishesFor("a=http://a:2380,b=http://b:2380");
  wishes.keep_alarms = true;
  wishes.quota_bytes = plan_.snapshot.tree_bytes * 11 / 10;  // the content fits, but not its pages
  wishes.seen = {{.at = clock_.Now(), .revision = 100}};
  const Result<Plan> plan = Make(EtcdBuckets(), wishes);
  EXPECT_TRUE(HasRemark(*plan, "alarms", true, "alarm disarm"));
  EXPECT_TRUE(HasRemark(*plan, "quota", true, "--quota-backend-bytes"));
  EXPECT_TRUE(HasRemark(*plan, "loss", true, " 94 "));
  EXPECT_TRUE(HasRemark(*plan, "members", false, "2 ", " 1 "));
  // The risks come first.
  const auto first_note = std::ranges::find(plan->remarks, Severity::kNote, &Finding::severity);
  EXPECT_EQ(std::find_if(first_note, plan->remarks.end(),
                         [](auto& r) { return r.severity == Severity::kWarning; }),
            plan->remarks.end());
}

TEST_F(PlanTest, RaisesRevisionsForKubernetesAndWhenAsked) {
  using Bump = PlanWishes::Bump;
  BoltBuckets kubernetes = EtcdBuckets();
  kubernetes["key"].values[testing::RevisionKey(7)] =
      testing::KeyValue({"/registry/pods/default/x", 7, 7, 1, "pod"});
  struct Case {
    bool is_kubernetes;
    Bump bump;
    std::int64_t by, expected;
  };
  for (const auto& [is_kubernetes, bump, by, expected] : std::vector<Case>{
           {false, Bump::kAsNeeded, 0, 0},
           {true, Bump::kAsNeeded, 0, kBumpUnknown},
           {false, Bump::kAuto, 0, kBumpUnknown},
           {true, Bump::kNone, 0, 0},
           {false, Bump::kGiven, 17, 17},
       }) {
    PlanWishes wishes = WishesFor("a=http://a:2380");
    wishes.bump = bump;
    wishes.bump_by = by;
    const Result<Plan> plan = Make(is_kubernetes ? kubernetes : EtcdBuckets(), wishes);
    ASSERT_TRUE(plan.ok()) << plan.status().message();
    EXPECT_EQ(plan->snapshot.holds_kubernetes, is_kubernetes);
    EXPECT_EQ(plan->bump ? plan->bump->by : 0, expected);
    EXPECT_EQ(plan->new_revision(), plan->snapshot.revision + expected);
    const bool is_missing = is_kubernetes && bump == Bump::kNone;
    EXPECT_EQ(HasRemark(*plan, "revision", true, "--bump-revision"), is_missing);
  }
}

TEST_F(PlanTest, RefusesARevisionThatWasSeenBefore) {
  PlanWishes wishes = WishesFor("a=http://a:2380");
  wishes.bump = PlanWishes::Bump::kGiven;
  wishes.bump_by = 50;
  wishes.seen = {{.at = clock_.Now(), .revision = datadir::kSnapshotRevision + 50}};
  EXPECT_EQ(Make(EtcdBuckets(), wishes).status().code(), Code::kFailedPrecondition);
  wishes.bump_by = 51;
  EXPECT_TRUE(Make(EtcdBuckets(), wishes).ok());
  wishes.seen.front().revision = std::int64_t{1} << 62;
  EXPECT_EQ(Make(EtcdBuckets(), wishes).status().code(), Code::kInvalidArgument);
}

TEST_F(PlanTest, SaysThatARevisionThatIsToldRaisesNothingByItself) {
  using Bump = PlanWishes::Bump;
  PlanWishes wishes = WishesFor("a=http://a:2380");
  wishes.told_revision = 100;
  for (const auto& [bump, is_raised] : std::vector<std::pair<Bump, bool>>{
           {Bump::kNone, false}, {Bump::kAsNeeded, false}, {Bump::kAuto, true}}) {
    wishes.bump = bump;
    const Result<Plan> plan = Make(EtcdBuckets(), wishes);
    ASSERT_TRUE(plan.ok()) << plan.status().message();
    EXPECT_EQ(plan->bump.has_value(), is_raised);
    EXPECT_EQ(HasRemark(*plan, "revision", true, "--highest-revision 100"), !is_raised);
    EXPECT_TRUE(HasRemark(*plan, "loss", true, " 94 "));
    EXPECT_EQ(plan->new_revision() > 100, is_raised);
  }
}

// Marks that cannot be read are no reason not to restore.
TEST_F(PlanTest, RaisesByABillionWhereNotAllIsKnown) {
  PlanWishes wishes = WishesFor("a=http://a:2380");
  wishes.bump = PlanWishes::Bump::kAuto;
  wishes.seen = {{.at = clock_.Now(), .revision = 100}};
  wishes.unseen = "revisions.json cannot be read";
  Result<Plan> plan = Make(EtcdBuckets(), wishes);
  ASSERT_TRUE(plan.ok()) << plan.status().message();
  EXPECT_EQ(plan->new_revision(), 100 + kBumpUnknown);
  EXPECT_TRUE(HasRemark(*plan, "revision", true, "revisions.json cannot be read"));
  wishes.told_revision = 200;
  plan = Make(EtcdBuckets(), wishes);
  ASSERT_TRUE(plan.ok()) << plan.status().message();
  EXPECT_LT(plan->new_revision(), 100 + kBumpUnknown);
  EXPECT_GT(plan->new_revision(), 200);
  EXPECT_TRUE(
      HasRemark(*plan, "revision", true, "revisions.json cannot be read", "--highest-revision"));
}

// Each machine would take all of them for its own.
TEST_F(PlanTest, RefusesPlacesThatCannotBe) {
  struct Case {
    std::string usual, name, path;
  };
  for (const auto& [usual, name, path] : std::vector<Case>{{"", "", ""},
                                                           {"relative", "", ""},
                                                           {"/", "", ""},
                                                           {"/x", "stranger", "/y"},
                                                           {"", "a", "/only-a"}}) {
    PlanWishes wishes = WishesFor("a=http://a:2380,b=http://b:2380");
    wishes.data_dirs.usual = usual;
    if (!name.empty()) wishes.data_dirs.by_name[name] = path;
    EXPECT_EQ(Make(EtcdBuckets(), wishes).status().code(), Code::kInvalidArgument)
        << usual << " " << name << " " << path;
  }
  PlanWishes wishes = WishesFor("a=http://a:2380,b=http://b:2380");
  wishes.data_dirs.by_name["b"] = "/data/./b/";
  EXPECT_EQ(Make(EtcdBuckets(), wishes)->PlaceOf("b")->data_dir, "/data/b");
}

TEST_F(PlanTest, IsNotMadeOfADamagedSnapshot) {
  BoltBuckets buckets = EtcdBuckets();
  buckets["key"].values[testing::RevisionKey(9)] = "no record";
  const auto facts = FactsOf(buckets);
  EXPECT_EQ(facts.status().code(), Code::kDataLoss);
}

// Whoever names the file wants it all the same, and is told.
TEST_F(PlanTest, SaysThatTheBackupIsInQuarantine) {
  backup::Manifest manifest{.id = "20261123T101500042Z-3fa9c1d2"};
  manifest.sha256 = facts_.facts.sha256;
  manifest.quarantined = "b and c have other data";
  const auto facts = GatherFacts(disk_, kSnapshotPath, manifest, {});
  ASSERT_TRUE(facts.ok()) << facts.status().message();
  const auto plan = MakePlan(*facts, WishesFor("a=http://a:2380"), clock_.Now());
  ASSERT_TRUE(plan.ok()) << plan.status().message();
  EXPECT_TRUE(HasRemark(*plan, "backup", true, "b and c have other data"));
  manifest.sha256 = std::string(64, '0');
  EXPECT_EQ(GatherFacts(disk_, kSnapshotPath, manifest, {}).status().code(), Code::kDataLoss);
}

TEST_F(PlanTest, IsToldWithTheStockToolsCommand) {
  PlanWishes wishes = WishesFor("it's=http://a:2380");
  wishes.bump = PlanWishes::Bump::kGiven;
  wishes.bump_by = 5;
  const std::string text = Describe(*Make(EtcdBuckets(), wishes), {.plan_file = "/tmp/p.json"});
  for (const char* part : {"etcdutl snapshot restore", "--skip-hash-check=true",
                           "--bump-revision=5", "--mark-compacted", "'--name=it'\\''s'",
                           "--data-dir=/disk/etcd", "restore run", "--plan=/tmp/p.json", "RISK"}) {
    EXPECT_NE(text.find(part), std::string::npos) << part << " in\n" << text;
  }
}

// Which does not drop the alarms as the plan does.
TEST_F(PlanTest, SaysWhatTheStockToolLeaves) {
  PlanWishes wishes = WishesFor("a=http://a:2380");
  const auto suggests_disarm = [&](const BoltBuckets& buckets) {
    Plan plan = *Make(buckets, wishes);
    plan.remarks.clear();  // they can mention the same command
    return testing::HasParts(Describe(plan, {}), {"etcdctl alarm disarm"});
  };
  EXPECT_TRUE(suggests_disarm(EtcdBuckets()));
  wishes.keep_alarms = true;
  EXPECT_FALSE(suggests_disarm(EtcdBuckets()));
  wishes.keep_alarms = false;
  BoltBuckets quiet = EtcdBuckets();
  quiet["alarm"].values.clear();
  EXPECT_FALSE(suggests_disarm(quiet));
}

}  // namespace
}  // namespace warden::restore
