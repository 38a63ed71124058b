#include "exporter/offsite/unpacked.h"

#include <algorithm>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "exporter/base/shell_word.h"
#include "exporter/base/text.h"
#include "exporter/bbolt/database.h"
#include "exporter/disk/reservation.h"
#include "exporter/offsite/age.h"
#include "exporter/offsite/gunzip.h"
#include "exporter/offsite/zstd.h"
#include "exporter/snapshot/form.h"
#include "exporter/snapshot/seekable.h"
#include "exporter/snapshot/stored_file.h"

namespace warden::offsite {
namespace {

using snapshot::Packing;

constexpr std::size_t kPackedPieceBytes = 256UL << 10;
// The two meta pages, whatever the size of a page on the machine that wrote them.
constexpr std::size_t kMetaBytes = 132UL << 10;
// Enough of another file to name its kind.
constexpr std::uint64_t kForeignBytes = 16ULL << 20;
// etcd makes a file longer in steps, before it needs the pages.
constexpr std::uint64_t kSpareFileBytes = 64ULL << 20;
constexpr int kLayersMax = 4;

// The beginning of a file, in memory.
class Beginning final : public ReadableFile {
 public:
  explicit Beginning(std::string_view bytes) : bytes_(bytes) {}
  Result<std::size_t> ReadAt(std::uint64_t offset, std::span<std::byte> buffer) const override {
    if (offset >= bytes_.size()) return std::size_t{0};
    const std::string_view part = bytes_.substr(offset, buffer.size());
    std::ranges::copy(std::as_bytes(std::span(part)), buffer.begin());
    return part.size();
  }
  Result<FileState> State() const override { return FileState{.size_bytes = bytes_.size()}; }

 private:
  const std::string_view bytes_;
};

// The unpacked bytes, written to the scratch file as far as they can be a snapshot.
class Content {
 public:
  Content(Files& files, const Files::Path& directory, ScratchFile& scratch)
      : files_(files), directory_(directory), scratch_(scratch) {}

  Status Add(std::span<const std::byte> bytes) {
    size_ += bytes.size();
    if (!is_judged_) {
      head_ += AsText(bytes);
      if (head_.size() < kMetaBytes) return {};
      return Judge();
    }
    if (size_ > limit_) return IsTooLarge();
    return Write(bytes);
  }
  Status Finish() { return is_judged_ ? Status() : Judge(); }
  // Whether more of it would tell nothing new.
  bool has_enough() const { return has_enough_; }

 private:
  Status Judge() {
    is_judged_ = true;
    constexpr std::uint64_t kAnySize = 1ULL << 62;
    bbolt::Findings warnings;
    const Beginning beginning(head_);
    const auto database = bbolt::Database::Open(beginning, kAnySize, warnings);
    is_database_ = database.ok();
    limit_ = kForeignBytes;
    if (is_database_) {
      claimed_ = database->used_bytes();
      limit_ = claimed_ + claimed_ / 4 + kSpareFileBytes;
      WARDEN_ASSIGN_OR_RETURN(const disk::Space space, disk::MeasureSpace(files_, directory_));
      if (disk::Shortfall({.bytes = claimed_}, space) > 0) {
        return NoRoom(FormatBytes(space.free_bytes) + " are free");
      }
    }
    const std::string head = std::exchange(head_, {});
    return Write(std::as_bytes(std::span(head)));
  }
  Status Write(std::span<const std::byte> bytes) {
    const Status written = scratch_.Append(bytes);
    return written.code() == Code::kResourceExhausted ? NoRoom(written.message()) : written;
  }
  Status NoRoom(const std::string& found) const {
    return {Code::kResourceExhausted,
            "there is not enough free space in " + directory_.string() + " for the " +
                (is_database_ ? FormatBytes(claimed_) + " of the unpacked file" : "unpacked file") +
                " (" + found + ")",
            "set TMPDIR to a directory with more space"};
  }
  Status IsTooLarge() {
    has_enough_ = !is_database_;
    return {Code::kDataLoss, "the file unpacks to more than " + FormatBytes(limit_) +
                                 ", but the database in it has " + FormatBytes(claimed_) +
                                 ": the file is damaged, or was made to fill the disk"};
  }

  Files& files_;
  const Files::Path& directory_;
  ScratchFile& scratch_;
  std::string head_;
  bool is_judged_ = false;
  bool is_database_ = false;
  bool has_enough_ = false;
  std::uint64_t claimed_ = 0;
  std::uint64_t limit_ = 0;
  std::uint64_t size_ = 0;
};

// Looks at how its bytes begin, and takes off what they are packed in, layer by layer.
class Layer {
 public:
  Layer(Content& content, std::vector<std::string>& names) : content_(content), names_(names) {}

  Status Add(std::span<const std::byte> bytes) {
    if (is_known_) return Pass(bytes);
    head_ += AsText(bytes);
    return head_.size() < snapshot::kPackingBytes ? Status() : Begin();
  }
  Status Finish() {
    if (!is_known_) WARDEN_RETURN_IF_ERROR(Begin());
    if (gunzip_) WARDEN_RETURN_IF_ERROR(gunzip_->Finish());
    if (zstd_) WARDEN_RETURN_IF_ERROR(zstd_->Finish());
    return inner_ ? inner_->Finish() : content_.Finish();
  }

 private:
  Status Begin() {
    is_known_ = true;
    const Packing packing = snapshot::PackingOf(head_);
    if (packing == Packing::kGzip || packing == Packing::kZstd) {
      if (names_.size() == kLayersMax) {
        return {Code::kDataLoss,
                "the file is packed more than " + std::to_string(kLayersMax) + " times"};
      }
      names_.emplace_back(snapshot::PackingName(packing));
      inner_ = std::make_unique<Layer>(content_, names_);
      const Sink inside = [this](std::span<const std::byte> bytes) { return inner_->Add(bytes); };
      if (packing == Packing::kGzip) {
        gunzip_.emplace(inside);
      } else {
        zstd_.emplace(inside);
      }
    }
    const std::string head = std::exchange(head_, {});
    return Pass(std::as_bytes(std::span(head)));
  }
  Status Pass(std::span<const std::byte> bytes) {
    if (gunzip_) return gunzip_->Add(bytes);
    return zstd_ ? zstd_->Add(bytes) : content_.Add(bytes);
  }

  Content& content_;
  std::vector<std::string>& names_;
  std::string head_;
  bool is_known_ = false;
  std::optional<Gunzip> gunzip_;
  std::optional<Decompressor> zstd_;
  std::unique_ptr<Layer> inner_;
};

Status CheckNotOver(const Deadline& deadline) {
  if (deadline.stop.stop_requested()) return {Code::kCancelled, "cancelled"};
  if (deadline.at == SteadyTime::max() || SystemClock().Steady() < deadline.at) return {};
  return {Code::kDeadlineExceeded, "unpacking did not finish in time"};
}

Status UnpackInto(Layer& layer, const ReadableFile& file, bool is_encrypted,
                  const UnpackOptions& options) {
  WARDEN_ASSIGN_OR_RETURN(const FileState state, file.State());
  std::vector<std::byte> buffer(kPackedPieceBytes);
  std::uint64_t offset = 0;
  const Source source = [&]() -> Result<std::span<const std::byte>> {
    WARDEN_RETURN_IF_ERROR(CheckNotOver(options.deadline));
    WARDEN_ASSIGN_OR_RETURN(const std::size_t count, file.ReadAt(offset, buffer));
    offset += count;
    if (options.progress) options.progress(offset, state.size_bytes);
    return std::span<const std::byte>(buffer).first(count);
  };
  const Sink sink = [&](std::span<const std::byte> bytes) { return layer.Add(bytes); };
  WARDEN_RETURN_IF_ERROR(is_encrypted
                             ? DecryptWithAge(options.identity_file, source, sink, options.deadline)
                             : Pump(source, sink));
  return layer.Finish();
}

// Unpacking a compressed backup only makes random reads faster. That is pointless if it fits the
// cache, and must not take the space that a restore needs for its own copy and the data directory.
bool ShouldStayCompressed(Files& files, const Files::Path& name, const UnpackOptions& options) {
  if (!options.may_stay_compressed || !snapshot::HasCompressedName(name)) return false;
  auto file = files.Open(name);
  if (file.ok()) file = snapshot::OpenSeekable(*std::move(file), name.string());
  const auto state = (file.ok() ? (*file)->State() : Result<FileState>(file.error()))
                         .IgnoreError("it is unpacked like any other file");
  if (!state) return false;
  const std::uint64_t bytes = state->size_bytes;
  if (bytes <= snapshot::kSeekableCachedFrames * snapshot::kSeekableFrameBytes) return true;
  const disk::Request request{disk::Purpose::kUpkeep, 3 * bytes, {.database_bytes = bytes}};
  if (!disk::CheckSpace(files, options.scratch, request).ok()) return true;
  return !ScratchFile::Create(options.scratch).ok();
}

}  // namespace

Result<UnpackedFile> UnpackedFile::Open(Files& files, const Files::Path& name,
                                        const UnpackOptions& options) {
  UnpackedFile opened(name);
  if (ShouldStayCompressed(files, name, options)) {
    opened.layers_.emplace_back(snapshot::PackingName(Packing::kZstd));
    return opened;
  }
  WARDEN_ASSIGN_OR_RETURN(const std::unique_ptr<ReadableFile> file, files.Open(name));
  std::string head(snapshot::kPackingBytes, '\0');
  WARDEN_ASSIGN_OR_RETURN(const std::size_t count,
                          file->ReadAt(0, std::as_writable_bytes(std::span(head))));
  head.resize(count);
  const Packing packing = snapshot::PackingOf(head);
  if (packing == Packing::kNone) return opened;
  const bool is_encrypted = packing == Packing::kAge;
  if (is_encrypted && options.identity_file.empty()) {
    return Status(Code::kInvalidArgument, name.string() + ": the file is encrypted with age",
                  "add --key-file FILE with the private key of one of its recipients");
  }
  const std::string context = "unpack " + name.string();
  Result<ScratchFile> scratch = ScratchFile::Create(options.scratch);
  if (!scratch.ok()) {
    return scratch.error().WithContext(context).AndRemedy(
        "set TMPDIR to a directory with enough free space");
  }
  opened.scratch_ = *std::move(scratch);
  if (is_encrypted) opened.layers_.emplace_back(snapshot::PackingName(packing));
  Content content(files, options.scratch, *opened.scratch_);
  Layer layer(content, opened.layers_);
  const Status unpacked = UnpackInto(layer, *file, is_encrypted, options);
  if (!unpacked.ok() && !content.has_enough()) return unpacked.WithContext(context);
  return opened;
}

std::string UnpackedFile::AsInput() const {
  std::vector<std::string> commands;
  for (const std::string& layer : layers_) {
    commands.push_back(layer == "age" ? "age -d -i KEY-FILE" : layer + " -dc");
  }
  commands.front() += " " + ShellWord(name_.string());
  return "<(" + Join(commands, " | ") + ")";
}

std::string UnpackedFile::Named(std::string text) const {
  if (!scratch_) return text;
  const std::string path = scratch_->path().string();
  for (std::size_t at = 0; (at = text.find(path, at)) != text.npos;) {
    const bool in_command =
        std::count(text.begin(), text.begin() + std::ptrdiff_t(at), '`') % 2 == 1;
    const std::string name = in_command ? AsInput() : name_.string();
    text.replace(at, path.size(), name);
    at += name.size();
  }
  return text;
}

Status UnpackedFile::Named(const Status& status) const {
  return status.WithCause(Named(status.cause()));
}

}  // namespace warden::offsite
