// Parses destinations as users type them.
#pragma once

#include <string>
#include <string_view>

#include "exporter/config/storage.h"

namespace warden::offsite {

// Whether the remote starts with s3://, gs:// or azblob://.
inline bool IsUrl(std::string_view remote) {
  return config::SchemeOf(remote) != config::StorageScheme::kNone;
}
// Converts a directory, an rclone remote or a URL to the value of the `remote` setting.
std::string RemoteOfUrl(const std::string& text);
// The remote up to its first path separator, such as "s3://bucket".
std::string BucketOf(const std::string& remote);

}  // namespace warden::offsite
