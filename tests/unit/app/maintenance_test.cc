#include "exporter/app/maintenance.h"

#include <gtest/gtest.h>

#include "tests/unit/support/golden.h"
#include "tests/unit/support/view_builder.h"

namespace warden::app {
namespace {

TEST(MaintenanceMetrics, ExportNoLocalWindowForAMemberOnAnotherHost) {
  etcd::ClusterView view = testing::MakeView();
  view.maintenance = etcd::MaintenanceWindow{.member_id = testing::kMemberIds[2],
                                             .member = "m2",
                                             .started = view.started,
                                             .until = view.started + Seconds(1800)};
  metrics::Page page;
  MaintenanceTracker(nullptr, {}, nullptr).Render(page, "prod", view);
  testing::ExpectGoldenPage("maintenance", page.Text());
}

}  // namespace
}  // namespace warden::app
