// The kinds of pins, backups and quarantines, and what follows from each. Decisions use these
// types. The sentences stored next to them are for people and for earlier versions.
#pragma once

#include <array>
#include <cstddef>
#include <string_view>

namespace warden::backup {

enum class PinKind {
  kOperator,      // also any pin that this version does not understand
  kAlert,         // the backup from before an alert, or the one that it triggered
  kArchiveBase,   // the archive replays its changes on this backup
  kOffsiteBase,   // the same, but only for the part of the archive that a destination still has
  kMassDeletion,  // the exact state before a mass deletion
  kNearDeletion,  // the closest backup, if the exact state is not available
  kFetched,       // `backup fetch` brought it back
  kDownloaded,    // it was offloaded, and a command needed the file
  kRepaired,      // its damaged file was replaced with a copy
  kAssembled,     // it was built from the archive, usually for a restore
  kRestorePlan,   // a restore plan starts from it
  kOldHistory,    // the last backup of the history that `backup adopt` gave up
  kCorruption,    // the last good backup before a CORRUPT alarm or a hash mismatch
};

// Every pin exempts its backup from retention, locally and at this host's destinations. Thinning
// means deleting backups that retention would keep, because the disk is short of space.
struct PinRules {
  std::string_view name;  // stored as `kind`
  std::string_view by;    // stored as `by`; empty if that names a user or an alert
  bool is_shared;         // the pin is uploaded, so it also binds other hosts and outlives this one
  bool keeps_file;        // the file is neither offloaded nor thinned, however full the disk is
  bool keeps_plain;       // the file is about to be read, so it stays plain for a day if it can
};

// clang-format off
inline constexpr std::array<PinRules, 13> kPinRules = {{
  // name            by                                 shared file   plain
  {"operator",      "",                                 true,  true,  false},
  {"alert",         "",                                 true,  false, false},
  {"archive-base",  "archive",                          false, true,  false},
  {"offsite-base",  "off-site archive",                 false, false, false},
  {"mass-deletion", "mass deletion",                    true,  true,  false},
  {"near-deletion", "archive, before a mass deletion",  true,  true,  false},
  {"fetched",       "fetch",                            false, true,  true},
  {"downloaded",    "download",                         false, true,  true},
  {"repaired",      "repair",                           false, true,  false},
  {"assembled",     "assemble",                         true,  true,  true},
  {"restore-plan",  "restore plan",                     true,  true,  true},
  {"old-history",   "backup adopt",                     true,  true,  false},
  {"corruption",    "corruption",                       true,  true,  false},
}};
// clang-format on

constexpr const PinRules& RulesOf(PinKind kind) {
  return kPinRules.at(static_cast<std::size_t>(kind));
}

enum class BackupOrigin {
  kSnapshot,   // a member sent it, so it shows the cluster at that time
  kAssembled,  // replayed from a backup and the archive, so it says nothing about the present
};

enum class QuarantineCause {
  kUnknown,
  kHashMismatch,  // the snapshot or one of the members differed from the others
  kCorruptAlarm,
  kFailedDrill,  // only this file is damaged, so its copies may be good
};

// Whether the cluster itself was in trouble, rather than one file.
constexpr bool IsAboutCluster(QuarantineCause cause) {
  return cause != QuarantineCause::kFailedDrill;
}

}  // namespace warden::backup
