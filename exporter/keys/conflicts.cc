#include "exporter/keys/conflicts.h"

#include <fmt/core.h>

#include <map>

#include "exporter/base/shell_word.h"
#include "exporter/base/text.h"
#include "exporter/kubernetes/decode.h"
#include "exporter/kubernetes/exclusive.h"

namespace warden::keys {
namespace {

using kubernetes::ExclusiveResources;
using kubernetes::ListExclusiveResources;
using kubernetes::ObjectKey;
using WritesByKey = std::map<std::string, const ObjectWrite*>;
using Holders = std::map<std::string, std::string>;  // the key that holds each resource ID

std::optional<std::string> FindHolder(const Holders& holders, const std::string& id) {
  const auto nested = holders.lower_bound(id);
  if (nested != holders.end() && nested->first.starts_with(id)) return nested->second;
  for (std::size_t length = 1; length < id.size(); ++length) {
    const auto enclosing = holders.find(id.substr(0, length));
    if (enclosing != holders.end()) return enclosing->second;
  }
  return std::nullopt;
}

std::string FormatDelete(const ObjectKey& key) {
  std::string object = ShellWord(ToSingleLine(fmt::format("{}/{}", key.plural, key.name)));
  if (!key.name_space.empty()) object += " -n " + ShellWord(ToSingleLine(key.name_space));
  // Several API servers can share one etcd, and have objects with the same name.
  const std::string server = kubernetes::HasUsualRoot(key.root)
                                 ? ""
                                 : " in the cluster stored at " + ToSingleLine(key.root);
  return fmt::format("`kubectl delete {}`{}", object, server);
}

Remedy AdviseOnConflict(const std::string& key, const ObjectKey& holder,
                        const CompareContext& context) {
  const std::string release = fmt::format("run {}, and rerun this command", FormatDelete(holder));
  if (holder.Is("nodes")) {
    return "restart the node's kubelet so that it registers with a free CIDR; or drain the other "
           "node, " +
           release;
  }

  const bool is_service = holder.Is("services");
  Remedy remedy =
      is_service
          ? fmt::format(
                "save the other Service's manifest, {}, then recreate it with a free address",
                release)
          : fmt::format("if no claim uses the other volume, run {}, {}",
                        FormatRetain(std::string(holder.name)), release);
  if (context.source_arguments.empty()) return remedy;
  // An exported claimRef has no UID, which would keep the restored claim Lost.
  return remedy.Then(
      {is_service ? "; or, for a new address, apply the output of "
                  : "; or, if the storage can be shared, apply the output of ",
       context.Suggest("keys export", key),
       is_service ? " without clusterIP, clusterIPs and nodePort" : " without claimRef"});
}

// Checks the objects of one kind and one API server.
class ConflictCheck {
 public:
  ConflictCheck(const ObjectKey& kind, const CompareContext& context)
      : kind_(kind), context_(context) {}

  bool is_complete() const { return is_complete_; }

  // A live object that is overwritten keeps only the resources that both of its values have.
  void AddLive(const etcd::KeyEntry& entry, const ObjectWrite* write) {
    std::string buffer;
    const ExclusiveResources held = Read(context_.encryption.Open(entry.key, entry.value, buffer));
    const ExclusiveResources kept = write == nullptr ? held : Read(write->old);
    for (const auto& resource : held) {
      if (kept.contains(resource.first)) holders_.emplace(resource.first, entry.key);
    }
  }

  // Returns the refusal, or assigns the resources to the written object.
  std::optional<UnrestoredKey> AddWrite(const ObjectWrite& write) {
    const ExclusiveResources wanted = Read(write.old);
    const ExclusiveResources held = write.now ? Read(*write.now) : ExclusiveResources();
    for (const auto& [id, description] : wanted) {
      const std::optional<std::string> holder = FindHolder(holders_, id);
      if (!holder || held.contains(id)) continue;
      const ObjectKey other = kubernetes::ParseKey(*holder).value_or(ObjectKey());
      return UnrestoredKey{
          .key = write.key,
          .reason = fmt::format("{} is in use by {}", description, mvcc::PrintableKey(*holder)),
          .remedy = AdviseOnConflict(write.key, other, context_)};
    }
    for (const auto& resource : wanted) holders_.emplace(resource.first, write.key);
    return std::nullopt;
  }

 private:
  ExclusiveResources Read(std::string_view value) {
    const auto resources = ListExclusiveResources(kind_, value);
    if (!resources) is_complete_ = false;
    return resources.value_or(ExclusiveResources());
  }

  const ObjectKey kind_;
  const CompareContext& context_;
  Holders holders_;
  bool is_complete_ = true;
};

// An IPAddress is the API server's reservation of a cluster IP. It repairs these objects itself.
bool TakesOverReservation(const ObjectKey& key, const ObjectWrite& write) {
  if (!key.Is("ipaddresses") || !write.now) return false;
  const auto old = kubernetes::Decode(write.old);
  const auto live = kubernetes::Decode(*write.now);
  if (!old.ok() || !live.ok()) return false;
  return kubernetes::FieldAt(old->json, "spec") != kubernetes::FieldAt(live->json, "spec");
}

std::string DescribeResourcesOnlyIn(const ExclusiveResources& own,
                                    const ExclusiveResources& other) {
  std::vector<std::string> descriptions;
  for (const auto& [id, description] : own) {
    if (!other.contains(id)) descriptions.push_back(description);
  }
  return Join(descriptions, ", ");
}

}  // namespace

Result<Conflicts> FindConflicts(const std::vector<ObjectWrite>& writes,
                                const std::set<std::string, std::less<>>& deleted,
                                const CompareContext& context) {
  Conflicts conflicts;
  std::map<std::string_view, WritesByKey> folders;
  for (const ObjectWrite& write : writes) {
    const ObjectKey key = kubernetes::ParseKey(write.key).value_or(ObjectKey());
    if (TakesOverReservation(key, write)) {
      conflicts.refused.push_back(
          {write.key, "the address is reserved for another Service", false});
    }
    if (!kubernetes::HasExclusiveResources(key)) continue;
    folders[key.folder][write.key] = &write;
    conflicts.checked_kinds.insert(key.Resource());
  }

  LivingObjects live(context);
  for (const auto& folder : folders) {
    const WritesByKey& planned = folder.second;
    const ObjectKey kind = kubernetes::ParseKey(planned.begin()->first).value_or(ObjectKey());
    ConflictCheck check(kind, context);
    live.ForEach(folder.first, [&](const etcd::KeyEntry& entry) {
      if (deleted.contains(entry.key)) return true;
      check.AddLive(entry, planned.contains(entry.key) ? planned.at(entry.key) : nullptr);
      return true;
    });
    WARDEN_RETURN_IF_ERROR(live.status());
    for (const auto& write : planned) {
      if (const auto refusal = check.AddWrite(*write.second)) conflicts.refused.push_back(*refusal);
    }
    if (!check.is_complete()) conflicts.checked_kinds.erase(kind.Resource());
  }
  return conflicts;
}

std::optional<UnrestoredKey> CheckRecreatedService(const ObjectWrite& write,
                                                   const CompareContext& context) {
  const auto key = kubernetes::ParseKey(write.key);
  if (!key || !key->Is("services") || !write.now) return std::nullopt;
  const auto old = ListExclusiveResources(*key, write.old);
  const auto live = ListExclusiveResources(*key, *write.now);
  if (!old || !live) return std::nullopt;
  const std::string lost = DescribeResourcesOnlyIn(*old, *live);
  if (lost.empty()) return std::nullopt;

  const std::string gained = DescribeResourcesOnlyIn(*live, *old);
  const std::string change =
      gained.empty() ? "without " + lost : fmt::format("with {} instead of {}", gained, lost);
  const std::string steps = fmt::format(
      "if clients need the old address, pause the tool that creates the Service, run {}, and run ",
      FormatDelete(*key));
  return UnrestoredKey{.key = write.key,
                       .reason = "the Service was recreated " + change,
                       .remedy = {steps, context.Suggest("keys restore", write.key, {"--apply"})}};
}

}  // namespace warden::keys
