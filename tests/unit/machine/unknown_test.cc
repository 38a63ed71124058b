// Settings that cannot be interpreted completely must be reported as unknown.
// tests/deploy/settings_test.py compares the unit parser with a real systemd.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "exporter/machine/installed.h"
#include "exporter/machine/join_edit.h"
#include "exporter/machine/join_settings.h"
#include "tests/unit/restore/kubeadm/manifests.h"
#include "tests/unit/restore/run/planned.h"

namespace warden::machine {
namespace {

class UnitForms : public ::testing::Test {
 protected:
  void Write(const Files::Path& path, const std::string& text) {
    disk_.Remove(path).ok();
    restore::Put(disk_, path, text);
  }
  InstalledEtcd Read(const std::string& service) {
    Write("/etc/systemd/system/etcd.service", "[Service]\n" + service + "\n");
    const std::vector<InstalledEtcd> found = *FindInstalled(disk_, options_);
    EXPECT_EQ(found.size(), 1U) << service;
    return found.empty() ? InstalledEtcd() : found.front();
  }
  // The text of the file after the edit, or the refusal.
  std::string Edit(const std::string& service,
                   const std::string& cluster = "a=http://a:1,b=http://b:1") {
    const auto edit = FindJoinEdit(disk_, Read(service), options_, cluster, kJoin);
    if (edit.status().code() == Code::kFailedPrecondition) return "refused";
    if (!edit.ok()) return edit.error().message();
    return *edit ? (*edit)->text : "no edit";
  }

  testing::MemoryFiles disk_;
  InstalledOptions options_{.host = "db-1"};
};

TEST_F(UnitForms, AreUnknownUnlessEveryPartIsUnderstood) {
  Write("/etc/twice.yml", "data-dir: /a\ndata-dir: /b\n");
  Write("/opt/etcd", "#!/bin/sh\nexec docker run etcd\n");
  for (const std::string service : {
           "ExecStart=/usr/bin/etcd --config-file /etc/twice.yml",
           "ExecStart=/usr/bin/etcd --config-file /missing.yml",
           "ExecStart=/usr/bin/etcd --data-dir=%h/data",
           "ExecStart=/usr/bin/etcd --data-dir=${HOME}/data",
           "ExecStart=/usr/bin/etcd --data-dir=\"/data",
           "ExecStart=/usr/bin/etcd\nEnvironmentFile=/missing",
           "ExecStart=/usr/bin/etcd\nEnvironmentFile=-/run/written-at-the-start",
           "ExecStart=/usr/bin/etcd\nRootDirectory=/jail",
           "ExecStart=/usr/bin/etcd\nDynamicUser=yes",
           "ExecStart=/opt/etcd",
           "ExecStart=/usr/bin/sudo -u etcd /usr/bin/etcd --data-dir=/data",
           "ExecStart=/usr/bin/env -i /usr/bin/etcd",
           "ExecStart=/bin/bash -lc etcd",
           "ExecStart=/bin/sh -c '. /etc/etcd.env; etcd'",
           "ExecStart=/bin/sh -c 'etcd --data-dir=/$(hostname)'",
           "ExecStart=/bin/sh -c 'etcd --data-dir=${DATA:-/data}'",
           "ExecStart=/usr/bin/docker start -a etcd",
           "ExecStart=/usr/bin/docker run -v /srv:/ -v data:/data etcd:3.5 --data-dir=/data",
       }) {
    const InstalledEtcd etcd = Read(service);
    EXPECT_EQ(etcd.data_dir, "") << service;
    EXPECT_NE(etcd.unknown, "") << service;
  }
}

TEST_F(UnitForms, ResolveToTheirDataDirectory) {
  Write("/conf.d/1.conf", "ETCD_DATA_DIR=/early\n");
  Write("/conf.d/2.conf", "ETCD_DATA_DIR=\"/srv/\\\ndata\"\n");
  Write("/srv/etcd.yml", "data-dir: data\n");
  Write("/etc/docker.env", "ETCD_CONFIG_FILE=/conf/inner.yml\n");
  Write("/host/inner.yml", "data-dir: /inner/data\n");
  for (const std::string service : {
           "ExecStart=/usr/bin/etcd\nEnvironmentFile=-/conf.d/*.conf",
           "ExecStart=/usr/bin/etcd --config-file etcd.yml\nWorkingDirectory=/srv",
           "ExecStart=@/usr/bin/etcd name --data-dir=/srv/data",
           "ExecStart=/usr/bin/env ETCD_DATA_DIR=/srv/data nice -n 5 etcd",
           "ExecStart=/bin/sh -c 'cd /srv && export A=data; exec etcd --data-dir \"$A\" >/log "
           "2>&1'",
           "ExecStart=/usr/bin/docker run -v /srv:/a -e ETCD_DATA_DIR=/a/data etcd:3.5",
           "ExecStart=/usr/bin/docker run -v /srv:/inner -v /host:/conf --env-file /etc/docker.env "
           "etcd:3.5",
       }) {
    const InstalledEtcd etcd = Read(service);
    EXPECT_EQ(etcd.data_dir, "/srv/data") << service << ": " << etcd.unknown;
  }
}

TEST_F(UnitForms, OfATemplateNeedAnInstance) {
  Write("/lib/systemd/system/etcd@.service",
        "[Service]\nExecStart=/usr/bin/etcd --data-dir=/srv/%i\n");
  EXPECT_EQ(FindInstalled(disk_, options_)->at(0).data_dir, "");
  Write("/etc/systemd/system/multi-user.target.wants/etcd@a.service", "");
  const std::vector<InstalledEtcd> found = *FindInstalled(disk_, options_);
  ASSERT_EQ(found.size(), 1U);
  EXPECT_EQ(found[0].source, "etcd@a.service");
  EXPECT_EQ(found[0].data_dir, "/srv/a");
}

TEST_F(UnitForms, AreOverriddenBySystemctlShow) {
  std::string changes = "no";
  options_.ask_systemd = [&](const std::vector<std::string>& /*names*/) {
    return ParseShownUnits(
        "ExecStart={ path=/usr/bin/etcd ; argv[]=/usr/bin/etcd ; ignore_errors=no ; pid=0 }\n"
        "Environment=\"ETCD_DATA_DIR=/home/a b\"\nId=etcd.service\nLoadState=loaded\n"
        "FragmentPath=/etc/systemd/system/etcd.service\nNeedDaemonReload=" +
            changes + "\n",
        "ETCD_NAME=everywhere\n");
  };
  const std::string service = "Environment=ETCD_DATA_DIR=%h\nExecStart=/usr/bin/etcd";
  EXPECT_EQ(Read(service).data_dir, "/home/a b");
  EXPECT_EQ(Read(service).name, "everywhere");
  EXPECT_EQ(Read(service + " --data-dir=/other").data_dir, "");
  changes = "yes";
  EXPECT_EQ(Read(service).data_dir, "");
}

TEST_F(UnitForms, AreUnconfirmedIfSystemdFails) {
  options_.ask_systemd = [](const auto& /*names*/) { return Status(Code::kUnknown, "no bus"); };
  const InstalledEtcd etcd = Read("ExecStart=/usr/bin/etcd --data-dir=/srv/a");
  EXPECT_EQ(etcd.data_dir, "/srv/a");
  EXPECT_EQ(etcd.systemd_failure.message(), "no bus");
}

TEST_F(UnitForms, OfAStaticPodCanBeUnknown) {
  for (const std::string& text :
       {std::string("kind: ["), restore::EtcdManifest("    - --name=$(NODE)\n"),
        restore::EtcdManifest("    - --wal-dir=/in/the/container\n")}) {
    Write(restore::kManifests / "etcd.yaml", text);
    EXPECT_NE(FindInstalled(disk_, options_)->at(0).unknown, "") << text;
  }
}

TEST_F(UnitForms, AreEditedOnlyIfTheEditHasTheIntendedEffect) {
  const std::string service = "EnvironmentFile=/etc/env\nExecStart=/usr/bin/etcd --name=a";
  const std::string continued = "ETCD_INITIAL_CLUSTER=\"b=http://b:1,\\\na=http://a:1\"\n";
  Write("/etc/env", continued + "ETCD_INITIAL_CLUSTER_STATE=new\n");
  EXPECT_EQ(Edit(service), continued + "ETCD_INITIAL_CLUSTER_STATE=existing\n");
  EXPECT_EQ(Edit(service, "a=http://a:1,c=http://c:1"), "refused");
  Write("/etc/env", continued + "ETCD_INITIAL_CLUSTER_STATE=existing\n");
  EXPECT_EQ(Edit(service), "no edit");
  Write("/etc/env", "ETCD_INITIAL_CLUSTER=a=http://a:1\n");
  EXPECT_EQ(Edit(service + " --initial-cluster-state=new"), "refused");
  EXPECT_EQ(Edit(service, "a=http://a:1,b=http://`id`:1"), "refused");
  EXPECT_EQ(*disk_.ReadAll("/etc/env", 100), "ETCD_INITIAL_CLUSTER=a=http://a:1\n");
}

}  // namespace
}  // namespace warden::machine
