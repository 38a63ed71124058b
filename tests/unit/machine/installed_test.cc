// Tests which etcds are found on a machine, with their data directories and users.
#include "exporter/machine/installed.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "exporter/machine/api_server.h"
#include "exporter/machine/client_access.h"
#include "tests/unit/restore/kubeadm/manifests.h"
#include "tests/unit/restore/run/planned.h"
#include "tests/unit/support/fail_each.h"

namespace warden::machine {
namespace {

using restore::EtcdManifest;
using restore::kId;
using restore::kManifests;
using restore::kOwnPeerUrl;
using restore::Put;

using Path = Files::Path;

class InstalledTest : public ::testing::Test {
 protected:
  void SetUp() override {
    Put(disk_, "/etc/passwd", "root:x:0:0::/root:/bin/sh\netcd:x:103:106::/var/lib/etcd/:x\n");
    Put(disk_, "/etc/group", "root:x:0:\nadm:x:4:syslog\netcd:x:106:\n");
  }
  std::vector<InstalledEtcd> Find() { return *FindInstalled(disk_, {.host = "db-1"}); }
  InstalledEtcd FindOne() {
    const std::vector<InstalledEtcd> found = Find();
    EXPECT_EQ(found.size(), 1U);
    return found.empty() ? InstalledEtcd() : found.front();
  }

  testing::MemoryFiles disk_;
};

TEST_F(InstalledTest, HasNone) {
  Put(disk_, "/lib/systemd/system/cron.service", "[Service]\nExecStart=/usr/sbin/cron -f\n");
  Put(disk_, "/lib/systemd/system/etcd-backup.service", "[Service]\nExecStart=/opt/backup\n");
  EXPECT_TRUE(Find().empty());
}

TEST_F(InstalledTest, AFailedReadNeverHidesAServiceOrChangesItsDirectory) {
  Put(disk_, "/lib/systemd/system/etcd.service",
      "[Service]\nUser=etcd\nEnvironmentFile=-/etc/default/etcd\nExecStart=/usr/bin/etcd\n");
  Put(disk_, "/etc/default/etcd", "ETCD_DATA_DIR=/srv/etcd\n");
  testing::FailEachRead(disk_, [](Files& files) {
    const auto found = FindInstalled(files, {.host = "db-1"});
    if (!found.ok()) return;
    const auto service = std::ranges::find(*found, "etcd.service", &InstalledEtcd::source);
    ASSERT_NE(service, found->end());
    EXPECT_TRUE((service->data_dir == "/srv/etcd" && service->owner) || !service->unknown.empty());
  });
}

TEST_F(InstalledTest, IsTheUnitOfAPackageWithWhatIsChangedThere) {
  Put(disk_, "/lib/systemd/system/etcd.service",
      "[Service]\nUser=etcd\nEnvironment=ETCD_NAME=%H ETCD_DATA_DIR=/var/lib/etcd/default\n"
      "EnvironmentFile=-/etc/default/%p\nExecStart=/usr/bin/etcd $DAEMON_ARGS\n");
  InstalledEtcd etcd = FindOne();
  EXPECT_EQ(etcd.source, "etcd.service");
  EXPECT_EQ(etcd.runner, Runner::kService);
  EXPECT_EQ(etcd.name, "db-1");
  EXPECT_EQ(etcd.data_dir, "/var/lib/etcd/default");
  EXPECT_EQ(etcd.wal_dir, std::nullopt);
  EXPECT_EQ(etcd.owner, (FileOwner{.user = 103, .group = 106}));
  Put(disk_, "/etc/default/etcd",
      "ETCD_DATA_DIR=/srv/etcd/\nDAEMON_ARGS=--wal-dir=/wal "
      "--initial-advertise-peer-urls=http://a:1,http://b:1\n");
  Put(disk_, "/etc/systemd/system/etcd.service.d/user.conf", "[Service]\nUser=4\nGroup=adm\n");
  etcd = FindOne();
  EXPECT_EQ(etcd.data_dir, "/srv/etcd");
  EXPECT_EQ(etcd.wal_dir, "/wal");
  EXPECT_EQ(etcd.peer_urls, (std::vector<std::string>{"http://a:1", "http://b:1"}));
  EXPECT_EQ(etcd.owner, (FileOwner{.user = 4, .group = 4}));
  Put(disk_, "/etc/systemd/system/etcd.service",
      "[Service]\nExecStart=/opt/etcd --config-file /etc/etcd/etcd.conf.yml\n");
  Put(disk_, "/etc/etcd/etcd.conf.yml", "name: m\nwal-dir:\n");
  etcd = FindOne();
  EXPECT_EQ(etcd.data_dir, "/m.etcd") << "the default, where a service starts";
  EXPECT_EQ(etcd.wal_dir, std::nullopt);
}

TEST_F(InstalledTest, OfAUserThatIsNotThereHasNoOwner) {
  Put(disk_, "/lib/systemd/system/x.service",
      "[Service]\nUser=gone\nExecStart=/usr/bin/etcd --data-dir=/x\n");
  const InstalledEtcd etcd = FindOne();
  EXPECT_EQ(etcd.user, "gone");
  EXPECT_EQ(etcd.owner, std::nullopt);
}

TEST_F(InstalledTest, IsAStaticPodAlsoWhileThatIsMovedAside) {
  Put(disk_, kManifests / "etcd.yaml", EtcdManifest());
  InstalledEtcd etcd = FindOne();
  EXPECT_EQ(etcd.source, "/etc/kubernetes/manifests/etcd.yaml");
  EXPECT_EQ(etcd.runner, Runner::kStaticPod);
  EXPECT_EQ(etcd.name, "cp-1");
  EXPECT_EQ(etcd.data_dir, "/var/lib/etcd");
  EXPECT_EQ(etcd.peer_urls, std::vector<std::string>{std::string(kOwnPeerUrl)});
  EXPECT_EQ(etcd.owner, std::nullopt);
  ASSERT_TRUE(disk_.Remove(kManifests / "etcd.yaml").ok());
  Put(disk_, kManifests / "etcd.yaml",
      EtcdManifest() + "  securityContext: {runAsUser: 2001, runAsGroup: 2002}\n");
  EXPECT_EQ(FindOne().owner, (FileOwner{.user = 2001, .group = 2002}));
  ASSERT_TRUE(disk_.Remove(kManifests / "etcd.yaml").ok());
  Put(disk_, "/etc/kubernetes/etcd-warden-restore-" + kId + "/etcd.yaml", EtcdManifest());
  EXPECT_EQ(FindOne().data_dir, "/var/lib/etcd");
  const Path holding = "/etc/kubernetes/etcd-warden-restore-replace";
  Put(disk_, holding / "etcd.yaml", EtcdManifest("    - --initial-cluster-state=existing\n"));
  const auto found = *FindInstalled(disk_, {.host = "db-1", .holding = holding});
  ASSERT_EQ(found.size(), 1U);
  EXPECT_EQ(found[0].source, holding / "etcd.yaml") << "the other one is left from a restore";
}

TEST_F(InstalledTest, AnUnreadableManifestIsStillAStaticPod) {
  Put(disk_, kManifests / "etcd.yaml", "[");
  const InstalledEtcd etcd = FindOne();
  EXPECT_FALSE(etcd.unknown.empty());
  EXPECT_EQ(etcd.runner, Runner::kStaticPod);
}

TEST_F(InstalledTest, IsWithinK3sAndRke2) {
  Put(disk_, "/etc/systemd/system/k3s.service",
      "[Service]\nExecStart=/usr/local/bin/k3s \\\n    server \\\n\n");
  EXPECT_TRUE(Find().empty()) << "it has another database";
  Put(disk_, "/var/lib/rancher/k3s/server/db/etcd/name", "node-1a2b3c4d");
  Put(disk_, "/var/lib/rancher/k3s/server/db/state.db", "");
  EXPECT_TRUE(Find().empty()) << "it has SQLite";
  ASSERT_TRUE(disk_.Remove("/var/lib/rancher/k3s/server/db/state.db").ok());
  InstalledEtcd etcd = FindOne();
  EXPECT_EQ(etcd.name, "node-1a2b3c4d");
  EXPECT_EQ(etcd.data_dir, "/var/lib/rancher/k3s/server/db/etcd");
  ASSERT_TRUE(disk_.Remove("/etc/systemd/system/k3s.service").ok());
  Put(disk_, "/usr/local/lib/systemd/system/rke2-server.service",
      "[Service]\nExecStart=/usr/local/bin/rke2 server\n");
  EXPECT_EQ(FindOne().data_dir, "/var/lib/rancher/rke2/server/db/etcd");
  EXPECT_EQ(FindOne().distribution_binary, "/usr/local/bin/rke2");
  Put(disk_, "/etc/rancher/rke2/config.yaml", "token: x\ndata-dir: /srv/rke2\n");
  EXPECT_EQ(FindOne().data_dir, "/srv/rke2/server/db/etcd");
}

TEST_F(InstalledTest, FollowsTheDatastoreSettingsOfRke2) {
  Put(disk_, "/etc/systemd/system/rke2-server.service", "[Service]\nExecStart=/bin/rke2 server\n");
  EXPECT_EQ(FindOne().snapshot_dir, "/var/lib/rancher/rke2/server/db/snapshots");
  EXPECT_EQ(FindOne().name, "db-1");
  EXPECT_TRUE(FindClientAccess(disk_, Find(), "db-1").empty()) << "it has never started";
  const auto configure = [&](const std::string& text) {
    ASSERT_TRUE(disk_.MakeDirectories("/etc/rancher/rke2").ok());
    ASSERT_TRUE(WriteAtomically(disk_, "/etc/rancher/rke2/config.yaml", text).ok());
  };
  configure("etcd-snapshot-dir: /mnt/snapshots\ndisable-etcd: false\n");
  EXPECT_EQ(FindOne().snapshot_dir, "/mnt/snapshots");
  configure("disable-etcd: true\n");
  EXPECT_TRUE(Find().empty());
  configure("datastore-endpoint: postgres://db/rke2\n");
  EXPECT_TRUE(Find().empty());
}

TEST_F(InstalledTest, HasThePeerUrlOfAK3sThatHasJoined) {
  Put(disk_, "/etc/systemd/system/k3s.service", "[Service]\nExecStart=/bin/k3s server\n");
  Put(disk_, "/var/lib/rancher/k3s/server/db/etcd/name", "b-1");
  Put(disk_, "/var/lib/rancher/k3s/server/db/etcd/config",
      "initial-cluster: b-12=https://10.0.0.1:2380,b-1=https://10.0.0.2:2380\n");
  EXPECT_EQ(FindOne().peer_urls, std::vector<std::string>{"https://10.0.0.2:2380"});
}

TEST_F(InstalledTest, IsWithinAK0sThatHasItsCertificate) {
  Put(disk_, "/etc/systemd/system/k0scontroller.service",
      "[Service]\nExecStart=/usr/local/bin/k0s controller --data-dir=/srv/k0s\n");
  EXPECT_TRUE(Find().empty()) << "it has another database";
  Put(disk_, "/srv/k0s/pki/etcd/server.crt", "");
  const InstalledEtcd etcd = FindOne();
  EXPECT_EQ(etcd.data_dir, "/srv/k0s/etcd");
  EXPECT_EQ(etcd.user, "etcd");
  EXPECT_TRUE(etcd.settings_files.empty()) << "no command may edit it";
  EXPECT_EQ(etcd.name, "db-1");
  EXPECT_EQ(NoteOnApiServer(ReadApiServer(disk_)).found.find("/etc/kubernetes"), std::string::npos);
  EXPECT_EQ(ReadApiServer(disk_).ca_file, "/srv/k0s/pki/ca.crt");
}

TEST_F(InstalledTest, FollowsTheConfigurationOfK0s) {
  Put(disk_, "/etc/systemd/system/k0scontroller.service",
      "[Service]\nExecStart=/usr/local/bin/k0s controller -c /etc/own.yaml\n");
  Put(disk_, "/var/lib/k0s/pki/etcd/server.crt", "");
  Put(disk_, "/etc/own.yaml",
      "spec:\n  storage: {etcd: {extraArgs: {name: m1}}}\n"
      "  api: {extraArgs: {encryption-provider-config: /etc/keys.yaml}}\n");
  EXPECT_EQ(FindOne().name, "m1");
  const K0sFiles files = FindOne().k0s_files.value_or(K0sFiles());
  EXPECT_EQ(files.config, "/etc/own.yaml");
  EXPECT_EQ(files.encryption_file, "/etc/keys.yaml");
  for (const char* text : {"spec: [", "spec: {api: {rawArgs: [--a=b]}}"}) {
    ASSERT_TRUE(WriteAtomically(disk_, "/etc/own.yaml", text).ok());
    EXPECT_FALSE(FindOne().k0s_files) << text;
  }
}

TEST_F(InstalledTest, IsAskedWithTheCertificatesOfTalos) {
  for (const char* name : {"ca.crt", "admin.crt", "admin.key"})
    Put(disk_, Path("/system/secrets/etcd") / name, "");
  const std::vector<ClientAccess> found = FindClientAccess(disk_, Find(), "db-1");
  ASSERT_EQ(found.size(), 1U);
  EXPECT_EQ(found.front().tls.key_file, "/system/secrets/etcd/admin.key");
}

// The package of Debian has an alias, which systemd makes a link in the first directory.
TEST_F(InstalledTest, HasTheNameOfItsUnitAndNotOfAnAlias) {
  const std::string unit =
      "[Service]\nExecStart=/usr/bin/etcd\nEnvironmentFile=-/etc/default/%p\n"
      "[Install]\nAlias=etcd2.service\n";
  Put(disk_, "/etc/systemd/system/etcd2.service", unit);
  Put(disk_, "/lib/systemd/system/etcd.service", unit);
  Put(disk_, "/etc/default/etcd", "ETCD_NAME=a\nETCD_DATA_DIR=/x\n");
  const InstalledEtcd found = FindOne();
  EXPECT_EQ(found.source, "etcd.service");
  EXPECT_EQ(found.data_dir, "/x");
}

TEST_F(InstalledTest, IsNoArgumentOfAnotherProgram) {
  for (const std::string command :
       {"/usr/bin/install -d -m 0700 /var/lib/etcd", "/usr/bin/chown -R etcd /var/lib/etcd",
        "/usr/bin/podman run --name etcd -v /srv/etcd:/data example/backup",
        "/usr/bin/docker run --volume=/srv/etcd example/backup"}) {
    disk_.Remove("/etc/systemd/system/x.service").ok();
    Put(disk_, "/etc/systemd/system/x.service", "[Service]\nExecStart=" + command + "\n");
    EXPECT_TRUE(Find().empty()) << command;
  }
  for (const std::string before :
       {"/usr/bin/env GOMAXPROCS=2 ", "/usr/bin/nice -n -5 ", "/usr/bin/taskset -c 0,1 "}) {
    disk_.Remove("/etc/systemd/system/x.service").ok();
    Put(disk_, "/etc/systemd/system/x.service",
        "[Service]\nExecStart=" + before + "/usr/bin/etcd --data-dir=/x\n");
    EXPECT_EQ(FindOne().data_dir, "/x") << before;
  }
}

TEST_F(InstalledTest, IsInAContainerWhereAVolumeShowsItsData) {
  const auto start = [&](const std::string& command) {
    disk_.Remove("/etc/systemd/system/etcd.service").ok();
    Put(disk_, "/etc/systemd/system/etcd.service", "[Service]\nExecStart=" + command + "\n");
    return FindOne();
  };
  const std::string image = " quay.io/coreos/etcd:v3.5.21 ";
  const std::string etcd = "/usr/local/bin/etcd --name=a --data-dir=/etcd-data --wal-dir /log/wal";
  for (const std::string volumes : {"--volume=/srv/etcd:/etcd-data -v /srv/log:/log:Z",
                                    "--mount type=bind,src=/srv/etcd,dst=/etcd-data "
                                    "--mount=type=bind,source=/srv/log,target=/log"}) {
    const InstalledEtcd found =
        start("/usr/bin/podman run --rm --name etcd " + volumes + image + etcd);
    EXPECT_EQ(found.data_dir, "/srv/etcd") << volumes;
    EXPECT_EQ(found.wal_dir, "/srv/log/wal") << volumes;
    EXPECT_EQ(found.name, "a");
    EXPECT_EQ(found.owner, std::nullopt) << "the user of the container is another one";
  }
  EXPECT_EQ(start("/usr/bin/docker run -v /srv:/srv" + image + "--data-dir /srv/x").data_dir,
            "/srv/x")
      << "the image starts etcd";
  EXPECT_EQ(start("/usr/bin/docker run -v etcd-data:/etcd-data" + image + etcd).data_dir, "")
      << "a named volume";
}

// Its flags name a directory that exists on the machine, but the process reads another one.
TEST_F(InstalledTest, IsNoProcessOfAContainer) {
  const std::string zero(1, '\0');
  Put(disk_, "/proc/812/comm", "etcd\n");
  Put(disk_, "/proc/812/cmdline", "etcd" + zero + "--name" + zero + "a" + zero);
  Put(disk_, "/proc/812/environ", "PWD=/home/x" + zero + "ETCD_WAL_DIR=w" + zero);
  Put(disk_, "/proc/9/comm", "etcdctl\n");
  Put(disk_, "/home/x/a.etcd/member/snap/db", "data");
  EXPECT_TRUE(Find().empty());
}

TEST_F(InstalledTest, FindsAccountsByNameAndByNumber) {
  EXPECT_EQ(*FindAccount(disk_, "etcd", ""), (FileOwner{.user = 103, .group = 106}));
  EXPECT_EQ(*FindAccount(disk_, "103", "adm"), (FileOwner{.user = 103, .group = 4}));
  EXPECT_EQ(*FindAccount(disk_, "77", ""), (FileOwner{.user = 77, .group = 77}));
  EXPECT_EQ(*FindAccount(disk_, "gone", ""), std::nullopt);
  testing::MemoryFiles empty;
  EXPECT_EQ(*FindAccount(empty, "root", ""), FileOwner{});
}

}  // namespace
}  // namespace warden::machine
