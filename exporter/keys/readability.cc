#include "exporter/keys/readability.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/keys/living.h"
#include "exporter/kubernetes/decode.h"
#include "exporter/kubernetes/object.h"
#include "exporter/kubernetes/resource.h"
#include "exporter/kubernetes/schema.h"

namespace warden::keys {
namespace {

using Versions = std::set<std::string>;

// Restored values of one resource that share an encryption key or an API version.
struct ValueGroup {
  std::size_t count = 0;
  std::string example;
  bool is_configured = true;  // the EncryptionConfiguration reads all of them

  void Add(std::string_view key) {
    if (count++ == 0) example = key;
  }
  std::string Describe() const {
    return Count(count, "value") + " (" + mvcc::PrintableKey(example) + ")";
  }
};

// Returns nullopt if the CRD cannot be decoded.
std::optional<Versions> ListVersions(std::string_view definition, bool only_stored) {
  const Result<kubernetes::Decoded> decoded = kubernetes::Decode(definition);
  if (!decoded.ok()) return std::nullopt;
  Versions versions;
  if (only_stored) {
    const auto stored = FindStrings(kubernetes::FieldAt(decoded->json, "status"), "storedVersions");
    return Versions(stored.begin(), stored.end());
  }
  for (const ParsedJson& each : kubernetes::FieldAt(decoded->json, "spec.versions")) {
    versions.insert(kubernetes::TextAt(each, "name"));
  }
  if (versions.empty()) versions.insert(kubernetes::TextAt(decoded->json, "spec.version"));
  return versions;
}

// A key root that contains a dot is parsed as an API group. A real custom resource also has that
// group in its value.
bool FitsKey(const kubernetes::ObjectKey& key, std::string_view value) {
  if (value.starts_with(kubernetes::kCborMark)) return false;
  if (!key.is_custom() || kubernetes::HasUsualRoot(key.root)) return true;
  if (!value.starts_with('{')) return !kubernetes::IsBuiltInResource(key.plural);
  return value.find(std::string(key.group) + "/") != std::string_view::npos;
}

class ReadabilityCheck {
 public:
  explicit ReadabilityCheck(const CompareContext& context) : context_(context) {}

  void Note(const mvcc::Record& record, bool is_restored) {
    const auto key = kubernetes::ParseKey(record.key);
    if (is_restored && !key && kubernetes::HasMarkOfApiServer(record.value))
      foreign_.Add(record.key);
    if (!key || (!is_restored && !key->IsIn(kubernetes::kCrdFolder))) return;
    std::string buffer;
    const std::string_view value = context_.encryption.Open(record.key, record.value, buffer);
    if (is_restored && !FitsKey(*key, value)) foreign_.Add(record.key);
    if (key->IsIn(kubernetes::kCrdFolder)) {
      definitions_[std::string(record.key)] = {.versions = ListVersions(value, false),
                                               .stored = ListVersions(value, true),
                                               .is_restored = is_restored};
    }
    if (!is_restored) return;
    const std::string mark(context_.encryption.MarkOf(record.value));
    ValueGroup& group = by_mark_[{std::string(key->folder), mark}];
    group.Add(record.key);
    group.is_configured = group.is_configured && context_.encryption.is_given() &&
                          context_.encryption.CanRead(record.key, record.value);
    if (!key->is_custom()) return;
    const Result<kubernetes::Decoded> decoded = kubernetes::Decode(value);
    const std::string version = decoded.ok() ? kubernetes::TextAt(decoded->json, "apiVersion") : "";
    by_version_[{key->KeyOf(kubernetes::kCrdFolder, key->Resource()),
                 version.substr(version.rfind('/') + 1)}]
        .Add(record.key);
  }

  std::vector<ReadabilityProblem> Finish() {
    for (const auto& [kind, group] : by_mark_) CheckEncryption(kind.first, kind.second, group);
    for (const auto& [kind, group] : by_version_) CheckVersion(kind.first, kind.second, group);
    for (const auto& [name, definition] : definitions_) {
      if (definition.is_restored) CheckOldDefinition(name, definition);
    }
    if (foreign_.count > 0) {
      problems_.push_back(
          {kFormatCheck,
           "cannot validate " + foreign_.Describe() +
               " for Kubernetes, because the key format is unknown or the value is CBOR"});
    }
    return std::move(problems_);
  }

 private:
  struct Definition {
    std::optional<Versions> versions;
    std::optional<Versions> stored;
    bool is_restored = false;
  };
  struct LiveMarks {
    bool has_same = false;
    std::optional<std::string> other;  // the mark of a value that is encrypted in another way
    bool are_configured = true;
    bool is_same_configured = false;  // the configuration reads the value with the same mark
    std::string doubt;
  };

  LiveMarks FindMark(std::string_view folder, const std::string& mark) const {
    LiveMarks found;
    LivingObjects live(context_);
    live.ForEach(folder, [&](const etcd::KeyEntry& entry) {
      const std::string_view own = context_.encryption.MarkOf(entry.value);
      found.has_same = own == mark;
      if (!found.has_same) found.other = own;
      found.is_same_configured =
          context_.encryption.is_given() && context_.encryption.CanRead(entry.key, entry.value);
      found.are_configured = found.are_configured && found.is_same_configured;
      return !found.has_same;
    });
    found.doubt = live.doubt();
    return found;
  }

  // For a resource without live values, checks other resources that used the same encryption key,
  // and then the Secrets.
  LiveMarks FindMarkElsewhere(const std::string& mark, const ValueGroup& own) const {
    for (const auto& [kind, group] : by_mark_) {
      if (kind.second != mark) continue;
      if (LiveMarks live = FindMark(kind.first, mark); live.has_same) return live;
    }
    const auto key = kubernetes::ParseKey(own.example);
    return key ? FindMark(key->KeyOf("secrets/", ""), mark) : LiveMarks();
  }

  void CheckEncryption(const std::string& folder, const std::string& mark,
                       const ValueGroup& group) {
    LiveMarks live = FindMark(folder, mark);
    if (!live.has_same && !live.other && live.doubt.empty() && !mark.empty()) {
      live = FindMarkElsewhere(mark, group);
    }
    if (live.has_same && !mark.empty() && group.is_configured && !live.is_same_configured) {
      return problems_.push_back({kEncryptionCheck,
                                  "the API server cannot read " + group.Describe() +
                                      ": the live values use a different secret named " +
                                      kubernetes::DescribeMark(mark),
                                  "take the objects from `keys show --clean --show-secrets`, and "
                                  "create them with kubectl"});
    }
    // A configuration that can read the live values is the current one, so it is authoritative.
    const bool has_live_values = live.has_same || live.other;
    const bool is_current = context_.encryption.is_given() && live.are_configured;
    const bool passes = is_current && (has_live_values || !mark.empty())
                            ? group.is_configured && live.doubt.empty()
                            : live.has_same || (mark.empty() && !live.other);
    if (passes) return;
    const auto describe = [](const std::string& each) {
      return each.empty() ? "without encryption" : "with " + kubernetes::DescribeMark(each);
    };
    std::string evidence = "no live value shows that the API server has this key";
    if (live.other) evidence = "the live values are stored " + describe(*live.other);
    if (is_current && !group.is_configured) evidence = "--encryption-config cannot read that";
    if (!live.doubt.empty()) evidence = "the live values cannot be read: " + live.doubt;
    problems_.push_back({kEncryptionCheck,
                         "the API server may be unable to read " + group.Describe() + ", stored " +
                             describe(mark) + ": " + evidence,
                         "add the old key or provider to the configuration of all API servers, "
                         "and specify this file with --encryption-config"});
  }

  // A missing CRD is harmless, because the API server then does not read the resource at all.
  void CheckVersion(const std::string& key, const std::string& version, const ValueGroup& group) {
    const Definition& old = definitions_[key];
    if (old.is_restored) return;
    LivingObjects live(context_);
    const auto definition = live.Read(key);
    if (!definition && live.doubt().empty()) return;
    const std::optional<Versions> known = ListVersions(definition.value_or(""), false);
    const std::optional<Versions> needed = version.empty() ? old.stored : Versions{version};
    if (!known || !needed) {
      return problems_.push_back(
          {kVersionCheck, "the version of " + group.Describe() + " cannot be checked: " +
                              (live.doubt().empty() ? "pass --encryption-config" : live.doubt())});
    }
    if (std::ranges::includes(*known, *needed)) return;
    problems_.push_back({kVersionCheck,
                         "the API server cannot read " + group.Describe() + " of version " +
                             DescribeVersions(*needed) + ": the definition " +
                             NameOfDefinition(key) + " has only " + DescribeVersions(*known),
                         "add the old version to the definition first"});
  }

  // Restoring an old CRD must not make the live objects unreadable.
  void CheckOldDefinition(const std::string& key, const Definition& old) {
    LivingObjects live(context_);
    const std::optional<Versions> stored = ListVersions(live.Read(key).value_or(""), true);
    if (!live.doubt().empty()) {
      return problems_.push_back(
          {kVersionCheck, fmt::format("the stored versions of {} cannot be checked: {}",
                                      NameOfDefinition(key), live.doubt())});
    }
    if (!stored || !old.versions || std::ranges::includes(*old.versions, *stored)) return;
    problems_.push_back({kVersionCheck,
                         "live objects are stored in version " + DescribeVersions(*stored) +
                             ", but the old definition " + NameOfDefinition(key) + " has only " +
                             DescribeVersions(*old.versions),
                         "exclude the definition"});
  }

  static std::string NameOfDefinition(const std::string& key) {
    return ToSingleLine(key.substr(key.rfind('/') + 1));
  }
  static std::string DescribeVersions(const Versions& versions) {
    return ToSingleLine(Join({versions.begin(), versions.end()}, ", "));
  }

  const CompareContext& context_;
  std::map<std::pair<std::string, std::string>, ValueGroup> by_mark_;     // by folder and mark
  std::map<std::pair<std::string, std::string>, ValueGroup> by_version_;  // by CRD and version
  std::map<std::string, Definition> definitions_;                         // the snapshot's CRDs
  ValueGroup foreign_;
  std::vector<ReadabilityProblem> problems_;
};

}  // namespace

Result<std::vector<ReadabilityProblem>> FindUnreadable(const Past& past,
                                                       const std::vector<Difference>& differences,
                                                       const CompareContext& context) {
  ReadabilityCheck check(context);
  WARDEN_RETURN_IF_ERROR(ForEachObject(past, differences, context.env.stop,
                                       [&](const mvcc::Record& record, const Difference* own) {
                                         check.Note(record, own != nullptr);
                                       }));
  return check.Finish();
}

}  // namespace warden::keys
