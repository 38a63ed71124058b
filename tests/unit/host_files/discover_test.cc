#include "exporter/host_files/discover.h"

#include <fmt/core.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "exporter/datadir/data_directory.h"
#include "tests/unit/support/memory_files.h"

namespace warden::host_files {
namespace {

using Texts = std::vector<std::string>;

class DiscoverTest : public ::testing::Test {
 protected:
  void Write(const Files::Path& path, const std::string& text = "text") {
    ASSERT_TRUE(files_.MakeDirectories(path.parent_path()).ok());
    ASSERT_TRUE(WriteAtomically(files_, path, text).ok());
  }

  // Each mount is "HOST-PATH", or "HOST-PATH=PATH" for a read-only mount at another place.
  void WritePod(const std::string& name, const std::string& flags, const Texts& mounts,
                const std::string& directory = kManifestDirectory) {
    std::string uses;
    std::string volumes;
    for (const std::string& mount : mounts) {
      const std::size_t equals = mount.find('=');
      uses += fmt::format("{{name: '{}', mountPath: {}, readOnly: {}}}, ", mount,
                          mount.substr(equals + 1), equals != std::string::npos);
      volumes +=
          fmt::format("{{name: '{}', hostPath: {{path: {}}}}}, ", mount, mount.substr(0, equals));
    }
    Write(directory + "/" + name + ".yaml",
          fmt::format("kind: Pod\nspec:\n  volumes: [{}]\n  containers:\n"
                      "    - {{name: {}, command: [{}], volumeMounts: [{}]}}\n",
                      volumes, name, flags, uses));
  }

  Selection Run() { return Discover(files_, configured_, visible_); }

  // Those of the paths whose absence would make a version incomplete.
  Texts FindNeeded(Texts paths) {
    Selection selection = Run();
    EXPECT_EQ(selection.problems, Texts());
    selection.paths.insert(selection.paths.end(), selection.mounted.begin(),
                           selection.mounted.end());
    std::erase_if(paths, [&](const std::string& path) {
      return std::ranges::none_of(selection.paths, [&](const Files::Path& top) {
        return datadir::IsWithin(path, datadir::Shortest(top));
      });
    });
    return paths;
  }

  testing::MemoryFiles files_;
  std::vector<Files::Path> configured_;
  std::vector<Files::Path> visible_;
};

TEST_F(DiscoverTest, SelectsLoadBalancerMountsAndListsSkippedPaths) {
  const Texts needed = {"/opt/haproxy/haproxy.cfg", "/etc/keepalived/keepalived.conf",
                        "/usr/local/bin/check.sh", "/var/lib/vip/admin.conf"};
  const Texts others = {"/etc/ssl/certs/ca.pem", "/lib/modules/vip.ko", "/var/lib/state/db",
                        "/data/etcd/db",         "/data/audit/events",  "/etc/shadow"};
  for (const Texts& paths : {needed, others}) {
    for (const std::string& path : paths) Write(path);
  }
  WritePod("haproxy", "haproxy", {"/opt/haproxy=/config", "/var/lib/state", "/etc=/host"});
  WritePod("keepalived", "", {needed[1], needed[2], "/lib/modules"});
  WritePod("kube-vip", "manager", {needed[3]});
  WritePod("etcd", "etcd, --data-dir=/data/etcd", {"/data/etcd"});
  WritePod("kube-apiserver", "--audit-log-path=/data/audit/events",
           {"/data/audit", "/etc/ssl/certs=/certs"});
  EXPECT_EQ(FindNeeded(needed), needed);
  EXPECT_EQ(FindNeeded(others), Texts());
  EXPECT_EQ(Run().skipped.size(), others.size());

  configured_ = {needed[0]};
  EXPECT_EQ(FindNeeded({needed[0], "/opt/haproxy/large"}), Texts{needed[0]});
}

TEST_F(DiscoverTest, FollowsRepeatedFlagsListsAndReferences) {
  Write("/var/lib/api/admission.yaml",
        "plugins: [{name: a, path: sub/webhook.yaml}, {name: b, path: admission.yaml}]");
  Write("/var/lib/api/sub/webhook.yaml", "kubeConfigFile: /in/client.conf\npath: /in/other");
  Write("/var/lib/api/client.conf", "users: [{user: {client-key: client.key, token: /in/other}}]");
  WritePod("kube-apiserver",
           "--service-account-key-file=/in/old.pub, --service-account-key-file, /in/new.pub, "
           "'--tls-sni-cert-key=/in/sni.crt,/in/sni.key:a.example.com,b.example.com', "
           "--admission-control-config-file=/in/admission.yaml",
           {"/var/lib/api=/in"});
  Texts expected;
  for (const char* name : {"admission.yaml", "client.conf", "client.key", "new.pub", "old.pub",
                           "sni.crt", "sni.key", "sub/webhook.yaml"}) {
    expected.push_back(std::string("/var/lib/api/") + name);
  }
  expected.insert(expected.begin(), kManifestDirectory);
  std::vector<Files::Path> paths = Run().paths;
  std::ranges::sort(paths);
  EXPECT_EQ(Texts(paths.begin(), paths.end()), expected);
}

TEST_F(DiscoverTest, FindsKubespraysKubeletAndEtcd) {
  Write("/etc/systemd/system/kubelet.service",
        "[Service]\nEnvironmentFile=-/etc/default/kubelet\nExecStart=/bin/kubelet $ARGS\n");
  Write("/etc/default/kubelet", "ARGS=\"--bootstrap-kubeconfig=/gone \\\n--config=/srv/k.yaml\"\n");
  Write("/srv/k.yaml", "staticPodPath: /srv/pods\nauthentication: {x509: {clientCAFile: /srv/ca}}");
  WritePod("proxy", "", {"/etc/nginx"}, "/srv/pods");
  Write("/etc/systemd/system/etcd.service",
        "[Service]\nEnvironmentFile=/etc/etcd.env\nExecStart=/usr/local/bin/etcd\n");
  Write("/etc/etcd.env", "ETCD_DATA_DIR=/var/lib/etcd\nETCD_TRUSTED_CA_FILE=/srv/ssl/ca.pem\n");
  for (const char* path :
       {"/srv/ssl/ca-key.pem", "/etc/nginx/nginx.conf", "/etc/kubernetes/kubeadm-config.yaml"}) {
    Write(path);
  }
  const Texts needed = {"/etc/systemd/system/kubelet.service",
                        "/etc/default/kubelet",
                        "/srv/k.yaml",
                        "/srv/ca",
                        "/srv/pods/proxy.yaml",
                        "/etc/nginx/nginx.conf",
                        "/etc/etcd.env",
                        "/srv/ssl/ca-key.pem"};
  EXPECT_EQ(FindNeeded(needed), needed);
  EXPECT_EQ(FindNeeded({"/gone"}), Texts());
  EXPECT_EQ(Run().extras, std::vector<Files::Path>{kKubernetesDirectory});
}

TEST_F(DiscoverTest, APathThatIsNotMountedIsNotAbsent) {
  const Texts paths = {"/etc/haproxy/haproxy.cfg", "/var/lib/kubelet/kubeadm-flags.env"};
  WritePod("haproxy", "haproxy", {paths[0]});
  EXPECT_EQ(FindNeeded(paths), Texts());
  visible_ = {kKubernetesDirectory};
  EXPECT_EQ(FindNeeded(paths), paths);
  visible_.emplace_back("/var/lib/kubelet");
  EXPECT_EQ(FindNeeded(paths), Texts{paths[0]});
}

TEST_F(DiscoverTest, NoticesEachOfKubeadmsManifestsThatIsMissing) {
  for (const char* name : {"controller-manager.conf", "scheduler.conf", "pki/etcd/peer.key"})
    Write(Files::Path(kKubernetesDirectory) / name);
  std::size_t missing = 4;
  for (const char* name : {"kube-apiserver", "kube-controller-manager", "kube-scheduler", "etcd"}) {
    EXPECT_EQ(Run().missing_manifests.size(), missing--);
    WritePod(name, "--etcd-servers=https://127.0.0.1:2379", {});
  }
  EXPECT_EQ(Run().missing_manifests, Texts());

  ASSERT_TRUE(files_.Remove(Files::Path(kManifestDirectory) / "etcd.yaml").ok());
  for (const char* host : {"127.0.0.1", "[::1]", "localhost"}) {
    WritePod("kube-apiserver", fmt::format("'--etcd-servers=https://{}:2379'", host), {});
    EXPECT_EQ(Run().missing_manifests.size(), 1) << host;
  }
  WritePod("kube-apiserver", "--etcd-servers=https://etcd.example.com:2379", {});
  EXPECT_EQ(Run().missing_manifests, Texts());
}

}  // namespace
}  // namespace warden::host_files
