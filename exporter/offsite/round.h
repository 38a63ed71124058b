// What one reconciliation knows about the backups at a destination. It starts from the local cache,
// which List then corrects.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "exporter/offsite/destination.h"
#include "exporter/offsite/rebuild.h"
#include "exporter/offsite/reconcile.h"

namespace warden::offsite {

struct HostTable;  // hosts.h

struct ListOptions {
  Unproven unproven = Unproven::kRefuse;
  bool updates_cache = false;          // requires the store's lock
  std::set<std::string> ignored = {};  // copies that were rejected recently
};

struct Round {
  CopyContext context;
  Deadline deadline;
  Destination destination;
  DestinationStore store;
  Ledger ledger = {};
  Claims claims = {};
  std::map<std::string, backup::Brief> copies = {};  // by ID; includes copies that have vanished
  std::optional<SizesByName> listing = {};           // nullopt: only the cache is known
  std::map<std::string, Status> rejected = {};       // listed copies that cannot be used
  std::map<std::string, backup::Manifest> uncached = {};
  std::shared_ptr<HostTable> hosts = {};

  // Reads the cache, without contacting the destination.
  static Result<Round> Begin(const CopySource& source, const config::DestinationConfig& config,
                             const CopyContext& context, const Deadline& deadline);
  // Lists the destination and reads the manifests that the cache lacks. Call Destination::Look
  // first. If the credentials cannot list or read, succeeds without setting `listing`.
  Status List(const ListOptions& options);
  // Fails with kDataLoss if the listing shows that the copy is missing or has the wrong size.
  Status CheckListed(const backup::Brief& copy) const;
  Result<backup::Manifest> ManifestOf(const std::string& id) const;
  // The complete copies with their current pins, newest first.
  Result<std::vector<backup::Manifest>> ListManifests() const;
  Status Forget(const std::string& id);

  Result<backup::SummaryPtr> ReadLocal() const;
  // The deadline for a step that transfers this many bytes.
  Deadline Limit(std::uint64_t bytes = 0) const;
  void Warn(std::string_view message, const Status& error) const;
  Files& files() const { return context.env.files; }
  WallTime now() const { return context.env.clock.Now(); }
  const Files::Path& directory() const { return destination.source().directory; }
  const config::DestinationConfig& config() const { return destination.config(); }
};

// Begin, Look and List, for commands that only read from the destination.
Result<Round> ReadDestination(const CopySource& source, const config::DestinationConfig& config,
                              const ListOptions& options, const CopyContext& context,
                              const Deadline& deadline);

}  // namespace warden::offsite
