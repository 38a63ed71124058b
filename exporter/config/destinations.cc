#include "exporter/config/destinations.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <set>

#include "exporter/base/text_file.h"
#include "exporter/config/sections.h"

namespace warden::config {
namespace {

constexpr int kLevelMax = 19;  // above, zstd needs more memory to unpack than it takes by itself
constexpr std::size_t kRecipientsBytesMax = 1 << 20;

// ":TYPE:PATH" or "NAME,OPTION=VALUE:PATH".
bool IsConnectionString(std::string_view remote) {
  const std::string_view head = remote.substr(0, remote.find('/'));
  const std::size_t end = head.find_first_of(":=");
  return head.starts_with(':') || (end != std::string_view::npos && head.find(',') < end);
}

// An AWS secret can contain slashes, so after "KEY:" the '@' can be anywhere. Without that colon,
// an '@' after the bucket is part of the path.
bool HasUserInfo(std::string_view remote) {
  const std::size_t scheme = remote.find("://");
  const bool is_url = scheme != std::string_view::npos;
  if (!is_url && !remote.starts_with("s3:")) return false;
  const std::string_view rest = remote.substr(is_url ? scheme + 3 : remote.find(':') + 1);
  return rest.find('@') != std::string_view::npos &&
         rest.find_first_of(is_url ? ":@" : ":") < rest.find('/');
}

// rclone takes a query as part of the path, so a harmless one may already lead to backups.
bool HasSecretInQuery(std::string_view remote) {
  const std::size_t mark = remote.find('?', remote.find("://"));
  if (mark == std::string_view::npos) return false;
  std::string query(remote.substr(mark));
  for (char& c : query) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return std::ranges::any_of(
      std::array{"key", "secret", "token", "pass", "sig"},
      [&](const char* word) { return query.find('=', query.find(word)) != std::string::npos; });
}

void ReadRemote(Reading& reading, const TreeNode& node, DestinationConfig& destination) {
  const auto text = ReadText(reading, node);
  if (!text || !reading.Check(node, CheckNoCredentials(*text))) return;
  if (text->find(':') == std::string::npos && text->front() != '/') {
    reading.Fail(node, Quoted(*text) + " is not remote:path or an absolute path");
  } else if (text->front() == '-') {
    reading.Fail(node, Quoted(*text) + " is not a remote");
  } else {
    destination.remote = *text;
    if (text->front() == '/') {
      destination.remote = std::filesystem::path(*text).lexically_normal().string();
    }
    while (destination.remote.size() > 1 && destination.remote.ends_with('/')) {
      destination.remote.pop_back();
    }
  }
}

void ReadCompression(Reading& reading, const TreeNode& node, DestinationConfig& destination) {
  const auto text = ReadText(reading, node);
  if (!text) return;
  destination.compress = *text == "zstd";
  if (*text != "zstd" && *text != "none") {
    reading.Fail(node, "must be none or zstd, not " + Quoted(*text));
  }
}

bool LooksLikeRecipient(std::string_view text) {
  return text.starts_with("age1") || text.starts_with("ssh-ed25519 ") ||
         text.starts_with("ssh-rsa ");
}

// Whoever puts the private key here has misunderstood something, and should hear of it at once.
bool HasPrivateKey(std::string_view text) {
  return text.find("AGE-SECRET-KEY-") != std::string_view::npos ||
         text.find("PRIVATE KEY-----") != std::string_view::npos;
}

void ReadRecipients(Reading& reading, const TreeNode& node, DestinationConfig& destination) {
  if (IsEmptyList(node)) {
    return reading.Fail(node, "is empty, so copies would not be encrypted",
                        "remove the key if this is intended");
  }
  if (!Expect(reading, node, Kind::kList)) return;
  for (const TreeNode& child : node.children) {
    const auto text = ReadText(reading, child);
    if (!text) continue;
    if (HasPrivateKey(*text)) {
      reading.Fail(child, "is a private key, which must not be stored on this host",
                   "use the public key");
    } else if (!LooksLikeRecipient(*text)) {
      reading.Fail(child, Quoted(*text) + " is not an age public key (age1..., ssh-ed25519 ...)");
    } else {
      destination.age_recipients.push_back(*text);
    }
  }
}

void ReadRecipientsFile(Reading& reading, const TreeNode& node, DestinationConfig& destination) {
  ReadPathInto(reading, node, destination.age_recipients_file);
  if (!reading.check_files || destination.age_recipients_file.empty()) return;
  PosixFiles files;
  const auto text = ReadTextFile(files, destination.age_recipients_file, kRecipientsBytesMax);
  if (!reading.Check(node, text.status())) return;
  if (HasPrivateKey(*text)) {
    reading.Fail(node, "has a private key, which must not be stored on this host",
                 "use public keys only");
  }
}

void ReadProof(Reading& reading, const TreeNode& node, DestinationConfig& destination) {
  const auto text = ReadText(reading, node);
  if (!text) return;
  destination.proof = *text == "full" ? CopyProof::kFull : CopyProof::kHash;
  if (*text != "full" && *text != "hash") {
    reading.Fail(node, "must be hash or full, not " + Quoted(*text));
  }
}

void ReadVerifyInterval(Reading& reading, const TreeNode& node, DestinationConfig& destination) {
  const auto time = ReadSeconds(reading, node);
  if (!time) return;
  if (*time < std::chrono::hours(1) || *time > std::chrono::days(365))
    reading.Fail(node, "must be from 1h to 365d");
  destination.verify_interval = *time;
}

void ReadStorage(Reading& reading, const TreeNode& node, DestinationConfig& destination) {
  if (!Expect(reading, node, Kind::kMapping)) return;
  const StorageScheme scheme = SchemeOf(destination.remote);
  for (const TreeNode& child : node.children) {
    if (child.key == "ca_file") {
      const auto path = ReadPath(reading, child);
      if (!path) continue;
      destination.storage.ca_file = *path;
      if (reading.check_files) reading.Check(child, PosixFiles().Open(*path).status());
    } else if (const auto text = ReadText(reading, child)) {
      reading.Check(child, SetStorageValue(scheme, child.key, *text, destination.storage));
    }
  }
}

constexpr Field<DestinationConfig> kDestinationFields[] = {
    {"name", true,
     [](Reading& reading, const TreeNode& node, DestinationConfig& destination) {
       if (auto name = ReadName(reading, node)) destination.name = *std::move(name);
     }},
    {"remote", true, ReadRemote},
    {"rclone_config", false,
     [](Reading& reading, const TreeNode& node, DestinationConfig& destination) {
       ReadPathInto(reading, node, destination.rclone_config);
       if (!reading.check_files || destination.rclone_config.empty()) return;
       reading.Check(node, PosixFiles().Open(destination.rclone_config).status());
     }},
    {"bandwidth_limit", false,
     [](Reading& reading, const TreeNode& node, DestinationConfig& destination) {
       if (const auto bytes = ReadBytes(reading, node)) destination.bandwidth_limit = *bytes;
     }},
    {"compression", false, ReadCompression},
    {"compression_level", false,
     [](Reading& reading, const TreeNode& node, DestinationConfig& destination) {
       if (const auto level = ReadNumber(reading, node, 1, kLevelMax)) {
         destination.compression_level = *level;
       }
     }},
    {"age_recipients", false, ReadRecipients},
    {"age_recipients_file", false, ReadRecipientsFile},
    {"proof", false, ReadProof},
    {"put_only", false,
     [](Reading& reading, const TreeNode& node, DestinationConfig& destination) {
       destination.put_only = ReadFlag(reading, node).value_or(false);
     }},
    {"retention", false,
     [](Reading& reading, const TreeNode& node, DestinationConfig& destination) {
       destination.retention = ReadRetention(reading, node);
       if (destination.retention->keep_incidents == 0) return;
       reading.Fail(*node.Find("keep_incidents"), "applies only to local backups",
                    "use a rule for the class alert here");
     }},
    {"verify_interval", false, ReadVerifyInterval},
    // Read after the other keys, because it depends on `remote`.
    {"storage", false, [](Reading&, const TreeNode&, DestinationConfig&) {}},
};

void CheckDestination(Reading& reading, const TreeNode& node,
                      const DestinationConfig& destination) {
  if (const TreeNode* retention = node.Find("retention");
      retention != nullptr && destination.put_only) {
    reading.Fail(*retention, "deletes copies, but put_only forbids that", "remove one of the two");
  }
  if (const TreeNode* proof = node.Find("proof");
      proof != nullptr && destination.put_only && destination.proof == CopyProof::kFull) {
    reading.Fail(*proof, "reads copies, but put_only forbids that", "remove one of the two");
  }
  if (const TreeNode* level = node.Find("compression_level");
      level != nullptr && !destination.compress) {
    reading.Fail(*level, "has no effect without compression: zstd");
  }
}

}  // namespace

Status CheckNoCredentials(std::string_view remote) {
  if (remote.starts_with('/')) return {};
  if (IsConnectionString(remote)) {
    return {Code::kInvalidArgument, "must not be a connection string",
            "create a remote with `rclone config`"};
  }
  if (HasUserInfo(remote) || HasSecretInQuery(remote)) {
    return {
        Code::kInvalidArgument, "must not contain credentials",
        "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or create a remote with `rclone config`"};
  }
  return {};
}

std::vector<std::string> ReadAgeRecipients(Reading& reading, const TreeNode& node) {
  DestinationConfig destination;
  ReadRecipients(reading, node, destination);
  return destination.age_recipients;
}

void ReadDestinations(Reading& reading, const TreeNode& node, BackupConfig& backup) {
  if (IsEmptyList(node) || !Expect(reading, node, Kind::kList)) return;
  std::set<std::string> names;
  for (const TreeNode& child : node.children) {
    DestinationConfig& destination = backup.destinations.emplace_back();
    ReadMapping(reading, child, kDestinationFields, destination);
    if (child.kind != Kind::kMapping) continue;
    if (const TreeNode* storage = child.Find("storage"))
      ReadStorage(reading, *storage, destination);
    CheckDestination(reading, child, destination);
    if (!destination.name.empty() && !names.insert(destination.name).second) {
      reading.Fail(*child.Find("name"), "is already the name of another destination");
    }
  }
}

void AppendDestinationKeys(std::vector<std::string>& keys, const std::string& prefix) {
  AppendKeys(keys, prefix, kDestinationFields);
  AppendRetentionKeys(keys, prefix + "retention.");
  for (const StorageKey& key : kStorageKeys)
    keys.push_back(prefix + "storage." + std::string(key.name));
}

}  // namespace warden::config
