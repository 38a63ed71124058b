#include "exporter/bbolt/older_meta.h"

#include <algorithm>
#include <array>
#include <vector>

#include "exporter/bbolt/database.h"
#include "exporter/bbolt/meta.h"

namespace warden::bbolt {
namespace {

// A meta page without its header, which holds the page's own ID.
using MetaBody = std::array<std::byte, kMetaPageBytes - kPageHeaderBytes>;

class PatchedFile final : public ReadableFile {
 public:
  PatchedFile(const ReadableFile& file, std::uint64_t patch_offset,
              std::span<const std::byte> patch)
      : file_(file), patch_offset_(patch_offset), patch_(patch.begin(), patch.end()) {}

  Result<std::size_t> ReadAt(std::uint64_t offset, std::span<std::byte> buffer) const override {
    WARDEN_ASSIGN_OR_RETURN(const std::size_t count, file_.ReadAt(offset, buffer));
    const std::uint64_t end = std::min(offset + count, patch_offset_ + patch_.size());
    for (std::uint64_t at = std::max(offset, patch_offset_); at < end; ++at) {
      buffer[at - offset] = patch_[at - patch_offset_];
    }
    return count;
  }
  Result<FileState> State() const override { return file_.State(); }

 private:
  const ReadableFile& file_;
  const std::uint64_t patch_offset_;
  const std::vector<std::byte> patch_;
};

}  // namespace

Result<std::unique_ptr<ReadableFile>> WithOlderMeta(const ReadableFile& file) {
  WARDEN_ASSIGN_OR_RETURN(const FileState state, file.State());
  WARDEN_ASSIGN_OR_RETURN(const auto metas, Database::ReadMetas(file, state.size_bytes));
  const auto& [first, second] = metas;
  if (!first || !second || first->page_size != second->page_size) {
    return Status(Code::kDataLoss, "the database does not have two valid meta pages");
  }
  const PageId older = second->transaction > first->transaction ? 0 : 1;
  const PageId newer = 1 - older;

  MetaBody body{};
  WARDEN_RETURN_IF_ERROR(file.ReadAt(older * first->page_size + kPageHeaderBytes, body).status());
  return std::unique_ptr<ReadableFile>(
      std::make_unique<PatchedFile>(file, newer * first->page_size + kPageHeaderBytes, body));
}

std::unique_ptr<ReadableFile> WithMeta(const ReadableFile& file, const Meta& meta) {
  constexpr std::uint64_t kLastTransaction = ~std::uint64_t{0};
  std::array<std::uint64_t, kMetaPageBytes / sizeof(std::uint64_t)> words = {
      /*id=*/0,       PageHeader::kMeta, kMagic | (std::uint64_t{kVersion} << 32),
      meta.page_size, meta.root,         /*sequence=*/0,
      kNoFreelist,    meta.page_count,   kLastTransaction};
  const std::span<const std::byte> page = std::as_bytes(std::span(words));
  words[(kPageHeaderBytes + kChecksummedBytes) / sizeof(std::uint64_t)] =
      MetaChecksum(page.subspan(kPageHeaderBytes, kChecksummedBytes));
  return std::make_unique<PatchedFile>(file, 0, page);
}

}  // namespace warden::bbolt
