// Where the API server stores its objects, and what the resources mean for a restore. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace warden::kubernetes {

// The key prefixes ("folders") of some resources, relative to the root.
inline constexpr std::string_view kNamespaces = "namespaces/";
inline constexpr std::string_view kClaims = "persistentvolumeclaims/";
inline constexpr std::string_view kVolumes = "persistentvolumes/";
inline constexpr std::string_view kServices = "services/specs/";
inline constexpr std::string_view kCrdFolder = "apiextensions.k8s.io/customresourcedefinitions/";

// The parts of a key ROOT/[GROUP/]PLURAL/[NAMESPACE/]NAME. They are views into the key.
struct ObjectKey {
  std::string_view root;        // the --etcd-prefix of the API server, between slashes
  std::string_view folder;      // the key up to the namespace or the name, with the last slash
  std::string_view group;       // empty for most built-in resources
  std::string_view plural;      // as kubectl spells it
  std::string_view name_space;  // may be empty
  std::string_view name;

  // "pods", "widgets.example.com"
  std::string Resource() const;
  // The namespace that the object is in, or that it is.
  std::string_view Scope() const { return is_namespace() ? name : name_space; }

  // The root that has this object's Namespace and CRD. One etcd can serve several API servers.
  std::string_view Tenant() const;
  // All roots of this tenant.
  std::vector<std::string> Roots() const;
  // The key of another object of this tenant: KeyOf(kNamespaces, "shop").
  std::string KeyOf(std::string_view in, std::string_view path) const;
  // The keys of the Namespace and of the CRD whose deletion also deletes this object.
  std::vector<std::string> Containers() const;

  bool IsIn(std::string_view in) const { return folder.substr(root.size()) == in; }
  bool is_namespace() const { return IsIn(kNamespaces); }
  bool is_container() const { return is_namespace() || IsIn(kCrdFolder); }
  bool is_claim() const { return Is("persistentvolumeclaims"); }
  // Whether a CRD defines the resource.
  bool is_custom() const;
  // Events and leases, which come and go all the time.
  bool is_transient() const;
  // Controllers make these objects from other objects, and replace them routinely.
  bool is_derived() const;
  // PVCs, Secrets, ConfigMaps and service accounts, which a controller would create empty.
  bool is_data() const;
  // Whether deleting the object loses data: is_data(), a PersistentVolume, a Namespace or a CRD.
  bool holds_data() const { return is_data() || is_container() || IsIn(kVolumes); }
  // Pods, and the objects from which controllers make pods.
  bool is_workload() const;

  bool Is(std::string_view built_in) const { return group.empty() && plural == built_in; }
};
// Returns nullopt if the key does not have the API server's layout. The root ends before the first
// built-in resource or API group, so keys of other programs can fit too: see ParseObjectKey.
std::optional<ObjectKey> ParseKey(std::string_view key);
// Whether the key is below /registry/, or below one of the two roots of OpenShift.
bool HasUsualRoot(std::string_view key);

// The resource of a key or of a prefix such as mvcc::PrefixOf returns. Empty: it has no usual
// root, or is neither built in nor of an API group, so its name may be private.
std::string ResourceOfPrefix(std::string_view prefix);

// The name of a key or a prefix in metrics: the longest of the `named` prefixes that it begins
// with, its resource, or kOtherKeys.
std::string PublicNameOf(std::string_view key, const std::vector<std::string>& named);
inline constexpr std::string_view kOtherKeys = "other";

// The folder of a built-in resource: "nodes" becomes "minions/".
std::string FolderOf(std::string_view plural);
// "ingress" becomes "ingresses".
std::string PluralOf(std::string_view singular);
// Whether kubectl would take `type` for the resource: "deploy", "Deployment", "deployments.apps",
// "deployments.v1.apps", "all".
bool NamesResource(std::string_view type, const ObjectKey& key);
// Whether kubectl knows the type without a CRD.
bool IsBuiltInType(std::string_view type);

}  // namespace warden::kubernetes
