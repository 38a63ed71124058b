#include "exporter/machine/api_server.h"

#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "exporter/base/text.h"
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

Finding ApiServerWarning(std::string text) {
  return {.severity = Severity::kWarning, .subject = kKubernetesSubject, .found = std::move(text)};
}

// `published` is the value of the ConfigMap, or empty if the snapshot has no readable value.
void CheckClusterCa(const ApiServerFiles& server, std::string_view published, Findings& findings) {
  if (!server.failure.ok())
    findings.push_back(
        ApiServerWarning("the cluster CA was not checked: " + server.failure.message()));
  if (server.ca_file.empty()) return;
  // The second line of a PEM certificate contains its serial number.
  const std::vector<std::string_view> lines = Split(server.ca, '\n');
  const bool is_readable = lines.size() > 1;
  if (is_readable && (published.empty() || !lines[0].starts_with("-----BEGIN") ||
                      published.find(Trim(lines[1])) != std::string_view::npos)) {
    return;
  }
  findings.push_back(ApiServerWarning(
      server.ca_file.string() +
      (is_readable ? " is not the certificate authority of the snapshot" : " cannot be read") +
      "; without the old certificates, kubelets and service account tokens are rejected: restore "
      "the old files to " +
      server.ca_file.parent_path().string() + kExtractHint));
}

Finding JudgeEncryption(const ApiServerFiles& server, const std::set<std::string>& used,
                        const std::set<std::string>& missing) {
  std::vector<std::string> names;
  for (const std::string& mark : missing.empty() ? used : missing) {
    names.push_back(kubernetes::DescribeMark(mark));
  }
  const std::string needs = "the snapshot has values that are encrypted with " + Join(names, ", ");
  const std::string file = server.encryption_file.string();
  if (missing.empty()) {
    return {.severity = Severity::kNote,
            .subject = kKubernetesSubject,
            .found = needs + ", and " + file + " has these keys"};
  }
  std::string reason = file + " cannot decrypt them";
  if (!server.keys.ok()) reason = file + " cannot be read as an EncryptionConfiguration";
  if (file.empty()) reason = "no API server on this host has an EncryptionConfiguration";
  if (!server.failure.ok()) reason = "the API server manifest cannot be read";
  return ApiServerWarning(
      needs + ", but " + reason +
      "; an API server becomes ready only if its --encryption-provider-config contains these keys" +
      kExtractHint);
}

Result<Finding> CheckEncryptedValues(const ApiServerFiles& server, const mvcc::KeySpace& keys,
                                     std::int64_t revision, const std::stop_token& stop) {
  WARDEN_ASSIGN_OR_RETURN(const mvcc::VisibleRecords visible,
                          mvcc::FindVisible(keys, revision, stop));
  std::set<std::string> used;
  std::set<std::string> missing;
  const auto visit = [&](const mvcc::Entry& entry) {
    const mvcc::Record& record = entry.record;
    const std::string_view mark = kubernetes::EncryptionMark(record.value);
    if (mark.empty() || !visible.Contains(entry.number)) return true;
    used.emplace(mark);
    if (!server.keys.ok() || !server.keys->CanRead(record.key, record.value)) missing.emplace(mark);
    return true;
  };
  WARDEN_RETURN_IF_ERROR(keys.ForEach(visit, stop));
  return used.empty() ? Finding() : JudgeEncryption(server, used, missing);
}

}  // namespace

ApiServerFiles ReadApiServer(Files& files, const Files::Path& manifest) {
  return ReadSavedApiServer(
      [&](const Files::Path& path) { return files.ReadAll(path, kApiServerFileBytesMax); },
      manifest);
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
  ApiServerFiles server{.is_here = true,
                        .ca_file = path_of("client-ca-file"),
                        .encryption_file = path_of("encryption-provider-config")};
  if (!server.ca_file.empty()) {
    const Result<std::string> ca = read(server.ca_file);
    if (ca.ok()) server.ca = *ca;
  }
  if (server.encryption_file.empty()) return server;
  const Result<std::string> keys = read(server.encryption_file);
  server.keys = keys.ok() ? kubernetes::EncryptionKeys::Parse(*keys, server.encryption_file)
                          : Result<kubernetes::EncryptionKeys>(keys.error());
  return server;
}

Finding NoteOnApiServer(const ApiServerFiles& server) {
  std::string needed = server.ca_file.empty()
                           ? "the control plane certificates (kubeadm: /etc/kubernetes/pki)"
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

Result<Findings> CheckApiServer(const ApiServerFiles& server, const mvcc::KeySpace& keys,
                                std::int64_t revision, const std::stop_token& stop) {
  bool has_encrypted = false;
  std::string published;
  const auto visit = [&](const mvcc::Entry& entry) {
    const mvcc::Record& record = entry.record;
    if (record.revision.main > revision) return false;
    const bool is_encrypted = !kubernetes::EncryptionMark(record.value).empty();
    has_encrypted = has_encrypted || is_encrypted;
    if (record.key == kPublishedCaKey) published = is_encrypted ? "" : record.value;
    return true;
  };
  WARDEN_RETURN_IF_ERROR(keys.ForEach(visit, stop));
  Findings findings = {NoteOnApiServer(server)};
  findings.front().advice = {};
  if (!server.is_here) findings.front().found += kExtractHint;
  CheckClusterCa(server, published, findings);
  if (!has_encrypted) return findings;
  WARDEN_ASSIGN_OR_RETURN(Finding encryption, CheckEncryptedValues(server, keys, revision, stop));
  if (encryption.severity != Severity::kOk) findings.push_back(std::move(encryption));
  return findings;
}

}  // namespace warden::machine
