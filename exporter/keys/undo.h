// Takes a restore of keys back: deletes the keys that it created, and puts the values back that it
// replaced. undo_plan.h decides which keys stay as they are.
#pragma once

#include <cstdint>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "exporter/keys/receipt.h"
#include "exporter/keys/restore.h"

namespace warden::keys {

struct Undone {
  std::uint64_t deleted = 0;
  std::uint64_t put_back = 0;
  std::uint64_t unneeded = 0;  // these keys were as before the restore already
  std::vector<LeftKey> left;
  // Only in a preview: the keys that the run would change, and whether it would delete them.
  std::vector<std::pair<std::string, bool>> planned;

  // Whether a value could not be put back.
  bool has_failed() const;
};

struct UndoWishes {
  Pace pace = {};
  // Delete all created keys before any value is put back: a full database takes deletions only.
  bool deletes_first = false;
  bool is_preview = false;  // count what the run would do, and change nothing
  kubernetes::EncryptionKeys encryption = {};
};

// Can run again after a failure or an interruption, and then continues. `undone` also counts what
// was done before a failure. kFailedPrecondition: the receipt is of another cluster. Fails as
// Transactions::Make.
Status Undo(const Receipt& receipt, etcd::Edits& edits, const Clock& clock,
            const UndoWishes& wishes, const std::stop_token& stop, Undone& undone);

}  // namespace warden::keys
