#include "exporter/keys/effects.h"

#include "exporter/base/text.h"
#include "exporter/keys/forecast.h"
#include "exporter/keys/living.h"
#include "exporter/kubernetes/decode.h"
#include "exporter/kubernetes/object.h"
#include "exporter/kubernetes/present.h"

namespace warden::keys {
namespace {

std::string DescribeFields(std::string_view old, std::string_view live) {
  const auto before = kubernetes::Decode(live);
  const auto after = kubernetes::Decode(old);
  if (!before.ok() || !after.ok()) return "reverts a value that cannot be read";
  std::vector<std::string> fields = kubernetes::ListChangedFields(before->json, after->json);
  std::erase(fields, "metadata.uid");
  std::erase(fields, "metadata.creationTimestamp");
  if (std::erase_if(fields, [](const std::string& each) { return each.starts_with("status"); }) >
      0) {
    fields.emplace_back("the status");
  }
  return fields.empty() ? "changes no other field" : "reverts " + ToSingleLine(ListNames(fields));
}

std::string DescribeEffect(const Difference& difference, std::string_view old,
                           std::string_view live) {
  const bool is_other = IsOtherObject(difference, old, live);
  if (!is_other && difference.is_dying) return "cancels the deletion";
  std::string effect = DescribeFields(old, live);
  if (is_other) {
    effect = "replaces a newer object with this name, and " + effect;
  }
  const auto key = kubernetes::ParseKey(difference.key);
  if (key && key->is_workload()) effect += "; pods may restart";
  if (key && key->is_custom()) effect += "; its operator then acts on the old values";
  return effect;
}

}  // namespace

bool IsOtherObject(const Difference& difference, std::string_view old, std::string_view live) {
  const auto before = kubernetes::ParseObject(old);
  const auto now = kubernetes::ParseObject(live);
  return before && now ? before->uid != now->uid
                       : difference.living_since != difference.create_revision;
}

Result<std::map<std::string, std::string>> DescribeEffects(
    const Past& past, const std::vector<Difference>& differences, const CompareContext& context) {
  std::map<std::string, std::string> effects;
  LivingObjects live(context);
  const auto describe = [&](const mvcc::Record& record, const Difference* own) {
    const auto now = own->is_missing() ? std::nullopt : live.Read(own->key);
    if (!now) return;
    std::string buffer;
    effects[own->key] =
        DescribeEffect(*own, context.encryption.Open(record.key, record.value, buffer), *now);
  };
  WARDEN_RETURN_IF_ERROR(ForEachChangedObject(past, differences, context.env.stop, describe));
  WARDEN_RETURN_IF_ERROR(live.status());
  return effects;
}

}  // namespace warden::keys
