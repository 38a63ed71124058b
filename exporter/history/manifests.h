// Exports past values as manifests for `kubectl apply`. Pure.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "exporter/history/values.h"

namespace warden::history {

enum class SkipReason { kNotAnObject, kSecret, kGenerated, kFinished };

struct Manifests {
  std::vector<ParsedJson> objects;  // in the order in which they must be applied
  std::map<SkipReason, std::vector<std::string>> skipped;  // what was not exported, by reason
  std::set<std::string> unknown_fields;
  std::vector<std::string> claimed_volumes;
  bool needs_second_apply = false;  // has a CRD and objects of it
};

// Fails if an object cannot be decrypted or decoded, or the objects belong to several API servers.
Result<Manifests> ExportManifests(const Values& values,
                                  const kubernetes::EncryptionKeys& encryption, bool with_secrets);

}  // namespace warden::history
