// Decides what `keys undo` changes. It takes away only what the restore has written, and nothing
// that a remaining object needs. The preview and the run use this plan.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "exporter/keys/comparison.h"
#include "exporter/keys/receipt.h"
#include "exporter/keys/restore.h"

namespace warden::keys {

struct UndoStep {
  const ReceiptKey* key = nullptr;
  std::int64_t mod_revision = 0;  // of the living key
};

struct UndoPlan {
  std::vector<UndoStep> steps;  // the last written key first
  std::uint64_t unneeded = 0;   // these keys are as before the restore already
  std::vector<LeftKey> left;
};

// `receipt` outlives the plan. Fails if the cluster does not answer.
Result<UndoPlan> PlanUndo(const Receipt& receipt, const CompareContext& context);

// Whether the living key is still what the restore has written. Controllers may have changed the
// status of an object, and all of an object that they derive.
bool IsAsRestored(const ReceiptKey& key, const etcd::KeyEntry& living,
                  const kubernetes::EncryptionKeys& encryption);

}  // namespace warden::keys
