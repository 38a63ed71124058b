// The families of the off-site copies, from what is on disk now.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "exporter/backup/summary.h"
#include "exporter/metrics/page.h"
#include "exporter/offsite/store.h"

namespace warden::offsite {

// A destination as it is known.
struct DestinationSubject {
  std::string name;
  CopyState state;
  backup::SummaryPtr copies = backup::Summarize({});
  std::size_t pending = 0;               // verified backups that are here and not there
  Ledger ledger = {};
  // The newest time that the copies of the archive can restore; nullopt: none is known.
  std::optional<WallTime> archived = {};
  // Later dates come from a clock that was ahead, and must not hide that uploads have stopped.
  WallTime latest_plausible = WallTime::max();

  // Whether the copies were compared with a listing of the destination.
  bool is_known() const { return ledger.can_read; }
  // When the newest copy was taken; nullopt: there is none with a plausible date.
  std::optional<WallTime> NewestCopy() const;
  // The newest time that this destination alone can restore; nullopt: it can restore nothing.
  std::optional<WallTime> RestorableUntil() const;
};

// Pure. What never happened is 0; whether the destination is up is absent until it was tried.
void Render(metrics::Page& page, const std::string& cluster,
            const std::vector<DestinationSubject>& destinations);

}  // namespace warden::offsite
