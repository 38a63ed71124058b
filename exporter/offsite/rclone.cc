#include "exporter/offsite/rclone.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <span>
#include <system_error>
#include <utility>

#include "exporter/base/files.h"
#include "exporter/base/json.h"
#include "exporter/base/record_store.h"
#include "exporter/base/sha256.h"
#include "exporter/base/temporary_file.h"
#include "exporter/base/text.h"
#include "exporter/config/destinations.h"
#include "exporter/offsite/rclone_errors.h"
#include "exporter/offsite/rclone_override.h"
#include "exporter/offsite/rclone_process.h"
#include "exporter/offsite/share.h"
#include "exporter/offsite/stall_guard.h"

namespace warden::offsite {
namespace {

// A list of sections, or one line of a listing.
constexpr std::size_t kAnswerBytesMax = std::size_t{64} << 20;
// The kinds that we know of our own files; "all" would make local directories compute ten of them.
constexpr std::array<std::string_view, 3> kHashKinds = {"md5", "sha1", "sha256"};

// Collects at most `bytes_max` bytes.
Sink Collect(std::string& text, std::size_t bytes_max) {
  return [&text, bytes_max](std::span<const std::byte> bytes) -> Status {
    if (bytes.size() > bytes_max - text.size()) {
      return {Code::kResourceExhausted, "larger than " + std::to_string(bytes_max) + " bytes"};
    }
    text += AsText(bytes);
    return {};
  };
}

bool HasControlCharacter(std::string_view text) {
  return std::ranges::any_of(text, [](unsigned char c) { return c < 0x20 || c == 0x7f; });
}

Status CheckName(std::string_view name) {
  if (!name.empty() && name[0] != '.' && name.find('/') == std::string_view::npos &&
      !HasControlCharacter(name)) {
    return {};
  }
  return {Code::kInvalidArgument, "not a plain file name: " + ToSingleLine(name, 128)};
}

std::string Resolved(const std::filesystem::path& path) {
  std::error_code error;
  // Also through links, at which rclone does not look.
  const std::filesystem::path resolved = std::filesystem::weakly_canonical(path, error);
  return error ? path.string() : resolved.string();
}

// rclone would write a file that everybody can read, under its final name from the first byte on,
// and not sync it. `write` creates and syncs the file at the path that it gets.
Status WriteAndRename(const std::filesystem::path& to,
                      const std::function<Status(const std::filesystem::path&)>& write) {
  PosixFiles files;
  const TemporaryFile partial(files, std::filesystem::path(to).concat(kPartialSuffix));
  WARDEN_RETURN_IF_ERROR(files.MakeDirectories(to.parent_path()));
  // Of an upload that was cut off.
  WARDEN_RETURN_IF_ERROR(RemoveIfThere(files, partial.path()));
  WARDEN_RETURN_IF_ERROR(write(partial.path()));
  WARDEN_RETURN_IF_ERROR(files.Rename(partial.path(), to));
  return files.SyncDirectory(to.parent_path());
}

// rclone takes a number without a unit for KiB.
std::string Bandwidth(const std::string& limit) {
  const bool is_number = std::ranges::all_of(limit, [](char c) { return c >= '0' && c <= '9'; });
  return is_number ? limit + "B" : limit;
}

std::optional<RemoteFile> FileFrom(const ParsedJson& json) {
  const std::optional<std::int64_t> size_bytes = FindInteger(json, "Size");
  RemoteFile file{.name = FindString(json, "Name").value_or("")};
  const ParsedJson* directory = FindField(json, "IsDir");
  if (directory == nullptr || !directory->is_boolean() || !CheckName(file.name).ok()) return {};
  file.is_directory = directory->get<bool>();
  if (file.is_directory) return file;
  if (size_bytes.value_or(-1) < 0) return std::nullopt;
  file.size_bytes = static_cast<std::uint64_t>(*size_bytes);
  const ParsedJson* hashes = FindField(json, "Hashes");
  for (const std::string_view kind : kHashKinds) {
    const auto hash = hashes == nullptr ? std::nullopt : FindString(*hashes, kind);
    if (hash && !hash->empty()) file.hashes[std::string(kind)] = ToLower(*hash);
  }
  return file;
}

// Parses the answer of `lsjson` while it arrives. rclone prints one entry in each line.
class ListingParser {
 public:
  Status Add(std::string_view bytes) {
    for (std::size_t end = bytes.find('\n'); end != std::string_view::npos;
         end = bytes.find('\n')) {
      line_ += bytes.substr(0, end);
      bytes.remove_prefix(end + 1);
      WARDEN_RETURN_IF_ERROR(EndLine());
    }
    line_ += bytes;
    if (line_.size() <= kAnswerBytesMax && files_.size() <= kListedMax) return {};
    return {Code::kResourceExhausted, "the directory has too many files"};
  }
  Result<std::vector<RemoteFile>> Finish() {
    WARDEN_RETURN_IF_ERROR(EndLine());
    if (!is_complete_) return Status(Code::kInvalidArgument, "rclone's output is truncated");
    return std::move(files_);
  }

 private:
  static constexpr std::size_t kListedMax = 5'000'000;

  Status EndLine() {
    const std::string whole = std::exchange(line_, {});
    std::string_view line = Trim(whole);
    if (line.empty()) return {};
    is_complete_ = line.ends_with(']');
    if (line.starts_with('[')) line.remove_prefix(1);
    if (line.ends_with(',') || line.ends_with(']')) line.remove_suffix(1);
    WARDEN_ASSIGN_OR_RETURN(const ParsedJson entries, ParseJson("[" + std::string(line) + "]"));
    for (const ParsedJson& each : entries) {
      if (std::optional<RemoteFile> file = FileFrom(each)) files_.push_back(*std::move(file));
    }
    return {};
  }

  std::string line_;
  bool is_complete_ = false;
  std::vector<RemoteFile> files_;
};

}  // namespace

std::string AsDirectory(const std::string& remote) {
  return remote + (remote.ends_with(':') || remote.ends_with('/') ? "" : "/");
}

Status CheckRemote(std::string_view remote) {
  WARDEN_RETURN_IF_ERROR(config::CheckNoCredentials(remote).WithContext("remote"));
  const std::string context = "remote " + ToSingleLine(remote, 128);
  const auto refuse = [&](const char* why) {
    return Status(Code::kInvalidArgument, context + ": " + why);
  };
  if (HasControlCharacter(remote)) return refuse("control characters");
  if (remote.starts_with('/')) return {};
  const std::string_view name = remote.substr(0, remote.find(':'));
  if (name.size() == remote.size()) return refuse("not NAME:PATH or an absolute path");
  if (name.empty() || name[0] == '-' || name[0] == ' ' || !HasOnly(name, "_-. +@")) {
    return refuse("the part before the colon is not a valid rclone remote name");
  }
  return {};
}

std::string RemoteName(std::string_view remote) {
  if (remote.starts_with('/')) return "";
  return std::string(remote.substr(0, remote.find(':')));
}

Rclone::Rclone(RemoteOptions options, std::string program)
    : options_(std::move(options)), program_(std::move(program)) {}

Result<Ended> Rclone::Call(std::vector<std::string> arguments, const Deadline& deadline, Sink sink,
                           Source input) const {
  if (!options_.bandwidth_limit.empty()) {
    arguments.push_back("--bwlimit=" + Bandwidth(options_.bandwidth_limit));
  }
  WARDEN_RETURN_IF_ERROR(PingShare(options_.remote, deadline.stop));
  if (const RcloneOverride& fake = RcloneOverrideForTests()) {
    std::string text;
    if (input) WARDEN_RETURN_IF_ERROR(Pump(input, Collect(text, kAnswerBytesMax)));
    return fake(arguments, sink, text);
  }
  return RunRclone(program_, options_, std::move(arguments), std::move(sink), deadline,
                   std::move(input));
}

Result<std::string> Rclone::PathOf(const std::string& name) const {
  WARDEN_RETURN_IF_ERROR(CheckRemote(options_.remote));
  WARDEN_RETURN_IF_ERROR(CheckName(name));
  return AsDirectory(options_.remote) + name;
}

Status Rclone::Upload(const std::filesystem::path& from, const std::string& name,
                      const Deadline& deadline) const {
  const std::string context = "upload " + name;
  WARDEN_ASSIGN_OR_RETURN(const std::string to, PathOf(name).WithContext(context));
  if (options_.remote.starts_with('/')) {
    WARDEN_RETURN_IF_ERROR(PingShare(options_.remote, deadline.stop).WithContext(context));
    const auto place = [*this, from, to, deadline] { return Place(from, to, deadline); };
    return AccessShare(options_.remote, place, deadline).WithContext(context);
  }
  // Spares a look at what is there, which takes the right to read.
  const Result<Ended> ended = Call({"copyto", Resolved(from), to, "--no-check-dest"}, deadline);
  if (!ended.ok()) return ended.error().WithContext(context);
  return StatusOf(*ended).WithContext(context);
}

Status Rclone::UploadStream(Source source, std::uint64_t size_bytes, const std::string& name,
                            const Deadline& deadline) const {
  const std::string context = "upload " + name;
  WARDEN_ASSIGN_OR_RETURN(const std::string to, PathOf(name).WithContext(context));
  if (options_.remote.starts_with('/')) {
    WARDEN_RETURN_IF_ERROR(PingShare(options_.remote, deadline.stop).WithContext(context));
    const auto write = [source](const std::filesystem::path& partial) -> Status {
      PosixFiles files;
      WARDEN_ASSIGN_OR_RETURN(const auto file, files.Create(partial));
      WARDEN_RETURN_IF_ERROR(Pump(source, [&](auto bytes) { return file->Append(bytes); }));
      WARDEN_RETURN_IF_ERROR(file->Sync());
      return file->Close();
    };
    const auto place = [to, write] { return WriteAndRename(to, write); };
    return AccessShare(options_.remote, place, deadline).WithContext(context);
  }
  // Without the size, rclone may buffer the stream on the local disk. Object Lock requires a
  // checksum in advance, which for a stream only the parts of a multipart upload have.
  const Result<Ended> ended =
      Call({"rcat", to, "--size=" + std::to_string(size_bytes), "--s3-upload-cutoff=0"}, deadline,
           nullptr, std::move(source));
  return (ended.ok() ? StatusOf(*ended) : ended.error()).WithContext(context);
}

Status Rclone::Place(const std::filesystem::path& from, const std::filesystem::path& to,
                     const Deadline& deadline) const {
  return WriteAndRename(to, [&](const std::filesystem::path& partial) -> Status {
    const std::string source = Resolved(from);
    WARDEN_ASSIGN_OR_RETURN(const DirectoryEntry found, PosixFiles().Stat(source));
    Status copied = Fetch(source, partial, found.size_bytes, deadline);
    if (copied.code() != Code::kDataLoss) return copied;
    return {Code::kDataLoss, "the size of " + source + " changed while the file was copied"};
  });
}

Status Rclone::Fetch(const std::string& path, const std::filesystem::path& to,
                     std::uint64_t size_bytes, const Deadline& deadline,
                     const ByteProgress& progress) const {
  PosixFiles files;
  WARDEN_ASSIGN_OR_RETURN(const std::unique_ptr<WritableFile> file, files.Create(to));
  std::uint64_t left = size_bytes;
  const auto wrong_size = [&](const std::string& comparison) {
    return Status(Code::kDataLoss, "the file at the destination is " + comparison + " than the " +
                                       std::to_string(size_bytes) +
                                       " bytes in its manifest; it may have been replaced");
  };
  Status fetched = Cat(path, deadline, [&](std::span<const std::byte> bytes) {
    if (bytes.size() > left) return wrong_size("larger");
    left -= bytes.size();
    if (progress) progress(size_bytes - left, size_bytes);
    return file->Append(bytes);
  });
  if (fetched.ok() && left > 0) fetched = wrong_size("smaller");
  if (fetched.ok()) fetched = file->Sync();
  if (fetched.ok()) fetched = file->Close();
  if (!fetched.ok()) files.Remove(to).IgnoreError("the first failure is reported");
  return fetched;
}

Status Rclone::Cat(const std::string& path, const Deadline& deadline, const Sink& sink) const {
  // A slow sink is not the destination's fault, so the guard sees progress while it runs.
  std::atomic<bool> is_in_sink = false;
  std::atomic<std::uint64_t> activity = 0;
  const StallGuard guard(deadline, [&] { return is_in_sink ? ++activity : activity.load(); });
  const Result<Ended> ended = Call({"cat", path}, guard.deadline(), [&](auto bytes) {
    ++activity;
    is_in_sink = true;
    Status taken = sink(bytes);
    is_in_sink = false;
    return taken;
  });
  WARDEN_RETURN_IF_ERROR(ended.ok() ? StatusOf(*ended) : guard.Explain(ended.error()));
  if (activity > 0) return {};
  // In an object store what does not exist is an empty directory, and to read that succeeds.
  WARDEN_ASSIGN_OR_RETURN(const std::optional<RemoteFile> found, Look(path, false, deadline));
  if (!found) return {Code::kNotFound, "the file is missing"};
  if (found->size_bytes == 0) return {};
  return Status(Code::kPermissionDenied,
                "the file exists, but the credentials do not allow reading it")
      .WithReason(kRemoteAccessDenied);
}

Result<std::optional<RemoteFile>> Rclone::Look(const std::string& path, bool with_hashes,
                                               const Deadline& deadline) const {
  std::vector<std::string> arguments = {"lsjson", "--stat", "--no-modtime", "--no-mimetype", path};
  for (const std::string_view kind : kHashKinds) {
    if (with_hashes) arguments.push_back("--hash-type=" + std::string(kind));
  }
  std::string text;
  WARDEN_ASSIGN_OR_RETURN(const Ended ended,
                          Call(std::move(arguments), deadline, Collect(text, kAnswerBytesMax)));
  if (Status status = StatusOf(ended); !status.ok()) {
    if (status.code() == Code::kNotFound && !status.Is(kRemoteUnknown))
      return std::optional<RemoteFile>();
    return status;
  }
  Result<ParsedJson> json = ParseJson(text);
  if (!json.ok()) return json.error().WithContext("rclone's output");
  std::optional<RemoteFile> file = FileFrom(*json);
  if (file && file->is_directory) file.reset();
  if (file) return file;
  // An object that may be listed and not looked at passes for an empty directory.
  const std::size_t end = path.find_last_of("/:") + 1;
  WARDEN_ASSIGN_OR_RETURN(const auto files, IfPresent(ListAt(path.substr(0, end), deadline)));
  if (!files) return file;
  const auto found = std::ranges::find(*files, path.substr(end), &RemoteFile::name);
  return found == files->end() ? file : *found;
}

Result<std::optional<RemoteFile>> Rclone::Stat(const std::string& name,
                                               const Deadline& deadline) const {
  const std::string context = "look for " + name;
  WARDEN_ASSIGN_OR_RETURN(const std::string path, PathOf(name).WithContext(context));
  return Look(path, true, deadline).WithContext(context);
}

Result<std::vector<RemoteFile>> Rclone::List(const Deadline& deadline) const {
  WARDEN_RETURN_IF_ERROR(CheckRemote(options_.remote));
  return ListAt(AsDirectory(options_.remote), deadline).WithContext("list " + options_.remote);
}

Result<std::vector<RemoteFile>> Rclone::ListWithDirectories(const Deadline& deadline) const {
  WARDEN_RETURN_IF_ERROR(CheckRemote(options_.remote));
  return ListAt(AsDirectory(options_.remote), deadline, true)
      .WithContext("list " + options_.remote);
}

Result<std::vector<RemoteFile>> Rclone::ListAt(const std::string& directory,
                                               const Deadline& deadline,
                                               bool with_directories) const {
  std::vector<std::string> arguments = {"lsjson", "--no-modtime", "--no-mimetype", directory};
  if (!with_directories) arguments.insert(arguments.begin() + 1, "--files-only");
  ListingParser parser;
  const auto parse = [&](std::span<const std::byte> bytes) { return parser.Add(AsText(bytes)); };
  WARDEN_ASSIGN_OR_RETURN(const Ended ended, Call(std::move(arguments), deadline, parse));
  WARDEN_RETURN_IF_ERROR(StatusOf(ended));
  WARDEN_ASSIGN_OR_RETURN(std::vector<RemoteFile> files, parser.Finish());
  if (!with_directories) std::erase_if(files, std::mem_fn(&RemoteFile::is_directory));
  return files;
}

Result<std::string> Rclone::Read(const std::string& name, std::size_t bytes_max,
                                 const Deadline& deadline) const {
  std::string text;
  const Result<std::string> path = PathOf(name);
  const Status read = path.ok() ? Cat(*path, deadline, Collect(text, bytes_max)) : path.status();
  if (!read.ok()) return read.WithContext("read " + name);
  return text;
}

Status Rclone::Download(const std::string& name, const std::filesystem::path& to,
                        std::uint64_t size_bytes, const Deadline& deadline,
                        const ByteProgress& progress) const {
  const Result<std::string> path = PathOf(name);
  const Status fetched =
      path.ok() ? Fetch(*path, to, size_bytes, deadline, progress) : path.status();
  return fetched.WithContext("download " + name);
}

Status Rclone::Stream(const std::string& name, const Deadline& deadline, const Sink& sink) const {
  const Result<std::string> path = PathOf(name);
  return (path.ok() ? Cat(*path, deadline, sink) : path.status()).WithContext("download " + name);
}

Result<std::string> Rclone::HashWhole(const std::string& name, const Deadline& deadline) const {
  Sha256 digest;
  const Result<std::string> path = PathOf(name);
  const auto add = [&](std::span<const std::byte> bytes) {
    digest.Add(AsText(bytes));
    return Status();
  };
  const Status read = path.ok() ? Cat(*path, deadline, add) : path.status();
  if (!read.ok()) return read.WithContext("read back " + name);
  return FormatHex(digest.Digest());
}

Status Rclone::Remove(const std::string& name, const Deadline& deadline) const {
  const std::string context = "remove " + name;
  WARDEN_ASSIGN_OR_RETURN(const std::string path, PathOf(name).WithContext(context));
  const Result<Ended> ended = Call({"deletefile", path}, deadline);
  const Status removed = ended.ok() ? StatusOf(*ended) : ended.error();
  if (removed.code() != Code::kNotFound) return removed.WithContext(context);
  // rclone also reports a missing file if listing was forbidden or the bucket is missing.
  const auto files = List(deadline).WithContext(context);
  if (files.status().code() == Code::kNotFound) return files.error().WithCode(Code::kUnavailable);
  WARDEN_RETURN_IF_ERROR(files.status());
  if (std::ranges::find(*files, name, &RemoteFile::name) == files->end()) {
    return removed.WithContext(context);
  }
  return Status(Code::kPermissionDenied,
                "the file is still there, or the credentials do not allow listing it", {},
                kRemoteAccessDenied)
      .WithContext(context);
}

Status Rclone::CallWith(const std::vector<std::string>& names, std::vector<std::string> arguments,
                        const Deadline& deadline) const {
  WARDEN_RETURN_IF_ERROR(CheckRemote(options_.remote));
  for (const std::string& name : names) {
    for (const std::string_view part : Split(name, '/')) WARDEN_RETURN_IF_ERROR(CheckName(part));
  }
  const std::string text = Join(names, "\n") + "\n";
  arguments.emplace_back("--files-from-raw=-");
  std::string_view unread = text;
  const Source input = [&] { return std::as_bytes(std::span(std::exchange(unread, {}))); };
  WARDEN_ASSIGN_OR_RETURN(const Ended ended, Call(std::move(arguments), deadline, nullptr, input));
  return StatusOf(ended);
}

Result<bool> Rclone::HasBuckets(const Deadline& deadline) const {
  std::string text;
  WARDEN_ASSIGN_OR_RETURN(const Ended ended,
                          Call({"backend", "features", RemoteName(options_.remote) + ":"}, deadline,
                               Collect(text, kAnswerBytesMax)));
  WARDEN_RETURN_IF_ERROR(StatusOf(ended));
  WARDEN_ASSIGN_OR_RETURN(const ParsedJson json, ParseJson(text));
  const ParsedJson* features = FindField(json, "Features");
  const ParsedJson* buckets = features == nullptr ? nullptr : FindField(*features, "BucketBased");
  return buckets != nullptr && buckets->is_boolean() && buckets->get<bool>();
}

Result<std::vector<std::string>> Rclone::ListRemotes(const Deadline& deadline) const {
  const std::string context = "list the remotes of rclone's configuration";
  std::string text;
  const Result<Ended> ended =
      RunRclone(program_, options_, {"listremotes"}, Collect(text, kAnswerBytesMax), deadline);
  if (!ended.ok()) return ended.error().WithContext(context);
  WARDEN_RETURN_IF_ERROR(StatusOf(*ended).WithContext(context));
  std::vector<std::string> names;
  for (std::string_view line : Split(text, '\n')) {
    if (line.ends_with(':')) names.emplace_back(line.substr(0, line.size() - 1));
  }
  return names;
}

Result<std::string> Rclone::DumpConfig(const Deadline& deadline) const {
  std::string text;
  WARDEN_ASSIGN_OR_RETURN(const Ended ended, RunRclone(program_, options_, {"config", "dump"},
                                                       Collect(text, kAnswerBytesMax), deadline));
  WARDEN_RETURN_IF_ERROR(StatusOf(ended).WithContext("read rclone's configuration"));
  return text;
}

Result<std::filesystem::path> Rclone::DefaultConfig(const Deadline& deadline) {
  std::string text;
  WARDEN_ASSIGN_OR_RETURN(const Ended ended, RunRclone("rclone", {}, {"config", "file"},
                                                       Collect(text, kAnswerBytesMax), deadline));
  WARDEN_RETURN_IF_ERROR(StatusOf(ended));
  // "Configuration file is stored at:", or that there is none yet, and then the path.
  const std::vector<std::string_view> lines = Split(Trim(text), '\n');
  return std::filesystem::path(Trim(lines.back()));
}

Result<std::string> Rclone::Version(const Deadline& deadline) const {
  std::string text;
  WARDEN_ASSIGN_OR_RETURN(const Ended ended, RunRclone(program_, options_, {"version"},
                                                       Collect(text, kAnswerBytesMax), deadline));
  WARDEN_RETURN_IF_ERROR(StatusOf(ended));
  return text.substr(0, text.find('\n'));
}

Rclone MakeRclone(const config::DestinationConfig& destination) {
  const std::uint64_t limit = destination.bandwidth_limit;
  return Rclone({.remote = destination.remote,
                 .config_file = destination.rclone_config,
                 .bandwidth_limit = limit == 0 ? std::string() : std::to_string(limit),
                 .storage = destination.storage,
                 .environment = destination.environment});
}

Result<Proof> Prove(const RemoteFile& remote, const Packed& packed) {
  const auto differs = [&](const std::string& what, const auto& there, const auto& here) {
    return Status(Code::kDataLoss, remote.name + ": the " + what + " at the destination is " +
                                       there + ", not " + here);
  };
  if (remote.size_bytes != packed.size_bytes) {
    return differs("size", std::to_string(remote.size_bytes), std::to_string(packed.size_bytes));
  }
  Proof proof = Proof::kSizeOnly;
  const std::pair<const char*, const std::string&> ours[] = {{"md5", packed.digests.md5},
                                                             {"sha1", packed.digests.sha1},
                                                             {"sha256", packed.digests.sha256}};
  for (const auto& [kind, hash] : ours) {
    const auto there = remote.hashes.find(kind);
    if (there == remote.hashes.end() || there->second.empty() || hash.empty()) continue;
    if (there->second != hash) return differs(kind, there->second, hash);
    proof = Proof::kHash;
  }
  return proof;
}

}  // namespace warden::offsite
