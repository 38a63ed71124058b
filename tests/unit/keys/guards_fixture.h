// Runs whole restores of Kubernetes objects against a fake cluster.
#pragma once

#include <algorithm>

#include "exporter/keys/restorer.h"
#include "tests/unit/keys/fixture.h"
#include "tests/unit/support/fake_cluster.h"
#include "tests/unit/support/recorded_progress.h"
#include "tests/unit/support/temp_dir.h"

namespace warden::keys {

// The keys use a custom --etcd-prefix, so that no check can rely on /registry/.
class GuardsTest : public KeysTest {
 protected:
  GuardsTest() { edits_.Put(space_, Make("n")); }

  static std::string Make(const std::string& uid, const std::string& more = "",
                          const std::string& metadata = "") {
    return R"({"apiVersion":"v1","metadata":{"namespace":"pay","uid":")" + uid + "\"" + metadata +
           "}" + (more.empty() ? "" : "," + more) + "}";
  }
  static std::string Terminating(const std::string& uid) {
    return Make(uid, "", R"(,"deletionTimestamp":"t")");
  }
  static std::string OwnedBy(const std::string& uid) {
    return R"(,"ownerReferences":[{"uid":")" + uid + "\"}]";
  }
  static std::string Claim(const std::string& uid, const std::string& metadata = "") {
    return Make(uid, R"("spec":{"volumeName":")" + uid + "\"}", metadata);
  }
  static std::string Spec(const std::string& uid, const std::string& fields) {
    return Make(uid, R"("spec":{)" + fields + "}");
  }
  static std::string Port(const std::string& uid, int port) {
    return Spec(uid, R"("ports":[{"nodePort":)" + std::to_string(port) + "}]");
  }
  static std::string Volume(const std::string& claim, const std::string& policy) {
    return R"({"apiVersion":"v1","metadata":{"uid":"v)" + claim +
           R"("},"spec":{"persistentVolumeReclaimPolicy":")" + policy +
           R"(","claimRef":{"namespace":"pay","name":"data","uid":")" + claim + "\"}}}";
  }

  // Without keys, the restore is not that of an incident.
  Status Restore(const std::set<std::string, std::less<>>& incident = {}) {
    const RestoreSource source{.keys = *key_space_,
                               .revision = 99,
                               .name = "a.db",
                               .file = "a.db",
                               .cluster_id = testing::FakeEdits::kClusterId,
                               .incident = incident.empty() ? "" : "1-abcd",
                               .incident_keys = incident.empty() ? nullptr : &incident,
                               .find_finished = [&](const auto&) { return finished_; },
                               .verify = [] { return Status(); }};
    options_.receipt = directory_ / std::to_string(++runs_);
    WARDEN_ASSIGN_OR_RETURN(KeyRestorer restorer, KeyRestorer::Prepare(source, options_, context_));
    Status executed = restorer.Execute();
    report_ = restorer.report();
    return executed;
  }
  std::string ReasonFor(const std::string& key) const {
    const auto loss = std::ranges::find(report_.losses, key, &UnrestoredKey::key);
    return loss == report_.losses.end() ? "" : loss->reason + "; " + loss->remedy.Format();
  }
  // The keys that were left out, and whether each one fails the restore.
  using Losses = std::map<std::string, bool>;
  Losses ListLosses() const {
    Losses losses;
    for (const UnrestoredKey& each : report_.losses) losses[each.key] = each.is_failure;
    return losses;
  }
  static bool Has(const std::string& text, const char* part) {
    return text.find(part) != std::string::npos;
  }

  const std::string space_ = "/a/namespaces/pay";
  const std::string claim_ = "/a/persistentvolumeclaims/pay/data";
  const std::string volumes_ = "/a/persistentvolumes/";
  const std::string services_ = "/a/services/specs/pay/";
  const std::string set_ = "/a/statefulsets/pay/db";
  const std::string secret_ = "/a/secrets/pay/db";
  const std::string pod_ = "/a/pods/pay/db-0";
  const testing::TempDir directory_;
  PosixFiles files_;
  testing::FakeCluster cluster_;
  testing::RecordedProgress progress_;
  const Context context_{
      {.files = files_, .clock = clock_, .progress = progress_}, cluster_, edits_};
  RestoreOptions options_{.selection = {.prefixes = {""}}, .is_preview = false};
  std::set<std::string> finished_;
  RestoreReport report_;
  int runs_ = 0;
};

}  // namespace warden::keys
