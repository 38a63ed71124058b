#include "exporter/kubernetes/encryption.h"

#include <algorithm>
#include <optional>
#include <span>

#include "exporter/base/aes.h"
#include "exporter/base/base64.h"
#include "exporter/base/text.h"
#include "exporter/config/yaml.h"
#include "exporter/kubernetes/object.h"
#include "exporter/kubernetes/resource.h"
#include "exporter/kubernetes/schema.h"

namespace warden::kubernetes {
namespace {

constexpr std::string_view kCbcMark = "k8s:enc:aescbc:";
constexpr std::string_view kGcmMark = "k8s:enc:aesgcm:";
constexpr int kColonsOfMark = 5;

bool IsAesMark(std::string_view mark) {
  return mark.starts_with(kCbcMark) || mark.starts_with(kGcmMark);
}

std::optional<std::string> DecryptWith(std::string_view mark, std::string_view secret,
                                       std::string_view key, std::string_view value) {
  const std::string_view sealed = value.substr(mark.size());
  if (value.starts_with(kGcmMark)) return DecryptAesGcm(secret, sealed, key);
  std::optional<std::string> plaintext = DecryptAesCbc(secret, sealed);
  // CBC is not authenticated: a wrong key yields valid padding about once in 256 times.
  const bool is_object =
      plaintext && (plaintext->starts_with(kProtobufMark) || plaintext->starts_with("{\""));
  return is_object ? plaintext : std::nullopt;
}

// How well a rule of the file fits the key: 3 for "secrets" or "deployments.apps", 2 for "*." or
// "*.apps", 1 for "*.*", and 0 if it does not fit. The API server uses only the best fit.
int RuleSpecificity(std::string_view rule, const ObjectKey& key) {
  const std::size_t dot = std::min(rule.find('.'), rule.size());
  const std::string_view plural = rule.substr(0, dot);
  const std::string_view group = rule.substr(std::min(dot + 1, rule.size()));
  const std::optional<std::string_view> own =
      key.group.empty() ? GroupOfResource(key.plural) : key.group;
  if (plural == key.plural) return own.value_or(group) == group ? 3 : 0;
  if (plural != "*") return 0;
  if (group == "*") return 1;
  return own == group ? 2 : 0;
}

// Returns the end of the key name, whose first colon is just before `end`. K3s puts a timestamp
// with colons in the name. The ciphertext after the name rarely looks like more of it.
std::size_t FindEndOfName(std::string_view value, std::size_t end) {
  constexpr std::size_t kBlockBytes = 16;
  constexpr std::size_t kUnlikelyBytes = 5;
  const std::size_t first = end;
  for (std::size_t next = first; next < value.size(); ++next) {
    if (value.starts_with(kCbcMark) && (value.size() - end) % kBlockBytes == 0) return end;
    if (!HasOnly(value.substr(next, 1), "_.:+-")) break;
    if (value[next] == ':') end = next + 1;
  }
  return end - first < kUnlikelyBytes ? first : end;
}

}  // namespace

class EncryptionReader {
 public:
  using Node = config::TreeNode;

  explicit EncryptionReader(config::Problems& problems) : problems_(problems) {}

  void Read(const Node& root, EncryptionKeys& keys) {
    for (const Node& resource : ListAt(root, "resources")) {
      EncryptionKeys::Entry& entry = keys.entries_.emplace_back();
      for (const Node& name : ListAt(resource, "resources")) entry.resources.push_back(name.text);
      for (const Node& providers : ListAt(resource, "providers")) {
        for (const Node& provider : providers.children) ReadProvider(provider, entry);
      }
    }
  }

 private:
  std::span<const Node> ListAt(const Node& node, std::string_view key) {
    const Node* list = node.Find(key);
    if (list != nullptr && list->kind == config::Kind::kList) return list->children;
    problems_.Add(node.at, config::PathOf(node, key), "must be a list");
    return {};
  }

  static std::string TextIn(const Node& node, std::string_view key, const char* otherwise = "") {
    return node.Find(key) == nullptr ? otherwise : node.Find(key)->text;
  }

  void ReadProvider(const Node& provider, EncryptionKeys::Entry& entry) {
    const auto mark = [&](const std::string& version, const Node& named) {
      return std::string(kEncryptedMark) + provider.key + ":" + version + ":" +
             TextIn(named, "name") + ":";
    };
    if (provider.key == "identity") return entry.keys.push_back({});
    if (provider.key == "kms") {
      return entry.keys.push_back({mark(TextIn(provider, "apiVersion", "v1"), provider), ""});
    }
    for (const Node& key : ListAt(provider, "keys")) {
      entry.keys.push_back({mark("v1", key), ParseBase64(TextIn(key, "secret")).value_or("")});
      if (!IsAesMark(entry.keys.back().mark) || IsAesKey(entry.keys.back().secret)) continue;
      problems_.Add(key.at, config::PathOf(key, "secret"), "must be 16, 24 or 32 bytes in base64");
    }
  }

  config::Problems& problems_;
};

std::string_view EncryptionMark(std::string_view value) {
  constexpr std::size_t kMarkBytesMax = 256;
  if (!value.starts_with(kEncryptedMark)) return {};
  std::size_t end = 0;
  for (int colon = 0; colon < kColonsOfMark; ++colon) {
    end = value.substr(0, kMarkBytesMax).find(':', end);
    if (end++ == std::string_view::npos) return kEncryptedMark;
  }
  return value.substr(0, FindEndOfName(value, end));
}

std::string DescribeMark(std::string_view mark) {
  const std::vector<std::string_view> parts = Split(mark, ':');
  if (parts.size() < kColonsOfMark) return "an unknown key";
  std::string_view name = mark.substr(static_cast<std::size_t>(parts[4].data() - mark.data()));
  if (name.ends_with(':')) name.remove_suffix(1);
  return "the key " + ToSingleLine(name, 64) + " of " + ToSingleLine(parts[2], 64);
}

Result<EncryptionKeys> EncryptionKeys::Parse(std::string_view text, const std::string& file) {
  config::Problems problems;
  const auto root = config::ReadYaml(text, problems);
  WARDEN_RETURN_IF_ERROR(problems.ToStatus(file));
  if (root == nullptr || root->Find("resources") == nullptr) {
    return Status(Code::kInvalidArgument, file + " is not an EncryptionConfiguration",
                  "use the file from the API server's --encryption-provider-config flag");
  }
  EncryptionKeys keys;
  keys.file_ = file;
  EncryptionReader(problems).Read(*root, keys);
  WARDEN_RETURN_IF_ERROR(problems.ToStatus(file));
  return keys;
}

Result<EncryptionKeys> EncryptionKeys::Read(Files& files, const Files::Path& file) {
  if (file.empty()) return EncryptionKeys();
  const Result<std::string> text = files.ReadAll(file, config::kFileBytesMax);
  if (!text.ok()) {
    return text.error().WithContext("--encryption-config").WithCode(Code::kInvalidArgument);
  }
  return Parse(*text, file.string());
}

std::string_view EncryptionKeys::MarkOf(std::string_view value) const {
  std::size_t size = 0;
  for (const Entry& entry : entries_) {
    for (const Key& each : entry.keys) {
      if (value.starts_with(each.mark)) size = std::max(size, each.mark.size());
    }
  }
  return size == 0 ? EncryptionMark(value) : value.substr(0, size);
}

Result<std::string> EncryptionKeys::Decrypt(std::string_view key, std::string_view value) const {
  const std::string_view mark = MarkOf(value);
  if (mark.empty()) return std::string(value);
  const std::string encrypted = "the value is encrypted with " + DescribeMark(mark);
  if (!IsAesMark(mark)) {
    return Status(Code::kUnimplemented,
                  encrypted + ", but etcd-warden decrypts only aescbc and aesgcm",
                  "restore the key, and read the object with kubectl");
  }
  bool is_named = false;
  for (const Entry& entry : entries_) {
    for (const Key& each : entry.keys) {
      if (each.mark != mark) continue;
      is_named = true;
      if (auto plaintext = DecryptWith(mark, each.secret, key, value)) return *std::move(plaintext);
    }
  }
  if (!is_given()) {
    return Status(Code::kFailedPrecondition, encrypted,
                  "pass the API server's file with --encryption-config FILE");
  }
  return Status(Code::kFailedPrecondition,
                encrypted + ", but " + file_ +
                    (is_named ? " has a different secret with this name" : " lacks this key"),
                "use the file that the API server had at that time");
}

std::string_view EncryptionKeys::Open(std::string_view key, std::string_view value,
                                      std::string& buffer) const {
  if (!is_given() || !IsAesMark(value)) return value;
  Result<std::string> plaintext = Decrypt(key, value);
  if (!plaintext.ok()) return value;
  buffer = *std::move(plaintext);
  return buffer;
}

bool EncryptionKeys::CanRead(std::string_view key, std::string_view value) const {
  const std::optional<ObjectKey> object = ParseKey(key);
  const auto rate = [&](const Entry& entry) {
    int fit = 0;
    for (const std::string& rule : entry.resources) {
      if (object) fit = std::max(fit, RuleSpecificity(rule, *object));
    }
    return fit;
  };
  int best = 0;
  for (const Entry& entry : entries_) best = std::max(best, rate(entry));
  const bool is_plaintext = !value.starts_with(kEncryptedMark);
  if (best == 0) return is_plaintext;
  const auto opens = [&](const Key& each) {
    if (each.mark.empty() || !value.starts_with(each.mark))
      return each.mark.empty() && is_plaintext;
    return !IsAesMark(each.mark) || DecryptWith(each.mark, each.secret, key, value);
  };
  return std::ranges::any_of(entries_, [&](const Entry& entry) {
    return rate(entry) == best && std::ranges::any_of(entry.keys, opens);
  });
}

bool EncryptionKeys::CanReadWritesOf(const EncryptionKeys& writer) const {
  // Without a configuration, an API server has only the identity provider.
  const auto has = [&](const Key& key) {
    if (entries_.empty()) return key == Key();
    return std::ranges::any_of(
        entries_, [&](const Entry& entry) { return std::ranges::count(entry.keys, key) > 0; });
  };
  if (writer.entries_.empty()) return has(Key());
  return std::ranges::all_of(writer.entries_, [&](const Entry& entry) {
    return entry.keys.empty() || has(entry.keys.front());
  });
}

}  // namespace warden::kubernetes
