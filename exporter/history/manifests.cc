#include "exporter/history/manifests.h"

#include <algorithm>
#include <optional>

#include "exporter/kubernetes/decode.h"
#include "exporter/kubernetes/manifest.h"
#include "exporter/kubernetes/object.h"

namespace warden::history {
namespace {

// NOLINTNEXTLINE(bugprone-exception-escape): the JSON library throws only if memory runs out.
struct SelectedObject {
  std::string name;
  kubernetes::ObjectKey key;
  kubernetes::Decoded decoded;
  bool is_finished = false;
};

Result<SelectedObject> DecodeSelected(const std::string& name, const kubernetes::ObjectKey& key,
                                      const Value& value,
                                      const kubernetes::EncryptionKeys& encryption) {
  WARDEN_ASSIGN_OR_RETURN(const std::string bytes, encryption.Decrypt(name, value.bytes));
  Result<kubernetes::Decoded> decoded = kubernetes::Decode(bytes);
  if (!decoded.ok()) {
    return decoded.error().WithCode(Code::kDataLoss).AndRemedy("select the other types by name");
  }
  return SelectedObject{name, key, *std::move(decoded), kubernetes::IsFinished(key, bytes)};
}

std::optional<SkipReason> FindSkipReason(const SelectedObject& object,
                                         const std::set<std::string>& selected_uids) {
  const ParsedJson& json = object.decoded.json;
  if (kubernetes::IsGenerated(object.key, json)) return SkipReason::kGenerated;
  if (object.is_finished) return SkipReason::kFinished;
  // A controller would recreate these without their data.
  if (object.key.holds_data()) return std::nullopt;
  for (const ParsedJson& owner : kubernetes::FieldAt(json, "metadata.ownerReferences")) {
    const bool is_controller = kubernetes::FieldAt(owner, "controller") == true;
    if (is_controller && selected_uids.contains(kubernetes::TextAt(owner, "uid"))) {
      return SkipReason::kGenerated;
    }
  }
  return std::nullopt;
}

void AddManifest(SelectedObject& object, const Values& values, Manifests& manifests) {
  const kubernetes::ObjectKey& key = object.key;
  ParsedJson& json = object.decoded.json;
  for (const std::string& field : object.decoded.unknown_fields) {
    if (!field.starts_with("status.")) manifests.unknown_fields.insert(field);
  }
  const std::string volume = kubernetes::TextAt(json, "spec.volumeName");
  if (key.is_claim() && !volume.empty()) manifests.claimed_volumes.push_back(volume);
  if (values.contains(key.KeyOf(kubernetes::kCrdFolder, key.Resource()))) {
    manifests.needs_second_apply = true;
  }
  kubernetes::MakeManifest(key, json);
  manifests.objects.push_back(std::move(json));
}

}  // namespace

Result<Manifests> ExportManifests(const Values& values,
                                  const kubernetes::EncryptionKeys& encryption, bool with_secrets) {
  Manifests manifests;
  std::multimap<int, SelectedObject> by_rank;
  std::set<std::string> uids;
  std::set<std::string_view> tenants;
  for (const auto& [name, value] : values) {
    const auto key = kubernetes::ParseObjectKey(name, value.bytes);
    // Secrets are skipped before they are decrypted, so that the rest needs no encryption key.
    if (!key || (key->Is("secrets") && !with_secrets)) {
      manifests.skipped[key ? SkipReason::kSecret : SkipReason::kNotAnObject].push_back(name);
      continue;
    }
    WARDEN_ASSIGN_OR_RETURN(
        SelectedObject object,
        DecodeSelected(name, *key, value, encryption).WithContext(mvcc::PrintableKey(name)));
    tenants.insert(key->Tenant());
    uids.insert(kubernetes::TextAt(object.decoded.json, "metadata.uid"));
    by_rank.emplace(kubernetes::ApplyRank(*key), std::move(object));
  }
  if (tenants.size() > 1) {
    return Status(Code::kInvalidArgument, "the objects belong to several API servers",
                  "choose one with --etcd-prefix");
  }

  for (auto& [rank, object] : by_rank) {
    std::optional<SkipReason> reason = FindSkipReason(object, uids);
    // With an unusual --etcd-prefix, only the value identifies a Secret.
    const bool is_secret = kubernetes::TextAt(object.decoded.json, "kind") == "Secret";
    if (is_secret && !with_secrets) reason = SkipReason::kSecret;
    if (reason) {
      manifests.skipped[*reason].push_back(object.name);
    } else {
      AddManifest(object, values, manifests);
    }
  }
  return manifests;
}

}  // namespace warden::history
