// A slow disk whose member is read several times during one sync, as the daemon does in an
// incident.
#include <gtest/gtest.h>

#include <set>
#include <string_view>

#include "tests/unit/support/incident.h"

namespace warden::diagnosis {
namespace {

using CauseNames = std::set<std::string_view>;

// The parameter is the duration of a sync in milliseconds.
class SlowDisk : public ::testing::TestWithParam<int>, public testing::Incident {
 protected:
  static constexpr Milliseconds kReadingPause{300};

  SlowDisk() {
    Pass(Seconds(30));
    testing::FailRead(view.endpoints[1]);
    pages[1].syncs.count += 100;  // the fast syncs between the last reading and the fault
    FinishSync();
  }

  void FinishSync() {
    etcd::Durations& syncs = pages[1].syncs;
    ++syncs.count;
    ++syncs.slow;
    ++syncs.sluggish;
    syncs.seconds += ToSeconds(Milliseconds(GetParam()));
  }

  // Returns the causes that the verdicts have named in this time.
  CauseNames Watch(Milliseconds span) {
    CauseNames causes;
    for (; span > Milliseconds(0); span -= kReadingPause) {
      view.began += kReadingPause;
      view.started += kReadingPause;
      pages[1].peers[testing::kMemberIds[1]].received_bytes += 100;  // heartbeats
      history.readings[view.endpoints[1].endpoint.url].Add(
          {.finished = view.began, .time = view.started, .metrics = pages[1]});
      causes.insert(CauseName(DiagnoseNow().findings.at(0).cause));
    }
    return causes;
  }

  CauseNames WatchSyncs(int count) {
    CauseNames causes;
    for (int i = 0; i < count; ++i) {
      causes.merge(Watch(Milliseconds(GetParam())));
      FinishSync();
    }
    return causes;
  }
};

TEST_P(SlowDisk, IsNamedFromItsThirdSyncOn) {
  WatchSyncs(2);
  EXPECT_EQ(WatchSyncs(100), CauseNames{"disk_slow"});
}

TEST_P(SlowDisk, IsNoHungDiskBeforeItIsNamed) {
  EXPECT_EQ(WatchSyncs(2), CauseNames{"read_fails"});
}

TEST_P(SlowDisk, IsNoStuckApplyBeforeItIsNamed) {
  pages[1].applied += 10;
  pages[1].committed += 20;
  EXPECT_EQ(WatchSyncs(1), CauseNames{"read_fails"});
}

TEST_P(SlowDisk, HangsAfterTenSecondsWithoutASync) {
  Watch(Seconds(10));
  EXPECT_EQ(Watch(Seconds(120)), CauseNames{"disk_hangs"});
}

INSTANTIATE_TEST_SUITE_P(Syncs, SlowDisk, ::testing::Values(1200, 3000, 9000));

}  // namespace
}  // namespace warden::diagnosis
