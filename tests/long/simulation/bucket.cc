#include "tests/long/simulation/bucket.h"

#include <fmt/core.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <utility>

#include "exporter/base/text.h"
#include "tests/unit/support/snapshot_stream.h"

namespace warden::simulation {
namespace {

std::string ObjectName(const std::string& remote_path) {
  return remote_path.substr(std::string_view(kRemote).size() + 1);
}

std::string FormatObject(const std::string& name, const std::string& content, bool with_hash) {
  const std::string hashes =
      with_hash ? fmt::format(R"(,"Hashes":{{"sha256":"{}"}})", testing::Sha256Hex(content)) : "";
  return fmt::format(R"({{"Name":"{}","Size":{},"IsDir":false{}}})",
                     name.substr(name.rfind('/') + 1), content.size(), hashes);
}

}  // namespace

Status Bucket::Run(Files& local, const std::vector<std::string>& arguments,
                   const offsite::Sink& output, std::string_view input) {
  if (!is_reachable) ++failures_;
  if (!is_reachable) return {Code::kUnavailable, "connection refused"};
  std::vector<std::string> words = arguments;
  std::erase_if(words, [](const std::string& word) { return word.starts_with("--"); });
  const std::string& command = words.at(0);
  const std::string& path = words.at(1);
  const auto print = [&](std::string_view text) { return output(std::as_bytes(std::span(text))); };

  if (command == "copyto") return Put(local, path, ObjectName(words.at(2)));
  if (command == "rcat") {
    Store(ObjectName(path), std::string(input));
    return {};
  }
  if (command == "lsjson" && path.ends_with('/')) return print(List(ObjectName(path)));
  if (command == "copy" || command == "delete") {
    for (const std::string_view name : Split(Trim(input), '\n')) {
      if (command == "delete") {
        Delete(ObjectName(path).append(name));
      } else if (path.starts_with(kRemote)) {
        WARDEN_RETURN_IF_ERROR(
            Get(local, ObjectName(path).append(name), Files::Path(words.at(2)) / name));
      } else {
        WARDEN_RETURN_IF_ERROR(
            Put(local, Files::Path(path) / name, ObjectName(words.at(2)).append(name)));
      }
    }
    return {};
  }

  const std::string name = ObjectName(path);
  const auto found = objects_.find(name);
  if (found == objects_.end()) return {Code::kNotFound, "object not found"};
  if (found->second.is_damaged) ++failures_;
  if (command == "cat") return print(found->second.content);
  if (command == "lsjson") return print(FormatObject(name, found->second.content, true));
  EXPECT_EQ(command, "deletefile") << "the bucket does not implement this command";
  Delete(name);
  return {};
}

const Bucket::Object* Bucket::FindCopy(const std::string& id) const {
  if (!objects_.contains(id + ".json")) return nullptr;
  const auto found = objects_.lower_bound(id + ".db");
  return found->first.starts_with(id + ".db") ? &found->second : nullptr;
}

bool Bucket::HasIntactCopy(const std::string& id) const {
  const Object* copy = FindCopy(id);
  return copy != nullptr && !copy->is_damaged;
}

bool Bucket::HasReadableCopy(const std::string& id) const {
  return HasIntactCopy(id) && FindCopy(id)->version > key_version_;
}

std::optional<std::string> Bucket::ReadCopy(const std::string& id) const {
  const Object* copy = FindCopy(id);
  if (copy == nullptr) return std::nullopt;
  return key_ ? key_->Decrypt(copy->content) : copy->content;
}

std::string Bucket::ReplaceKey() {
  key_version_ = last_version_;
  return key_.emplace().recipient();
}

void Bucket::Truncate(const std::string& name) {
  Object& object = objects_.at(name);
  object = {object.content.substr(0, object.content.size() / 2 + 1), ++last_version_, true, true};
}

void Bucket::FlipByte(const std::string& name) {
  Object& object = objects_.at(name);
  ++object.content[object.content.size() / 2];
  object.version = ++last_version_;
  object.is_damaged = true;
}

Status Bucket::Put(Files& local, const Files::Path& from, const std::string& name) {
  WARDEN_ASSIGN_OR_RETURN(std::string content, local.ReadAll(from, std::string::npos));
  Store(name, std::move(content));
  return {};
}

void Bucket::Store(const std::string& name, std::string content) {
  const std::string id = name.substr(0, name.find('.'));
  if (HasIntactCopy(id) && !HasReadableCopy(id)) renewed_.insert(id);
  objects_[name] = {.content = std::move(content), .version = ++last_version_};
  if (!name.ends_with(".json") && std::exchange(truncates_next_snapshot, false)) Truncate(name);
}

Status Bucket::Get(Files& local, const std::string& name, const Files::Path& to) const {
  const auto found = objects_.find(name);
  if (found == objects_.end()) return {};  // rclone skips missing files
  WARDEN_RETURN_IF_ERROR(local.MakeDirectories(to.parent_path()));
  WARDEN_RETURN_IF_ERROR(local.RemoveTree(to));
  WARDEN_ASSIGN_OR_RETURN(const std::unique_ptr<WritableFile> file, local.Create(to));
  return file->Append(std::as_bytes(std::span(found->second.content)));
}

void Bucket::Delete(const std::string& name) {
  if (objects_.contains(name)) on_delete(name);
  objects_.erase(name);
}

std::string Bucket::List(const std::string& prefix) const {
  std::vector<std::string> entries;
  for (const auto& [name, object] : objects_) {
    if (name.starts_with(prefix) && name.find('/', prefix.size()) == std::string::npos) {
      entries.push_back(FormatObject(name, object.content, false));
    }
  }
  return fmt::format("[{}]\n", Join(entries, ","));
}

}  // namespace warden::simulation
