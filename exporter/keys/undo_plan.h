// Decides what `keys undo` changes. Previews and real runs share this plan.
//
// It reverts only keys that are unchanged since the restore, and keeps whatever a remaining object
// needs. For example, if someone has created a Deployment in a restored Namespace, the Namespace
// stays, and so does a restored Secret that the Deployment refers to.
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
  std::int64_t mod_revision = 0;  // of the live key
};

struct UndoPlan {
  std::vector<UndoStep> steps;  // the last written key first
  std::uint64_t unneeded = 0;   // keys that are already in their pre-restore state
  std::vector<LeftKey> left;
};

// `receipt` must outlive the plan. Fails if the cluster cannot be read.
Result<UndoPlan> PlanUndo(const Receipt& receipt, const CompareContext& context);

// Whether the live key is still what the restore wrote. Changes to an object's status are ignored,
// as are all changes to an object that a controller generates.
bool IsAsRestored(const ReceiptKey& key, const etcd::KeyEntry& live,
                  const kubernetes::EncryptionKeys& encryption);

}  // namespace warden::keys
