// Lists the files that a Kubernetes restore needs in addition to etcd's data, and checks the
// nodes' CA certificates and encryption keys against a snapshot and against each other.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/files.h"
#include "exporter/base/finding.h"
#include "exporter/base/result.h"
#include "exporter/kubernetes/encryption.h"
#include "exporter/machine/installed.h"
#include "exporter/mvcc/key_space.h"

namespace warden::machine {

inline constexpr const char* kApiServerManifest = "/etc/kubernetes/manifests/kube-apiserver.yaml";
inline constexpr const char* kKubernetesSubject = "kubernetes";
// Names of checks, for --ignore.
inline constexpr std::string_view kCaCheck = "ca";
inline constexpr std::string_view kEncryptionCheck = "encryption";
inline constexpr std::string_view kApiServerCheck = "api-server";

// All paths are host paths. A default-constructed value means that the host has no API server.
struct ApiServerFiles {
  bool is_here = false;
  Files::Path ca_file = {};          // empty if the manifest does not specify it
  Files::Path encryption_file = {};  // empty if the manifest does not specify it
  std::string ca = {};               // the file's contents; empty if it cannot be read
  Result<kubernetes::EncryptionKeys> keys = kubernetes::EncryptionKeys();
  Status failure = {};  // why a manifest that may exist was not read
  Files::Path etcd_ca_file = {};
  std::string etcd_ca = {};
  std::string url = {};  // reaches this API server from its own host, without a load balancer
};

// Reads the static pod manifest, and the CA and encryption files that it specifies. Without a
// manifest, reads k0s's files if it is installed.
ApiServerFiles ReadApiServer(Files& files, const Files::Path& manifest = kApiServerManifest);
// Like ReadApiServer, but for the files of a backup or of another host.
using FileReader = std::function<Result<std::string>(const Files::Path&)>;
ApiServerFiles ReadSavedApiServer(const FileReader& read,
                                  const Files::Path& manifest = kApiServerManifest);
ApiServerFiles ReadK0sApiServer(const FileReader& read, const K0sFiles& k0s);

// Returns the note that `init`, `doctor` and restore plans show.
Finding NoteOnApiServer(const ApiServerFiles& server);

// What an API server must have to serve the data of a snapshot.
struct ApiServerNeeds {
  // The stored ConfigMap in which Kubernetes publishes its CA; empty if there is none.
  std::string published_ca = {};
  // By etcd key: the oldest and the newest live value of each resource and encryption key, because
  // a key's name may have been reused. An unencrypted Secret has an empty value here.
  std::map<std::string, std::string> samples = {};
};

// Returns the errors of mvcc::KeySpace::ForEach.
Result<ApiServerNeeds> FindApiServerNeeds(const mvcc::KeySpace& keys, std::int64_t revision,
                                          const std::stop_token& stop);

struct FileMismatch {
  std::string_view check;  // kCaCheck or kEncryptionCheck
  std::string cause;
};

std::vector<FileMismatch> CompareWithSnapshot(const ApiServerFiles& server,
                                              const ApiServerNeeds& needs);

// Compares each node with the snapshot, and those that fit it with each other. The keys of `nodes`
// are their names. Fails with all mismatches whose check is not in `ignored`, and returns the rest.
Result<std::vector<std::string>> CheckApiServers(const std::map<std::string, ApiServerFiles>& nodes,
                                                 const ApiServerNeeds& needs,
                                                 const std::vector<std::string>& ignored);

// For a plan, which may be run on other hosts: NoteOnApiServer, and a warning for each mismatch.
Findings RemarkOnApiServer(const ApiServerFiles& server, const ApiServerNeeds& needs);

}  // namespace warden::machine
