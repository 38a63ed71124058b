#include "exporter/recovery_point/snapshot_directory.h"

#include <algorithm>
#include <memory>
#include <span>
#include <string_view>

#include "exporter/backup/origins.h"
#include "exporter/base/text.h"
#include "exporter/offsite/description.h"
#include "exporter/snapshot/form.h"

namespace warden::recovery_point {
namespace {

constexpr std::string_view kSnapshotSuffix = ".db";
constexpr std::string_view kUnfinishedSuffixes[] = {".partial", ".part", ".tmp", ".deleted"};
constexpr std::size_t kNamesShown = 5;
constexpr const char* kNoSnapshots = "not snapshots";

template <typename Range>
bool EndsWithAny(std::string_view name, const Range& suffixes) {
  return std::ranges::any_of(suffixes,
                             [&](std::string_view suffix) { return name.ends_with(suffix); });
}

// For files that do not begin as a snapshot: whether one was meant to be there, and is damaged.
bool SoundsLikeSnapshot(std::string_view name) {
  constexpr std::string_view kSuffixes[] = {".db",     ".snapshot", ".db.gz",
                                            ".db.zst", ".db.age",   ".db.zst.age"};
  // K3s' own and Gardener's have no suffix, but a time at the end.
  constexpr std::string_view kIntros[] = {"etcd-snapshot-", "on-demand-", "Full-"};
  if (EndsWithAny(name, kSuffixes)) return true;
  const bool has_intro =
      std::ranges::any_of(kIntros, [&](std::string_view intro) { return name.starts_with(intro); });
  return has_intro && name.back() >= '0' && name.back() <= '9';
}

struct Looked {
  std::string head;
  snapshot::Explanation explained;
};

Result<Looked> LookAt(Files& files, const Files::Path& path) {
  WARDEN_ASSIGN_OR_RETURN(const std::unique_ptr<ReadableFile> file, files.Open(path));
  WARDEN_ASSIGN_OR_RETURN(const FileState state, file->State());
  Looked looked{.head = std::string(snapshot::kPackingBytes, '\0'), .explained = {}};
  WARDEN_ASSIGN_OR_RETURN(const std::size_t count,
                          file->ReadAt(0, std::as_writable_bytes(std::span(looked.head))));
  looked.head.resize(count);
  if (snapshot::BeginsAsDatabase(looked.head)) return looked;
  WARDEN_ASSIGN_OR_RETURN(looked.explained,
                          snapshot::ExplainFile(*file, state.size_bytes, path.string()));
  return looked;
}

// Why the file is left out; empty if it must be verified.
std::string WhyNot(Files& files, const Files::Path& path, const DirectoryEntry& entry,
                   bool can_decrypt) {
  using Kind = snapshot::Explanation::Kind;
  if (entry.is_directory) return "directories; run the command for each of them";
  if (EndsWithAny(entry.name, kUnfinishedSuffixes)) return "unfinished files";
  if (entry.name.ends_with(".db.offsite")) return "stored only off-site; use `backup verify`";
  if (entry.name.ends_with(kSnapshotSuffix)) return "";
  const Result<Looked> looked = LookAt(files, path);
  if (!looked.ok()) {
    // A file that cannot be read is reported as an error.
    return looked.error().code() == Code::kInvalidArgument ? "not regular files" : "";
  }
  if (snapshot::BeginsAsDatabase(looked->head)) return "";
  const snapshot::Packing packing = snapshot::PackingOf(looked->head);
  if (packing == snapshot::Packing::kAge && !can_decrypt) {
    return "encrypted with age; add --key-file FILE to open them";
  }
  if (packing != snapshot::Packing::kNone) return "";
  if (looked->explained.kind == Kind::kArchive) return looked->explained.text;
  if (looked->explained.kind == Kind::kDamaged || SoundsLikeSnapshot(entry.name)) return "";
  return kNoSnapshots;
}

// Whether the directory is a destination that has its description.
bool IsDescribed(Files& files, const Files::Path& directory) {
  const Result<std::vector<DirectoryEntry>> records = files.List(directory / offsite::kMetaName);
  return records.ok() && std::ranges::any_of(*records, [](const DirectoryEntry& record) {
           return record.name.starts_with("description.");
         });
}

}  // namespace

Result<DirectoryContent> FindSnapshots(Files& files, const Files::Path& directory,
                                       bool can_decrypt) {
  WARDEN_ASSIGN_OR_RETURN(std::vector<DirectoryEntry> entries, files.List(directory));
  std::ranges::sort(entries, {}, &DirectoryEntry::name);
  DirectoryContent content;
  const Files::Path live = directory / "member" / "snap" / "db";
  WARDEN_ASSIGN_OR_RETURN(const bool is_data_directory, Exists(files, live));
  for (const DirectoryEntry& entry : entries) {
    if (entry.name == backup::kOriginsDirectory) continue;
    if (entry.is_directory && entry.name == offsite::kMetaName && IsDescribed(files, directory)) {
      continue;
    }
    if (is_data_directory && entry.name == "member") {
      content.snapshots.push_back(live);
      continue;
    }
    const Files::Path path = directory / entry.name;
    const std::string why_not = WhyNot(files, path, entry, can_decrypt);
    if (why_not.empty()) {
      content.snapshots.push_back(path);
    } else {
      content.left_out[why_not].push_back(entry.name);
    }
  }
  // The manifest of a backup is read with it.
  const auto manifests = content.left_out.find(kNoSnapshots);
  if (manifests == content.left_out.end()) return content;
  std::erase_if(manifests->second, [&](const std::string& name) {
    return name.ends_with(".json") &&
           std::ranges::any_of(content.snapshots, [&](const Files::Path& path) {
             const std::string snapshot = path.filename().string();
             return snapshot.substr(0, snapshot.find('.')) + ".json" == name;
           });
  });
  if (manifests->second.empty()) content.left_out.erase(manifests);
  return content;
}

bool HoldsSnapshot(Files& files, const offsite::UnpackedFile& file) {
  if (SoundsLikeSnapshot(file.name().filename().string())) return true;
  const Result<Looked> looked = LookAt(files, file.path());
  return !looked.ok() || snapshot::BeginsAsDatabase(looked->head) ||
         looked->explained.kind == snapshot::Explanation::Kind::kDamaged;
}

std::vector<std::string> Describe(const LeftOut& left_out) {
  std::vector<std::string> lines;
  for (const auto& [reason, names] : left_out) {
    const std::size_t shown = std::min(names.size(), kNamesShown);
    std::string line =
        Join({names.begin(), names.begin() + static_cast<std::ptrdiff_t>(shown)}, ", ");
    if (shown < names.size()) line += " and " + std::to_string(names.size() - shown) + " more";
    lines.push_back("skipped " + ToSingleLine(line) + ": " + reason);
  }
  return lines;
}

}  // namespace warden::recovery_point
