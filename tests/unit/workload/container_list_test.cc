// The containers of a cluster, in the form in which Docker prints them.
#include "exporter/workload/container_list.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace warden::workload {
namespace {

ParsedJson DockerContainer(const std::string& project, const std::string& name,
                           const std::string& members, const std::string& port) {
  ParsedJson object = *ParseJson(R"({
    "Path": "/usr/local/bin/etcd", "State": {"Pid": 0}, "Config": {"Image": "quay.io/etcd:v3.5"},
    "Mounts": [{"Type": "volume", "Source": "/var/lib/docker/volumes/v/_data",
                "Destination": "/etcd"}]})");
  object["Name"] = "/" + project + "-" + name + "-1";
  object["Args"] = {"--name=" + name, "--data-dir=/etcd/data", "--initial-cluster=" + members,
                    "--initial-advertise-peer-urls=http://" + name + ":2380"};
  object["NetworkSettings"]["Networks"][project + "_default"] = ParsedJson::object();
  object["HostConfig"]["PortBindings"]["2379/tcp"].push_back({{"HostIp", ""}, {"HostPort", port}});
  return object;
}

TEST(ContainerList, KeepsACloneInAnotherProjectApart) {
  const std::string both = "a=http://a:2380,b=http://b:2380";
  PosixFiles files;
  const std::vector<ContainerCluster> clusters = GroupContainers(
      files, "docker",
      ParsedJson::array({DockerContainer("prod", "a", "a=http://a:2380", "12379"),
                         DockerContainer("test", "a", both, "32379"),
                         DockerContainer("prod", "b", both, "22379"),
                         DockerContainer("prod", "c", "c=http://c:2380", "42379")}));
  ASSERT_EQ(clusters.size(), 3U);
  ASSERT_EQ(clusters[0].members.size(), 2U);
  EXPECT_EQ(clusters[0].members[1].name, "prod-b-1");
  EXPECT_EQ(clusters[0].members[0].etcd.data_dir, "/var/lib/docker/volumes/v/_data/data");
  const machine::ClientAccess access =
      clusters[0].FindAccess(files).value_or(machine::ClientAccess());
  EXPECT_EQ(access.endpoint.url, "http://127.0.0.1:12379");
  ASSERT_EQ(access.other_endpoints.size(), 1U);
  EXPECT_EQ(access.other_endpoints[0].url, "http://127.0.0.1:22379");
}

TEST(ContainerList, IgnoresClientsHelpersAndPods) {
  const ParsedJson member = DockerContainer("prod", "a", "", "2379");
  ParsedJson client = member;
  client["Path"] = "etcdctl";
  ParsedJson helper = member;
  helper["Path"] = "/etcd-warden";
  ParsedJson pod = member;
  pod["Config"]["Labels"]["io.kubernetes.pod.name"] = "etcd-node-1";
  ParsedJson single_run = member;
  single_run["Config"]["Labels"]["com.docker.compose.oneoff"] = "True";
  PosixFiles files;
  EXPECT_TRUE(GroupContainers(files, "docker", ParsedJson::array({client, helper, pod, single_run}))
                  .empty());
}

TEST(ContainerList, ChoosesTheNetworkOfAllMembers) {
  const std::string both = "a=http://a:2380,b=http://b:2380";
  ParsedJson first = DockerContainer("prod", "a", both, "12379");
  first["NetworkSettings"]["Networks"]["application"] = ParsedJson::object();
  PosixFiles files;
  const auto clusters = GroupContainers(
      files, "docker", ParsedJson::array({first, DockerContainer("prod", "b", both, "22379")}));
  ASSERT_EQ(clusters.size(), 1U);
  EXPECT_EQ(clusters[0].members[0].network, "prod_default");
}

TEST(ContainerList, KeepsProjectsWithTheSameServicesInOneNetworkApart) {
  const std::string both = "a=http://a:2380,b=http://b:2380";
  ParsedJson all = ParsedJson::array();
  for (const std::string project : {"pay", "web"}) {
    for (const std::string name : {"a", "b"}) {
      ParsedJson member = DockerContainer(project, name, both, "");
      member["Config"]["Labels"]["com.docker.compose.project"] = project;
      member["State"]["Running"] = true;
      member["NetworkSettings"]["Networks"]["monitoring"]["Aliases"].push_back(name);
      all.push_back(member);
    }
  }
  all.push_back(*ParseJson(R"({"Path": "etcd-warden", "Args": ["serve"],
    "Config": {"Labels": {"com.docker.compose.project": "pay"}},
    "NetworkSettings": {"Networks": {"monitoring": {}}}})"));
  PosixFiles files;
  const auto clusters = GroupContainers(files, "docker", all);
  ASSERT_EQ(clusters.size(), 2U);
  EXPECT_EQ(clusters[0].members[1].network, "pay_default");
  EXPECT_TRUE(clusters[0].members[1].shared_aliases.empty());
  EXPECT_EQ(clusters[0].daemons.size(), 1U);
  EXPECT_TRUE(clusters[1].daemons.empty());
}

TEST(ContainerList, FindsTheDaemonInAnyNetworkOfTheMember) {
  ParsedJson member = DockerContainer("prod", "a", "", "2379");
  member["NetworkSettings"]["Networks"]["prod_storage"] = ParsedJson::object();
  const ParsedJson daemon = *ParseJson(R"({"Path": "etcd-warden", "Args": ["serve"],
    "NetworkSettings": {"Networks": {"prod_storage": {}}}})");
  PosixFiles files;
  const auto clusters = GroupContainers(files, "docker", ParsedJson::array({member, daemon}));
  ASSERT_EQ(clusters.size(), 1U);
  EXPECT_EQ(clusters[0].daemons.size(), 1U);
}

}  // namespace
}  // namespace warden::workload
