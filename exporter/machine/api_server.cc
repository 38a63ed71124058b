#include "exporter/machine/api_server.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "exporter/base/text.h"
#include "exporter/kubernetes/resource.h"
#include "exporter/machine/addresses.h"
#include "exporter/machine/settings_files.h"
#include "exporter/machine/static_pod.h"
#include "exporter/mvcc/visible.h"

namespace warden::machine {
namespace {

constexpr std::size_t kApiServerFileBytesMax = std::size_t{1} << 20;
// Kubernetes publishes its CA certificate in this ConfigMap.
constexpr std::string_view kPublishedCaKey = "/registry/configmaps/kube-system/kube-root-ca.crt";
// A plan stores only the text of a finding, so this cannot be a Remedy.
constexpr const char* kExtractHint =
    ". If the control plane's files were backed up, `files extract` with the same backup ID or "
    "time restores the matching ones";

// Returns the base64 lines of each certificate. A bundle has two while its CA is being rotated.
std::vector<std::vector<std::string_view>> SplitBundle(std::string_view pem) {
  std::vector<std::vector<std::string_view>> certificates;
  bool is_inside = false;
  for (const std::string_view raw : Split(pem, '\n')) {
    const std::string_view line = Trim(raw);
    if (line.starts_with("-----")) {
      is_inside = line.starts_with("-----BEGIN");
      if (is_inside) certificates.emplace_back();
    } else if (is_inside && !line.empty()) {
      certificates.back().push_back(line);
    }
  }
  return certificates;
}

// Whether `text`, which may be JSON or protobuf, has a certificate of the bundle. All lines count,
// because kubeadm used to give every CA the same subject and serial number.
bool SharesCertificate(std::string_view bundle, std::string_view text) {
  const auto is_in_text = [&](std::string_view line) { return text.find(line) != text.npos; };
  const auto certificates = SplitBundle(bundle);
  return certificates.empty() || std::ranges::any_of(certificates, [&](const auto& lines) {
           return std::ranges::all_of(lines, is_in_text);
         });
}

std::string FindCaMismatch(const ApiServerFiles& server, const ApiServerNeeds& needs) {
  if (!server.failure.ok()) return "the cluster CA was not checked: " + server.failure.message();
  if (server.ca_file.empty()) return "";
  if (server.ca.empty()) return server.ca_file.string() + " cannot be read";
  std::string buffer;
  std::string_view published = needs.published_ca;
  if (server.keys.ok()) published = server.keys->Open(kPublishedCaKey, published, buffer);
  const bool is_known = !published.empty() && kubernetes::EncryptionMark(published).empty();
  if (!is_known || SharesCertificate(server.ca, published)) return "";
  return server.ca_file.string() +
         " is not the certificate authority of the snapshot, so kubelets and service account "
         "tokens would be rejected";
}

std::string DescribeMarks(const std::set<std::string_view>& marks) {
  std::vector<std::string> names;
  for (const std::string_view mark : marks) {
    if (!mark.empty()) names.push_back(kubernetes::DescribeMark(mark));
  }
  if (names.empty()) return "the snapshot has unencrypted Secrets";
  return "the snapshot has values that are encrypted with " + Join(names, ", ");
}

std::string FindKeyMismatch(const ApiServerFiles& server, const ApiServerNeeds& needs) {
  std::set<std::string_view> missing;
  for (const auto& [key, value] : needs.samples) {
    const bool is_readable = server.keys.ok() ? server.keys->CanRead(key, value) : value.empty();
    if (!is_readable) missing.insert(kubernetes::EncryptionMark(value));
  }
  if (missing.empty()) return "";
  const std::string file = server.encryption_file.string();
  std::string reason = file + " cannot decrypt them";
  if (missing.rbegin()->empty()) reason = file + " has no identity provider for them";
  if (!server.keys.ok()) reason = file + " cannot be read as an EncryptionConfiguration";
  if (file.empty()) reason = "no API server on this host has an EncryptionConfiguration";
  if (!server.is_here) reason = "no EncryptionConfiguration was found on this host";
  if (!server.failure.ok()) reason = "the API server manifest cannot be read";
  return DescribeMarks(missing) + ", but " + reason;
}

// What the snapshot cannot show: it has no trace of etcd's CA, or of a key that is not yet in use.
std::vector<FileMismatch> CompareWithNode(const ApiServerFiles& server, const std::string& name,
                                          const ApiServerFiles& other) {
  std::vector<FileMismatch> found;
  const auto compare = [&](const Files::Path& file, const std::string& own, const std::string& ca) {
    if (ca.empty() || SharesCertificate(own, ca)) return;
    found.push_back({kCaCheck, file.string() + " is not the same CA as on " + name});
  };
  compare(server.ca_file, server.ca, other.ca);
  compare(server.etcd_ca_file, server.etcd_ca, other.etcd_ca);
  if (server.keys.ok() && other.keys.ok() && !server.keys->CanReadWritesOf(*other.keys)) {
    found.push_back(
        {kEncryptionCheck, "its encryption keys cannot read what " + name + " would write"});
  }
  return found;
}

// Pairs of a node's name and its mismatch.
std::vector<std::pair<std::string, FileMismatch>> ListNodeMismatches(
    const std::map<std::string, ApiServerFiles>& nodes, const ApiServerNeeds& needs) {
  std::vector<std::pair<std::string, FileMismatch>> all;
  std::set<std::pair<std::string, std::string_view>> failed;  // nodes and checks
  for (const auto& [name, server] : nodes) {
    for (FileMismatch& each : CompareWithSnapshot(server, needs)) {
      failed.emplace(name, each.check);
      all.emplace_back(name, std::move(each));
    }
  }
  // A node that fits the snapshot must not be blamed for differing from one that does not.
  const auto unfit = failed;
  for (const auto& [name, server] : nodes) {
    for (const auto& [other_name, other] : nodes) {
      for (FileMismatch& each : CompareWithNode(server, other_name, other)) {
        if (unfit.contains({other_name, each.check})) continue;
        if (failed.emplace(name, each.check).second) all.emplace_back(name, std::move(each));
      }
    }
  }
  return all;
}

ApiServerFiles WithContents(const FileReader& read, ApiServerFiles server) {
  const auto read_ca = [&](const Files::Path& path) {
    if (path.empty()) return std::string();
    return read(path).IgnoreError("the checks report an empty CA").value_or("");
  };
  server.ca = read_ca(server.ca_file);
  server.etcd_ca = read_ca(server.etcd_ca_file);
  if (server.encryption_file.empty()) return server;
  const Result<std::string> keys = read(server.encryption_file);
  server.keys = keys.ok() ? kubernetes::EncryptionKeys::Parse(*keys, server.encryption_file)
                          : Result<kubernetes::EncryptionKeys>(keys.error());
  return server;
}

}  // namespace

ApiServerFiles ReadApiServer(Files& files, const Files::Path& manifest) {
  const auto read = [&](const Files::Path& path) {
    return files.ReadAll(path, kApiServerFileBytesMax);
  };
  if (MayExist(files, manifest)) return ReadSavedApiServer(read, manifest);
  const auto installed =
      FindInstalled(files, {.manifests = {}}).IgnoreError("no API server is then found");
  for (const InstalledEtcd& etcd : installed.value_or(std::vector<InstalledEtcd>())) {
    if (etcd.k0s_files) return ReadK0sApiServer(read, *etcd.k0s_files);
  }
  return {};
}

ApiServerFiles ReadK0sApiServer(const FileReader& read, const K0sFiles& k0s) {
  return WithContents(read, {.is_here = true,
                             .ca_file = k0s.pki / "ca.crt",
                             .encryption_file = k0s.encryption_file,
                             .etcd_ca_file = k0s.pki / "etcd/ca.crt"});
}

ApiServerFiles ReadSavedApiServer(const FileReader& read, const Files::Path& manifest) {
  const Result<std::string> text = read(manifest);
  if (text.status().code() == Code::kNotFound) return {};
  if (!text.ok()) return {.failure = text.error()};
  const Result<StaticPod> pod = ParseStaticPod(*text, "kube-apiserver", manifest);
  if (!pod.ok()) return {.failure = pod.error()};
  const auto path_of = [&](std::string_view flag) {
    const std::string* path = pod->Flag(flag);
    return path == nullptr ? Files::Path() : pod->HostPath(*path).value_or(*path);
  };
  const std::string* address = pod->Flag("bind-address");
  const std::string* port = pod->Flag("secure-port");
  ApiServerFiles server{.is_here = true,
                        .ca_file = path_of("client-ca-file"),
                        .encryption_file = path_of("encryption-provider-config"),
                        .etcd_ca_file = path_of("etcd-cafile"),
                        .url = "https://" + Reachable(address == nullptr ? "" : *address) + ":" +
                               (port == nullptr ? "6443" : *port)};
  return WithContents(read, std::move(server));
}

Finding NoteOnApiServer(const ApiServerFiles& server) {
  std::string needed = server.ca_file.empty()
                           ? "the control plane certificates"
                           : "the certificates in " + server.ca_file.parent_path().string();
  if (!server.encryption_file.empty()) {
    needed += " and the EncryptionConfiguration " + server.encryption_file.string();
  } else if (!server.is_here) {
    needed += " and the EncryptionConfiguration, if the API server has one";
  }
  return {.severity = Severity::kNote,
          .subject = kKubernetesSubject,
          .found = "restoring Kubernetes also requires files that etcd backups do not contain: " +
                   needed,
          .advice = Remedy("back them up too; see ", {"help", {"control-plane-files"}})};
}

Result<ApiServerNeeds> FindApiServerNeeds(const mvcc::KeySpace& keys, std::int64_t revision,
                                          const std::stop_token& stop) {
  WARDEN_ASSIGN_OR_RETURN(const mvcc::VisibleRecords visible,
                          mvcc::FindVisible(keys, revision, stop));
  ApiServerNeeds needs;
  std::map<std::string, std::pair<std::string, std::string>> newest;  // by resource and mark
  const auto visit = [&](const mvcc::Entry& entry) {
    const mvcc::Record& record = entry.record;
    if (!visible.Contains(entry.number)) return true;
    if (record.key == kPublishedCaKey) needs.published_ca = record.value;
    const std::string_view mark = kubernetes::EncryptionMark(record.value);
    if (mark.empty() && !record.key.starts_with("/registry/secrets/")) return true;
    const auto object = kubernetes::ParseKey(record.key);
    const auto [sample, is_oldest] =
        newest.try_emplace(std::string(object ? object->folder : "").append(mark));
    sample->second.first = record.key;
    sample->second.second = mark.empty() ? "" : record.value;
    if (is_oldest) needs.samples.insert(sample->second);
    return true;
  };
  WARDEN_RETURN_IF_ERROR(keys.ForEach(visit, stop));
  for (auto& [kind, sample] : newest) needs.samples.insert(std::move(sample));
  return needs;
}

std::vector<FileMismatch> CompareWithSnapshot(const ApiServerFiles& server,
                                              const ApiServerNeeds& needs) {
  std::vector<FileMismatch> found = {{kCaCheck, FindCaMismatch(server, needs)},
                                     {kEncryptionCheck, FindKeyMismatch(server, needs)}};
  std::erase_if(found, [](const FileMismatch& each) { return each.cause.empty(); });
  return found;
}

Result<std::vector<std::string>> CheckApiServers(const std::map<std::string, ApiServerFiles>& nodes,
                                                 const ApiServerNeeds& needs,
                                                 const std::vector<std::string>& ignored) {
  std::map<std::pair<std::string_view, std::string>, std::vector<std::string>> names_by_cause;
  for (const auto& [name, mismatch] : ListNodeMismatches(nodes, needs))
    names_by_cause[{mismatch.check, mismatch.cause}].push_back(name);
  std::vector<std::string> overridden;
  std::vector<std::string> refused;
  std::set<std::string> checks;
  for (const auto& [mismatch, names] : names_by_cause) {
    const auto& [check, cause] = mismatch;
    const bool is_ignored = std::ranges::count(ignored, check) > 0;
    (is_ignored ? overridden : refused).push_back(Join(names, ", ") + ": " + cause);
    if (!is_ignored) checks.emplace(check);
  }
  if (refused.empty()) return overridden;
  const Remedy remedy(
      "give each of these nodes the files that belong to this state; see ",
      {"help", {"lost-control-plane#if-the-ca-or-the-keys-do-not-match"}},
      ". To restore anyway, add --ignore " + Join({checks.begin(), checks.end()}, ","));
  return Status(Code::kFailedPrecondition, Join(refused, "; "), remedy);
}

Findings RemarkOnApiServer(const ApiServerFiles& server, const ApiServerNeeds& needs) {
  Findings findings = {NoteOnApiServer(server)};
  findings.front().advice = {};
  if (!server.is_here) findings.front().found += kExtractHint;
  for (const FileMismatch& each : CompareWithSnapshot(server, needs)) {
    findings.push_back(
        {.severity = Severity::kWarning,
         .subject = kKubernetesSubject,
         .found = each.cause + "; every control plane node needs the right files" + kExtractHint});
  }
  std::set<std::string_view> used;
  for (const auto& [key, value] : needs.samples) {
    if (!value.empty()) used.insert(kubernetes::EncryptionMark(value));
  }
  if (!used.empty() && FindKeyMismatch(server, needs).empty()) {
    findings.push_back({.severity = Severity::kNote,
                        .subject = kKubernetesSubject,
                        .found = DescribeMarks(used) + ", and " + server.encryption_file.string() +
                                 " on this host has these keys"});
  }
  return findings;
}

}  // namespace warden::machine
