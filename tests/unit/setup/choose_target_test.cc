// Pins the released order of precedence. A row lists facts about the command and its host.
#include "exporter/setup/choose_target.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "exporter/base/text.h"
#include "exporter/workload/containers.h"
#include "tests/unit/support/golden_text.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/memory_files.h"

namespace warden::setup {
namespace {

enum Fact {
  // The command; without one of these, a plain client.
  kStatus,
  kRecover,
  kDoctor,
  kLikeEtcdctl,
  // Flags and variables.
  kEndpointsFlag,
  kEndpointsVariable,
  kTlsFlag,
  kUserVariable,
  kConfigFlag,
  kClusterFlag,
  kConfigInVariable,
  kDestinationFlag,
  kNamesHidden,  // container/hidden
  kOtherHostFlag,
  // The host.
  kInstalledFile,
  kFileHasDefault,  // the file names 127.0.0.1:2379
  kFileHasPublished,
  kFileIsInvalid,
  kFileIsDenied,
  kDefaultResponds,
  kDefaultHangs,
  kDefaultDrops,
  kUnusedUnit,
  kStoppedPlain,
  kTlsService,
  kEventsService,
  kSecondTlsService,
  kKeyIsEmpty,
  kPeerResponds,
  kSearchFails,
  kLocalBackups,
  kPublished,  // a container with a published port
  kHidden,     // one without
  kHasDaemon,
};

config::ClusterConfig ClusterAt(const std::string& url) {
  config::ClusterConfig cluster;
  cluster.name = "prod";
  cluster.endpoints = {*config::ParseEndpoint(url)};
  return cluster;
}

class ChooseTargetTest : public ::testing::Test {
 protected:
  void Check(const std::vector<std::pair<std::vector<Fact>, std::string>>& rows) {
    for (std::size_t i = 0; i < rows.size(); ++i) {
      facts_ = rows[i].first;
      TargetEnvironment environment;
      if (Has(kInstalledFile)) environment = {"installed.yaml", false};
      if (Has(kConfigInVariable)) environment = {"variable.yaml", true};
      const Choice choice = ChooseTarget(MakeFlags(), environment, MakeCandidates());
      EXPECT_EQ(Summarize(choice.target), rows[i].second) << "index " << i;
      if (!choice.target.ok()) {
        refusals_ += choice.target.error().cause() + "\n";
        remedies_ += choice.target.error().remedy().Format() + "\n";
      }
      for (const Remedy& note : choice.notes) notes_ += note.Format() + "\n";
    }
  }

  std::string refusals_;
  std::string remedies_;
  std::string notes_;

 private:
  bool Has(Fact fact) const { return std::ranges::count(facts_, fact) > 0; }

  TargetFlags MakeFlags() const {
    TargetFlags flags{.etcdctl = ClusterAt("http://127.0.0.1:2379")};
    if (Has(kStatus)) flags.scope.containers = ContainerUse::kAskDaemon;
    if (Has(kRecover)) flags.scope.containers = ContainerUse::kControl;
    if (Has(kStatus)) flags.scope.if_denied = IfConfigDenied::kUseLocalEtcd;
    if (Has(kLikeEtcdctl)) flags.scope.if_denied = IfConfigDenied::kUseDefaultAddress;
    flags.scope.loads_config = Has(kDoctor);
    if (Has(kOtherHostFlag)) flags.scope.host_members = {"other"};
    flags.has_tls = Has(kTlsFlag);
    flags.has_endpoints = Has(kEndpointsFlag) || Has(kEndpointsVariable);
    if (flags.has_tls) flags.etcdctl = ClusterAt("https://127.0.0.1:2379");
    if (flags.has_endpoints) flags.etcdctl = ClusterAt("http://given:2379");
    if (Has(kTlsFlag)) flags.explicit_flag = "--cacert";
    if (Has(kEndpointsFlag)) flags.explicit_flag = "--endpoints";
    if (Has(kUserVariable)) flags.user = config::AuthConfig{"alice", Secret::Literal("x")};
    if (Has(kConfigFlag)) flags.config_file = "flag.yaml";
    if (Has(kClusterFlag)) flags.cluster = "prod";
    if (Has(kDestinationFlag)) flags.destination = ClusterAt("http://etcd:2379");
    if (Has(kNamesHidden)) flags.container = "hidden";
    return flags;
  }

  EtcdCandidate MakeContainer(const std::string& name, const std::string& published) {
    workload::EtcdContainer member{
        .name = name,
        .object = *ParseJson(R"({"NetworkSettings": {"Networks": {"n": {"Aliases": ["etcd"]}}}})"),
        .published = published};
    member.workload.source = member.etcd.source = "container/" + name;
    member.etcd.listen_client_urls = {"http://0.0.0.0:2379"};
    workload::ContainerCluster cluster{.engine = "docker", .members = {member}};
    if (Has(kHasDaemon)) cluster.daemons.push_back(*ParseJson(R"({"State": {"Running": true}})"));
    return {.access = cluster.FindAccess(files_),
            .workload = workload::OpenContainers(files_, cluster)};
  }

  Candidates MakeCandidates() {
    Candidates found;
    found.config->clusters = {ClusterAt("http://file:2379")};
    if (Has(kFileHasDefault)) found.config->clusters = {ClusterAt("http://127.0.0.1:2379")};
    if (Has(kFileHasPublished)) found.config->clusters = {ClusterAt("http://127.0.0.1:22379")};
    if (Has(kFileIsInvalid)) found.config = Status(Code::kInvalidArgument, "unknown key");
    if (Has(kFileIsDenied))
      found.config = Status(Code::kPermissionDenied, "denied", {}, kAccessDenied);
    found.default_address.responds = Has(kDefaultResponds);
    found.default_address.hangs = Has(kDefaultHangs) || Has(kDefaultDrops);
    found.default_address.drops_packets = Has(kDefaultDrops);
    for (const auto& [fact, url] :
         {std::pair(kUnusedUnit, "http://127.0.0.1:2379"),
          std::pair(kStoppedPlain, "http://127.0.0.1:2379"),
          std::pair(kEventsService, "https://own:2383"), std::pair(kTlsService, "https://own:2379"),
          std::pair(kSecondTlsService, "https://second:2379")}) {
      if (!Has(fact)) continue;
      found.has_service = fact != kUnusedUnit;
      found.local.push_back({machine::ClientAccess{.source = "unit",
                                                   .endpoint = *config::ParseEndpoint(url),
                                                   .has_data = found.has_service}});
    }
    if (Has(kKeyIsEmpty))
      found.local.back().tls_files = {Code::kInvalidArgument, "key.pem: the file is empty"};
    if (Has(kPeerResponds)) found.local.back().peers = ClusterAt("http://peer:2379").endpoints;
    if (Has(kSearchFails)) found.local_failure = Status(Code::kUnknown, "EIO");
    if (Has(kLocalBackups)) found.backups.push_back({"/backups", "prod", {"m1"}});
    if (Has(kPublished)) found.workloads.push_back(MakeContainer("published", "127.0.0.1:22379"));
    if (Has(kHidden)) found.workloads.push_back(MakeContainer("hidden", ""));
    found.internal_urls = {"http://etcd:2379"};
    return found;
  }

  std::string Summarize(const Result<Target>& target) const {
    if (!target.ok()) return "refused";
    std::vector<std::string> words;
    if (!target->config_file.empty()) words.push_back(target->config_file);
    for (const config::Endpoint& each : target->cluster.endpoints) words.push_back(each.url);
    if (target->cluster.auth) words.push_back(target->cluster.auth->username);
    if (target->cluster.backup) words.push_back(target->cluster.backup->directory);
    if (target->workload) words.push_back(target->workload->Name());
    if (Has(kStatus) && target->asks_daemon) words.emplace_back("daemon");
    if (!target->unconfirmed.ok()) words.emplace_back("unconfirmed");
    return Join(words, " ");
  }

  testing::MemoryFiles files_;
  std::vector<Fact> facts_;
};

TEST_F(ChooseTargetTest, PrefersFlagsThenVariablesThenTheFileThenTheHost) {
  Check({
      {{kEndpointsFlag, kConfigInVariable, kTlsService}, "http://given:2379"},
      {{kConfigFlag, kEndpointsVariable, kUserVariable}, "flag.yaml http://file:2379"},
      {{kClusterFlag, kEndpointsVariable, kInstalledFile}, "installed.yaml http://file:2379"},
      {{kClusterFlag, kEndpointsFlag, kInstalledFile}, "refused"},
      {{kClusterFlag, kTlsService}, "refused"},
      {{kEndpointsVariable, kConfigInVariable}, "http://given:2379"},
      {{kConfigInVariable, kDefaultResponds}, "variable.yaml http://file:2379"},
      {{kConfigInVariable, kUserVariable}, "variable.yaml http://file:2379 alice"},
      {{kInstalledFile, kTlsService}, "installed.yaml http://file:2379"},
      {{kInstalledFile, kTlsService, kUserVariable}, "https://own:2379 alice"},
      {{kTlsService, kEventsService, kPublished}, "https://own:2379"},
      {{kTlsService, kSecondTlsService}, "refused"},
      {{kPublished, kUnusedUnit}, "http://127.0.0.1:22379"},
      {{kHidden}, "http://127.0.0.1:2379"},
      {{}, "http://127.0.0.1:2379"},
  });
  testing::ExpectGoldenText("setup/target-refusals", refusals_);
}

TEST_F(ChooseTargetTest, KeepsScriptsOnTheDefaultOfEtcdctl) {
  Check({
      {{kDefaultResponds, kInstalledFile}, "http://127.0.0.1:2379"},
      {{kDefaultResponds, kInstalledFile, kFileHasDefault}, "installed.yaml http://127.0.0.1:2379"},
      {{kDefaultResponds, kTlsService}, "http://127.0.0.1:2379"},
      {{kDefaultResponds, kPublished}, "http://127.0.0.1:2379"},
      {{kDefaultResponds, kSearchFails}, "http://127.0.0.1:2379"},
      {{kStoppedPlain, kInstalledFile}, "http://127.0.0.1:2379"},
      {{kStoppedPlain, kPublished}, "http://127.0.0.1:2379"},
      {{kStoppedPlain, kTlsService, kInstalledFile}, "installed.yaml http://file:2379"},
      {{kUnusedUnit, kInstalledFile}, "installed.yaml http://file:2379"},
      {{kSearchFails, kPublished}, "refused"},
  });
  EXPECT_TRUE(testing::HasParts(refusals_, {"EIO"}));
}

TEST_F(ChooseTargetTest, DoesNotTakeAFirewallForAFrozenEtcd) {
  Check({
      {{kDefaultHangs, kInstalledFile}, "http://127.0.0.1:2379"},
      {{kDefaultDrops, kInstalledFile}, "installed.yaml http://file:2379"},
      {{kDefaultDrops, kInstalledFile, kUnusedUnit}, "installed.yaml http://file:2379"},
      {{kDefaultDrops, kInstalledFile, kStoppedPlain}, "http://127.0.0.1:2379"},
  });
}

TEST_F(ChooseTargetTest, NeverIgnoresAFileThatCannotBeLoaded) {
  for (const Fact host : {kDefaultResponds, kDefaultHangs, kStoppedPlain, kTlsService}) {
    for (const Fact command : {kStatus, kRecover, kDoctor, kLikeEtcdctl})
      Check({{{command, host, kInstalledFile, kFileIsInvalid}, "refused"}});
    for (const Fact command : {kRecover, kDoctor})
      Check({{{command, host, kInstalledFile, kFileIsDenied}, "refused"}});
  }
  Check({
      {{kLikeEtcdctl, kTlsService, kInstalledFile, kFileIsDenied}, "refused"},
      {{kStatus, kUnusedUnit, kInstalledFile, kFileIsDenied}, "refused"},
      {{kStatus, kDefaultResponds, kConfigInVariable, kFileIsDenied}, "refused"},
  });
  for (const auto& [facts, target] : std::vector<std::pair<std::vector<Fact>, std::string>>{
           {{kLikeEtcdctl, kDefaultResponds, kInstalledFile, kFileIsDenied},
            "http://127.0.0.1:2379"},
           {{kStatus, kTlsService, kInstalledFile, kFileIsDenied}, "https://own:2379"},
           {{kRecover, kNamesHidden, kHidden, kInstalledFile, kFileIsInvalid},
            "container/hidden"}}) {
    notes_.clear();
    Check({{facts, target}});
    EXPECT_TRUE(testing::HasParts(notes_, {"warning"}));
  }
}

TEST_F(ChooseTargetTest, AppliesTlsFlagsToTheDiscoveredEtcd) {
  Check({
      {{kTlsFlag, kTlsService, kInstalledFile}, "https://own:2379"},
      {{kTlsFlag, kTlsService, kDefaultResponds}, "https://127.0.0.1:2379"},
      {{kTlsFlag, kEventsService, kDefaultHangs}, "https://127.0.0.1:2379"},
      {{kTlsFlag, kPublished, kInstalledFile}, "https://127.0.0.1:2379"},
  });
}

TEST_F(ChooseTargetTest, SaysWhatToDoAboutAnUnusableKeyOfTheDiscoveredEtcd) {
  Check({{{kDoctor, kTlsService, kKeyIsEmpty}, "refused"}});
  EXPECT_EQ(refusals_, "key.pem: the file is empty\n");
  EXPECT_TRUE(testing::HasParts(remedies_, {"before you restart etcd", "--key"}));

  remedies_.clear();
  Check({{{kDoctor, kTlsFlag, kTlsService, kKeyIsEmpty}, "refused"}});
  EXPECT_EQ(remedies_, "\n") << "the file may be the user's own";
}

TEST_F(ChooseTargetTest, UsesADestinationWithoutTheDefaultsOfTheHost) {
  Check({
      {{kDestinationFlag, kInstalledFile, kTlsService}, "http://etcd:2379"},
      {{kDestinationFlag, kTlsFlag, kTlsService}, "http://etcd:2379"},
      {{kDestinationFlag, kEndpointsVariable}, "http://given:2379"},
      {{kDestinationFlag, kConfigFlag}, "http://file:2379"},
      {{kRecover, kDestinationFlag, kHidden}, "container/hidden unconfirmed"},
      {{kRecover, kDestinationFlag, kHidden, kNamesHidden}, "container/hidden"},
      {{kRecover, kDestinationFlag, kHidden, kPublished}, "refused"},
  });
}

TEST_F(ChooseTargetTest, FindsContainers) {
  Check({
      {{kRecover, kHidden, kUnusedUnit}, "container/hidden"},
      {{kRecover, kHidden, kDefaultResponds}, "http://127.0.0.1:2379"},
      {{kRecover, kHidden, kStoppedPlain}, "http://127.0.0.1:2379"},
      {{kRecover, kHidden, kEndpointsFlag}, "http://given:2379"},
      {{kRecover, kHidden, kPublished}, "refused"},
      {{kRecover, kHidden, kPublished, kConfigFlag, kFileHasPublished},
       "flag.yaml http://127.0.0.1:22379 container/published"},
      {{kRecover, kNamesHidden, kHidden, kInstalledFile}, "container/hidden"},
      {{kRecover, kNamesHidden, kHidden, kTlsService, kSecondTlsService}, "container/hidden"},
      {{kRecover, kNamesHidden, kHidden, kConfigFlag}, "flag.yaml container/hidden unconfirmed"},
      {{kRecover, kNamesHidden, kHidden, kPublished, kConfigFlag, kFileHasPublished}, "refused"},
      {{kRecover, kNamesHidden}, "refused"},
      {{kStatus, kHidden}, "container/hidden daemon"},
      {{kStatus, kHidden, kDefaultResponds}, "http://127.0.0.1:2379"},
      {{kStatus, kPublished}, "http://127.0.0.1:22379 container/published"},
      {{kStatus, kPublished, kHasDaemon}, "http://127.0.0.1:22379 container/published daemon"},
  });
  testing::ExpectGoldenText("setup/container-refusals", refusals_);
}

TEST_F(ChooseTargetTest, AdvisesVolumesBeforePublishingAPort) {
  Check({{{kHidden}, "http://127.0.0.1:2379"}});
  EXPECT_TRUE(testing::HasParts(notes_, {"container/hidden", "volumes"}));
}

TEST_F(ChooseTargetTest, UsesPeersAndLocalBackupsOnlyForADiscoveredMember) {
  Check({
      {{kStatus, kStoppedPlain, kPeerResponds}, "http://127.0.0.1:2379 http://peer:2379"},
      {{kStatus, kStoppedPlain, kPeerResponds, kEndpointsFlag}, "http://given:2379"},
      {{kRecover, kTlsService, kLocalBackups}, "https://own:2379 /backups"},
      {{kRecover, kUnusedUnit, kLocalBackups, kHidden}, "http://127.0.0.1:2379 /backups"},
      {{kRecover, kNamesHidden, kHidden, kLocalBackups}, "container/hidden"},
      {{kRecover, kTlsService, kLocalBackups, kOtherHostFlag}, "https://own:2379"},
      {{kRecover, kTlsService, kLocalBackups, kEndpointsFlag}, "http://given:2379"},
  });
}

}  // namespace
}  // namespace warden::setup
