// Asks a destination which copies it has.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "exporter/backup/manifest.h"
#include "exporter/base/clock.h"
#include "exporter/base/result.h"
#include "exporter/config/backup_config.h"
#include "exporter/offsite/copy.h"
#include "exporter/offsite/manifests.h"
#include "exporter/offsite/trust.h"

namespace warden::offsite {

using SizesByName = std::map<std::string, std::uint64_t>;
// The files at the top of the destination.
Result<SizesByName> ListDestination(const config::DestinationConfig& destination,
                                    const Deadline& deadline);

// The remedy for a copy that has no record on this host.
inline Remedy AdviseRebuild(const std::string& destination) {
  return {"",
          {"backup rebuild", {"--destination", destination}},
          " asks the destination for its copies"};
}

// A copy whose file is at the destination.
struct FoundCopy {
  backup::Manifest manifest;
  std::string text;  // of the manifest, which a keyed digest may prove

  bool is_encrypted() const { return manifest.stored && manifest.stored->encryption != "none"; }
};

// Returns a copy whose file is there.
Result<FoundCopy> ParseCopy(std::string text, const std::string& id, const SizesByName& sizes);

// The copies that are at a destination, asked there: the catalogue that lists them may be lost.
struct CopiesThere {
  std::size_t count = 0;
  std::optional<FoundCopy> newest;  // of those that are not in quarantine
  Status unread = {};               // why a newer manifest could not be downloaded
};
// Ignores the copies for whose id `skip` returns true.
Result<CopiesThere> AskForCopies(const config::DestinationConfig& destination,
                                 const Deadline& deadline,
                                 const std::function<bool(const std::string&)>& skip = {});
// Returns the newest accepted copy among the newest 50. `refused` gets the reason for each newer
// copy, one line each. A copy is also refused if this machine has the same file in quarantine. If
// no copy is accepted, the error is the reason for the newest copy. kNotFound: there is no copy.
Result<FoundCopy> AskForNewest(const CopySource& source,
                               const config::DestinationConfig& destination, Unproven unproven,
                               Files& files, const Deadline& deadline,
                               std::vector<std::string>& refused);
// kNotFound if the destination has no such copy. Errors name the copy and the destination.
Result<FoundCopy> AskForCopy(const config::DestinationConfig& destination,
                             const std::string& id_or_part, const Deadline& deadline);

// Records a copy that the functions above found, if this machine has no record of it. Fails like
// RebuildStore complains if the copy differs from the record or nothing proves its origin. Errors
// name the copy and the destination.
Status RecordFound(const CopySource& source, const FoundCopy& copy,
                   const config::DestinationConfig& destination, Unproven unproven,
                   const CopyContext& context);

struct Rebuilt {
  std::size_t found = 0;                // copies that the destination has
  std::vector<std::string> learnt;      // ids that were not known
  std::vector<std::string> forgotten;   // ids whose copy is missing or wrong
  std::vector<std::string> complaints;  // one for each copy that is not as expected
  bool is_partial = false;              // some manifests were not read
};

struct RebuildOptions {
  Unproven unproven = Unproven::kRefuse;
  bool forget_all = false;  // even if the destination has none of the recorded copies
  // Reads only the manifests that may be needed for this state.
  std::optional<CopySearch> only = {};
  ProgressSink* progress = nullptr;  // may be null
  bool updates_ledger = true;        // false for a caller that only wants to restore
  bool hands_to_retention = true;    // false for a caller that only wants to read
};

// Reads the manifests at the destination and records the copies that are new. Existing records are
// kept while the copy exists; a copy that differs from its record, or whose manifest cannot be
// read, becomes a complaint. Copies that CheckOrigin (trust.h) refuses are not recorded. Changes
// nothing if no manifest can be read, or if none of the recorded copies is there (kUnavailable).
// A caller that only reads does not fail during an upload; it then only adds records.
Result<Rebuilt> RebuildStore(const CopySource& source, const config::DestinationConfig& destination,
                             const RebuildOptions& options, const CopyContext& context,
                             const Deadline& deadline);

}  // namespace warden::offsite
