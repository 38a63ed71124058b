// zstd's seekable format: independent frames, followed by a table of their sizes in a skippable
// frame. `zstd -d` reads it like any other file, and we can read it without unpacking it first.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <span>
#include <stop_token>
#include <string>

#include "exporter/base/open_file.h"

namespace warden::snapshot {

// A frame cannot refer to earlier ones, and Kubernetes objects mostly repeat each other, so smaller
// frames compress much worse. The price is that a cache miss costs about a millisecond.
inline constexpr std::size_t kSeekableFrameBytes = std::size_t{1} << 20;
inline constexpr std::size_t kSeekableCachedFrames = 12;

// Compresses `input`, and passes one frame at a time to `write`.
Status WriteSeekable(const ReadableFile& input,
                     const std::function<Status(std::span<const std::byte>)>& write,
                     const std::stop_token& stop);

// Reads only the last bytes. False for a truncated file, and for one that `zstd` wrote.
Result<bool> HasSeekTable(const ReadableFile& file);

// Returns the uncompressed content. Opening and reading fail with kDataLoss if the file is damaged.
// `name` is for error messages.
Result<std::unique_ptr<ReadableFile>> OpenSeekable(std::unique_ptr<ReadableFile> file,
                                                   const std::string& name);

}  // namespace warden::snapshot
