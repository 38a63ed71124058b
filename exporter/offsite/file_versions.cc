#include "exporter/offsite/file_versions.h"

#include <algorithm>
#include <utility>

#include "exporter/base/record_store.h"
#include "exporter/base/sha256.h"
#include "exporter/base/text.h"
#include "exporter/offsite/description.h"

namespace warden::offsite {
namespace {

// Another replica may have a backup that it has not uploaded yet.
constexpr std::chrono::days kReplacedFilesGrace{7};

constexpr const char* kApiServerManifestPath = "/etc/kubernetes/manifests/kube-apiserver.yaml";

Result<FileVersion> ParseFileRecord(const std::string& name, std::string_view text,
                                    const DigestKeys& keys) {
  WARDEN_ASSIGN_OR_RETURN(const ParsedJson json, ParseRecordText(text));
  if (!keys.empty() && VerifySignedRecord(name, json, keys) != backup::ManifestProof::kProven)
    return Status(Code::kDataLoss, "it is not signed with the manifest key");
  WARDEN_ASSIGN_OR_RETURN(FileVersion version, ReadRecord<FileVersion>(json));
  if (version.RecordName() != name) return Status(Code::kDataLoss, "the file was renamed");
  return version;
}

}  // namespace

std::vector<std::string> FileVersion::ListProblems() const {
  std::vector<std::string> problems = omitted;
  for (const std::string& path : missing_manifests) problems.push_back(path + " is missing");
  return problems;
}

bool FileVersion::HasManifest(const std::string& path) const {
  return manifests ? std::ranges::count(*manifests, path) > 0 : has_api_server;
}

std::string FileVersion::FormatSigned(const DigestKeys& keys) const {
  return FormatSignedRecord(RecordName(), WriteRecord(*this), keys);
}

Status FileVersion::CheckArchive(std::string_view archive) const {
  Sha256 digest;
  digest.Add(archive);
  if (FormatHex(digest.Digest()) == sha256) return {};
  return {Code::kDataLoss, ArchiveName() + " does not match its checksum"};
}

void FileVersion::ListFields(RecordFields& fields) {
  fields("id", id);
  fields("host", host);
  fields("since", since);
  fields("stored", stored);
  fields("file_count", file_count);
  fields("size_bytes", size_bytes);
  fields("sha256", sha256);
  fields("has_api_server", has_api_server);
  fields("recipients", recipients);
  fields("stamps", stamps);
  fields("omitted", omitted);
  fields("skipped", skipped, Presence::kAdded);
  fields("manifests", manifests);
  fields("missing_manifests", missing_manifests, Presence::kAdded);
}

std::string HostOfFileRecord(const std::string& name) {
  const std::size_t first = name.find('.');
  const std::size_t last = name.rfind('.');
  const bool is_record = name.ends_with(".json") && first < last && HasOnly(name, "._-") &&
                         backup::IsId(name.substr(0, first));
  return is_record ? name.substr(first + 1, last - first - 1) : "";
}

Result<FileVersions> FileVersions::Read(Files& files, const Files::Path& folder,
                                        const DigestKeys& keys) {
  FileVersions found;
  WARDEN_ASSIGN_OR_RETURN(const auto stems, ListIds(files, folder, ".json"));
  for (const std::string& stem : stems) {
    const std::string name = stem + ".json";
    if (HostOfFileRecord(name).empty()) continue;
    WARDEN_ASSIGN_OR_RETURN(const auto text,
                            IfPresent(files.ReadAll(folder / name, kRecordBytesMax)));
    if (!text) continue;  // just pruned
    Result<FileVersion> version = ParseFileRecord(name, *text, keys).WithContext(name);
    if (version.ok()) {
      found.versions.push_back(*std::move(version));
    } else {
      found.rejected.push_back(version.error());
    }
  }
  return found;
}

std::set<std::string> FileVersions::Hosts() const {
  std::set<std::string> hosts;
  for (const FileVersion& version : versions) hosts.insert(version.host);
  return hosts;
}

std::vector<FileVersion> FileVersions::OfHost(const std::string& host) const {
  std::vector<FileVersion> own;
  bool had_api_server = false;
  for (FileVersion version : versions) {
    if (version.host != host) continue;
    // Older records have only this sign that the manifests were moved aside.
    if (!version.manifests && had_api_server && !version.has_api_server)
      version.missing_manifests = {kApiServerManifestPath};
    had_api_server = had_api_server || version.has_api_server;
    // Unchanged files, stored for a new key or by a rolled-back host, must not hide older versions.
    if (!own.empty() && version.since <= own.back().since) version.since = version.stored;
    own.push_back(std::move(version));
  }
  return own;
}

std::optional<FileVersion> FileVersions::At(const std::string& host, WallTime time) const {
  std::optional<FileVersion> chosen;
  for (const FileVersion& version : OfHost(host)) {
    if (!chosen || version.since <= time) chosen = version;
  }
  return chosen;
}

std::vector<FileVersion> FileVersions::FindDonors(const FileVersion& version) const {
  std::vector<std::string> wanted = version.missing_manifests;
  std::vector<FileVersion> donors;
  for (auto each = versions.rbegin(); each != versions.rend() && !wanted.empty(); ++each) {
    if (each->host != version.host || each->stored >= version.stored) continue;
    const auto has = [&](const std::string& path) { return each->HasManifest(path); };
    if (std::erase_if(wanted, has) > 0) donors.push_back(*each);
  }
  return donors;
}

std::vector<FileVersion> FileVersions::FindExpired(const std::vector<backup::Brief>& backups,
                                                   Seconds archive_keep_within,
                                                   WallTime now) const {
  // A base backup is needed for at most 2.25 times `keep_within`: up to 1.25 until the next base is
  // taken, and 1 more until the recovery window has moved past that one.
  const Seconds reach = archive_keep_within / 4 * 9 + backup::kClockSkewMax;
  std::vector<FileVersion> expired;
  for (const std::string& host : Hosts()) {
    const std::vector<FileVersion> own = OfHost(host);
    for (std::size_t i = 0; i + 1 < own.size(); ++i) {
      const FileVersion& next = own[i + 1];
      if (now < next.stored + std::max<Seconds>(kReplacedFilesGrace, reach)) continue;
      const auto needs_it = [&](const backup::Brief& each) {
        const WallTime started = each.started == WallTime() ? each.created : each.started;
        return started - backup::kClockSkewMax <= next.since &&
               (i == 0 || own[i].since <= each.created + reach);
      };
      if (std::ranges::none_of(backups, needs_it)) expired.push_back(own[i]);
    }
    std::set<std::string> donors;
    for (const FileVersion& version : own) {
      if (std::ranges::count(expired, version.id, &FileVersion::id) > 0) continue;
      for (const FileVersion& donor : FindDonors(version)) donors.insert(donor.id);
    }
    std::erase_if(expired, [&](const FileVersion& each) { return donors.contains(each.id); });
  }
  return expired;
}

}  // namespace warden::offsite
