// Defines an incident: a group of deletions that have one cause. Does no I/O.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/base/remedy.h"

namespace warden::deletions {

// An incident's ID consists of the revision of its first deletion and a checksum of that key. So
// all readers of an archive compute the same ID, and it does not match in a diverged history.
std::string MakeIncidentId(std::int64_t revision, std::string_view key);
// Returns nullopt if the text is not an incident ID.
std::optional<std::int64_t> RevisionOfIncident(std::string_view id);

// The deleted keys of one resource, or below one prefix.
struct DeletedResource {
  std::string name;
  bool is_derived = false;  // controllers generate these objects
  bool has_namespaces = false;
  std::uint64_t keys = 0;
  std::uint64_t new_keys = 0;                // the subset created only minutes earlier
  double age_weight = 0;                     // the sum of WeighAge
  std::optional<std::uint64_t> before = {};  // the resource's earlier object count

  // The fraction of the resource that was deleted, from 0 to 1.
  std::optional<double> share() const;
};

// From 0.01 for a new key to 1 for a key of a day or more. A key of unknown age counts as old.
double WeighAge(std::optional<Nanoseconds> age);

struct DeletionIncident {
  std::string id;
  std::string tenant = {};  // see kubernetes::ObjectKey; empty: the keys are not objects
  // The last good state is the revision before the first revision.
  std::int64_t first_revision = 0;
  std::int64_t last_revision = 0;
  WallTime began{};
  WallTime ended{};
  bool is_routine = true;
  bool is_unfinished = false;  // a Namespace or CRD is still being deleted
  std::uint64_t keys = 0;
  // Deleted keys that are back, with their old UIDs if they are objects.
  std::uint64_t restored = 0;
  std::uint64_t deleted_again = 0;  // restored keys that were deleted again, as by an undo
  std::uint64_t created = 0;  // other keys of these resources that were created during the incident
  std::uint64_t owned = 0;    // deleted keys that hold no data, and that a live owner can replace
  std::uint64_t replaced = 0;             // deleted keys whose names were taken by other objects
  std::uint64_t missing = 0;              // deleted keys that are neither restored nor replaced
  std::set<std::string> namespaces = {};  // of the deleted objects
  std::set<std::string> deleted_namespaces = {};
  std::set<std::string> deleted_definitions = {};
  std::map<std::string, DeletedResource> resources = {};  // by their prefixes
  std::vector<std::string> examples = {};                 // the first keys

  // New keys have taken the place of the deleted keys, as in a queue.
  bool is_turnover() const { return 2 * created > keys; }
  // The sum of WeighAge. A key counts up to three times, as its whole resource is deleted.
  double Weight() const;
  double MeanAgeWeight() const;
  std::uint64_t CountNewKeys() const;
  // "namespace shop, 214 objects"
  std::string Describe() const;
  // "routine", "still being deleted", "restored", "12 restored, 3 deleted again", or empty.
  std::string DescribeState() const;
  // The command that previews the restore of the keys.
  Invocation RestoreCommand() const { return {"keys restore", {"--incident", id}}; }
};

// Puts unrestored incidents first, by descending weight, and routine incidents last.
void SortByWeight(std::vector<DeletionIncident>& incidents);

}  // namespace warden::deletions
