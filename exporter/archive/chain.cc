#include "exporter/archive/chain.h"

#include <algorithm>

#include "exporter/backup/manifest.h"
#include "exporter/base/text.h"

namespace warden::archive {

WallTime Chain::id_time() const {
  // "20261123T101500042Z-3fa9c1d2"
  if (!backup::IsId(id)) return {};
  const std::string text = id.substr(0, 4) + "-" + id.substr(4, 2) + "-" + id.substr(6, 5) + ":" +
                           id.substr(11, 2) + ":" + id.substr(13, 2) + "." + id.substr(15, 4);
  const Result<WallTime> time = ParseTime(text);
  return time.ok() ? *time : WallTime();
}

Seconds Chain::StepsBack() const {
  std::int64_t steps = 0;
  for (const Period& period : periods) steps += period.clock_step;
  return Seconds(std::clamp<std::int64_t>(steps, -kUnixSecondsMax.count(), 0));
}

WallTime Chain::begun() const {
  if (began_at) return *began_at + StepsBack();
  return periods.empty() ? id_time() : std::min(id_time(), periods.front().from) + StepsBack();
}

std::int64_t Chain::RecordedAfter() const {
  const bool began_at_after =
      !periods.empty() && !periods.front().is_inexact && periods.front().first_revision == after;
  return began_at_after ? after : after + 1;
}

Chain UnreadableChain(const std::string& id, const std::string& cause) {
  const std::string why = "the chain's metadata file cannot be read: " + cause;
  return {.id = id, .ended = why, .quarantined = why};
}

Period AssumePeriod(const Chain& chain) {
  return {.from = chain.id_time(),
          .to = std::max(chain.covered, chain.id_time()),
          .first_revision = chain.after,
          .last_revision = std::max(chain.covered_revision, chain.after),
          .is_inexact = true};
}

Result<Chain> ReadChain(const std::string& id, const ParsedJson& record) {
  WARDEN_ASSIGN_OR_RETURN(Chain chain, ReadRecord<Chain>(record));
  chain.id = id;
  if (FindField(record, "periods") != nullptr) return chain;
  chain.periods = {AssumePeriod(chain)};
  // Records without periods come from older versions, so these phrases must keep their wording.
  for (const char* phrase : {"went back to revision", "is not what it was", "now has the id"}) {
    chain.is_abandoned = chain.is_abandoned || chain.ended.find(phrase) != std::string::npos;
  }
  return chain;
}

}  // namespace warden::archive
