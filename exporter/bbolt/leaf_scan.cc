#include "exporter/bbolt/leaf_scan.h"

#include <array>
#include <bit>
#include <optional>
#include <vector>

#include "exporter/bbolt/meta.h"

namespace warden::bbolt {
namespace {

// The largest page size on any platform that etcd supports.
constexpr std::uint64_t kHostPageSizeMax = 64ULL << 10;

bool HasNodeFlags(const PageHeader& header) {
  return header.flags == PageHeader::kLeaf || header.flags == PageHeader::kBranch;
}

// A page starts with its own ID, so its offset divided by that ID is the page size.
Result<std::uint32_t> InferPageSize(const ReadableFile& file, const std::stop_token& stop) {
  std::array<std::byte, kPageHeaderBytes> bytes{};
  for (std::uint64_t offset = 0; !stop.stop_requested(); offset += kPageSizeMin) {
    WARDEN_ASSIGN_OR_RETURN(const std::size_t count, file.ReadAt(offset, bytes));
    if (count < bytes.size()) return Status(Code::kDataLoss, "the file has no database pages");
    const PageHeader header = LoadPageHeader(bytes.data());
    if (!HasNodeFlags(header) || header.id < 2 || offset % header.id != 0) continue;
    const std::uint64_t size = offset / header.id;
    if (std::has_single_bit(size) && size >= kPageSizeMin && size <= kHostPageSizeMax) {
      return static_cast<std::uint32_t>(size);
    }
  }
  return Status(Code::kCancelled, "cancelled");
}

}  // namespace

bool IsHeaderOf(PageId page, const PageHeader& header) {
  return header.id == page && (HasNodeFlags(header) || header.flags == PageHeader::kFreelist);
}

Result<Database> OpenDamaged(const ReadableFile& file, const std::stop_token& stop) {
  WARDEN_ASSIGN_OR_RETURN(const FileState state, file.State());
  WARDEN_ASSIGN_OR_RETURN(const auto metas, Database::ReadMetas(file, state.size_bytes));
  std::optional<Meta> newest;
  for (const std::optional<Meta>& meta : metas) {
    if (meta && (!newest || meta->transaction > newest->transaction)) newest = meta;
  }
  if (newest) return Database::AtRoot(file, state.size_bytes, newest->page_size, newest->root);

  WARDEN_ASSIGN_OR_RETURN(const std::uint32_t page_size, InferPageSize(file, stop));
  return Database::AtRoot(file, state.size_bytes, page_size, 0);
}

Status ScanNodes(const Database& database,
                 const std::function<void(const Node& node, PageId page)>& visit,
                 const std::stop_token& stop, const ByteProgress& progress) {
  const std::uint64_t page_size = database.meta().page_size;
  std::vector<std::byte> bytes(page_size);
  std::vector<std::byte> pending;  // the pages of the current node so far
  std::uint64_t node_size = 0;     // with all its overflow pages

  for (PageId page = 2; page < database.meta().page_count; ++page) {
    if (stop.stop_requested()) return {Code::kCancelled, "cancelled"};
    if (progress) progress(page * page_size, database.used_bytes());
    WARDEN_RETURN_IF_ERROR(database.Read(page * page_size, bytes));

    const PageHeader header = LoadPageHeader(bytes.data());
    if (IsHeaderOf(page, header)) {
      // This also abandons an unfinished node: its overflow pages were reused, so its values would
      // contain foreign bytes.
      pending.clear();
      node_size = (std::uint64_t{header.overflow} + 1) * page_size;
      if (!HasNodeFlags(header) || node_size > kNodeBytesMax) node_size = 0;
    }
    if (pending.size() == node_size) continue;
    pending.insert(pending.end(), bytes.begin(), bytes.end());
    if (pending.size() < node_size) continue;

    const PageId first_page = LoadPageHeader(pending.data()).id;
    const Result<Node> node = Node::Parse(pending, first_page);
    // Like NodeReader, reject a node that claims more pages than it needs.
    if (node.ok() && node->content_bytes() + page_size >= node_size) visit(*node, first_page);
  }
  return {};
}

Status ScanLeaves(const Database& database,
                  const std::function<void(const Node& leaf, PageId page)>& visit,
                  const std::stop_token& stop, const ByteProgress& progress) {
  const auto visit_leaf = [&](const Node& node, PageId page) {
    if (node.is_leaf()) visit(node, page);
  };
  return ScanNodes(database, visit_leaf, stop, progress);
}

}  // namespace warden::bbolt
