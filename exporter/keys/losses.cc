#include "exporter/keys/losses.h"

#include <algorithm>
#include <set>

#include "exporter/base/text.h"
#include "exporter/keys/living.h"
#include "exporter/kubernetes/object.h"
#include "exporter/kubernetes/resource.h"

namespace warden::keys {
namespace {

std::optional<kubernetes::ObjectKey> ParseLastingKey(std::string_view key) {
  const auto parsed = kubernetes::ParseKey(key);
  return parsed && !parsed->is_transient() ? parsed : std::nullopt;
}

}  // namespace

Result<std::vector<Loss>> FindReplaced(const Past& past, const std::vector<Difference>& recreated,
                                       bool after_deletion, const CompareTools& tools) {
  std::vector<Loss> losses;
  LivingObjects living(tools);
  const auto check = [&](const mvcc::Record& record, const Difference* own) {
    const auto key = own == nullptr ? std::nullopt : ParseLastingKey(record.key);
    const std::optional<std::string> now = key ? living.Read(own->key) : std::nullopt;
    if (!now) return;
    std::string buffer;
    const std::string_view value = tools.encryption.Open(record.key, record.value, buffer);
    const auto old = kubernetes::ParseObject(value);
    const auto current = kubernetes::ParseObject(*now);
    const bool is_hidden = !kubernetes::EncryptionMark(old ? *now : value).empty();
    if (kubernetes::IsBeingDeleted(*now) && !kubernetes::IsBeingDeleted(value)) {
      losses.push_back(
          {own->key, "the object is still being deleted", after_deletion && !key->is_derived()});
      return;
    }
    if (old && current ? old->uid == current->uid : !is_hidden) return;
    losses.push_back(
        {.key = own->key,
         .reason = old && current ? "another object with this name has been created"
                                  : "the key has been created again, and only --encryption-config "
                                    "can tell whether it is the same object",
         .is_failure = key->is_claim() || (after_deletion && !key->is_derived())});
  };
  WARDEN_RETURN_IF_ERROR(ForEachObject(past, recreated, tools.stop, check));
  if (living.doubt().empty()) return losses;
  return Status(Code::kUnavailable, "read the keys of the cluster: " + living.doubt());
}

std::vector<Loss> ListOvertaken(const Restored& restored, const std::vector<Difference>& planned) {
  std::set<std::string_view> left;
  for (const LeftKey& each : restored.left) {
    if (each.why == Ending::kNewer && ParseLastingKey(each.key)) left.insert(each.key);
  }
  std::vector<Loss> losses;
  for (const Difference& each : planned) {
    if (!left.contains(each.key)) continue;
    losses.push_back({.key = each.key,
                      .reason = each.is_missing()
                                    ? "a controller was faster, and created another object"
                                    : "a controller has changed the living object meanwhile"});
  }
  return losses;
}

Result<std::vector<Loss>> FindUndone(const Past& past, const Selection& selection,
                                     const Restored& restored, const CompareTools& tools) {
  WARDEN_ASSIGN_OR_RETURN(const Comparison now, Compare(past, selection, true, tools));
  LivingObjects living(tools);
  std::vector<Loss> losses;
  for (const Difference& each : now.differences) {
    const auto written = restored.objects.find(each.key);
    const auto key = ParseLastingKey(each.key);
    if (written == restored.objects.end() || !key) continue;
    std::string reason;
    if (each.is_missing()) {
      reason = "Kubernetes has deleted the object again";
    } else if (each.living_since > written->second) {
      reason = "Kubernetes has deleted the object again, and created another object";
    } else if (kubernetes::IsBeingDeleted(living.Read(each.key).value_or(""))) {
      reason = "Kubernetes is deleting the object again";
    }
    if (!reason.empty()) losses.push_back({each.key, reason, !key->is_derived()});
  }
  if (living.doubt().empty()) return losses;
  return Status(Code::kUnavailable, living.doubt());
}

Status JudgeLosses(const std::vector<Loss>& losses) {
  const auto first = std::ranges::find_if(losses, &Loss::is_failure);
  if (first == losses.end()) return {};
  const auto count = static_cast<std::uint64_t>(std::ranges::count_if(losses, &Loss::is_failure));
  return {Code::kAborted,
          Count(count, "object") + " did not come back; the first is " +
              mvcc::PrintableKey(first->key) + ": " + first->reason +
              "; stop the controller or the workload of such an object, and restore its key with "
              "--changed, which replaces the new object by the old object"};
}

}  // namespace warden::keys
