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

namespace warden::kubernetes {
namespace {

constexpr std::string_view kEncryptedMark = "k8s:enc:";
constexpr std::string_view kCbcMark = "k8s:enc:aescbc:";
constexpr std::string_view kGcmMark = "k8s:enc:aesgcm:";
constexpr int kColonsOfMark = 5;

bool IsAesMark(std::string_view mark) {
  return mark.starts_with(kCbcMark) || mark.starts_with(kGcmMark);
}

std::optional<std::string> DecryptWith(std::string_view secret, std::string_view key,
                                       std::string_view value) {
  const std::string_view sealed = value.substr(EncryptionMark(value).size());
  if (value.starts_with(kGcmMark)) return DecryptAesGcm(secret, sealed, key);
  std::optional<std::string> clear = DecryptAesCbc(secret, sealed);
  // CBC does not prove the key: a wrong key gives a valid padding once in 256 times.
  const bool is_object = clear && (clear->starts_with(kProtobufMark) || clear->starts_with("{\""));
  return is_object ? clear : std::nullopt;
}

// `pattern` is as in the file: "secrets", "deployments.apps", "*.example.com", "*." or "*.*".
bool CoversKey(std::string_view pattern, const ObjectKey& key) {
  if (!pattern.starts_with("*.")) return NamesResource(pattern, key);
  return pattern == "*.*" || pattern.substr(2) == key.group;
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
  return value.substr(0, end);
}

std::string DescribeMark(std::string_view mark) {
  const std::vector<std::string_view> parts = Split(mark, ':');
  if (parts.size() < kColonsOfMark) return "an unknown key";
  return "the key " + ToSingleLine(parts[4], 64) + " of " + ToSingleLine(parts[2], 64);
}

Result<EncryptionKeys> EncryptionKeys::Parse(std::string_view text, const std::string& file) {
  config::Problems problems;
  const auto root = config::ReadYaml(text, problems);
  WARDEN_RETURN_IF_ERROR(problems.ToStatus(file));
  if (root == nullptr || root->Find("resources") == nullptr) {
    return Status(Code::kInvalidArgument,
                  file +
                      " is not an EncryptionConfiguration; give the file that the flag "
                      "--encryption-provider-config of the API server names");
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
    return Status(Code::kInvalidArgument, "--encryption-config: " + text.error().message());
  }
  return Parse(*text, file.string());
}

Result<std::string> EncryptionKeys::Decrypt(std::string_view key, std::string_view value) const {
  const std::string_view mark = EncryptionMark(value);
  if (mark.empty()) return std::string(value);
  const std::string encrypted = "the value is encrypted with " + DescribeMark(mark);
  if (!IsAesMark(mark)) {
    return Status(Code::kUnimplemented,
                  encrypted +
                      ", but etcd-warden decrypts only aescbc and aesgcm; restore the key, and "
                      "read the object with kubectl");
  }
  bool is_named = false;
  for (const Entry& entry : entries_) {
    for (const Key& each : entry.keys) {
      if (each.mark != mark) continue;
      is_named = true;
      if (auto clear = DecryptWith(each.secret, key, value)) return *std::move(clear);
    }
  }
  if (!is_given()) {
    return Status(Code::kFailedPrecondition,
                  encrypted + "; give the API server's file with --encryption-config FILE");
  }
  return Status(Code::kFailedPrecondition,
                encrypted + ", but " + file_ +
                    (is_named ? " has another secret with this name" : " lacks this key") +
                    "; give the file that the API server had at that time");
}

std::string_view EncryptionKeys::Open(std::string_view key, std::string_view value,
                                      std::string& buffer) const {
  if (!is_given() || !IsAesMark(value)) return value;
  Result<std::string> clear = Decrypt(key, value);
  if (!clear.ok()) return value;
  buffer = *std::move(clear);
  return buffer;
}

bool EncryptionKeys::CanRead(std::string_view key, std::string_view value) const {
  const std::optional<ObjectKey> object = ParseKey(key);
  const std::string_view mark = EncryptionMark(value);
  bool is_covered = false;
  for (const Entry& entry : entries_) {
    const auto covers = [&](const std::string& pattern) { return CoversKey(pattern, *object); };
    if (!object || std::ranges::none_of(entry.resources, covers)) continue;
    is_covered = true;
    const auto opens = [&](const Key& each) {
      return each.mark == mark && (!IsAesMark(mark) || DecryptWith(each.secret, key, value));
    };
    if (std::ranges::any_of(entry.keys, opens)) return true;
  }
  return !is_covered && mark.empty();
}

}  // namespace warden::kubernetes
