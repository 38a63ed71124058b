// An incident is a group of deletions that have one cause. Pure.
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

// The id of an incident names its first deletion: the revision, and a checksum of the key. So all
// readers of an archive find the same id, and another history does not have it.
std::string MakeIncidentId(std::int64_t revision, std::string_view key);
// nullopt: the text is not an id.
std::optional<std::int64_t> RevisionOfIncident(std::string_view id);

// The deleted keys of one resource, or below one prefix.
struct DeletedResource {
  std::string name;
  bool is_derived = false;  // controllers make such objects
  bool has_namespaces = false;
  std::uint64_t keys = 0;
  std::uint64_t new_keys = 0;                // of the keys: they were created minutes earlier
  double age_weight = 0;                     // the sum of WeighAge
  std::optional<std::uint64_t> before = {};  // the objects that the resource had

  // The deleted part of the resource, from 0 to 1.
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
  bool is_unfinished = false;  // a namespace or a definition is still being deleted
  std::uint64_t keys = 0;
  std::uint64_t restored = 0;       // of the keys: they came back, and objects have their old uids
  std::uint64_t deleted_again = 0;  // of the restored keys, for example by an undo
  std::uint64_t created = 0;        // other keys of these resources, during the incident
  std::uint64_t owned = 0;  // of the keys: they hold no data, and a living owner can replace them
  std::uint64_t replaced = 0;             // of the keys: other objects have their names
  std::uint64_t missing = 0;              // of the keys: neither restored nor replaced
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

// Puts the heaviest missing keys first, and routine incidents last.
void SortByWeight(std::vector<DeletionIncident>& incidents);

}  // namespace warden::deletions
