// Checks that replicas which share a bucket do not delete each other's needed copies. It reads
// their disks and the bucket's manifests, but not the records that they exchange.
#pragma once

#include <map>
#include <string>

#include "tests/long/simulation/replica.h"

namespace warden::simulation {

class BucketCheck {
 public:
  BucketCheck(const Replicas& replicas, const Bucket& bucket, const Clock& clock, Report& report)
      : replicas_(replicas), bucket_(bucket), clock_(clock), report_(report) {}

  void NoteRetirement(Replica& replica);
  void CheckDeletion(const std::string& name);
  void AfterCopying(Replica& replica);
  // After a quiet month, every replica knows the same copies, and none is kept without a reason.
  void CheckSettled();

 private:
  struct Copy {
    backup::Manifest manifest;
    const Replica* uploader = nullptr;  // null once it has been replaced
    WallTime pinned_until{};            // by a host that has been replaced
  };

  void LearnCopies();
  const config::RetentionConfig& retention() const;
  // The copies that the rules keep if they ignore those in `exempt`.
  Ids FindKept(const Ids& exempt) const;
  Ids FindNeededByReplicas() const;
  bool PrecedesRollback(const backup::Manifest& copy) const;

  const Replicas& replicas_;
  const Bucket& bucket_;
  const Clock& clock_;
  Report& report_;
  std::map<std::string, Copy> copies_;  // including those that are gone
  Ids damaged_;                         // the copies that were ever damaged
};

}  // namespace warden::simulation
