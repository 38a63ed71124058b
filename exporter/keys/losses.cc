#include "exporter/keys/losses.h"

#include <algorithm>
#include <set>

#include "exporter/base/text.h"
#include "exporter/keys/conflicts.h"
#include "exporter/keys/living.h"
#include "exporter/keys/volumes.h"
#include "exporter/kubernetes/object.h"
#include "exporter/kubernetes/present.h"
#include "exporter/kubernetes/resource.h"

namespace warden::keys {
namespace {

std::optional<kubernetes::ObjectKey> ParseLastingKey(std::string_view key) {
  const auto parsed = kubernetes::ParseKey(key);
  return parsed && !parsed->is_transient() ? parsed : std::nullopt;
}

constexpr const char* kReplaceAgain =
    "pause the tool that creates the object, and add --changed to overwrite it with the old "
    "object; limit this with a selection such as `secrets,configmaps -A`";
constexpr const char* kCheckNewClaim = "run the command again to check the new claim";

// GitOps recreates a pruned object from its manifest, which may lack the data.
UnrestoredKey ClassifyReplacement(const std::string& name, const kubernetes::ObjectKey& key,
                                  std::string_view old, std::string_view now, LivingObjects& live) {
  const std::string created = "another object with this name has been created";
  if (key.is_claim()) return {name, created, true, AdviseOnNewClaim(key, old, now, live)};
  const ObjectWrite write{name, std::string(old), std::string(now)};
  if (const auto moved = CheckRecreatedService(write, live.context())) return *moved;
  const auto old_content = kubernetes::ReadContent(old);
  const auto content = kubernetes::ReadContent(now);
  if (!old_content || !content) {
    return {name,
            "the key was recreated, and only --encryption-config can tell whether it is the same "
            "object",
            !key.is_derived(), kReplaceAgain};
  }
  if (*old_content == *content) return {name, created + ", with the same content", false};
  const bool matters = key.is_data() || !key.is_derived();
  return {name, created + ", with different content", matters, kReplaceAgain};
}

}  // namespace

Result<std::vector<UnrestoredKey>> FindReplaced(const Past& past,
                                                const std::vector<Difference>& recreated,
                                                bool after_deletion,
                                                const CompareContext& context) {
  std::vector<UnrestoredKey> losses;
  LivingObjects live(context);
  const auto check = [&](const mvcc::Record& record, const Difference* own) {
    const auto key = ParseLastingKey(record.key);
    const std::optional<std::string> now = key ? live.Read(own->key) : std::nullopt;
    if (!now) return;
    std::string buffer;
    const std::string_view value = context.encryption.Open(record.key, record.value, buffer);
    const auto old = kubernetes::ParseObject(value);
    const auto current = kubernetes::ParseObject(*now);
    const bool is_hidden = !kubernetes::EncryptionMark(old ? *now : value).empty();
    const bool is_same = old && current ? old->uid == current->uid : !is_hidden;
    if (is_same && own->is_dying) {
      losses.push_back({own->key, "the object is still being deleted",
                        after_deletion && !key->is_derived(),
                        "add --changed to cancel the deletion"});
      return;
    }
    if (is_same) return;
    UnrestoredKey& loss =
        losses.emplace_back(ClassifyReplacement(own->key, *key, value, *now, live));
    loss.is_failure = key->is_claim() || (loss.is_failure && after_deletion);
  };
  WARDEN_RETURN_IF_ERROR(ForEachChangedObject(past, recreated, context.env.stop, check));
  WARDEN_RETURN_IF_ERROR(live.status());
  return losses;
}

std::vector<UnrestoredKey> ListLostRaces(const Past& past, const Restored& restored,
                                         const std::vector<Difference>& planned,
                                         const CompareContext& context) {
  std::set<std::string_view> left;
  for (const LeftKey& each : restored.left) {
    if (each.why == Ending::kNewer) left.insert(each.key);
  }
  std::vector<UnrestoredKey> losses;
  std::vector<Difference> recreated;
  for (const Difference& each : planned) {
    const auto key = ParseLastingKey(each.key);
    if (!left.contains(each.key) || !each.is_object || !key) continue;
    if (each.is_missing() && !key->is_derived()) recreated.push_back(each);
    losses.push_back({.key = each.key,
                      .reason = each.is_missing()
                                    ? "a controller recreated the object first"
                                    : "a controller changed the live object in the meantime",
                      .is_failure = !key->is_derived(),
                      .remedy = !each.is_missing() ? "run the command again"
                                : key->is_claim()  ? kCheckNewClaim
                                                   : kReplaceAgain});
  }

  std::ranges::sort(recreated, {}, &Difference::number);
  const auto compared = FindReplaced(past, recreated, true, context);
  if (!compared.ok()) return losses;  // objects that cannot be compared remain failures
  for (const UnrestoredKey& each : *compared) {
    if (!each.is_failure) std::ranges::replace(losses, each.key, each, &UnrestoredKey::key);
  }
  return losses;
}

Result<std::vector<UnrestoredKey>> FindDeletedAgain(const Past& past, const Selection& selection,
                                                    const Restored& restored,
                                                    const CompareContext& context) {
  WARDEN_ASSIGN_OR_RETURN(const Comparison now, Compare(past, selection, true, context));
  LivingObjects live(context);
  std::vector<UnrestoredKey> losses;
  for (const Difference& each : now.differences) {
    const auto written = restored.objects.find(each.key);
    const auto key = ParseLastingKey(each.key);
    if (written == restored.objects.end() || !key) continue;
    std::string reason;
    if (each.is_missing()) {
      reason = "Kubernetes deleted the object again";
    } else if (each.living_since > written->second) {
      reason = "Kubernetes deleted the object again and created a new one";
    } else if (kubernetes::IsBeingDeleted(live.Read(each.key).value_or(""))) {
      reason = "Kubernetes is deleting the object again";
    }
    if (!reason.empty())
      losses.push_back({each.key, reason,
                        !key->is_derived() || (each.is_missing() && key->Is("replicasets")),
                        "stop the controller that deletes the object, and run the command again"});
  }
  if (live.doubt().empty()) return losses;
  return Status(Code::kUnavailable, live.doubt());
}

Status LossesToStatus(const std::vector<UnrestoredKey>& losses) {
  const auto first = std::ranges::find_if(losses, &UnrestoredKey::is_failure);
  if (first == losses.end()) return {};
  const auto count =
      static_cast<std::uint64_t>(std::ranges::count_if(losses, &UnrestoredKey::is_failure));
  return {Code::kAborted,
          Count(count, "object") + " could not be restored; the first is " +
              mvcc::PrintableKey(first->key) + ": " + first->reason,
          first->remedy};
}

}  // namespace warden::keys
