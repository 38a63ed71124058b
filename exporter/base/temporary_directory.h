// A temporary directory. If its process is killed, the next Create() in that parent removes it.
#pragma once

#include <memory>
#include <utility>

#include "exporter/base/files.h"
#include "exporter/base/result.h"

namespace warden {

// Only its owner can access it. The destructor removes it and its contents.
class TemporaryDirectory {
 public:
  // Makes a new directory in `parent`. First removes the directories that killed processes of the
  // same user have left there. `files` outlives the result.
  static Result<std::unique_ptr<TemporaryDirectory>> Create(Files& files,
                                                            const Files::Path& parent);
  TemporaryDirectory(Files& files, Files::Path path, std::unique_ptr<FileLock> lock)
      : files_(files), path_(std::move(path)), lock_(std::move(lock)) {}
  ~TemporaryDirectory() { files_.RemoveTree(path_).IgnoreError("the next Create removes it"); }
  TemporaryDirectory(const TemporaryDirectory&) = delete;
  TemporaryDirectory& operator=(const TemporaryDirectory&) = delete;

  const Files::Path& path() const { return path_; }

 private:
  Files& files_;
  const Files::Path path_;
  const std::unique_ptr<FileLock> lock_;  // shows that the directory is in use
};

}  // namespace warden
