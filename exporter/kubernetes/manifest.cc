#include "exporter/kubernetes/manifest.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>

#include "exporter/base/text.h"
#include "exporter/kubernetes/decode.h"
#include "exporter/kubernetes/present.h"

namespace warden::kubernetes {
namespace {

// Quotas and admission rules come last. A new quota rejects objects until its usage is computed,
// and a webhook rejects them until its server runs.
constexpr auto kApplyOrder = std::to_array<std::string_view>({
    "namespaces",
    "customresourcedefinitions",
    "priorityclasses",
    "runtimeclasses",
    "storageclasses",
    "networkpolicies",
    "limitranges",
    "serviceaccounts",
    "secrets",
    "configmaps",
    "persistentvolumes",
    "persistentvolumeclaims",
    "clusterroles",
    "roles",
    "services",
    "(other)",
    "(workloads)",
    "(custom)",
    "resourcequotas",
    "apiservices",
    "validatingadmissionpolicybindings",
    "mutatingwebhookconfigurations",
    "validatingwebhookconfigurations",
});

// Returns null if the field is missing. Unlike operator[], this neither adds it nor throws.
ParsedJson* MutableFieldAt(ParsedJson& object, std::string_view path) {
  ParsedJson* field = &object;
  for (const std::string_view name : Split(path, '.')) {
    const auto child = field->find(std::string(name));
    if (child == field->end()) return nullptr;
    field = &*child;
  }
  return field;
}

void EraseAt(ParsedJson& object, std::string_view path, std::initializer_list<const char*> names) {
  ParsedJson* parent = path.empty() ? &object : MutableFieldAt(object, path);
  if (parent == nullptr || !parent->is_object()) return;
  for (const char* name : names) parent->erase(name);
}

// A value that the API server allocated has no field manager. Without any managers the origin is
// unknown, and a rejected value is better than one that was silently dropped.
bool WasSetByClient(const ParsedJson& object, const std::string& spec_field) {
  const ParsedJson& managers = FieldAt(object, "metadata.managedFields");
  if (managers.empty()) return true;
  return std::any_of(managers.begin(), managers.end(), [&](const ParsedJson& manager) {
    return !FieldAt(manager, "fieldsV1.f:spec." + spec_field).is_null();
  });
}

void RemoveAllocatedAddresses(ParsedJson& service) {
  const bool keeps_address = TextAt(service, "spec.clusterIP") == "None" ||
                             WasSetByClient(service, "f:clusterIP") ||
                             WasSetByClient(service, "f:clusterIPs");
  if (!keeps_address) EraseAt(service, "spec", {"clusterIP", "clusterIPs"});
  if (!WasSetByClient(service, "f:healthCheckNodePort")) {
    EraseAt(service, "spec", {"healthCheckNodePort"});
  }

  ParsedJson* ports = MutableFieldAt(service, "spec.ports");
  if (ports == nullptr) return;
  for (ParsedJson& port : *ports) {
    const std::string field = fmt::format(R"(f:ports.k:{{"port":{},"protocol":"{}"}}.f:nodePort)",
                                          TextAt(port, "port"), TextAt(port, "protocol"));
    if (!WasSetByClient(service, field)) EraseAt(port, "", {"nodePort"});
  }
}

// Other finalizers stay, because users set some of them, such as Argo CD's.
void RemoveBuiltInFinalizers(ParsedJson& object) {
  std::vector<std::string> finalizers = FindStrings(FieldAt(object, "metadata"), "finalizers");
  std::erase_if(finalizers, [](const std::string& name) {
    return name == "orphan" || name == "foregroundDeletion" ||
           name.find("kubernetes.io/") != std::string::npos;
  });
  EraseAt(object, "metadata", {"finalizers"});
  if (!finalizers.empty()) object["metadata"]["finalizers"] = finalizers;
}

void CopyField(const ParsedJson& from, const char* name, ParsedJson& to, const char* new_name) {
  const ParsedJson* value = FindField(from, name);
  if (value != nullptr && to.is_object()) to[new_name] = *value;
}

// The API server stores CRDs as v1beta1, but accepts only v1. There, the settings that all versions
// share are repeated in each version.
void ConvertCrdToV1(ParsedJson& crd) {
  ParsedJson* versions = MutableFieldAt(crd, "spec.versions");
  if (versions == nullptr) return;
  crd["apiVersion"] = "apiextensions.k8s.io/v1";
  ParsedJson& spec = crd["spec"];
  for (ParsedJson& version : *versions) {
    CopyField(spec, "validation", version, "schema");
    for (const char* name : {"subresources", "additionalPrinterColumns", "selectableFields"}) {
      CopyField(spec, name, version, name);
    }
    ParsedJson* columns = MutableFieldAt(version, "additionalPrinterColumns");
    if (columns == nullptr) continue;
    for (ParsedJson& column : *columns) {
      CopyField(column, "JSONPath", column, "jsonPath");
      EraseAt(column, "", {"JSONPath"});
    }
  }
  EraseAt(
      spec, "",
      {"version", "validation", "subresources", "additionalPrinterColumns", "selectableFields"});

  if (TextAt(spec, "conversion.strategy") != "Webhook") return;
  ParsedJson& conversion = spec["conversion"];
  ParsedJson webhook = ParsedJson::object();
  CopyField(conversion, "webhookClientConfig", webhook, "clientConfig");
  CopyField(conversion, "conversionReviewVersions", webhook, "conversionReviewVersions");
  conversion = {{"strategy", "Webhook"}, {"webhook", webhook}};
}

}  // namespace

void MakeManifest(const ObjectKey& key, ParsedJson& object) {
  if (TextAt(object, "apiVersion") == "apiextensions.k8s.io/v1beta1") ConvertCrdToV1(object);
  if (key.Is("services")) RemoveAllocatedAddresses(object);
  if (key.Is("nodes")) EraseAt(object, "spec", {"podCIDR", "podCIDRs"});
  if (key.is_namespace()) EraseAt(object, "", {"spec"});
  if (key.Is("pods")) {
    EraseAt(object, "spec", {"priority", "preemptionPolicy", "overhead", "ephemeralContainers"});
    if (!WasSetByClient(object, "f:nodeName")) EraseAt(object, "spec", {"nodeName"});
  }
  // The old token is bound to the old account's UID. Kubernetes issues a new one.
  if (key.Is("secrets") && TextAt(object, "type") == "kubernetes.io/service-account-token") {
    EraseAt(object, "", {"data"});
  }
  ParsedJson* templates = MutableFieldAt(object, "spec.volumeClaimTemplates");
  if (key.Is("statefulsets") && templates != nullptr) {
    for (ParsedJson& claim : *templates) EraseAt(claim, "", {"status"});
  }

  EraseAt(object, "metadata.annotations",
          {"deployment.kubernetes.io/revision", "deprecated.daemonset.template.generation",
           "kubernetes.io/service-account.uid", "volume.kubernetes.io/selected-node"});
  RemoveBuiltInFinalizers(object);
  Clean(object);
}

bool IsGenerated(const ObjectKey& key, const ParsedJson& object) {
  if (key.is_transient() || key.Is("ranges") || key.Is("csinodes")) return true;
  if (!key.is_derived()) return false;
  if (key.Is("configmaps") || key.Is("ipaddresses") || key.Is("volumeattachments")) return true;

  const ParsedJson& labels = FieldAt(object, "metadata.labels");
  const ParsedJson& annotations = FieldAt(object, "metadata.annotations");
  if (key.Is("serviceaccounts")) {
    return labels.empty() && annotations.empty() && !object.contains("imagePullSecrets") &&
           !object.contains("automountServiceAccountToken");
  }
  return !FieldAt(object, "metadata.ownerReferences").empty() ||
         labels.contains("endpoints.kubernetes.io/managed-by") ||
         annotations.contains("endpoints.kubernetes.io/last-change-trigger-time");
}

int ApplyRank(const ObjectKey& key) {
  std::string_view group = key.plural;
  if (key.is_custom()) group = "(custom)";
  if (key.is_workload()) group = "(workloads)";
  if (std::ranges::count(kApplyOrder, group) == 0) group = "(other)";
  return static_cast<int>(std::ranges::find(kApplyOrder, group) - kApplyOrder.begin());
}

}  // namespace warden::kubernetes
