#include "exporter/backup/manifest_proof.h"

#include <array>

#include "exporter/backup/changes.h"
#include "exporter/base/json.h"

namespace warden::backup {
namespace {

constexpr std::array<std::string_view, 4> kChangeable = {"holds", "notes", "quarantined",
                                                         "quarantine_cause"};

// However it is spaced, and whatever the order of its fields.
std::string SignedText(ParsedJson manifest) {
  manifest.erase(std::string(kKeyedDigestField));
  if (FindField(manifest, "stored") == nullptr) {
    for (const std::string_view field : kChangeable) manifest.erase(std::string(field));
  }
  return DumpJson(Json(manifest));
}

}  // namespace

void Sign(Manifest& manifest, const DigestKeys& keys) {
  manifest.keyed_digest.clear();
  if (keys.empty()) return;
  // The same text that a reader parses.
  const Result<ParsedJson> json = ParseJson(DumpJson(ToJson(manifest)));
  if (json.ok()) manifest.keyed_digest = keys.Make(SignedText(*json));
}

ManifestProof Prove(std::string_view text, const DigestKeys& keys) {
  if (keys.empty()) return ManifestProof::kNoKey;
  const Result<ParsedJson> json = ParseJson(text);
  if (!json.ok() || !json->is_object()) return ManifestProof::kForged;
  const ParsedJson* digest = FindField(*json, kKeyedDigestField);
  if (digest == nullptr) return ManifestProof::kUnsigned;
  const bool matches =
      digest->is_string() && keys.Match(SignedText(*json), digest->get<std::string>());
  return matches ? ManifestProof::kProven : ManifestProof::kForged;
}

Result<ManifestProof> ProveStored(Files& files, const Files::Path& directory, const std::string& id,
                                  const DigestKeys& keys) {
  if (keys.empty()) return ManifestProof::kNoKey;
  WARDEN_ASSIGN_OR_RETURN(const std::string text,
                          files.ReadAll(directory / ManifestName(id), kManifestBytesMax));
  return Prove(text, keys);
}

bool IsForged(Files& files, const Files::Path& directory, const std::string& id,
              const DigestKeys& keys) {
  const Result<ManifestProof> proof = ProveStored(files, directory, id, keys);
  return proof.ok() && *proof == ManifestProof::kForged;
}

bool IsFetched(const Manifest& manifest) {
  return !manifest.fetched_from.empty();
}

Status ForgedManifest(const std::string& id) {
  return {Code::kDataLoss, "the manifest of backup " + id +
                               " failed authentication with manifest_key_file: it was modified or "
                               "signed with a different key"};
}

}  // namespace warden::backup
