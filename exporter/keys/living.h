// Reads Kubernetes objects from the live cluster, for the safety checks of a key restore.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/keys/comparison.h"
#include "exporter/kubernetes/resource.h"

namespace warden::keys {

// Errors are sticky: after the first one, every read returns nothing. Check status() before
// concluding that an object is missing. Not thread-safe.
class LivingObjects {
 public:
  // `context` must outlive the object.
  explicit LivingObjects(const CompareContext& context) : context_(context) {}

  // Returns the value, decrypted if possible, or nullopt if the key is missing or a read has
  // failed.
  std::optional<std::string> Read(const std::string& key);
  // Visits the entries with this prefix, without decrypting them, until the visitor returns false.
  void ForEach(std::string_view prefix, const std::function<bool(const etcd::KeyEntry&)>& visitor);

  // ForEachNear() visits the objects that `keys` could own, except events: everything in their
  // namespaces, or in the whole cluster for a cluster-scoped key. Values are decrypted if possible.
  using ObjectVisitor = std::function<void(const kubernetes::ObjectKey&, const etcd::KeyEntry&,
                                           std::string_view value)>;
  void ForEachNear(const std::vector<kubernetes::ObjectKey>& keys, const ObjectVisitor& visitor);

  const CompareContext& context() const { return context_; }
  // Returns kUnavailable if any read has failed.
  Status status() const;
  // The message of that failure, or an empty string.
  const std::string& doubt() const { return read_error_; }

 private:
  std::vector<std::string> ListFolders(const std::string& root);

  const CompareContext& context_;
  std::string read_error_;
};

}  // namespace warden::keys
