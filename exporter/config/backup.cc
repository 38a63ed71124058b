#include <set>

#include "exporter/base/keyed_digest.h"
#include "exporter/base/text.h"
#include "exporter/config/sections.h"

namespace warden::config {
namespace {

constexpr Seconds kTtlMin{5};
constexpr Seconds kKeepWithinMin{3600};
constexpr std::uint64_t kBandwidthMin = 1'000'000;

void ReadBoundedSeconds(Reading& reading, const TreeNode& node, Seconds& value, Seconds min,
                        std::optional<Seconds> max = std::nullopt) {
  const auto time = ReadSeconds(reading, node);
  if (!time) return;
  value = *time;
  if (max && (value < min || value > *max)) {
    reading.Fail(node, "must be from " + FormatDuration(min) + " to " + FormatDuration(*max));
  } else if (value < min) {
    reading.Fail(node, "must be " + FormatDuration(min) + " or more");
  }
}

// clusters[].backup.schedules[]

constexpr Field<ScheduleConfig> kScheduleFields[] = {
    {"name", false,
     [](Reading& reading, const TreeNode& node, ScheduleConfig& schedule) {
       if (auto name = ReadName(reading, node)) schedule.name = *std::move(name);
     }},
    {"every", false, ReadEvery},
    {"cron", false, ReadCron},
    {"time_zone", false,
     [](Reading& reading, const TreeNode& node, ScheduleConfig& schedule) {
       schedule.time_zone = ReadTimeZone(reading, node);
     }},
    {"jitter", false, ReadJitter},
    {"class", false,
     [](Reading& reading, const TreeNode& node, ScheduleConfig& schedule) {
       if (auto name = ReadName(reading, node)) schedule.backup_class = *std::move(name);
     }},
    {"skip_if_unchanged", false,
     [](Reading& reading, const TreeNode& node, ScheduleConfig& schedule) {
       schedule.skip_if_unchanged = ReadFlag(reading, node).value_or(false);
     }},
};

void ReadSchedules(Reading& reading, const TreeNode& node, BackupConfig& backup) {
  if (IsEmptyList(node) || !Expect(reading, node, Kind::kList)) return;
  std::set<std::string> names;
  for (const TreeNode& child : node.children) {
    ScheduleConfig& schedule = backup.schedules.emplace_back();
    ReadMapping(reading, child, kScheduleFields, schedule);
    if (child.kind != Kind::kMapping) continue;
    CheckTiming(reading, child, schedule, true);
    if (schedule.name.empty()) {
      schedule.name =
          schedule.cron ? schedule.cron->text() : "every " + FormatDuration(schedule.every);
    }
    if (!names.insert(schedule.name).second) {
      reading.Fail(child, "is the second schedule with the name " + Quoted(schedule.name),
                   "give each schedule its own name");
    }
  }
}

// clusters[].backup.lock

constexpr Field<LockConfig> kLockFields[] = {
    {"prefix", false,
     [](Reading& reading, const TreeNode& node, LockConfig& lock) {
       ReadTextInto(reading, node, lock.prefix);
       while (lock.prefix.ends_with('/')) lock.prefix.pop_back();
       if (lock.prefix.empty()) reading.Fail(node, "must be a key prefix, such as /etcd-warden");
     }},
    {"ttl", false,
     [](Reading& reading, const TreeNode& node, LockConfig& lock) {
       ReadBoundedSeconds(reading, node, lock.ttl, kTtlMin);
     }},
};

// clusters[].backup.archive

constexpr Field<ArchiveConfig> kArchiveFields[] = {
    {"keep_within", false,
     [](Reading& reading, const TreeNode& node, ArchiveConfig& archive) {
       ReadBoundedSeconds(reading, node, archive.keep_within, kKeepWithinMin);
     }},
    {"merge_after", false,
     [](Reading& reading, const TreeNode& node, ArchiveConfig& archive) {
       ReadBoundedSeconds(reading, node, archive.merge_after, Seconds(1), Seconds(3600));
     }},
    {"upload_interval", false,
     [](Reading& reading, const TreeNode& node, ArchiveConfig& archive) {
       ReadBoundedSeconds(reading, node, archive.upload_interval, Seconds(1), Seconds(300));
     }},
    {"mass_deletion", false,
     [](Reading& reading, const TreeNode& node, ArchiveConfig& archive) {
       const auto keys = ReadNumber(reading, node, 0, 1'000'000'000);
       if (keys) archive.mass_deletion = static_cast<std::uint64_t>(*keys);
     }},
};

// clusters[].backup.files

constexpr Field<FilesConfig> kFilesFields[] = {
    {"age_recipients", false,
     [](Reading& reading, const TreeNode& node, FilesConfig& files) {
       if (!IsEmptyList(node)) files.age_recipients = ReadAgeRecipients(reading, node);
     }},
    {"paths", false,
     [](Reading& reading, const TreeNode& node, FilesConfig& files) {
       if (IsEmptyList(node) || !Expect(reading, node, Kind::kList)) return;
       for (const TreeNode& child : node.children)
         ReadPathInto(reading, child, files.paths.emplace_back());
     }},
    {"sealed_directory", false,
     [](Reading& reading, const TreeNode& node, FilesConfig& files) {
       ReadPathInto(reading, node, files.sealed_directory);
     }},
};

void InheritRecipients(Reading& reading, const TreeNode& node, BackupConfig& backup) {
  if (!backup.files->age_recipients.empty()) return;
  std::set<std::string> inherited;
  for (const DestinationConfig& destination : backup.destinations)
    inherited.insert(destination.age_recipients.begin(), destination.age_recipients.end());
  backup.files->age_recipients.assign(inherited.begin(), inherited.end());
  if (!inherited.empty()) return;
  reading.Fail(node, "has no recipient, and these files are only stored encrypted",
               "set age_recipients here or on a destination");
}

// clusters[].backup

void ReadNamedPrefixes(Reading& reading, const TreeNode& node, BackupConfig& backup) {
  constexpr std::size_t kNamedPrefixesMax = 50;
  if (IsEmptyList(node) || !Expect(reading, node, Kind::kList)) return;
  if (node.children.size() > kNamedPrefixesMax) reading.Fail(node, "must have at most 50 prefixes");
  for (const TreeNode& child : node.children) {
    ReadTextInto(reading, child, backup.named_prefixes.emplace_back());
  }
}

constexpr Field<BackupConfig> kBackupFields[] = {
    {"directory", true,
     [](Reading& reading, const TreeNode& node, BackupConfig& backup) {
       ReadPathInto(reading, node, backup.directory);
     }},
    {"manifest_key_file", false,
     [](Reading& reading, const TreeNode& node, BackupConfig& backup) {
       ReadPathInto(reading, node, backup.manifest_key_file);
       if (reading.check_files && !backup.manifest_key_file.empty()) {
         reading.Check(node, DigestKeys::Read(backup.manifest_key_file).status());
       }
     }},
    {"named_prefixes", false, ReadNamedPrefixes},
    {"objective", false,
     [](Reading& reading, const TreeNode& node, BackupConfig& backup) {
       backup.objective = ReadSeconds(reading, node);
       if (backup.objective == Seconds(0)) reading.Fail(node, "must be greater than zero");
     }},
    {"attest", false,
     [](Reading& reading, const TreeNode& node, BackupConfig& backup) {
       const auto text = ReadText(reading, node);
       if (!text) return;
       const auto policy = ParseAttestPolicy(*text);
       if (!policy)
         reading.Fail(node, "must be off, followers, quorum or all, not " + Quoted(*text));
       backup.attest = policy.value_or(backup.attest);
     }},
    {"schedules", false, ReadSchedules},
    {"scheduled_bandwidth_limit", false,
     [](Reading& reading, const TreeNode& node, BackupConfig& backup) {
       backup.scheduled_bandwidth_limit = ReadBytes(reading, node);
       if (backup.scheduled_bandwidth_limit.value_or(kBandwidthMin) < kBandwidthMin) {
         reading.Fail(node, "must be 1MB or more", "specify bytes per second, such as 3MB");
       }
     }},
    {"retention", false,
     [](Reading& reading, const TreeNode& node, BackupConfig& backup) {
       backup.retention = ReadRetention(reading, node);
       if (!backup.retention->is_cluster_wide) return;
       reading.Fail(*node.Find("scope"), "must be host for local backups",
                    "move it to the retention of a destination");
     }},
    {"disk", false, ReadDisk},
    {"files", false,
     [](Reading& reading, const TreeNode& node, BackupConfig& backup) {
       ReadMapping(reading, node, kFilesFields, backup.files.emplace());
     }},
    {"destinations", false, ReadDestinations},
    {"drill", false, ReadDrill},
    {"archive", false,
     [](Reading& reading, const TreeNode& node, BackupConfig& backup) {
       ReadMapping(reading, node, kArchiveFields, backup.archive.emplace());
     }},
    {"lock", false,
     [](Reading& reading, const TreeNode& node, BackupConfig& backup) {
       ReadMapping(reading, node, kLockFields, backup.lock.emplace());
     }},
};

}  // namespace

void ReadBackup(Reading& reading, const TreeNode& node, ClusterConfig& cluster) {
  BackupConfig& backup = cluster.backup.emplace();
  ReadMapping(reading, node, kBackupFields, backup);
  if (backup.files) InheritRecipients(reading, *node.Find("files"), backup);
  if (backup.drill) CheckDrill(reading, *node.Find("drill"), backup);
  if (backup.retention) {
    CheckClasses(reading, *node.Find("retention"), *backup.retention, backup.schedules);
  }
  for (std::size_t i = 0; i < backup.destinations.size(); ++i) {
    if (!backup.destinations[i].retention) continue;
    CheckClasses(reading, *node.Find("destinations")->children[i].Find("retention"),
                 *backup.destinations[i].retention, backup.schedules);
  }
  if (!backup.lock) return;
  for (std::size_t i = 0; i < backup.schedules.size(); ++i) {
    if (!backup.schedules[i].skip_if_unchanged) continue;
    reading.Fail(
        *node.Find("schedules")->children[i].Find("skip_if_unchanged"),
        "has no effect together with lock, because the lock's own writes count as changes");
  }
}

void AppendBackupKeys(std::vector<std::string>& keys, const std::string& prefix) {
  AppendKeys(keys, prefix, kBackupFields);
  AppendKeys(keys, prefix + "schedules[].", kScheduleFields);
  AppendRetentionKeys(keys, prefix + "retention.");
  AppendDiskKeys(keys, prefix + "disk.");
  AppendKeys(keys, prefix + "archive.", kArchiveFields);
  AppendDestinationKeys(keys, prefix + "destinations[].");
  AppendDrillKeys(keys, prefix + "drill.");
  AppendKeys(keys, prefix + "files.", kFilesFields);
  AppendKeys(keys, prefix + "lock.", kLockFields);
}

}  // namespace warden::config
