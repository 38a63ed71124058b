#include "exporter/recovery_point/remnants.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <utility>

#include "exporter/backup/erase.h"
#include "exporter/backup/locations.h"
#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/offsite/copy_deletion.h"
#include "exporter/recovery_point/lookup.h"

namespace warden::recovery_point {
namespace {

constexpr const char* kDeleteWithProvider =
    "delete the files with credentials that may delete, once any object lock has expired";

// The ID at the start of a file name, or "".
std::string IdInFileName(const std::string& name) {
  const std::string id = name.substr(0, name.find('.'));
  return backup::IsId(id) ? id : "";
}

std::string DescribeCopyRetention(const config::DestinationConfig& destination,
                                  const offsite::CopyFacts& copy) {
  if (destination.put_only) return "the destination is put_only, so etcd-warden never deletes it";
  if (!copy.pins.empty()) return "it is " + DescribePin(copy.pins.front());
  if (copy.has_unknown_pins) return "retention keeps it because its pins cannot be read";
  if (!copy.other_host.empty()) return copy.other_host;
  return destination.retention ? "it stays until the destination's retention deletes it"
                               : "the destination has no retention, so it stays indefinitely";
}

class RemnantSearch {
 public:
  RemnantSearch(const config::BackupConfig& config, const std::string& id,
                const std::vector<std::string>& to_delete, Files& files)
      : config_(config), id_(id), to_delete_(to_delete), files_(files) {}

  Status AddLocalBackups() {
    WARDEN_ASSIGN_OR_RETURN(const auto own,
                            backup::ListFilesOfBackup(files_, config_.directory, id_));
    WARDEN_ASSIGN_OR_RETURN(const auto entries, files_.ListNames(config_.directory));
    Remnant local{"backup",
                  "",
                  Certainty::kPresent,
                  "The backup directory still has the backup",
                  {"run ", DeleteCommand(id_, "")}};
    std::vector<std::string> others;
    std::set<std::string> other_ids;
    for (const DirectoryEntry& entry : entries) {
      const std::string path = config_.directory / entry.name;
      const std::string id = IdInFileName(entry.name);
      if (std::ranges::count(own, entry.name) > 0) {
        if (std::ranges::count(to_delete_, path) == 0) local.paths.push_back(path);
      } else if (id == id_) {
        strays_.push_back(path);
      } else if (!id.empty()) {
        other_ids.insert(id);
        others.push_back(path);
      }
    }
    if (!local.paths.empty()) found_.push_back(std::move(local));
    AddOtherBackups("", other_ids.size(), std::move(others), {"backup list"});
    return {};
  }

  Status AddLocalArchive() {
    const Files::Path directory = config_.directory / backup::kArchiveName;
    WARDEN_ASSIGN_OR_RETURN(has_archive_, Exists(files_, directory));
    if (!has_archive_) return {};
    Remnant archive{.place = "archive", .paths = {directory}};
    if (config_.archive) {
      archive.detail = fmt::format("The archive keeps every written value for at least {}",
                                   FormatDuration(config_.archive->keep_within));
      archive.removal = "wait until it expires; single changes cannot be removed";
    } else {
      archive.detail = "The archive is turned off, so its remaining files never expire";
      archive.removal = "delete " + directory.string();
    }
    found_.push_back(std::move(archive));
    return {};
  }

  // Uploads, downloads and drills work on whole snapshots, which a crash leaves behind.
  Status AddScratchFiles() {
    const Files::Path spool = config_.directory / backup::kSpoolName;
    WARDEN_ASSIGN_OR_RETURN(const auto folders, ListIfPresent(spool));
    for (const DirectoryEntry& folder : folders) {
      if (!folder.is_directory) continue;
      WARDEN_ASSIGN_OR_RETURN(const auto entries, ListIfPresent(spool / folder.name));
      for (const DirectoryEntry& entry : entries) {
        if (entry.name.find(".db") == std::string::npos) continue;
        strays_.push_back(spool / folder.name / entry.name);
      }
    }
    const bool has_own_scratch = config_.drill && !config_.drill->scratch.empty();
    const Files::Path scratch =
        has_own_scratch ? config_.drill->scratch : config_.directory / backup::kScratchName;
    WARDEN_ASSIGN_OR_RETURN(const auto drills, ListIfPresent(scratch));
    for (const DirectoryEntry& drill : drills) {
      if (drill.name.starts_with("drill-")) strays_.push_back(scratch / drill.name);
    }
    if (strays_.empty()) return {};
    found_.push_back({"stray-files", "", Certainty::kPossible,
                      "These files are temporary or were added manually: " + Join(strays_, ", "),
                      "delete them if no upload or drill is running", strays_});
    return {};
  }

  Status AddDestination(const DestinationView& view) {
    const config::DestinationConfig& destination = *view.config;
    const std::string& name = destination.name;
    if (!view.round.ok()) {
      const Remedy retry("once it is available, run ", DeleteCommand(id_, name));
      AddUnknownCopy(name, ToSingleLine(view.round.error().cause()),
                     destination.put_only ? Remedy(kDeleteWithProvider) : retry);
    } else if (!view.round->listing) {
      AddUnknownCopy(name, "its credentials cannot list or read", kDeleteWithProvider);
    } else {
      WARDEN_RETURN_IF_ERROR(AddListed(*view.round));
    }
    AddCopiedArchive(destination);
    if (!destination.remote.starts_with('/')) {
      found_.push_back({"object-versions", name, Certainty::kUnknown,
                        "If " + name + " has versioning or soft delete, it keeps deleted files",
                        "purge the old versions with the provider's tools"});
    }
    return {};
  }

  Status AddRemovedDestinations() {
    WARDEN_ASSIGN_OR_RETURN(const auto caches,
                            ListIfPresent(config_.directory / backup::kCopiesName));
    for (const DirectoryEntry& cache : caches) {
      if (!cache.is_directory || FindDestination(config_, cache.name) != nullptr) continue;
      // A removed destination is already reported under its own name.
      const std::string name = cache.name.substr(0, cache.name.find(backup::kFormerIndexMark));
      if (name != cache.name && FindDestination(config_, name) == nullptr) continue;
      AddUnknownCopy(cache.name, "it is no longer configured", "check it manually");
    }
    return {};
  }

  void AddUnchecked() {
    found_.push_back(
        {"etcd",
         "",
         Certainty::kUnknown,
         "etcd keeps old values in its history and free pages, which new backups include, and in "
         "its WAL",
         {"change or delete the key, then run ",
          {"defragment", {"--compact-after", "5m"}},
          "; etcd removes old WAL files on its own schedule"}});
    const std::string hosts =
        hosts_.empty() ? "" : " (" + Join({hosts_.begin(), hosts_.end()}, ", ") + ")";
    found_.push_back({"elsewhere", "", Certainty::kUnknown,
                      "Other hosts" + hosts +
                          " can have their own backups and archives. Disk snapshots and exported "
                          "or restored files were not checked either"});
  }

  std::vector<Remnant> Take() && {
    std::ranges::stable_sort(found_, {}, &Remnant::certainty);
    return std::move(found_);
  }

 private:
  Result<std::vector<DirectoryEntry>> ListIfPresent(const Files::Path& directory) const {
    WARDEN_ASSIGN_OR_RETURN(const auto entries, IfPresent(files_.List(directory)));
    return entries.value_or(std::vector<DirectoryEntry>());
  }

  void AddOtherBackups(const std::string& destination, std::size_t count,
                       std::vector<std::string> paths, const Invocation& list) {
    if (count == 0) return;
    const std::string where = destination.empty() ? "The backup directory" : destination;
    found_.push_back({"other-backups",
                      destination,
                      Certainty::kPossible,
                      where + " has " + Count(count, "other backup"),
                      {"delete those from the affected period; see ", list},
                      std::move(paths)});
  }

  void AddUnknownCopy(const std::string& destination, const std::string& cause, Remedy removal) {
    const bool is_recorded = offsite::DestinationStore(files_, config_.directory, destination)
                                 .Find(id_)
                                 .IgnoreError("the status is unknown either way")
                                 .has_value();
    found_.push_back({"backup", destination, Certainty::kUnknown,
                      fmt::format("{} {} and other backups, but cannot be checked: {}", destination,
                                  is_recorded ? "had a copy" : "may have a copy", cause),
                      std::move(removal)});
  }

  Status AddListed(const offsite::Round& round) {
    const config::DestinationConfig& destination = round.config();
    const std::string& name = destination.name;
    hosts_.insert(round.ledger.other_hosts.begin(), round.ledger.other_hosts.end());
    WARDEN_ASSIGN_OR_RETURN(const offsite::CopyFacts copy, offsite::ExamineCopy(round, id_));
    const auto add = [&](const char* place, const offsite::Names& names, const std::string& detail,
                         const Remedy& removal) {
      Remnant remnant{place, name, Certainty::kPresent, detail,
                      destination.put_only ? Remedy(kDeleteWithProvider) : removal};
      for (const std::string& each : names) {
        const std::string path = offsite::PathAt(destination, each);
        if (std::ranges::count(to_delete_, path) == 0) remnant.paths.push_back(path);
      }
      if (!remnant.paths.empty()) found_.push_back(std::move(remnant));
    };
    add("backup", copy.files, name + " has a copy; " + DescribeCopyRetention(destination, copy),
        {"run ", DeleteCommand(id_, name)});
    add("stray-files", copy.strays, name + " has " + Join(copy.strays, ", "),
        "delete the files manually");

    std::vector<std::string> others;
    std::set<std::string> other_ids;
    for (const auto& [file, size] : *round.listing) {
      const std::string id = IdInFileName(file);
      if (id.empty() || id == id_) continue;
      other_ids.insert(id);
      others.push_back(offsite::PathAt(destination, file));
    }
    AddOtherBackups(name, other_ids.size(), std::move(others),
                    {"backup list", {"--destination", name}});
    return {};
  }

  void AddCopiedArchive(const config::DestinationConfig& destination) {
    // Without a local archive, only another host can have uploaded one. AddUnchecked covers that.
    if (!config_.archive && !has_archive_) return;
    const std::string folder = offsite::PathAt(destination, std::string(backup::kArchiveName));
    const bool expires = config_.archive && !destination.put_only;
    found_.push_back({"archive",
                      destination.name,
                      Certainty::kPossible,
                      fmt::format("The archive's copy in {} {}", folder,
                                  expires ? "expires after the local one" : "never expires"),
                      expires ? "" : kDeleteWithProvider,
                      {folder}});
  }

  const config::BackupConfig& config_;
  const std::string& id_;
  const std::vector<std::string>& to_delete_;
  Files& files_;
  bool has_archive_ = false;
  std::vector<std::string> strays_;
  std::set<std::string> hosts_;
  std::vector<Remnant> found_;
};

}  // namespace

Result<std::vector<Remnant>> ListRemnants(const config::BackupConfig& config, const std::string& id,
                                          const std::vector<DestinationView>& destinations,
                                          const std::vector<std::string>& to_delete, Files& files) {
  RemnantSearch search(config, id, to_delete, files);
  WARDEN_RETURN_IF_ERROR(search.AddLocalBackups());
  WARDEN_RETURN_IF_ERROR(search.AddLocalArchive());
  WARDEN_RETURN_IF_ERROR(search.AddScratchFiles());
  for (const DestinationView& view : destinations) {
    WARDEN_RETURN_IF_ERROR(search.AddDestination(view));
  }
  WARDEN_RETURN_IF_ERROR(search.AddRemovedDestinations());
  search.AddUnchecked();
  return std::move(search).Take();
}

std::string DescribePin(const backup::Hold& pin) {
  std::string text = pin.by == "manual" ? "pinned manually" : "pinned by " + ToSingleLine(pin.by);
  if (pin.until) text += " until " + Absolute(*pin.until);
  return pin.reason.empty() ? text : text + " (" + ToSingleLine(pin.reason) + ")";
}

Invocation DeleteCommand(const std::string& id, const std::string& destination) {
  if (destination.empty()) return {"backup delete", {id}};
  return {"backup delete", {id, "--destination", destination}};
}

}  // namespace warden::recovery_point
