#include "exporter/machine/backup_disk.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <utility>

#include "tests/unit/support/memory_files.h"

namespace warden::machine {
namespace {

constexpr const char* kKubeletYaml = "/var/lib/kubelet/config.yaml";

// A host with a second device at "/mnt/my backups".
class HostWithVolume : public PosixFiles {
 public:
  explicit HostWithVolume(std::string mounts) : mounts_(std::move(mounts)) {}
  Result<std::string> ReadAll(const Path& path, std::size_t /*bytes_max*/) override {
    if (path == "/proc/self/mountinfo" && !mounts_.empty()) return mounts_;
    return Status(Code::kNotFound, "no such file");
  }
  Result<std::uint64_t> Device(const Path& path) override { return path == kVolume ? 2 : 1; }
  Result<bool> IsMountPoint(const Path& path) override { return path == kVolume; }

  static constexpr const char* kVolume = "/mnt/my backups";

 private:
  std::string mounts_;
};

std::string SuggestFloorWith(const std::map<Files::Path, std::string>& texts) {
  testing::MemoryFiles files;
  for (const auto& [path, text] : texts) {
    EXPECT_TRUE(files.MakeDirectories(path.parent_path()).ok());
    EXPECT_TRUE(WriteAtomically(files, path, text).ok());
  }
  return SuggestMinFree(files, "/var/lib/etcd-warden/prod");
}

TEST(BackupFloor, LiesBetweenEvictionAndImageCollection) {
  EXPECT_EQ(SuggestFloorWith({}), "etcd");
  const std::map<std::string, std::string> floors = {
      {"kind: KubeletConfiguration", "[etcd, 15%]"},
      {"imageGCHighThresholdPercent: 70", "[etcd, 17%]"},
      {"evictionHard: {nodefs.available: 7.5%}", "[etcd, 10%]"},
      {R"({"evictionHard": {"imagefs.available": "25%"}})", "[etcd, 25%]"},
      {"evictionSoft: {nodefs.available: 20%, nodefs.inodesFree: 30%}", "[etcd, 20%]"},
      {"evictionHard: {nodefs.available: 1.5Gi, imagefs.available: 100%}", "[etcd, 1536MiB]"},
      {"evictionHard: {memory.available: 1Gi}", "etcd"},
      {"{evictionHard: {memory.available: 1Gi}, mergeDefaultEvictionSettings: true}",
       "[etcd, 15%]"},
      {"evictionHard: {nodefs.available: plenty}", "[etcd, 15%]"}};
  for (const auto& [text, floor] : floors)
    EXPECT_EQ(SuggestFloorWith({{kKubeletYaml, text}}), floor) << text;
}

TEST(BackupFloor, FollowsTheKubeletsUnit) {
  std::map<Files::Path, std::string> texts = {
      {"/etc/systemd/system/kubelet.service",
       "[Service]\nEnvironmentFile=-/etc/default/kubelet\n"
       "ExecStart=/bin/kubelet --config=/etc/kubelet.yaml --config-dir /etc/kubelet.d $MORE\n"},
      {"/etc/kubelet.yaml", "evictionHard: {nodefs.available: 20%, imagefs.available: 18%}"}};
  EXPECT_EQ(SuggestFloorWith(texts), "[etcd, 20%]");
  texts["/etc/kubelet.d/10.conf"] = "evictionHard: {nodefs.available: 5%}";
  EXPECT_EQ(SuggestFloorWith(texts), "[etcd, 18%]");
  texts["/etc/default/kubelet"] = "MORE='--eviction-hard=memory.available<1Gi,nodefs.available<3%'";
  EXPECT_EQ(SuggestFloorWith(texts), "[etcd, 5%]");
}

TEST(BackupFloor, FollowsK3sAndRke2) {
  for (const std::string name : {"k3s", "rke2"}) {
    const Files::Path data = "/var/lib/rancher/" + name;
    std::map<Files::Path, std::string> texts = {{data / "server/token", ""}};
    EXPECT_EQ(SuggestFloorWith(texts), "[etcd, 7%]");
    texts[data / "agent/etc/kubelet.conf.d/50.conf"] = "evictionHard: {nodefs.available: 10%}";
    EXPECT_EQ(SuggestFloorWith(texts), "[etcd, 12%]");
    texts["/etc/rancher/" + name + "/config.yaml"] =
        "kubelet-arg: [eviction-hard=nodefs.available<20%]";
    EXPECT_EQ(SuggestFloorWith(texts), "[etcd, 20%]");
    texts["/etc/systemd/system/" + name + ".service"] =
        "[Service]\nExecStart=/bin/server --kubelet-arg eviction-soft=imagefs.available<30%\n";
    EXPECT_EQ(SuggestFloorWith(texts), "[etcd, 30%]");
  }
}

TEST(BackupFloor, IsSmallOnlyOnAVolumeWithItsOwnSpace) {
  for (const std::string type : {"ext4", "btrfs", "zfs"}) {
    const std::string table =
        "1 0 8:1 / / rw shared:1 - xfs /dev/sda1 rw\n"
        "2 1 0:9 / /mnt/my\\040backups rw - " +
        type + " pool rw\n";
    HostWithVolume files(table);
    EXPECT_EQ(SuggestMinFree(files, HostWithVolume::kVolume) == "1%", type == "ext4") << type;
  }
  HostWithVolume unknown("");
  EXPECT_NE(SuggestMinFree(unknown, HostWithVolume::kVolume), "1%");
}

}  // namespace
}  // namespace warden::machine
