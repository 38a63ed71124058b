// Tells random histories of control plane nodes, and checks which files each state gets.
#include "exporter/recover/file_choice.h"

#include <fmt/core.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>
#include <set>
#include <string>
#include <vector>

namespace warden::recover {
namespace {

std::string CertificateOf(int cluster) {
  return fmt::format("-----BEGIN CERTIFICATE-----\nsame-serial\nkey-{}-\n", cluster);
}

// What a node has on its disk.
struct Disk {
  int cluster = 0;
  std::vector<std::string> keys = {"first"};  // the first one encrypts
};

// What the witness knows about one state of cluster 0.
struct WitnessedState {
  WallTime time;
  std::set<std::string> used_keys;
  std::map<std::string, std::string> versions;  // by node: the last that it had in this cluster
  bool is_complete = true;                      // every node is a member and has uploaded its files

  machine::ApiServerNeeds Needs() const {
    machine::ApiServerNeeds needs{.published_ca = CertificateOf(0)};
    for (const std::string& key : used_keys)
      needs.samples["/registry/secrets/default/" + key] = "k8s:enc:secretbox:v1:" + key + ":x";
    return needs;
  }
};

class NodeHistory {
 public:
  explicit NodeHistory(unsigned seed) : random_(seed), has_other_host_names_(seed % 3 == 0) {
    for (unsigned i = 0; i < 1 + seed % 4; ++i) members_["node-" + std::to_string(i)] = {};
    for (const auto& [name, disk] : members_) Seal(name, true);
    for (int step = 0; step < 6 && !members_.empty(); ++step) {
      Witness();
      const unsigned event = Draw(8);
      if (event < 3) RotateKey(step);
      if (event == 3 || event == 4) Seal(DrawMember(), Draw(4) != 0);  // a renewed certificate
      if (event == 5) Reinitialize(DrawMember());
      if (event == 6) Store(DrawMember(), {.keys = {"of-a-clone"}}, true);
    }
  }

  FileChooser chooser() const {
    return {stored, [this](const offsite::FileVersion& version) { return Read(version.id); }};
  }

  offsite::FileVersions stored;
  std::map<std::string, Disk> disks;  // by version
  std::vector<WitnessedState> states;

 private:
  unsigned Draw(std::size_t count) { return static_cast<unsigned>(random_() % count); }
  std::string DrawMember() { return std::next(members_.begin(), Draw(members_.size()))->first; }

  std::string Store(const std::string& node, const Disk& disk, bool is_uploaded) {
    now_ += Seconds(60);
    std::string id = "version-" + std::to_string(disks.size());
    disks[id] = disk;
    owners_[id] = node;
    if (!is_uploaded) return id;
    stored.versions.push_back({.id = id,
                               .host = has_other_host_names_ ? "host-of-" + node : node,
                               .since = now_,
                               .stored = now_ + Seconds(20),
                               .has_api_server = true});
    return id;
  }

  void Seal(const std::string& node, bool is_uploaded) {
    state_.versions[node] = Store(node, members_.at(node), is_uploaded);
    state_.is_complete = state_.is_complete && is_uploaded;
  }

  void Witness() {
    state_.time = now_ + Seconds(Draw(60));
    states.push_back(state_);
  }

  // The steps of Kubernetes' guide, one node at a time.
  void RotateKey(int step) {
    const std::string key = "key-" + std::to_string(step);
    const auto edit_all = [&](const auto& edit) {
      for (auto& [name, disk] : members_) {
        edit(disk.keys);
        Seal(name, Draw(30) != 0);
        if (disk.keys.front() == key) state_.used_keys.insert(key);
        Witness();
      }
    };
    edit_all([&](auto& keys) { keys.push_back(key); });
    edit_all([](auto& keys) { std::ranges::reverse(keys); });
    state_.used_keys = {key};
    edit_all([](auto& keys) { keys.pop_back(); });
  }

  // `kubeadm reset` and `kubeadm init`, while the other nodes carry on. Only the CA differs.
  void Reinitialize(const std::string& node) {
    Store(node, {.cluster = 1, .keys = members_.at(node).keys}, true);
    members_.erase(node);
    state_.is_complete = false;
  }

  host_files::VersionContents Read(const std::string& id) const {
    const Disk& disk = disks.at(id);
    std::string keys;
    for (const std::string& key : disk.keys) keys += "{name: " + key + ", secret: AAAA},";
    const auto pod = [](const std::string& name, const std::string& flags) {
      return TreeEntry{
          .path = "etc/kubernetes/manifests/" + name + ".yaml",
          .content = fmt::format("{{kind: Pod, spec: {{containers: [{{name: {0}, command: [{0}, "
                                 "{1}]}}]}}}}",
                                 name, flags)};
    };
    return {.entries = {
                pod("etcd", "--name=" + owners_.at(id)),
                pod("kube-apiserver", "--client-ca-file=/ca, --encryption-provider-config=/keys"),
                {.path = "ca", .content = CertificateOf(disk.cluster)},
                {.path = "keys",
                 .content = "resources: [{resources: [secrets], providers: [{secretbox: {keys: [" +
                            keys + "]}}]}]"}}};
  }

  std::mt19937 random_;
  const bool has_other_host_names_;
  WallTime now_{Seconds(1'800'000'000)};
  std::map<std::string, Disk> members_;
  std::map<std::string, std::string> owners_;  // by version
  WitnessedState state_{.time = {}, .used_keys = {"first"}, .versions = {}};
};

// Returns whether the plan is accepted.
bool CheckFilesOf(const NodeHistory& history, const WitnessedState& state) {
  std::map<std::string, machine::ApiServerFiles> servers;
  std::map<std::string, std::string> chosen;
  for (const auto& [node, version] : state.versions) {
    const NodeFiles files = history.chooser().Choose(node, state.time, state.Needs())->value();
    servers.emplace(node, files.api_server);
    chosen[node] = files.chosen.version.id;
    const std::string& host = files.chosen.version.host;
    const auto extracted = history.chooser().ChooseOfHost(host, state.time, state.Needs());
    EXPECT_EQ(extracted->chosen.version.id, chosen[node]) << "`files extract` disagrees";
    const bool is_by_time = history.stored.At(host, state.time)->id == chosen[node];
    EXPECT_EQ(is_by_time, files.chosen.warnings.empty()) << node;
  }
  if (!machine::CheckApiServers(servers, state.Needs(), {}).ok()) {
    EXPECT_FALSE(state.is_complete) << "refused, although all files were saved";
    return false;
  }
  for (const auto& [node, version] : state.versions) {
    const Disk& disk = history.disks.at(chosen[node]);
    EXPECT_EQ(disk.cluster, 0) << node;
    for (const std::string& key : state.used_keys)
      EXPECT_EQ(std::ranges::count(disk.keys, key), 1) << node << " lacks " << key;
    if (std::ranges::count(history.stored.versions, version, &offsite::FileVersion::id) > 0) {
      EXPECT_EQ(chosen[node], version) << node;
    }
  }
  return true;
}

TEST(FileChoiceTest, EveryStateGetsTheFilesThatWereInForceOrIsRefused) {
  int accepted = 0;
  int refused = 0;
  for (unsigned seed = 0; seed < 24 && !HasFailure(); ++seed) {
    const NodeHistory history(seed);
    for (std::size_t i = 0; i < history.states.size(); ++i) {
      SCOPED_TRACE(fmt::format("seed {}, state {}", seed, i));
      ++(CheckFilesOf(history, history.states[i]) ? accepted : refused);
    }
  }
  EXPECT_GT(accepted, 200);
  EXPECT_GT(refused, 10);
}

TEST(FileChoiceTest, ADamagedVersionStopsOnlyTheStatesThatNeedIt) {
  const NodeHistory history(4);
  const offsite::FileVersion& newest = history.stored.versions.back();
  const FileChooser chooser{
      history.stored, [&](const offsite::FileVersion& each) -> Result<host_files::VersionContents> {
        if (each.id == newest.id) return Status(Code::kDataLoss, "damaged");
        return history.chooser().read(each);
      }};
  const WitnessedState& first = history.states.front();

  EXPECT_TRUE(chooser.FindNewestManifest("node-0")->has_value());
  EXPECT_TRUE(chooser.Choose("node-0", first.time, first.Needs()).ok());
  EXPECT_EQ(chooser.Choose("node-0", newest.since, {}).status().code(), Code::kDataLoss);
}

}  // namespace
}  // namespace warden::recover
