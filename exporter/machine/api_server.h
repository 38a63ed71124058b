// Names the files that a backup of Kubernetes needs in addition to etcd, and checks those of this
// machine against a snapshot: the certificates, and the keys with which the API server encrypts.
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

// The paths are those of the machine. The default stands for a machine without an API server.
struct ApiServerFiles {
  bool is_here = false;
  Files::Path ca_file = {};          // It is empty if the manifest does not name it.
  Files::Path encryption_file = {};  // It is empty if the manifest does not name it.
  std::string ca = {};               // It is empty if the file cannot be read.
  Result<kubernetes::EncryptionKeys> keys = kubernetes::EncryptionKeys();
  Status failure = {};  // why a manifest that may exist was not read
};

// Reads the manifest of the static pod, and the two files that it names.
ApiServerFiles ReadApiServer(Files& files, const Files::Path& manifest = kApiServerManifest);
// The same for files that are not on this host yet.
using FileReader = std::function<Result<std::string>(const Files::Path&)>;
ApiServerFiles ReadSavedApiServer(const FileReader& read,
                                  const Files::Path& manifest = kApiServerManifest);

// Returns the note that `init`, `doctor` and the plan of a restore show.
Finding NoteOnApiServer(const ApiServerFiles& server);

// Returns this note, and a warning if the certificate authority of this machine is not that of the
// snapshot, or if nothing shows that the API server can read the encrypted values at the revision.
// Reads the records once, and twice more if some are encrypted. Fails as mvcc::KeySpace::ForEach.
Result<Findings> CheckApiServer(const ApiServerFiles& server, const mvcc::KeySpace& keys,
                                std::int64_t revision, const std::stop_token& stop);

}  // namespace warden::machine
