// Builds an installation with a long history, using the real writers and a fast clock.
//
//   age_history CONFIG_FILE SNAPSHOT_CATALOGUE HOURS_OF_BACKUPS HOURS_OF_ARCHIVE [CHANGES_A_SECOND]
//
// SNAPSHOT_CATALOGUE is a backup directory with one real backup. The installation gets hourly
// backups with copies, and an archive with a change every second. Both end now. Only the bases of
// the first and of the last hour have their own snapshot; the other backups are hard links. Prints
// the times of these two bases. With more changes a second, the archive has a busy cluster's
// workload, and is not copied.
//
//   age_history CONFIG_FILE SNAPSHOT_CATALOGUE HOURS upload SECONDS_PER_SEGMENT
//   age_history CONFIG_FILE SNAPSHOT_CATALOGUE HOURS scrub BYTES_PER_DAY
//
// These two forms are for cost.py; see Upload and MeasureScrub.
#include <filesystem>
#include <fstream>
#include <iostream>
#include <random>
#include <span>

#include "exporter/archive/bases.h"
#include "exporter/archive/copies.h"
#include "exporter/archive/deleted.h"
#include "exporter/archive/inspector.h"
#include "exporter/archive/merge.h"
#include "exporter/archive/recorder.h"
#include "exporter/archive/retention.h"
#include "exporter/backup/prune.h"
#include "exporter/backup/summary_cache.h"
#include "exporter/base/number.h"
#include "exporter/base/text.h"
#include "exporter/config/config.h"
#include "exporter/datadir/database.h"
#include "exporter/datadir/encode.h"
#include "exporter/offsite/copier.h"
#include "exporter/snapshot/verify.h"

namespace warden::bench {
namespace {

constexpr std::int64_t kHour = 3'600;
constexpr std::int64_t kFirstRevision = 1'000'000;

class FastClock final : public Clock {
 public:
  explicit FastClock(WallTime begin) : begin_(begin) {}
  WallTime Now() const override { return begin_ + passed_; }
  SteadyTime Steady() const override { return SystemClock().Steady() + passed_; }
  void Set(std::int64_t second) { passed_ = Seconds(second); }

 private:
  WallTime begin_;
  Seconds passed_{};
};

// Half of the changes renew the leases of 500 nodes, a fifth are new events, and the others change
// 5,000 pods. One ConfigMap changes every four hours. Returns the key and the size of the value.
std::pair<std::string, std::size_t> ChooseBusyKey(std::int64_t revision, std::minstd_rand& random) {
  if (revision % (400 * kHour) == 100'000 + kFirstRevision) return {"configmaps/shop/rare", 500};
  if (revision % 10 < 5)
    return {"leases/kube-node-lease/node-" + std::to_string(random() % 500), 300};
  const auto pod = random() % 5'000;
  const std::string name = "team-" + std::to_string(pod % 50) + "/web-" + FormatId(pod * 7'919'993);
  if (revision % 10 < 7) return {"events/" + name + "." + FormatId(random()), 500};
  return {"pods/" + name, 1'500};
}

etcd::KeyEvent BusyChangeOf(std::int64_t revision) {
  std::minstd_rand random(static_cast<std::uint32_t>(revision * 2'654'435'761));
  const auto [key, bytes] = ChooseBusyKey(revision, random);
  if (revision % 800 == 799) {  // a pod is replaced, 10,800 times a day
    return {.revision = revision,
            .is_delete = true,
            .record = datadir::MessageWriter().Bytes(1, "/registry/" + key).bytes()};
  }
  // A tenth of the text is new, so that it compresses as objects do.
  std::string value = R"({"fields":")";
  for (int field = 0; value.size() < bytes; ++field) {
    value +=
        "f:spec f:containers f:resources f:terminationMessagePolicy f:" + std::to_string(field) +
        " " + FormatId(random());
  }
  const auto number = static_cast<std::uint64_t>(revision);
  return {.revision = revision,
          .record = datadir::MessageWriter()
                        .Bytes(1, "/registry/" + key)
                        .Varint(2, number)
                        .Varint(3, number)
                        .Varint(4, 1)
                        .Bytes(5, value + "\"}")
                        .bytes()};
}

// A Kubernetes node renews its lease.
etcd::KeyEvent ChangeOf(std::int64_t revision) {
  std::minstd_rand random(static_cast<std::uint32_t>(revision));
  const std::string node = "node-" + std::to_string(revision % 10);
  const std::string value = "k8s coordination.k8s.io/v1 Lease " + node + " kube-node-lease " +
                            std::string(100, ' ') + FormatId(random()) + FormatId(random());
  const auto number = static_cast<std::uint64_t>(revision);
  return {.revision = revision,
          .record = datadir::MessageWriter()
                        .Bytes(1, "/registry/leases/kube-node-lease/" + node)
                        .Varint(2, number)
                        .Varint(3, number)
                        .Varint(4, 1)
                        .Bytes(5, value)
                        .bytes()};
}

std::int64_t CountBytesRead() {
  std::string label;
  std::int64_t bytes = 0;
  std::ifstream("/proc/self/io") >> label >> bytes;
  return bytes;
}

class Installation {
 public:
  Installation(const config::ClusterConfig& cluster, Files::Path originals, std::int64_t seconds)
      : cluster_(cluster),
        originals_(std::move(originals)),
        clock_(std::chrono::floor<Seconds>(SystemClock().Now()) - Seconds(seconds)) {}

  Status RecordBusyCluster(std::int64_t hours, std::int64_t per_second) {
    WARDEN_RETURN_IF_ERROR(ReadOriginal());
    WARDEN_RETURN_IF_ERROR(AddBase(0));
    archive::Recorder recorder(store_, clock_, {.sync_time = Seconds(kHour)});
    const std::uint64_t id = original_.cluster_id;
    std::int64_t revision = kFirstRevision;
    WARDEN_RETURN_IF_ERROR(
        recorder.Accept({.cluster_id = id, .revision = revision, .is_first = true}));
    for (std::int64_t second = 1; second <= hours * kHour; ++second) {
      recorder.NotePulse({.revision = revision, .at = clock_.Now(), .steady = clock_.Steady()});
      clock_.Set(second);
      etcd::WatchMessage message{.cluster_id = id, .ends_a_revision = true};
      for (std::int64_t i = 0; i < per_second; ++i)
        message.events.push_back(BusyChangeOf(++revision));
      WARDEN_RETURN_IF_ERROR(recorder.Accept(message));
      if (second % 10 == 0) WARDEN_RETURN_IF_ERROR(recorder.Look());
      if (second % kHour == 0) WARDEN_RETURN_IF_ERROR(MergeAll());
    }
    WARDEN_RETURN_IF_ERROR(recorder.Finish());
    WARDEN_ASSIGN_OR_RETURN(const archive::ArchiveListing listing, store_.List());
    return archive::IndexSegments(store_, listing, std::bind_front(&Installation::FactsOf, this),
                                  {}, clock_.Now() - 2 * cluster_.backup->archive->merge_after,
                                  [] { return true; });
  }

  Status Age(std::int64_t hours, std::int64_t archived_hours) {
    WARDEN_RETURN_IF_ERROR(ReadOriginal());
    const std::int64_t first = hours - archived_hours;
    for (std::int64_t hour = 0; hour < hours; ++hour) {
      clock_.Set(hour * kHour);
      const bool is_real = hour == 0 || hour == first || hour == hours - 1;
      WARDEN_RETURN_IF_ERROR(is_real ? AddBase(hour * kHour) : AddLinkedBackup(hour * kHour));
      if (hour == first || hour == hours - 1) std::cout << FormatTime(clock_.Now()) << "\n";
    }
    return Record(first * kHour, hours * kHour);
  }

  // Runs the daemon's copiers, with a backup every hour or with every segment, whichever is rarer.
  // Prints a line after each backup.
  Status Upload(std::int64_t hours, std::int64_t step) {
    WARDEN_RETURN_IF_ERROR(ReadOriginal());
    WARDEN_RETURN_IF_ERROR(AddBase(0));
    offsite::DestinationCopier backups(offsite::CopySourceOf(cluster_), destination(),
                                       {{files_, clock_, *log_}, instruments_});
    archive::Recorder recorder(store_, clock_, {.segment_time = Seconds(0)});
    for (std::int64_t tick = 1; tick * step <= hours * kHour; ++tick) {
      WARDEN_RETURN_IF_ERROR(AddSegment(recorder, tick * step, ChangeOf(kFirstRevision + tick)));
      shared_status_.SetRecorded(recorder.recorded());
      const bool has_backup = tick * step % kHour == 0;
      if (has_backup) {
        WARDEN_RETURN_IF_ERROR(AddLocalBase(tick));
        WARDEN_RETURN_IF_ERROR(backups.CopyPending({.at = SteadyTime::max()}));
        WARDEN_RETURN_IF_ERROR(PruneLocally());
      }
      WARDEN_RETURN_IF_ERROR(backups.CopyPending({.at = SteadyTime::max()}));
      WARDEN_RETURN_IF_ERROR(copier_.Look({}));
      if (!copier_.state().error.empty()) return {Code::kUnknown, copier_.state().error};
      WARDEN_RETURN_IF_ERROR(MergeAll());
      if (has_backup) std::cout << FormatTime(clock_.Now()) << "\n" << std::flush;
    }
    return {};
  }

  // Prints the bytes that the scrub reads at the first start, at a restart, and in the next hour.
  Status MeasureScrub(std::int64_t hours, std::int64_t bytes_per_day) {
    WARDEN_RETURN_IF_ERROR(ReadOriginal());
    archive::Recorder recorder(store_, clock_, {.segment_time = Seconds(0)});
    std::string value(static_cast<std::size_t>(bytes_per_day), ' ');
    std::minstd_rand random;
    for (char& each : value) each = static_cast<char>(random());
    for (std::int64_t day = 1; day <= hours / 24; ++day) {
      etcd::KeyEvent change = ChangeOf(kFirstRevision + day);
      change.record += datadir::MessageWriter().Bytes(5, value).bytes();
      WARDEN_RETURN_IF_ERROR(AddSegment(recorder, day * 24 * kHour, change));
    }
    WARDEN_ASSIGN_OR_RETURN(const auto reader, archive::ArchiveReader::Open(&store_, nullptr, {}));
    std::optional<archive::Inspector> inspector;
    for (const int hour : {0, 24, 25}) {
      clock_.Set((hours + hour) * kHour);
      if (hour <= 24)
        inspector.emplace(files_, clock_, directory(), archive::Inspector::Mode::kResume);
      const std::int64_t before = CountBytesRead();
      inspector->Inspect(reader, {}, {}, {.at = SteadyTime::max()});
      inspector->SaveScrub();
      std::cout << CountBytesRead() - before << "\n";
    }
    return {};
  }

 private:
  Status AddSegment(archive::Recorder& recorder, std::int64_t second,
                    const etcd::KeyEvent& change) {
    const std::uint64_t id = original_.cluster_id;
    const std::int64_t previous = change.revision - 1;
    if (previous == kFirstRevision) {
      WARDEN_RETURN_IF_ERROR(
          recorder.Accept({.cluster_id = id, .revision = previous, .is_first = true}));
    }
    for (; pulsed_ < second; pulsed_ += 2) {
      clock_.Set(pulsed_);
      recorder.NotePulse({.revision = previous, .at = clock_.Now(), .steady = clock_.Steady()});
    }
    clock_.Set(second);
    WARDEN_RETURN_IF_ERROR(
        recorder.Accept({.cluster_id = id, .ends_a_revision = true, .events = {change}}));
    return recorder.Look();
  }

  Status PruneLocally() {
    WARDEN_ASSIGN_OR_RETURN(const auto local, backup::ReadSummary(files_, directory()));
    WARDEN_ASSIGN_OR_RETURN(const archive::ArchiveListing listing, store_.List());
    const archive::KeepPlan plan = archive::PlanKeeping(
        local->backups, listing, {}, cluster_.backup->archive->keep_within, clock_.Now());
    WARDEN_RETURN_IF_ERROR(archive::NoteDeleted(store_, plan.old_segments));
    for (const auto& segment : plan.old_segments) WARDEN_RETURN_IF_ERROR(store_.Remove(segment));
    return backup::Prune(files_, directory(), *cluster_.backup->retention, clock_.Now()).status();
  }

  const Files::Path& directory() const { return cluster_.backup->directory; }
  const config::DestinationConfig& destination() const { return cluster_.backup->destinations[0]; }

  Status ReadOriginal() {
    WARDEN_ASSIGN_OR_RETURN(const backup::Listing listing, backup::ListBackups(files_, originals_));
    original_ = listing.backups.at(0);
    return files_.MakeDirectories(directory());
  }

  archive::SegmentFacts FactsOf(const archive::SegmentFile& file) {
    if (!facts_.contains(file.name))
      facts_[file.name] = archive::SegmentFacts::Of(*store_.Read(file));
    return facts_[file.name];
  }

  backup::Manifest Dated(backup::Manifest manifest, std::int64_t second) const {
    manifest.id = backup::MakeId(clock_.Now(), static_cast<std::uint32_t>(second));
    manifest.file = backup::SnapshotName(manifest.id);
    manifest.started = manifest.created = clock_.Now();
    manifest.revision = manifest.revision_before = kFirstRevision + second;
    manifest.trigger = {.kind = backup::TriggerKind::kSchedule, .schedule = "every 1h"};
    return manifest;
  }

  Status AddLocalBase(std::int64_t second) {
    base_ = Dated(original_, second);
    const Files::Path path = directory() / (base_.file + std::string(kPartialSuffix));
    WARDEN_ASSIGN_OR_RETURN(const archive::OpenSnapshot from,
                            archive::OpenSnapshotFile(files_, originals_ / original_.file));
    WARDEN_ASSIGN_OR_RETURN(const auto file, files_.Create(path));
    datadir::RecordEdits records;
    records.more = [&](const datadir::RecordEdits::Add& add) {
      return add(datadir::RevisionKey(*base_.revision, 0), ChangeOf(*base_.revision).record);
    };
    datadir::BucketEdits none;
    WARDEN_RETURN_IF_ERROR(
        datadir::WriteDatabase({*from.file, from.database_bytes}, none, *file, {}, {}, records)
            .status());
    WARDEN_ASSIGN_OR_RETURN(const auto written, files_.Open(path));
    Sha256 digest;
    WARDEN_RETURN_IF_ERROR(archive::AddToDigest(*written, {}, digest));
    const std::string trailer = digest.Digest();
    WARDEN_RETURN_IF_ERROR(file->Append(std::as_bytes(std::span(trailer))));
    WARDEN_ASSIGN_OR_RETURN(const auto verified, snapshot::VerifyFile(files_, path, {}));
    base_.size_bytes = verified.size_bytes;
    base_.sha256 = verified.sha256;
    base_.database_sha256 = verified.database_sha256;
    return backup::PublishBackup(files_, directory(), base_);
  }

  Status AddBase(std::int64_t second) {
    WARDEN_RETURN_IF_ERROR(AddLocalBase(second));
    WARDEN_ASSIGN_OR_RETURN(
        copy_,
        offsite::CopyBackup(offsite::CopySourceOf(cluster_), base_, destination(), copies_,
                            {{files_, clock_, *log_}, instruments_}, {.at = SteadyTime::max()}));
    return {};
  }

  Status AddLinkedBackup(std::int64_t second) {
    const backup::Manifest backup = Dated(base_, second);
    std::filesystem::create_hard_link(directory() / base_.file, directory() / backup.file);
    WARDEN_RETURN_IF_ERROR(backup::WriteManifest(files_, directory(), backup));
    backup::Manifest copy = Dated(copy_, second);
    copy.stored->file.replace(0, copy.id.size(), copy.id);
    const Files::Path remote = destination().remote;
    std::filesystem::create_hard_link(remote / copy_.stored->file, remote / copy.stored->file);
    WARDEN_RETURN_IF_ERROR(backup::WriteManifest(files_, remote, copy));
    return copies_.Record(copy);
  }

  // Before the last day, a segment has five minutes, as it has after its first merge.
  Status Record(std::int64_t first, std::int64_t end) {
    archive::Recorder recorder(store_, clock_, {.segment_time = Seconds(0)});
    clock_.Set(first);
    const std::uint64_t id = original_.cluster_id;
    WARDEN_RETURN_IF_ERROR(
        recorder.Accept({.cluster_id = id, .revision = kFirstRevision + first, .is_first = true}));
    for (std::int64_t second = first + 1; second <= end; ++second) {
      const std::int64_t revision = kFirstRevision + second;
      recorder.NotePulse({.revision = revision - 1, .at = clock_.Now(), .steady = clock_.Steady()});
      clock_.Set(second);
      WARDEN_RETURN_IF_ERROR(recorder.Accept(
          {.cluster_id = id, .ends_a_revision = true, .events = {ChangeOf(revision)}}));
      const bool is_last_day = end - second <= 24 * kHour;
      if (second % (is_last_day ? 10 : 300) == 0) WARDEN_RETURN_IF_ERROR(recorder.Look());
      if (second % (is_last_day ? 6 * kHour : 240 * kHour) != 0 && second != end) continue;
      // The small segments reach the destination first, as they do in a daemon.
      if (is_last_day) WARDEN_RETURN_IF_ERROR(copier_.Look({}));
      WARDEN_RETURN_IF_ERROR(MergeAll());
    }
    WARDEN_RETURN_IF_ERROR(recorder.Change(recorder.recorded().chain, [&](archive::Chain& chain) {
      chain.proven = kFirstRevision + end;
    }));
    WARDEN_RETURN_IF_ERROR(recorder.End("the installation was aged"));
    WARDEN_RETURN_IF_ERROR(copier_.Look({}));
    const archive::ArchiveDestination remote(store_, directory(), destination(), {});
    for (bool has_more = true; has_more;) {
      const archive::CheckOptions options{
          .suspects = std::vector<archive::Hole>(), .merges = true, .reads_bases = false};
      WARDEN_ASSIGN_OR_RETURN(const auto report,
                              remote.Check(copier_.state(), options, {SteadyTime::max()}));
      has_more = report.has_more;
    }
    return {};
  }

  Status MergeAll() {
    WARDEN_ASSIGN_OR_RETURN(const archive::ArchiveListing listing, store_.List());
    const auto facts_of = std::bind_front(&Installation::FactsOf, this);
    const config::ArchiveConfig& rules = *cluster_.backup->archive;
    for (const archive::Merge& merge : archive::PlanMerges(
             listing, facts_of, {rules.merge_after, rules.keep_within}, clock_.Now())) {
      WARDEN_ASSIGN_OR_RETURN(facts_[merge.merged.name], archive::ExecuteMerge(store_, merge, {}));
    }
    return {};
  }

  const config::ClusterConfig& cluster_;
  const Files::Path originals_;
  FastClock clock_;
  std::int64_t pulsed_ = 0;
  PosixFiles files_;
  const std::unique_ptr<Logger> log_ = MakeStderrLogger(LogLevel::kWarn, LogFormat::kLogfmt);
  metrics::Instruments instruments_;
  backup::Manifest original_;
  backup::Manifest base_;
  backup::Manifest copy_;
  offsite::DestinationStore copies_{files_, directory(), destination().name};
  const archive::ArchiveStore store_{files_, directory()};
  std::map<std::string, archive::SegmentFacts> facts_;
  archive::StandingBoard shared_status_;
  archive::SegmentCopier copier_{{{.clock = clock_, .log = *log_},
                                  cluster_.name,
                                  directory(),
                                  shared_status_,
                                  [] { return DigestKeys(); },
                                  [] {}},
                                 store_,
                                 destination()};
};

Status AgeInstallation(std::span<char*> arguments) {
  if (arguments.size() < 5) return {Code::kInvalidArgument, "four arguments are required"};
  WARDEN_ASSIGN_OR_RETURN(const config::ValidConfig config, config::Load(arguments[1]));
  const std::int64_t hours = ParseNumber<std::int64_t>(arguments[3]).value_or(1);
  Installation installation(config->clusters[0], arguments[2], hours * kHour);
  if (arguments.size() > 5) {
    const std::string_view mode = arguments[4];
    const std::int64_t number = ParseNumber<std::int64_t>(arguments[5]).value_or(1);
    if (mode == "upload") return installation.Upload(hours, number);
    if (mode == "scrub") return installation.MeasureScrub(hours, number);
    return installation.RecordBusyCluster(hours, number);
  }
  return installation.Age(hours, ParseNumber<std::int64_t>(arguments[4]).value_or(1));
}

}  // namespace
}  // namespace warden::bench

int main(int count, char** arguments) try {
  const warden::Status aged =
      warden::bench::AgeInstallation({arguments, static_cast<std::size_t>(count)});
  if (!aged.ok()) std::cerr << "age_history: " << aged.message() << "\n";
  return aged.ok() ? 0 : 1;
} catch (...) {
  std::cerr << "age_history: an exception has ended the program\n";
  return 1;
}
