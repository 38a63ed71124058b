#include "exporter/backup/local_forms.h"

#include <fmt/core.h>

#include "exporter/backup/locations.h"
#include "exporter/base/record_store.h"
#include "exporter/base/sha256.h"
#include "exporter/base/text.h"
#include "exporter/snapshot/seekable.h"
#include "exporter/snapshot/stored_file.h"

namespace warden::backup {
namespace {

Result<LocalFile> CheckPlainForm(Files& files, const Files::Path& path, std::uint64_t size_bytes) {
  WARDEN_ASSIGN_OR_RETURN(const DirectoryEntry file, files.Stat(path));
  if (!file.is_regular) {
    return Status(Code::kDataLoss,
                  "the snapshot file " + path.filename().string() + " is not a regular file");
  }
  if (file.size_bytes == size_bytes) return LocalFile();
  return Status(Code::kDataLoss,
                fmt::format("the snapshot file has {} bytes, but the manifest says {}",
                            file.size_bytes, size_bytes));
}

Result<LocalFile> CheckCompressedForm(Files& files, const Files::Path& path) {
  WARDEN_ASSIGN_OR_RETURN(const auto file, files.Open(path));
  WARDEN_ASSIGN_OR_RETURN(const FileState state, file->State());
  WARDEN_ASSIGN_OR_RETURN(const bool is_complete, snapshot::HasSeekTable(*file));
  if (is_complete) return LocalFile{LocalForm::kCompressed, state.size_bytes};
  return Status(Code::kDataLoss,
                path.filename().string() + " is truncated, or was compressed elsewhere",
                "try to unpack it with `zstd -d`");
}

struct OffloadMarker {
  std::string destination;

  void ListFields(RecordFields& fields) {
    fields("destination", destination);
    std::string unused;  // earlier versions require the field
    fields("lost", unused, Presence::kAdded);
  }
};

Result<LocalFile> CheckOffloadedForm(Files& files, const Files::Path& directory,
                                     const std::string& id) {
  WARDEN_ASSIGN_OR_RETURN(const auto destinations, LocateOffloaded(files, directory, id));
  if (!destinations.empty()) return LocalFile{.form = LocalForm::kOffloaded};
  return Status(Code::kDataLoss,
                "the backup is stored only off-site, and no destination is known to have an intact "
                "copy",
                Remedy("if one has, run ", {"backup rebuild"})
                    .Then({"; to give the backup up, run ", {"backup delete", {id}}}));
}

}  // namespace

std::string LocalFileName(std::string_view id, LocalForm form) {
  std::string name = SnapshotName(id);
  if (form == LocalForm::kCompressed) name += snapshot::kCompressedSuffix;
  if (form == LocalForm::kOffloaded) name += snapshot::kOffloadedSuffix;
  return name;
}

std::string FormName(LocalForm form) {
  if (form == LocalForm::kPlain) return "plain";
  return form == LocalForm::kCompressed ? "compressed" : "off-site";
}

Result<LocalFile> FindLocalFile(Files& files, const Files::Path& directory, const std::string& id,
                                std::uint64_t size_bytes) {
  const auto check = [&](LocalForm form) {
    const Files::Path path = directory / LocalFileName(id, form);
    if (form == LocalForm::kPlain) return CheckPlainForm(files, path, size_bytes);
    if (form == LocalForm::kCompressed) return CheckCompressedForm(files, path);
    return CheckOffloadedForm(files, directory, id);
  };
  // A backup moves through the forms in this order, so a concurrent change cannot hide it.
  for (const LocalForm form :
       {LocalForm::kPlain, LocalForm::kCompressed, LocalForm::kOffloaded, LocalForm::kPlain}) {
    Result<LocalFile> found = check(form);
    if (found.status().code() != Code::kNotFound) return found;
  }
  return Status(Code::kNotFound, "the snapshot file " + SnapshotName(id) + " is missing");
}

bool IsOffloaded(Files& files, const Files::Path& directory, const std::string& id) {
  const auto exists = [&](LocalForm form) {
    return Exists(files, directory / LocalFileName(id, form))
        .IgnoreError("opening the snapshot then reports the problem");
  };
  return exists(LocalForm::kPlain) == false && exists(LocalForm::kCompressed) == false &&
         exists(LocalForm::kOffloaded) == true;
}

Result<std::vector<std::string>> LocateOffloaded(Files& files, const Files::Path& directory,
                                                 const std::string& id) {
  WARDEN_ASSIGN_OR_RETURN(
      const auto marker,
      LoadRecord<OffloadMarker>(files, directory / LocalFileName(id, LocalForm::kOffloaded)));
  WARDEN_ASSIGN_OR_RETURN(const auto copies, ListIndexedCopies(files, directory, id));
  std::vector<std::string> destinations;
  for (const auto& [destination, copy] : copies) {
    // With write-only credentials, nobody would notice that a copy is gone.
    const bool was_verified = destination == marker.destination || !copy.stored->proof.empty();
    if (was_verified) destinations.push_back(destination);
  }
  return destinations;
}

Status ReplaceWithMarker(Files& files, const Files::Path& directory, const std::string& id,
                         const std::string& destination) {
  WARDEN_RETURN_IF_ERROR(SaveRecord(files, directory / LocalFileName(id, LocalForm::kOffloaded),
                                    OffloadMarker{destination}));
  return RemoveOtherForms(files, directory, id, LocalForm::kOffloaded);
}

Result<bool> HasCompressedFile(Files& files, const Files::Path& directory, const std::string& id) {
  WARDEN_ASSIGN_OR_RETURN(
      const auto file,
      IfPresent(files.Open(directory / LocalFileName(id, LocalForm::kCompressed))));
  if (!file) return false;
  return snapshot::HasSeekTable(**file);
}

Status RemoveOtherForms(Files& files, const Files::Path& directory, const std::string& id,
                        LocalForm kept) {
  for (const LocalForm form : {LocalForm::kOffloaded, LocalForm::kCompressed, LocalForm::kPlain}) {
    if (form == kept) continue;
    WARDEN_RETURN_IF_ERROR(RemoveIfThere(files, directory / LocalFileName(id, form)));
  }
  return files.SyncDirectory(directory);
}

Status CheckSha256(const ReadableFile& content, const Manifest& manifest,
                   const std::stop_token& stop) {
  Sha256 digest;
  std::string buffer(kSha256ReadBytes, '\0');
  for (std::uint64_t offset = 0;;) {
    if (stop.stop_requested()) return {Code::kCancelled, "cancelled"};
    WARDEN_ASSIGN_OR_RETURN(const std::size_t count,
                            content.ReadAt(offset, std::as_writable_bytes(std::span(buffer))));
    if (count == 0) break;
    digest.Add({buffer.data(), count});
    offset += count;
  }
  if (FormatHex(digest.Digest()) == manifest.sha256) return {};
  return {Code::kDataLoss, "the SHA-256 of the snapshot differs from the manifest"};
}

Json ToListedJson(const Manifest& manifest) {
  const LocalForm form = manifest.local.form;
  Json json = ToJson(manifest);
  json["file"] = form == LocalForm::kOffloaded ? Json() : Json(LocalFileName(manifest.id, form));
  json["local"] = {{"form", FormName(form)},
                   {"size_bytes", manifest.local.BytesOnDisk(manifest.size_bytes)}};
  return json;
}

}  // namespace warden::backup
