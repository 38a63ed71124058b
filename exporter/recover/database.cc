#include "exporter/recover/database.h"

#include <crypt.h>

#include <optional>

#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/base/x509.h"
#include "exporter/bbolt/page_set.h"
#include "exporter/mvcc/wire.h"
#include "exporter/snapshot/stored_file.h"

namespace warden::recover {
namespace {

// The fields of etcd's authpb.User that a login check needs.
struct EtcdUser {
  std::string password_hash;
  bool is_root = false;
};

EtcdUser ParseUser(std::string_view record) {
  EtcdUser user;
  mvcc::WireReader field(record);
  while (field.Next()) {
    if (field.number() == 2) user.password_hash = field.bytes();
    if (field.number() == 3 && field.bytes() == "root") user.is_root = true;
  }
  return user;
}

Result<std::optional<EtcdUser>> FindUser(const bbolt::Database& database, const std::string& name,
                                         const std::stop_token& stop) {
  bbolt::Findings findings;
  bbolt::PageSet seen(database.meta().page_count);
  bbolt::TreeWalker walker(
      {.database = database, .findings = findings, .seen = seen, .stop = stop});
  std::optional<EtcdUser> user;
  for (const bbolt::Bucket& bucket : walker.ReadBuckets()) {
    if (bucket.name != "authUsers") continue;
    walker.Walk(bucket, [&](const bbolt::Node& leaf, bbolt::PageId /*page*/) {
      for (std::uint32_t i = 0; i < leaf.count(); ++i) {
        if (leaf[i].key == name) user = ParseUser(leaf[i].value);
      }
      return true;
    });
  }
  WARDEN_RETURN_IF_ERROR(mvcc::ToStatus(findings));
  return user;
}

bool IsPasswordOf(const EtcdUser& user, const std::string& password) {
  const auto scratch = std::make_unique<crypt_data>();
  const char* hash = crypt_r(password.c_str(), user.password_hash.c_str(), scratch.get());
  return hash != nullptr && hash == user.password_hash;
}

// Returns the client certificate's common name, or an empty string without a certificate.
Result<std::string> ReadCertificateUser(const Credentials& credentials, WallTime now) {
  if (credentials.certificate.empty()) return std::string();
  WARDEN_ASSIGN_OR_RETURN(const auto chain,
                          ParseCertificates(credentials.certificate, "the client certificate"));
  WARDEN_ASSIGN_OR_RETURN(const Validity validity, ValidityOf(chain.front().get()));
  if (validity.not_after >= now) return CommonNameOf(chain.front());
  return Status(Code::kUnauthenticated,
                "the client certificate expired at " + Absolute(validity.not_after), "renew it");
}

}  // namespace

Result<Database> Database::Open(Files& files, const Files::Path& path) {
  constexpr std::uint64_t kSectorBytes = 512;  // the rest is the trailer of a snapshot
  WARDEN_ASSIGN_OR_RETURN(std::unique_ptr<ReadableFile> file,
                          snapshot::OpenStoredFile(files, path));
  WARDEN_ASSIGN_OR_RETURN(const FileState state, file->State());
  WARDEN_ASSIGN_OR_RETURN(
      mvcc::KeySpace keys,
      mvcc::KeySpace::Open(*file, state.size_bytes - state.size_bytes % kSectorBytes));
  return Database(std::move(file), std::move(keys));
}

Status Database::CheckLogin(const Credentials& credentials, WallTime now,
                            const std::stop_token& stop) const {
  WARDEN_ASSIGN_OR_RETURN(const std::string common_name, ReadCertificateUser(credentials, now));
  const bool has_password = !credentials.user.empty();
  const std::string& wanted = has_password ? credentials.user : common_name;
  const bool uses_host_certificate =
      !has_password && credentials.certificate.empty() && credentials.has_certificate;
  if (!keys_.contents().auth_enabled || uses_host_certificate) return {};
  const auto refuse = [](const std::string& cause) {
    return Status(Code::kUnauthenticated, "authentication is enabled in this data, and " + cause,
                  "configure a user who has the root role in this data, or pass --user NAME if "
                  "there is no configuration file");
  };
  if (wanted.empty()) return refuse("no user is given");
  const std::string name = ToSingleLine(wanted, 64);
  WARDEN_ASSIGN_OR_RETURN(const auto user, FindUser(keys_.database(), wanted, stop));
  if (!user) return refuse("it has no user " + name);
  if (has_password && !IsPasswordOf(*user, credentials.password)) {
    return refuse("the password is wrong for " + name);
  }
  return user->is_root ? Status() : refuse(name + " lacks the root role");
}

}  // namespace warden::recover
