#include "exporter/offsite/pack.h"

#include <memory>
#include <optional>
#include <span>
#include <utility>

#include "exporter/base/sha256.h"
#include "exporter/base/text.h"
#include "exporter/offsite/age.h"
#include "exporter/offsite/zstd.h"
#include "exporter/snapshot/stored_file.h"

namespace warden::offsite {
namespace {

constexpr std::size_t kPieceBytes = std::size_t{1} << 20;
constexpr std::string_view kZstdSuffix = ".zst";
constexpr std::string_view kAgeSuffix = ".age";
constexpr std::string_view kPrivateKey = "AGE-SECRET-KEY-";

Status CheckTime(const Deadline& deadline) {
  if (deadline.stop.stop_requested()) return {Code::kCancelled, "cancelled"};
  if (SystemClock().Steady() < deadline.at) return {};
  return {Code::kDeadlineExceeded, "packing did not finish in time"};
}

// A file from its beginning to its end, at the digest that it has to have if one is given.
class Reader {
 public:
  static Result<std::unique_ptr<Reader>> Open(Files& files, const Files::Path& path,
                                              std::string_view sha256, const Deadline& deadline) {
    auto reader = std::make_unique<Reader>(path, sha256, deadline);
    // Only a backup comes with a digest.
    WARDEN_ASSIGN_OR_RETURN(
        reader->file_, sha256.empty() ? files.Open(path) : snapshot::OpenStoredFile(files, path));
    WARDEN_ASSIGN_OR_RETURN(const FileState state, reader->file_->State());
    reader->size_bytes_ = state.size_bytes;
    return reader;
  }
  Reader(Files::Path path, std::string_view sha256, const Deadline& deadline)
      : path_(std::move(path)), sha256_(sha256), deadline_(deadline), buffer_(kPieceBytes) {}

  // As it was when opened.
  std::uint64_t size_bytes() const { return size_bytes_; }

  Result<std::span<const std::byte>> Next() {
    WARDEN_RETURN_IF_ERROR(CheckTime(deadline_));
    WARDEN_ASSIGN_OR_RETURN(const std::size_t count, file_->ReadAt(offset_, buffer_));
    const std::span<const std::byte> piece = std::span(buffer_).first(count);
    offset_ += count;
    if (offset_ > size_bytes_ || (piece.empty() && offset_ < size_bytes_)) {
      return Status(Code::kDataLoss,
                    path_.string() + ": the size of the file changed while it was read");
    }
    if (sha256_.empty()) return piece;
    digest_.Add(AsText(piece));
    if (piece.empty()) WARDEN_RETURN_IF_ERROR(CheckDigest());
    return piece;
  }

 private:
  Status CheckDigest() const {
    const std::string found = FormatHex(digest_.Digest());
    if (found == sha256_) return {};
    return {Code::kDataLoss, path_.string() +
                                 ": the file has changed since it was verified: its SHA-256 is " +
                                 found + ", not " + sha256_};
  }

  const Files::Path path_;
  const std::string sha256_;
  const Deadline& deadline_;
  std::unique_ptr<ReadableFile> file_;
  std::uint64_t size_bytes_ = 0;
  std::uint64_t offset_ = 0;
  Sha256 digest_;
  std::vector<std::byte> buffer_;
};

// A new file that vanishes unless it is committed.
class NewFile {
 public:
  static Result<std::unique_ptr<NewFile>> Create(Files& files, const Files::Path& path) {
    WARDEN_ASSIGN_OR_RETURN(std::unique_ptr<WritableFile> file, files.Create(path));
    return std::make_unique<NewFile>(files, path, std::move(file));
  }
  NewFile(Files& files, Files::Path path, std::unique_ptr<WritableFile> file)
      : files_(files), path_(std::move(path)), file_(std::move(file)) {}
  ~NewFile() {
    if (!committed_) files_.Remove(path_).IgnoreError("the first failure is reported");
  }
  NewFile(const NewFile&) = delete;
  NewFile& operator=(const NewFile&) = delete;

  Status Append(std::span<const std::byte> bytes) {
    WARDEN_RETURN_IF_ERROR(file_->Append(bytes));
    size_bytes_ += bytes.size();
    return {};
  }
  Status Commit() {
    WARDEN_RETURN_IF_ERROR(file_->Sync());
    WARDEN_RETURN_IF_ERROR(file_->Close());
    committed_ = true;
    return {};
  }
  std::uint64_t size_bytes() const { return size_bytes_; }

 private:
  Files& files_;
  const Files::Path path_;
  const std::unique_ptr<WritableFile> file_;
  std::uint64_t size_bytes_ = 0;
  bool committed_ = false;
};

Status CheckOptions(const PackOptions& options) {
  if (options.compress && (options.level < 1 || options.level > 19)) {
    return {Code::kInvalidArgument, "the compression level is not between 1 and 19"};
  }
  for (const std::string& recipient : options.age_recipients) {
    // It would stand in the argument vector and in the error.
    if (recipient.starts_with(kPrivateKey)) {
      return {Code::kInvalidArgument, "a recipient is a private key", "specify its public key"};
    }
  }
  return {};
}

}  // namespace

std::string SuffixOf(const PackOptions& options) {
  return std::string(options.compress ? kZstdSuffix : "") +
         std::string(options.encrypts() ? kAgeSuffix : "");
}

Result<Packed> Pack(Files& files, const Files::Path& from, std::string_view sha256,
                    const Files::Path& to, const PackOptions& options, const Deadline& deadline) {
  const std::string context = "pack " + from.string();
  WARDEN_ASSIGN_OR_RETURN(const auto file, NewFile::Create(files, to).WithContext(context));
  const Sink append = [&](std::span<const std::byte> bytes) { return file->Append(bytes); };
  WARDEN_ASSIGN_OR_RETURN(Packed packed, PackInto(append, files, from, sha256, options, deadline));
  WARDEN_RETURN_IF_ERROR(file->Commit().WithContext(context));
  return packed;
}

Result<Packed> PackInto(const Sink& sink, Files& files, const Files::Path& from,
                        std::string_view sha256, const PackOptions& options,
                        const Deadline& deadline) {
  const std::string context = "pack " + from.string();
  WARDEN_RETURN_IF_ERROR(CheckOptions(options).WithContext(context));
  WARDEN_ASSIGN_OR_RETURN(const auto reader,
                          Reader::Open(files, from, sha256, deadline).WithContext(context));

  std::optional<Compressor> compressor;
  Source source = [&] { return reader->Next(); };
  if (options.compress) {
    compressor.emplace(options.level, reader->size_bytes(), std::move(source));
    source = [&] { return compressor->Next(); };
  }
  Digester digester;
  std::uint64_t size_bytes = 0;
  const Sink write = [&](std::span<const std::byte> bytes) -> Status {
    if (options.before_write) WARDEN_RETURN_IF_ERROR(options.before_write(bytes.size()));
    digester.Add(bytes);
    size_bytes += bytes.size();
    return sink(bytes);
  };
  const SteadyTime started = SystemClock().Steady();
  const Status packed = options.encrypts()
                            ? EncryptWithAge(options.age_recipients, options.age_recipients_file,
                                             std::move(source), write, deadline)
                            : Pump(source, write);
  if (!packed.ok()) return packed.WithContext(context);
  const Nanoseconds took = SystemClock().Steady() - started;
  const Nanoseconds compressing = compressor ? compressor->duration() : Nanoseconds(0);
  return Packed{.suffix = SuffixOf(options),
                .size_bytes = size_bytes,
                .digests = digester.Finish(),
                .compress_duration = compressing,
                .encrypt_duration = options.encrypts() ? took - compressing : Nanoseconds(0)};
}

Status CheckRecipients(const PackOptions& options, const Deadline& deadline) {
  WARDEN_RETURN_IF_ERROR(CheckOptions(options));
  const Source nothing = [] { return std::span<const std::byte>(); };
  return EncryptWithAge(
      options.age_recipients, options.age_recipients_file, nothing,
      [](std::span<const std::byte>) { return Status(); }, deadline);
}

Result<Packed> Measure(Files& files, const Files::Path& from, std::string_view sha256,
                       const Deadline& deadline) {
  const std::string context = "read " + from.string();
  WARDEN_ASSIGN_OR_RETURN(const auto reader,
                          Reader::Open(files, from, sha256, deadline).WithContext(context));
  Digester digester;
  const Status read = Pump([&] { return reader->Next(); },
                           [&](std::span<const std::byte> bytes) {
                             digester.Add(bytes);
                             return Status();
                           });
  if (!read.ok()) return read.WithContext(context);
  return Packed{.size_bytes = reader->size_bytes(), .digests = digester.Finish()};
}

Status Unpack(Files& files, const Files::Path& from, std::string_view suffix, const Files::Path& to,
              const std::filesystem::path& identity_file, std::uint64_t bytes_max,
              const Deadline& deadline) {
  const std::string context = "unpack " + from.string();
  const bool encrypted = suffix.ends_with(kAgeSuffix);
  if (encrypted) suffix.remove_suffix(kAgeSuffix.size());
  const bool compressed = suffix == kZstdSuffix;
  if (!compressed && !suffix.empty()) {
    return Status(Code::kInvalidArgument, context + ": the suffix is unknown");
  }
  WARDEN_ASSIGN_OR_RETURN(const auto reader,
                          Reader::Open(files, from, "", deadline).WithContext(context));
  const Source packed = [&] { return reader->Next(); };
  const auto feed = [&](const Sink& plain) {
    return encrypted ? DecryptWithAge(identity_file, packed, plain, deadline) : Pump(packed, plain);
  };
  return UnpackStream(files, feed, compressed, to, bytes_max, deadline, {}).WithContext(context);
}

Status UnpackStream(Files& files, const std::function<Status(const Sink&)>& feed, bool compressed,
                    const Files::Path& to, std::uint64_t bytes_max, const Deadline& deadline,
                    const Sink& observe) {
  WARDEN_ASSIGN_OR_RETURN(const auto file, NewFile::Create(files, to));
  const Sink write = [&](std::span<const std::byte> bytes) -> Status {
    if (bytes.size() > bytes_max - file->size_bytes()) {
      return {Code::kResourceExhausted,
              "the file is larger than " + std::to_string(bytes_max) + " bytes"};
    }
    // A piece of a small file may become many large ones.
    WARDEN_RETURN_IF_ERROR(CheckTime(deadline));
    if (observe) WARDEN_RETURN_IF_ERROR(observe(bytes));
    return file->Append(bytes);
  };
  Decompressor decompressor(write);
  const Sink plain = [&](std::span<const std::byte> bytes) {
    return compressed ? decompressor.Add(bytes) : write(bytes);
  };
  WARDEN_RETURN_IF_ERROR(feed(plain));
  if (compressed) WARDEN_RETURN_IF_ERROR(decompressor.Finish());
  return file->Commit();
}

}  // namespace warden::offsite
