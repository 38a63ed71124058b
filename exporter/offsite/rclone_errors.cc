#include "exporter/offsite/rclone_errors.h"

#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/text.h"

namespace warden::offsite {
namespace {

// Whether it begins as rclone's log lines do: "2026/11/23 10:15:00 ".
bool HasDate(std::string_view line) {
  constexpr std::string_view kShape = "dddd/dd/dd dd:dd:dd ";
  if (line.size() < kShape.size()) return false;
  for (std::size_t i = 0; i < kShape.size(); ++i) {
    const bool digit = line[i] >= '0' && line[i] <= '9';
    if (kShape[i] == 'd' ? !digit : line[i] != kShape[i]) return false;
  }
  return true;
}

// Removes the date or priority before the text of a log line; false if the line continues the
// previous one. Under systemd, rclone writes a priority or nothing instead of the date.
bool BeginsEntry(std::string_view& line) {
  constexpr std::size_t kDateBytes = 20;
  constexpr std::size_t kPriorityBytes = 3;  // "<3>"
  const bool has_priority = line.size() >= kPriorityBytes && line[0] == '<' && line[1] >= '0' &&
                            line[1] <= '7' && line[2] == '>';
  if (HasDate(line)) {
    line.remove_prefix(kDateBytes);
  } else if (has_priority) {
    line.remove_prefix(kPriorityBytes);
  } else if (!line.starts_with("Failed to ")) {
    return false;
  }
  for (const std::string_view level : {"ERROR : ", "NOTICE: ", "CRITICAL: "}) {
    if (line.starts_with(level)) line.remove_prefix(level.size());
  }
  return true;
}

// The last thing that rclone says, which is why it failed: the text of its last log line and of the
// lines that belong to it.
std::string LastWords(std::string_view errors) {
  std::vector<std::string> words;
  for (std::string_view line : Split(errors, '\n')) {
    if (BeginsEntry(line)) words.clear();
    if (!Trim(line).empty()) words.emplace_back(Trim(line));
  }
  std::string text = Join(words, ", ");
  // "Failed to lsjson with 2 errors: last error was: directory not found"
  constexpr std::string_view kLast = "last error was: ";
  if (const std::size_t at = text.find(kLast); at != std::string::npos) {
    text.erase(0, at + kLast.size());
  }
  return ToSingleLine(text);
}

struct Sign {
  std::string_view words;
  Code code;
  ErrorReason reason = {};
};

// rclone tells apart little by its exit code, and not always; its words come from many libraries.
Sign Classify(int exit_code, std::string_view words) {
  // The first that is found counts.
  constexpr Sign kSigns[] = {
      {"didn't find section in config file", Code::kNotFound, kRemoteUnknown},
      // Before the network errors, because the search for credentials ends with one.
      {"nocredentialproviders", Code::kUnavailable, kRemoteCredentialsMissing},
      {"failed to refresh cached credentials", Code::kUnavailable, kRemoteCredentialsMissing},
      {"could not find default credentials", Code::kUnavailable, kRemoteCredentialsMissing},
      {"defaultazurecredential", Code::kUnavailable, kRemoteCredentialsMissing},
      {"no authentication method configured", Code::kUnavailable, kRemoteCredentialsMissing},
      {"failed to get shared config profile", Code::kUnavailable, kRemoteCredentialsMissing},
      {"proxyconnect", Code::kUnavailable, kRemoteProxy},
      {"proxy authentication required", Code::kUnavailable, kRemoteProxy},
      {"authorizationheadermalformed", Code::kUnknown, kRemoteRegion},
      {"incorrect region", Code::kUnknown, kRemoteRegion},
      {"permanentredirect", Code::kUnknown, kRemoteRegion},
      {"authenticationfailed", Code::kUnauthenticated, kRemoteCredentialsRejected},
      {"authorizationfailure", Code::kPermissionDenied, kRemoteAccessDenied},
      {"authorizationpermissionmismatch", Code::kPermissionDenied, kRemoteAccessDenied},
      {"containernotfound", Code::kNotFound, kRemoteNoBucket},
      {"no space left", Code::kResourceExhausted, kRemoteFull},
      {"remaining disk space", Code::kResourceExhausted, kRemoteFull},
      {"quota exceeded", Code::kResourceExhausted, kRemoteFull},
      {"insufficient storage", Code::kResourceExhausted, kRemoteFull},
      {"status code: 507", Code::kResourceExhausted, kRemoteFull},
      {"statuscode: 507", Code::kResourceExhausted, kRemoteFull},
      {"unauthorized", Code::kUnauthenticated, kRemoteCredentialsRejected},
      {"unable to authenticate", Code::kUnauthenticated, kRemoteCredentialsRejected},
      {"invalidaccesskeyid", Code::kUnauthenticated, kRemoteCredentialsRejected},
      {"signaturedoesnotmatch", Code::kUnauthenticated, kRemoteCredentialsRejected},
      {"expiredtoken", Code::kUnauthenticated, kRemoteCredentialsRejected},
      {"status code: 401", Code::kUnauthenticated, kRemoteCredentialsRejected},
      {"statuscode: 401", Code::kUnauthenticated, kRemoteCredentialsRejected},
      {"invalid_grant", Code::kUnauthenticated, kRemoteCredentialsRejected},
      {"accessdenied", Code::kPermissionDenied, kRemoteAccessDenied},
      {"forbidden", Code::kPermissionDenied, kRemoteAccessDenied},
      {"permission denied", Code::kPermissionDenied, kRemoteAccessDenied},
      {"read-only file system", Code::kPermissionDenied, kRemoteAccessDenied},
      {"status code: 403", Code::kPermissionDenied, kRemoteAccessDenied},
      {"statuscode: 403", Code::kPermissionDenied, kRemoteAccessDenied},
      {"connection refused", Code::kUnavailable, kRemoteUnreachable},
      {"connection reset", Code::kUnavailable, kRemoteUnreachable},
      {"no such host", Code::kUnavailable, kRemoteUnreachable},
      {"no route to host", Code::kUnavailable, kRemoteUnreachable},
      {"unreachable", Code::kUnavailable, kRemoteUnreachable},
      {"timeout", Code::kUnavailable, kRemoteUnreachable},
      {"timed out", Code::kUnavailable, kRemoteUnreachable},
      {"deadline exceeded", Code::kUnavailable, kRemoteUnreachable},
      {"server misbehaving", Code::kUnavailable, kRemoteUnreachable},
      {"slowdown", Code::kUnavailable},
      {"service unavailable", Code::kUnavailable},
      {"status code: 5", Code::kUnavailable},
      {"statuscode: 5", Code::kUnavailable},
      {"directory not found", Code::kNotFound},
      {"object not found", Code::kNotFound},
      {"is a directory or doesn't exist", Code::kNotFound},
      {"no such file or directory", Code::kNotFound},
      {"nosuchbucket", Code::kNotFound, kRemoteNoBucket},
      {"status code: 404", Code::kNotFound},
      {"statuscode: 404", Code::kNotFound},
      {"x509:", Code::kUnknown, kRemoteCertificate},
  };
  const std::string lower = ToLower(words);
  for (const Sign& sign : kSigns) {
    if (lower.find(sign.words) != std::string::npos) return sign;
  }
  // rclone's own: 3 and 4 are directory and file not found, 5 is worth another try.
  if (exit_code == 3 || exit_code == 4) return {words, Code::kNotFound};
  return {words, exit_code == 5 ? Code::kUnavailable : Code::kUnknown};
}

// rclone 1.60 can have the status in an earlier line than its last message.
bool IsTooLargeForProxy(std::string_view errors) {
  const std::string lower = ToLower(errors);
  for (const char* sign : {"status code: 413", "statuscode: 413", "request entity too large"}) {
    if (lower.find(sign) != std::string::npos) return true;
  }
  return false;
}

}  // namespace

Status StatusOf(const Ended& ended) {
  if (ended.succeeded()) return {};
  const std::string words = LastWords(ended.errors);
  if (ended.signal != 0 || words.empty()) return ended.ToStatus();
  if (words.find("corrupted on transfer") != std::string::npos) {
    return {
        Code::kUnknown, "rclone: " + words,
        "if the bucket encrypts with KMS, set the `kms_key_id` storage setting to its key. For a "
        "named remote, set `server_side_encryption = aws:kms` and `sse_kms_key_id` in rclone.conf",
        kRemoteMisconfigured};
  }
  if (words.find("HTTP response to HTTPS client") != std::string::npos) {
    return {Code::kUnknown, "rclone: " + words,
            "the server does not use TLS, so start the endpoint with http://",
            kRemoteMisconfigured};
  }
  // Classify would mistake a missing local file for a missing file at the destination.
  if (words.find("couldn't parse known_hosts_file") != std::string::npos ||
      words.find("failed to read private key file") != std::string::npos) {
    return {Code::kUnknown, "rclone: " + words,
            "check `key_file` and `known_hosts_file` in rclone.conf. The service cannot read home "
            "directories, so put its files in /etc/etcd-warden, readable by the etcd-warden group",
            kRemoteMisconfigured};
  }
  if (words.find("knownhosts: key") != std::string::npos) {
    return {Code::kUnknown, "rclone: " + words,
            "the server's host key is unknown or has changed. Verify its keys, then put all of "
            "them in the remote's `known_hosts_file`",
            kRemoteMisconfigured};
  }
  Remedy remedy;
  if (words.find("unknown flag") != std::string::npos) remedy = "install rclone 1.60 or later";
  if (ended.errors.find("Failed to save config") != std::string::npos) {
    remedy =
        "rclone could not store a renewed token: give this user write access to the rclone "
        "configuration file and its directory";
  }
  const Sign sign = Classify(ended.exit_code, words);
  if (sign.reason.name == kRemoteProxy.name) {
    remedy =
        "check HTTPS_PROXY and the `proxy_url` storage setting. To bypass a proxy that is "
        "recorded in recovery.key, set NO_PROXY='*'";
  } else if (sign.reason.name == kRemoteRegion.name) {
    remedy = "set the bucket's region, with AWS_REGION or the `region` storage setting";
  } else if (IsTooLargeForProxy(ended.errors)) {
    remedy =
        "the server or a proxy rejected the upload as too large (HTTP 413). Raise its request size "
        "limit, such as proxy-body-size in ingress-nginx";
  } else if (words.find("but have <html>") != std::string::npos) {
    remedy =
        "a proxy or ingress responded instead of the storage. If only large uploads fail, raise "
        "its request size limit (HTTP 413), such as proxy-body-size in ingress-nginx";
  }
  return {sign.code, "rclone: " + words, std::move(remedy), sign.reason};
}

}  // namespace warden::offsite
