// The program age, which encrypts and decrypts what streams through it.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/base/result.h"
#include "exporter/offsite/zstd.h"

namespace warden::offsite {

// Public keys, and a file of them: each of them can open what is encrypted. kInvalidArgument if age
// does not know one.
Status EncryptWithAge(const std::vector<std::string>& recipients,
                      const std::filesystem::path& recipients_file, Source plain, Sink encrypted,
                      const Deadline& deadline);

// `identity_file` holds the private key. kPermissionDenied if the file is encrypted for other
// recipients, kDataLoss if it is damaged or not an age file.
Status DecryptWithAge(const std::filesystem::path& identity_file, const Source& encrypted,
                      const Sink& plain, const Deadline& deadline);

// Whether a private key in the file opens what is encrypted for these public keys.
Result<bool> CanOpen(const std::filesystem::path& identity_file,
                     const std::vector<std::string>& recipients, const Deadline& deadline);

}  // namespace warden::offsite
