#include "exporter/kubernetes/present.h"

#include <algorithm>
#include <array>
#include <set>

#include "exporter/kubernetes/decode.h"

namespace warden::kubernetes {
namespace {

constexpr const char* kLastApplied = "kubectl.kubernetes.io/last-applied-configuration";

ParsedJson* FindPart(ParsedJson* object, const char* name) {
  return object != nullptr && object->is_object() && object->contains(name) ? &(*object)[name]
                                                                            : nullptr;
}

void EraseFields(ParsedJson* object, std::initializer_list<const char*> names) {
  if (object == nullptr || !object->is_object()) return;
  for (const char* name : names) object->erase(name);
}

void HideValue(ParsedJson& value, const ParsedJson* old) {
  value = old != nullptr && *old != value ? "(hidden, changed)" : "(hidden)";
}

// Tools keep copies of a Secret in annotations, in many encodings. So all others are hidden.
bool IsHarmlessAnnotation(std::string_view name) {
  static constexpr auto kNames = std::to_array<std::string_view>(
      {"kubernetes.io/service-account.name", "kubernetes.io/service-account.uid",
       "meta.helm.sh/release-name", "meta.helm.sh/release-namespace", "helm.sh/hook",
       "helm.sh/resource-policy", "argocd.argoproj.io/tracking-id", "cert-manager.io/alt-names",
       "cert-manager.io/certificate-name", "cert-manager.io/common-name",
       "cert-manager.io/issuer-kind", "cert-manager.io/issuer-name"});
  return std::ranges::count(kNames, name) > 0;
}

bool IsWrittenByKubernetes(std::string_view name) {
  static constexpr auto kDomains = std::to_array<std::string_view>(
      {"deployment.kubernetes.io/", "endpoints.kubernetes.io/", "pv.kubernetes.io/",
       "volume.kubernetes.io/", "volume.beta.kubernetes.io/", kLastApplied});
  return std::ranges::any_of(kDomains,
                             [&](std::string_view each) { return name.starts_with(each); });
}

void AddChangedFields(const ParsedJson& before, const ParsedJson& after, const std::string& path,
                      std::vector<std::string>& changed) {
  static const ParsedJson absent;
  const bool is_bookkeeping = path == "metadata.managedFields" || path == "metadata.generation" ||
                              path == "metadata.resourceVersion";
  if (before == after || is_bookkeeping) return;
  if (before.is_object() && after.is_object()) {
    std::set<std::string> names;
    for (const ParsedJson* side : {&before, &after}) {
      for (const auto& each : side->items()) names.insert(each.key());
    }
    const std::string parent = path.empty() ? "" : path + ".";
    for (const std::string& name : names) {
      AddChangedFields(before.contains(name) ? before[name] : absent,
                       after.contains(name) ? after[name] : absent, parent + name, changed);
    }
  } else if (before.is_array() && after.is_array() && before.size() == after.size()) {
    for (std::size_t i = 0; i < before.size(); ++i) {
      AddChangedFields(before[i], after[i], path + "[" + std::to_string(i) + "]", changed);
    }
  } else {
    changed.push_back(path);
  }
}

}  // namespace

void HideSecret(ParsedJson& secret, const ParsedJson* other) {
  if (!secret.is_object()) return;
  const auto old = [&](std::string_view part, std::string_view name) {
    return other == nullptr ? nullptr : FindField(FieldAt(*other, part), name);
  };
  for (const auto& part : secret.items()) {
    const std::string& name = part.key();
    const bool is_public = name == "apiVersion" || name == "kind" || name == "metadata" ||
                           name == "type" || name == "immutable";
    if (is_public) continue;
    if (!part.value().is_object()) {
      HideValue(part.value(), other == nullptr ? nullptr : FindField(*other, name));
      continue;
    }
    for (const auto& each : part.value().items()) HideValue(each.value(), old(name, each.key()));
  }
  ParsedJson* annotations = FindPart(FindPart(&secret, "metadata"), "annotations");
  if (annotations == nullptr || !annotations->is_object()) return;
  for (const auto& each : annotations->items()) {
    if (IsHarmlessAnnotation(each.key())) continue;
    HideValue(each.value(), old("metadata.annotations", each.key()));
  }
}

void RemoveManagedFields(ParsedJson& object) {
  EraseFields(FindPart(&object, "metadata"), {"managedFields"});
}

void Clean(ParsedJson& object) {
  EraseFields(&object, {"status"});
  ParsedJson* metadata = FindPart(&object, "metadata");
  EraseFields(metadata, {"uid", "resourceVersion", "generation", "creationTimestamp", "selfLink",
                         "deletionTimestamp", "deletionGracePeriodSeconds", "managedFields",
                         "ownerReferences"});
  // A Job's generated selector contains its UID.
  if (TextAt(object, "kind") == "Job" && FieldAt(object, "spec.manualSelector") != true) {
    ParsedJson* spec = FindPart(&object, "spec");
    EraseFields(spec, {"selector"});
    for (ParsedJson* each : {metadata, FindPart(FindPart(spec, "template"), "metadata")}) {
      EraseFields(FindPart(each, "labels"),
                  {"controller-uid", "batch.kubernetes.io/controller-uid"});
    }
  }
  // A volume whose claim has another uid is released, and perhaps deleted.
  if (TextAt(object, "kind") == "PersistentVolume")
    EraseFields(FindPart(FindPart(&object, "spec"), "claimRef"), {"uid", "resourceVersion"});
  ParsedJson* annotations = FindPart(metadata, "annotations");
  // A new claim that says it is bound becomes Lost.
  EraseFields(annotations, {kLastApplied, "pv.kubernetes.io/bind-completed",
                            "pv.kubernetes.io/bound-by-controller"});
  if (annotations != nullptr && annotations->empty()) EraseFields(metadata, {"annotations"});
}

std::vector<std::string> ListChangedFields(const ParsedJson& before, const ParsedJson& after) {
  std::vector<std::string> changed;
  AddChangedFields(before, after, "", changed);
  return changed;
}

std::optional<ParsedJson> ReadContent(std::string_view value) {
  Result<Decoded> decoded = Decode(value);
  if (!decoded.ok()) return std::nullopt;
  ParsedJson& object = decoded->json;
  ParsedJson own = ParsedJson::object();
  for (const char* part : {"labels", "annotations"}) {
    for (const auto& each : FieldAt(object, std::string("metadata.") + part).items()) {
      if (!IsWrittenByKubernetes(each.key())) own[part][each.key()] = each.value();
    }
  }
  EraseFields(&object, {"status"});
  object["metadata"] = std::move(own);
  if (TextAt(object, "kind") != "Service") return std::move(object);
  ParsedJson* spec = FindPart(&object, "spec");
  EraseFields(spec, {"clusterIP", "clusterIPs", "healthCheckNodePort"});
  if (ParsedJson* ports = FindPart(spec, "ports")) {
    for (ParsedJson& port : *ports) EraseFields(&port, {"nodePort"});
  }
  return std::move(object);
}

// A write updates the timestamp in its manager's entry. It can also take over other entries'
// fields.
std::string FindManager(const ParsedJson& before, const ParsedJson& after) {
  const ParsedJson& old_entries = FieldAt(before, "metadata.managedFields");
  std::set<std::string> renewed;
  std::set<std::string> changed;
  for (const ParsedJson& entry : FieldAt(after, "metadata.managedFields")) {
    const auto old =
        std::find_if(old_entries.begin(), old_entries.end(), [&](const ParsedJson& each) {
          return std::ranges::all_of(
              std::initializer_list<const char*>{"manager", "operation", "subresource", "time"},
              [&](const char* name) { return TextAt(each, name) == TextAt(entry, name); });
        });
    if (old == old_entries.end()) {
      renewed.insert(TextAt(entry, "manager"));
    } else if (DumpJson(*old).size() < DumpJson(entry).size()) {
      changed.insert(TextAt(entry, "manager"));  // within the same second, it got more fields
    }
  }
  const std::set<std::string>& managers = renewed.empty() ? changed : renewed;
  return managers.size() == 1 ? *managers.begin() : "";
}

}  // namespace warden::kubernetes
