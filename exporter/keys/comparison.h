// What a living cluster lacks of a snapshot, or has with another value.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "exporter/base/env.h"
#include "exporter/etcd/edits.h"
#include "exporter/keys/selection.h"
#include "exporter/kubernetes/encryption.h"

namespace warden::keys {

// A key that the cluster lacks, or has with another value.
struct Difference {
  std::uint64_t number = 0;  // of its record in the snapshot
  std::string key;
  std::uint64_t value_bytes = 0;     // in the snapshot
  std::int64_t lease = 0;            // in the snapshot; 0: none
  std::int64_t create_revision = 0;  // in the snapshot
  std::int64_t mod_revision = 0;     // in the cluster; 0: the key is missing
  std::int64_t living_since = 0;     // the create_revision in the cluster
  bool is_object = false;            // of Kubernetes
  bool is_dying = false;             // the living object is being deleted, and the old one is not
  // Only a small selection is kept in memory; otherwise null.
  std::shared_ptr<const mvcc::OwnedRecord> record = {};

  bool is_missing() const { return mod_revision == 0; }
  // Whether the write ends the deletion of a namespace or of a definition.
  bool rescues_container() const;
  std::uint64_t bytes() const { return key.size() + value_bytes; }
};

// The keys below one prefix.
struct Counts {
  std::uint64_t missing = 0;
  std::uint64_t changed = 0;
  std::uint64_t equal = 0;
  std::uint64_t bytes = 0;   // keys and old values that are to write
  std::uint64_t leased = 0;  // keys to write that had a lease

  std::uint64_t all() const { return missing + changed + equal; }
};

struct Comparison {
  std::vector<Difference> differences;  // only those to write, by `number`
  // Objects that are not to write, although they were created again or are being deleted.
  std::vector<Difference> recreated;
  std::map<std::string, Counts> prefixes;
  Counts total;
  std::uint64_t cluster_id = 0;  // of the living cluster
  std::int64_t revision = 0;     // of the living cluster, when the comparison began
};

struct CompareContext {
  Env env;
  etcd::Edits& edits;
  Milliseconds call_timeout{10'000};
  kubernetes::EncryptionKeys encryption = {};
  // The flags that make a suggested command read the same state. Empty for an undo.
  std::vector<std::string> source_arguments = {};

  // Returns a command for one key of that state.
  Invocation Suggest(const std::string& command, const std::string& key,
                     const std::vector<std::string>& flags = {}) const;
  Deadline Within() const { return env.After(call_timeout); }
};

// Reads the selected keys of the cluster with their values: an equal revision proves nothing after
// a restore. Only a part of them is in memory at one time. `with_changed`: the changed keys are to
// write as well. `with_dying`: so are the objects whose deletion has begun. Fails as Edits::Read or
// Past::ForEach.
Result<Comparison> Compare(const Past& past, const Selection& selection, bool with_changed,
                           const CompareContext& context, bool with_dying = false);

// Visits the objects of Kubernetes in the snapshot, each with its difference or nullptr. Visits
// nothing if no difference is an object. Fails as Past::ForEach.
Status ForEachObject(const Past& past, const std::vector<Difference>& differences,
                     const std::stop_token& stop,
                     const std::function<void(const mvcc::Record&, const Difference*)>& visitor);

// Visits only the differences that are objects. Reads the snapshot only if they are not in memory.
Status ForEachChangedObject(
    const Past& past, const std::vector<Difference>& differences, const std::stop_token& stop,
    const std::function<void(const mvcc::Record&, const Difference*)>& visitor);

// The key as the cluster has it now; nullopt: there is no such key.
Result<std::optional<etcd::KeyEntry>> ReadKey(etcd::Edits& edits, const std::string& key,
                                              const Deadline& deadline);

}  // namespace warden::keys
