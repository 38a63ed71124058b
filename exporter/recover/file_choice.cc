#include "exporter/recover/file_choice.h"

#include <algorithm>
#include <set>
#include <utility>

#include "exporter/machine/kubeadm_checks.h"
#include "exporter/machine/static_pod.h"

namespace warden::recover {
namespace {

// Each version has to be downloaded and decrypted.
constexpr std::size_t kVersionsPerHostMax = 10;

// Follows one link, which always points to a name in its own directory.
Result<std::string> ReadSavedFile(const std::vector<TreeEntry>& entries, const Files::Path& path) {
  const auto find = [&](const Files::Path& wanted) {
    return std::ranges::find(entries, wanted.relative_path().string(), &TreeEntry::path);
  };
  auto entry = find(path);
  if (entry != entries.end() && entry->kind == TreeEntry::Kind::kLink)
    entry = find(path.parent_path() / entry->content);
  if (entry != entries.end() && entry->kind == TreeEntry::Kind::kFile) return entry->content;
  return Status(Code::kNotFound, path.string() + " is not among the saved files");
}

// Returns nullopt unless the files are those of this member.
std::optional<std::string> FindManifestOf(const std::vector<TreeEntry>& entries,
                                          const std::string& member) {
  const Result<std::string> text = ReadSavedFile(entries, machine::kKubeadmEtcdManifest);
  if (!text.ok()) return std::nullopt;
  const auto pod = machine::ParseStaticPod(*text, "etcd", machine::kKubeadmEtcdManifest);
  const std::string* name = pod.ok() ? pod->EtcdSetting("name") : nullptr;
  return name != nullptr && *name == member ? std::optional(*text) : std::nullopt;
}

// Returns the versions that may be the member's at `time`, the most likely first.
Result<std::vector<host_files::ChosenVersion>> ListCandidateVersions(
    const offsite::FileVersions& stored, const std::string& member, std::optional<WallTime> time) {
  // kubeadm names the member after the node, which is usually but not always the host name.
  std::set<std::string> hosts = stored.Hosts();
  if (hosts.contains(member)) hosts = {member};
  std::vector<host_files::ChosenVersion> in_effect;
  std::vector<host_files::ChosenVersion> earlier;
  for (const std::string& host : hosts) {
    WARDEN_ASSIGN_OR_RETURN(auto chosen, host_files::ChooseVersionAt(stored, host, time));
    const std::vector<offsite::FileVersion> own = stored.OfHost(host);
    auto each = std::ranges::find(own, chosen.version.id, &offsite::FileVersion::id);
    for (std::size_t count = 1; each != own.begin() && count < kVersionsPerHostMax; ++count)
      earlier.push_back({.version = *--each});
    in_effect.push_back(std::move(chosen));
  }
  // A host that was set up only after `time` comes last.
  const auto rank = [&](const host_files::ChosenVersion& each) {
    return time && each.version.since > *time ? WallTime::min() : each.version.since;
  };
  std::ranges::stable_sort(in_effect, std::greater(), rank);
  std::ranges::stable_sort(earlier, std::greater(), rank);
  in_effect.insert(in_effect.end(), earlier.begin(), earlier.end());
  return in_effect;
}

// Considers only the versions with the etcd manifest of `member`, if that is set.
Result<std::optional<NodeFiles>> FindFirstFit(
    const FileChooser& chooser, const std::vector<host_files::ChosenVersion>& candidates,
    const std::optional<std::string>& member, const machine::ApiServerNeeds& needs) {
  std::optional<NodeFiles> unfit;
  for (const host_files::ChosenVersion& each : candidates) {
    Result<host_files::VersionContents> contents = chooser.read(each.version);
    if (!contents.ok() && unfit) continue;
    WARDEN_RETURN_IF_ERROR(contents.status());
    std::optional<std::string> manifest =
        member ? FindManifestOf(contents->entries, *member) : std::string();
    if (!manifest) continue;
    machine::ApiServerFiles api_server = machine::ReadSavedApiServer(
        [&](const Files::Path& path) { return ReadSavedFile(contents->entries, path); });
    NodeFiles files{each, *std::move(contents), *std::move(manifest), std::move(api_server)};
    // Files without an API server, as during `kubeadm init`, contradict nothing but do not fit.
    const bool fits = machine::CompareWithSnapshot(files.api_server, needs).empty() &&
                      (!unfit || files.api_server.is_here);
    if (fits && unfit) {
      files.chosen.warnings.push_back("version " + unfit->chosen.version.id +
                                      " has another CA or other keys than this data, so the "
                                      "older version " +
                                      each.version.id + " is used");
    }
    if (fits) return std::optional(std::move(files));
    if (!unfit) unfit = std::move(files);
  }
  return unfit;
}

}  // namespace

Result<std::optional<std::string>> FileChooser::FindNewestManifest(
    const std::string& member) const {
  WARDEN_ASSIGN_OR_RETURN(const auto candidates, ListCandidateVersions(stored, member, {}));
  Status failure;
  for (const host_files::ChosenVersion& each : candidates) {
    // A damaged version must not prevent the recovery of a state that does not need it.
    const Result<host_files::VersionContents> contents = read(each.version);
    if (failure.ok()) failure = contents.status();
    if (!contents.ok()) continue;
    if (auto manifest = FindManifestOf(contents->entries, member)) return manifest;
  }
  WARDEN_RETURN_IF_ERROR(failure);
  return std::optional<std::string>();
}

Result<std::optional<NodeFiles>> FileChooser::Choose(const std::string& member,
                                                     std::optional<WallTime> time,
                                                     const machine::ApiServerNeeds& needs) const {
  WARDEN_ASSIGN_OR_RETURN(const auto candidates, ListCandidateVersions(stored, member, time));
  return FindFirstFit(*this, candidates, member, needs);
}

Result<NodeFiles> FileChooser::ChooseOfHost(const std::string& host, WallTime time,
                                            const machine::ApiServerNeeds& needs) const {
  WARDEN_RETURN_IF_ERROR(host_files::ChooseVersionAt(stored, host, time).status());
  WARDEN_ASSIGN_OR_RETURN(const auto candidates, ListCandidateVersions(stored, host, time));
  WARDEN_ASSIGN_OR_RETURN(auto files, FindFirstFit(*this, candidates, std::nullopt, needs));
  return std::move(files.value());
}

}  // namespace warden::recover
