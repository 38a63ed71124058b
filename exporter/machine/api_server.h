// Lists the files that a Kubernetes restore needs in addition to etcd's data, and checks this
// host's CA certificate and encryption keys against a snapshot.
#pragma once

#include <cstdint>
#include <functional>
#include <stop_token>
#include <string>

#include "exporter/base/files.h"
#include "exporter/base/finding.h"
#include "exporter/base/result.h"
#include "exporter/kubernetes/encryption.h"
#include "exporter/mvcc/key_space.h"

namespace warden::machine {

inline constexpr const char* kApiServerManifest = "/etc/kubernetes/manifests/kube-apiserver.yaml";
inline constexpr const char* kKubernetesSubject = "kubernetes";

// All paths are host paths. A default-constructed value means that the host has no API server.
struct ApiServerFiles {
  bool is_here = false;
  Files::Path ca_file = {};          // empty if the manifest does not specify it
  Files::Path encryption_file = {};  // empty if the manifest does not specify it
  std::string ca = {};               // the file's contents; empty if it cannot be read
  Result<kubernetes::EncryptionKeys> keys = kubernetes::EncryptionKeys();
  Status failure = {};  // why a manifest that may exist was not read
};

// Reads the static pod manifest, and the CA and encryption files that it specifies.
ApiServerFiles ReadApiServer(Files& files, const Files::Path& manifest = kApiServerManifest);
// Like ReadApiServer, but for backed-up files that have not been extracted yet.
using FileReader = std::function<Result<std::string>(const Files::Path&)>;
ApiServerFiles ReadSavedApiServer(const FileReader& read,
                                  const Files::Path& manifest = kApiServerManifest);

// Returns the note that `init`, `doctor` and restore plans show.
Finding NoteOnApiServer(const ApiServerFiles& server);

// Returns that note, plus warnings if this host's CA differs from the snapshot's, or if the API
// server may be unable to decrypt the values at `revision`. Scans the records once, or three times
// if some are encrypted. Returns the errors of mvcc::KeySpace::ForEach.
Result<Findings> CheckApiServer(const ApiServerFiles& server, const mvcc::KeySpace& keys,
                                std::int64_t revision, const std::stop_token& stop);

}  // namespace warden::machine
