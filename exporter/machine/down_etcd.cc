#include "exporter/machine/down_etcd.h"

#include <fmt/core.h>

#include <algorithm>

#include "exporter/base/text.h"
#include "exporter/datadir/data_directory.h"
#include "exporter/machine/disk_use.h"
#include "exporter/machine/mismatches.h"
#include "exporter/machine/preflight.h"

namespace warden::machine {
namespace {

// etcd preallocates a WAL segment of this size when it starts.
constexpr std::uint64_t kBytesNeededToStart = 64'000'000;

std::string DescribeLastLine(const EtcdLog& log) {
  if (!log.failure.ok()) return "its log cannot be read: " + log.failure.cause();
  if (log.lines.empty()) return "no log was found";
  return fmt::format("its log ends with [{}]", MessageOfLine(log.lines.back()));
}

// Returns the most severe mismatch that could explain the outage, or OK.
Status FindOwnMismatch(const DownEtcd& etcd, const mvcc::Member* listed) {
  if (!etcd.setup) return {};
  const StoredMember& stored = etcd.setup->stored;
  const ComparedMember member{
      .name = etcd.name,
      .setup = *etcd.setup,
      .peer_urls = listed != nullptr ? listed->peer_urls : stored.PeerUrls(),
      .has_peers = stored.members.size() != 1,
      .is_running = etcd.is_running == true};
  const Mismatches found = FindMismatches({member}, etcd.inspected).front();
  const auto best = std::ranges::max_element(found, {}, &Mismatch::effect);
  if (best == found.end() || best->effect == Mismatch::Effect::kPossible) return {};
  if (best->effect == Mismatch::Effect::kLastExit && !member.is_running)
    return best->problem.AndRemedy({"to start etcd, run ", {"recover"}});
  Status all;
  for (const Mismatch& each : found) {
    if (each.effect == best->effect) all = JoinErrors(all, each.problem);
  }
  return all;
}

}  // namespace

std::vector<std::string> ClientUrlsOf(const InstalledEtcd& etcd) {
  std::vector<std::string> urls = etcd.client_urls;
  urls.insert(urls.end(), etcd.listen_client_urls.begin(), etcd.listen_client_urls.end());
  // Fall back to the default, because settings that cannot be parsed may be why etcd is down.
  if (urls.empty()) urls.emplace_back("http://127.0.0.1:2379");
  return urls;
}

DownEtcd InspectDownEtcd(Files& files, const InstalledEtcd& etcd) {
  DownEtcd down{.source = etcd.source,
                .runner = etcd.runner,
                .name = etcd.name,
                .urls = ClientUrlsOf(etcd),
                .log = ReadEtcdLog(files, etcd),
                .distribution = etcd.distribution};
  const Env env{.files = files};
  down.inspected = env.clock.Now();
  if (etcd.data_dir.empty()) {
    down.setup = ReadEtcdSetup(etcd, "", down.log, false, env);
    return down;
  }
  const auto is_locked = IfPresent(files.IsLocked(datadir::DatabaseIn(etcd.data_dir)));
  if (is_locked.ok()) down.is_running = is_locked->value_or(false);
  down.setup = InspectEtcd(etcd, down.log, down.is_running == true, env);
  // A full disk can also keep the error out of the log.
  const Files::Path directory = etcd.wal_dir.value_or(etcd.data_dir);
  const Result<std::uint64_t> free = files.FreeBytes(directory);
  if (free.ok() && *free < kBytesNeededToStart)
    down.state = fmt::format("only {} free in {}", FormatBytes(*free), directory.string());
  if (!down.state.empty()) down.disk_advice = AdviseOnFullDisk(files, directory, {etcd.data_dir});
  return down;
}

std::optional<DownExplanation> ExplainDownEtcd(const DownEtcd& etcd, const mvcc::Member* listed) {
  const bool is_running = etcd.is_running == true;
  auto end = is_running ? FindStartupBlocker(etcd.log.lines) : FindEtcdEnd(etcd.log.lines);
  if (etcd.setup) end = etcd.setup->failure;
  const Status mismatch = FindOwnMismatch(etcd, listed);
  if (is_running && !end && mismatch.ok()) return std::nullopt;

  std::string who = etcd.runner == Runner::kStaticPod ? "the etcd static pod" : etcd.source;
  if (!etcd.distribution.empty()) who = "the etcd of " + etcd.source;
  if (!etcd.state.empty()) who += fmt::format(" ({})", etcd.state);
  const EndCause cause = end ? end->cause : EndCause::kOther;
  Finding finding{
      .severity = Severity::kError, .subject = "etcd", .advice = AdviseOnEnd(cause, etcd.name)};
  if (cause == EndCause::kOther)
    finding.advice = Remedy(fmt::format("see `{}`; ", etcd.log.command)).Then(finding.advice);

  if (!mismatch.ok()) {
    finding.found = fmt::format("{}: {}", who, mismatch.cause());
    finding.advice = mismatch.remedy();
  } else if (end) {
    if (etcd.setup && cause != EndCause::kOther)
      finding.advice = AdviseOnEndIn(*etcd.setup, *end, etcd.name);
    // Most causes cannot be checked without a start, so the text must not present them as current.
    const bool has_meaning = !FailureOf(cause).meaning.empty();
    finding.found = is_running ? fmt::format("{} is running but reports {}", who, DescribeEnd(*end))
                               : fmt::format("{} exited with {}{}", who, DescribeEnd(*end),
                                             has_meaning ? " (as of that exit)" : "");
  } else if (etcd.is_running.has_value()) {
    finding.found = fmt::format("{} is not running; {}", who, DescribeLastLine(etcd.log));
  } else {
    finding.severity = Severity::kNotChecked;
    finding.found = fmt::format("cannot tell whether {} is running; run as root, or see `{}`", who,
                                etcd.log.command);
    finding.advice = Remedy();
  }
  if (!etcd.disk_advice.empty() && mismatch.ok() && (!end || cause == EndCause::kDiskFull))
    finding.advice = etcd.disk_advice.Then({". Once there is space, run ", {"recover"}});
  return DownExplanation{finding, end};
}

}  // namespace warden::machine
