// What etcd-warden may do at a destination. Callers check for the capability that they need, not
// for the setting that removes it.
#pragma once

#include "exporter/config/backup_config.h"

namespace warden::offsite {

struct Abilities {
  bool can_delete = true;
  // A damaged file can be uploaded again under its name. Otherwise each upload gets a new name.
  bool can_repair = true;
  // A denied listing or read is an error. Otherwise it only leaves the copies' state unknown.
  bool must_read = true;
};

inline Abilities AbilitiesOf(const config::DestinationConfig& destination) {
  if (!destination.put_only) return {};
  return {.can_delete = false, .can_repair = false, .must_read = false};
}

}  // namespace warden::offsite
