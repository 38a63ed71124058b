// Finds and deletes the copy of one backup, at the operator's request.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "exporter/offsite/round.h"

namespace warden::offsite {

struct CopyFacts {
  std::vector<std::string> files = {};   // the listed files that DeleteCopy removes
  std::vector<std::string> strays = {};  // other files with the ID, such as a partial upload
  std::vector<backup::Hold> pins = {};   // the active ones at the destination
  bool has_unknown_pins = false;
  std::string other_host = {};  // why another host may need the copy or upload it again, or ""
};

// Everything is empty if the round has no listing. Pin changes that this host has yet to upload
// are applied, so `backup unpin` takes effect immediately.
Result<CopyFacts> ExamineCopy(const Round& round, const std::string& id);

// The location of a file at the destination, in rclone's syntax.
std::string PathAt(const config::DestinationConfig& destination, const std::string& name);

// Takes the store's lock, and waits until the deadline if another process has it.
Result<std::unique_ptr<FileLock>> WaitForDestination(DestinationStore store,
                                                     const Deadline& deadline);

// Deletes the copy as retention would, so no host reports it as lost. This host does not upload the
// backup again unless its cache is rebuilt. Requires the store's lock.
Status DeleteCopy(Round& round, const std::string& id);

}  // namespace warden::offsite
