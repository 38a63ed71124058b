// Tests two reasons why an etcd with intact data is down: a port conflict and a restart loop.
#include <gtest/gtest.h>

#include "exporter/base/text.h"
#include "exporter/machine/port_conflict.h"
#include "exporter/machine/restart_loop.h"
#include "tests/unit/support/memory_files.h"
#include "tests/unit/support/temp_dir.h"

namespace warden::machine {
namespace {

WallTime LoopTime(int seconds) {
  return WallTime(Seconds(1'800'000'000 + seconds));
}

std::string PodLogLine(int at, const std::string& message, const std::string& level = "info") {
  return FormatTime(LoopTime(at)) + R"( stderr F {"level":")" + level + R"(","msg":")" + message +
         R"("})";
}

PodRun MakePodRun(int restarts, int started, std::optional<int> stopped, bool is_ready = true) {
  PodRun run{restarts, {PodLogLine(started, "Running: ")}};
  if (is_ready) run.lines.push_back(PodLogLine(started, "ready to serve client requests"));
  if (stopped) run.lines.push_back(PodLogLine(*stopped, "received signal; shutting down"));
  return run;
}

bool IsLoop(const std::vector<PodRun>& runs, int now, int edited = -1) {
  return FindRestartLoop(runs, LoopTime(edited), LoopTime(now)).has_value();
}

TEST(RestartLoopTest, LastsUntilEtcdHasClearlyOutlivedItsLastRun) {
  const PodRun stopped = MakePodRun(5, 0, 80);
  EXPECT_TRUE(IsLoop({stopped}, 370)) << "during the back-off";
  const PodRun running = MakePodRun(6, 380, std::nullopt);
  EXPECT_TRUE(IsLoop({stopped, running}, 470));
  EXPECT_FALSE(IsLoop({stopped, running}, 550));
}

TEST(RestartLoopTest, OrdinaryStopsAreNoLoop) {
  EXPECT_FALSE(IsLoop({}, 90));
  EXPECT_FALSE(IsLoop({MakePodRun(0, 0, 80)}, 90)) << "the first stop";
  EXPECT_FALSE(IsLoop({MakePodRun(5, 0, 9000)}, 9010)) << "a reboot";
  EXPECT_FALSE(IsLoop({MakePodRun(5, 0, 80)}, 9000)) << "long ago";
  EXPECT_FALSE(IsLoop({MakePodRun(5, 0, 80)}, 90, 79)) << "a restore moved the manifest";
  PodRun rotated = MakePodRun(5, 0, 80);
  rotated.lines.erase(rotated.lines.begin());
  EXPECT_FALSE(IsLoop({rotated}, 90)) << "the start is unknown";
  const PodRun crashed{6, {PodLogLine(85, "walpb: crc mismatch", "fatal")}};
  EXPECT_FALSE(IsLoop({MakePodRun(5, 0, 80), crashed}, 90)) << "the crash explains more";
}

TEST(RestartLoopTest, ARebootExplainsTheStop) {
  const testing::TempDir dir;
  const Files::Path manifests = dir / "manifests";
  std::filesystem::create_directory(manifests);
  std::filesystem::last_write_time(manifests, std::chrono::file_clock::from_sys(LoopTime(-900)));
  testing::MemoryFiles files;
  const auto write = [&](const Files::Path& path, const std::string& text) {
    ASSERT_TRUE(files.MakeDirectories(path.parent_path()).ok());
    ASSERT_TRUE(WriteAtomically(files, path, text).ok());
  };
  write("/var/log/pods/kube-system_etcd-a_1/etcd/5.log", Join(MakePodRun(5, 0, 80).lines, "\n"));
  const InstalledEtcd etcd{.source = (manifests / "etcd.yaml").string()};
  write("/proc/stat", "ctxt 7\nbtime 1799999970\nprocesses 9\n");
  EXPECT_TRUE(FindRestartLoop(files, etcd, LoopTime(120))) << "booted before the run";
  write("/proc/stat", "ctxt 7\nbtime 1800000100\nprocesses 9\n");
  EXPECT_FALSE(FindRestartLoop(files, etcd, LoopTime(120)));
}

TEST(RestartLoopTest, ReportsWhetherEtcdBecameReady) {
  for (const bool is_ready : {false, true}) {
    const auto loop = FindRestartLoop({MakePodRun(5, 0, 240, is_ready)}, {}, LoopTime(250));
    EXPECT_EQ(loop.value().was_ready, is_ready);
  }
}

TEST(PortConflictTest, NeedsARunningHolderAndAFailedBind) {
  testing::MemoryFiles files;
  const auto write = [&](const Files::Path& path, const std::string& text) {
    ASSERT_TRUE(files.MakeDirectories(path.parent_path()).ok());
    ASSERT_TRUE(WriteAtomically(files, path, text).ok());
  };
  std::vector<InstalledEtcd> installed = {{.source = "etcd.service", .data_dir = "/packaged"},
                                          {.source = "/etc/kubernetes/manifests/etcd.yaml",
                                           .runner = Runner::kStaticPod,
                                           .peer_urls = {"https://10.0.0.1:2380"},
                                           .data_dir = "/pod",
                                           .listen_client_urls = {"https://127.0.0.1:2379"}}};
  const Files::Path log = "/var/log/pods/kube-system_etcd-a_1/etcd/3.log";
  write("/packaged/member/snap/db", "");
  write("/pod/member/snap/db", "");
  write(log, PodLogLine(0, "bind: address already in use", "fatal"));
  EXPECT_FALSE(FindPortConflict(files, installed)) << "the package was stopped since";
  {
    const auto pod = files.Lock("/pod/member/snap/db");
    EXPECT_FALSE(FindPortConflict(files, installed)) << "the pod has the port";
  }
  const auto packaged = files.Lock("/packaged/member/snap/db");
  EXPECT_EQ(FindPortConflict(files, installed).value().holder.source, "etcd.service");
  installed[0].client_urls = {"http://127.0.0.1:2383"};
  EXPECT_FALSE(FindPortConflict(files, installed)) << "something else has the port";
  installed[0].client_urls.clear();
  write(log, PodLogLine(0, "walpb: crc mismatch", "fatal"));
  EXPECT_FALSE(FindPortConflict(files, installed));
}

}  // namespace
}  // namespace warden::machine
