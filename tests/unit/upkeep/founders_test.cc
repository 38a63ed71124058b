// Tests what the page of metrics says of the etcds on this machine.
#include "exporter/upkeep/founders.h"

#include <gtest/gtest.h>

#include "tests/unit/support/golden.h"
#include "tests/unit/support/view_builder.h"

namespace warden::upkeep {
namespace {

TEST(Founders, AreOnThePage) {
  const std::string first = testing::MakeMember(1).peer_urls.front();
  const std::string second = testing::MakeMember(2).peer_urls.front();
  const std::vector<LocalMember> members =
      FindLocalMembers(testing::MakeList(3), {{.source = "/etc/kubernetes/manifests/etcd.yaml",
                                               .name = "m1",
                                               .peer_urls = {first},
                                               .initial_cluster = "m1=" + first},
                                              {.source = "etcd.service",
                                               .name = "m2",
                                               .peer_urls = {second},
                                               .initial_cluster = "m2=" + second,
                                               .joins = true}});
  metrics::Page page;
  RenderLocalMembers(page, "prod", members);
  testing::ExpectGoldenPage("local-members", page.Text());
}

}  // namespace
}  // namespace warden::upkeep
