#include "exporter/salvage/reconstruct.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "exporter/bbolt/leaf_scan.h"
#include "exporter/bbolt/older_meta.h"
#include "exporter/machine/preflight.h"
#include "exporter/salvage/bases.h"
#include "exporter/salvage/cross_check.h"
#include "exporter/salvage/rewind.h"

namespace warden::salvage {
namespace {

// The attempts are limited, because each one reads the whole file several times.
constexpr std::size_t kRootsRead = 32;
constexpr std::size_t kRootsTried = 3;
constexpr std::size_t kRunsTried = 3;

Result<std::optional<bbolt::Database>> OpenPagesOf(const Candidate& database, const Env& env) {
  if (!database.file) return std::optional<bbolt::Database>();
  const Result<bbolt::Database> pages = bbolt::OpenDamaged(*database.file, env.stop);
  if (pages.status().code() == Code::kDataLoss) return std::optional<bbolt::Database>();
  WARDEN_RETURN_IF_ERROR(pages.status());
  return std::optional(*pages);
}

class Reconstruction {
 public:
  Reconstruction(const Candidate& database, const bbolt::Database& pages, const Wal& wal,
                 const Files::Path& scratch, const Env& env)
      : database_(database), pages_(pages), wal_(wal), scratch_(scratch), env_(env) {}

  Result<Candidate> Run() {
    WARDEN_ASSIGN_OR_RETURN(key_pages_, KeyPages::Scan(pages_, env_));
    WARDEN_RETURN_IF_ERROR(ReadMetaPages());
    WARDEN_RETURN_IF_ERROR(ReadRoots());
    if (is_beyond_wal_) return Refuse("the WAL is incomplete too, so it cannot replace the rest");
    if (roots_.empty()) return Refuse("no intact root page matches the WAL");

    if (!meta_roots_.contains(roots_.front().root_page)) {
      Candidate whole = NewCandidate(BaseKind::kFoundRoot);
      whole.view = bbolt::WithMeta(*database_.file, AtRoot(roots_.front().root_page).meta());
      WARDEN_RETURN_IF_ERROR(Validate(whole));
      if (!whole.rejection) return whole;
    }
    WARDEN_RETURN_IF_ERROR(AddLoggedCompactions());
    return TryOlderRecords();
  }

 private:
  Candidate NewCandidate(BaseKind kind) const {
    return {.base = {.kind = kind, .path = database_.base.path},
            .file = database_.file,
            .state = database_.state,
            .needs_confirmation = true,
            .required_revision = key_pages_.newest_revision()};
  }

  Candidate Refuse(std::string detail) const {
    Candidate refused = NewCandidate(BaseKind::kOlderRecords);
    refused.Reject(Flaw::kUnproven, std::move(detail));
    return refused;
  }

  bbolt::Database AtRoot(bbolt::PageId root) const {
    return bbolt::Database::AtRoot(*database_.file, pages_.size_bytes(), pages_.meta().page_size,
                                   root);
  }

  Status ReadMetaPages() {
    WARDEN_ASSIGN_OR_RETURN(const auto metas,
                            bbolt::Database::ReadMetas(*database_.file, pages_.size_bytes()));
    for (const std::optional<bbolt::Meta>& meta : metas) {
      if (!meta) continue;
      meta_roots_.insert(meta->root);
      // A branch that no root refers to may be a subtree, which only the leaves to its left reveal.
      // If the file has lost its start or its end, those may all be gone.
      if (meta->page_count <= pages_.meta().page_count) key_roots_ = key_pages_.ListBranches();
    }
    return {};
  }

  Status ReadRoots() {
    WARDEN_ASSIGN_OR_RETURN(auto found, FindRootPages(pages_, env_));
    if (found.size() > kRootsRead) found.resize(kRootsRead);
    std::set<bbolt::PageId> pages = meta_roots_;
    for (const RootPage& root : found) pages.insert(root.page);

    for (const bbolt::PageId page : pages) {
      WARDEN_ASSIGN_OR_RETURN(Remains root, ReadSmallBuckets(AtRoot(page), env_.stop));
      const std::uint64_t index = root.contents.consistent_index.value_or(0);
      key_roots_.insert(root.key_root);
      compaction_ = std::max(compaction_, root.contents.compaction().revision);
      // Values that fell into a hole in the WAL were written recently, and cannot be checked.
      const WalEntries run = wal_.RunUpTo(index);
      if (run.empty() || run.front().index != wal_.entries.front().index) {
        if (meta_roots_.contains(page) && index > wal_.entries.front().index) is_beyond_wal_ = true;
        continue;
      }
      // A free page can be from the cluster before a restore.
      const bool has_same_term =
          !HasRaftState(root.contents) || root.contents.term == run.back().term;
      if (root.has_all_small_buckets && has_same_term) roots_.push_back(std::move(root));
    }
    std::ranges::stable_sort(roots_, std::greater<>(),
                             [](const Remains& root) { return root.contents.consistent_index; });
    if (roots_.size() > kRootsTried) roots_.resize(kRootsTried);
    return {};
  }

  // A compaction can have changed leaves although its root page was lost.
  Status AddLoggedCompactions() {
    std::int64_t writes = 0;
    for (const WalEntry& entry : wal_.entries) {
      if (entry.kind == EntryKind::kWrite) ++writes;
      if (entry.kind != EntryKind::kState) continue;
      WARDEN_ASSIGN_OR_RETURN(const std::string request, wal_.ReadRequest(entry));
      const std::int64_t revision = ParseProposal(request).compaction;
      // etcd rejects a future revision.
      if (revision > compaction_ && revision - writes <= key_pages_.newest_revision())
        compaction_ = revision;
    }
    return {};
  }

  Result<Candidate> TryOlderRecords() const {
    std::vector<LeafRun> runs = key_pages_.FindRuns(key_roots_, compaction_);
    if (runs.empty()) {
      return Refuse(fmt::format("the pages up to revision {} are not all intact",
                                std::max<std::int64_t>(compaction_, 2)));
    }
    if (runs.size() > kRunsTried) runs.resize(kRunsTried);
    std::optional<Rejection> first_rejection;
    for (const Remains& root : roots_) {
      for (const LeafRun& run : runs) {
        const Rewind rewind{pages_, wal_, root, run, compaction_};
        WARDEN_ASSIGN_OR_RETURN(const auto anchors, rewind.FindAnchors(env_.stop));
        for (const Anchor& anchor : anchors) {
          WARDEN_ASSIGN_OR_RETURN(Candidate candidate, Build(rewind, anchor));
          if (!candidate.rejection) return candidate;
          if (!first_rejection) first_rejection = candidate.rejection;
        }
      }
    }
    return Refuse(first_rejection ? first_rejection->detail
                                  : "it has no write from which the WAL can safely be replayed");
  }

  Result<Candidate> Build(const Rewind& rewind, const Anchor& anchor) const {
    Candidate candidate = NewCandidate(BaseKind::kOlderRecords);
    WARDEN_RETURN_IF_ERROR(machine::CheckRoom(env_.files, scratch_, pages_.size_bytes()).status());
    WARDEN_ASSIGN_OR_RETURN(candidate.scratch, TemporaryDirectory::Create(env_.files, scratch_));
    const Files::Path path = candidate.scratch->path() / "older-records.db";
    WARDEN_ASSIGN_OR_RETURN(const auto copy, env_.files.Create(path));
    const Status written = rewind.Write(anchor, *copy, env_.stop);
    if (written.code() == Code::kDataLoss) return Refuse(written.cause());
    WARDEN_RETURN_IF_ERROR(written);
    WARDEN_RETURN_IF_ERROR(copy->Close());
    WARDEN_ASSIGN_OR_RETURN(candidate.view, env_.files.Open(path));
    WARDEN_RETURN_IF_ERROR(Validate(candidate));
    return candidate;
  }

  Status Validate(Candidate& candidate) const {
    WARDEN_RETURN_IF_ERROR(VerifyCandidate(candidate, env_));
    if (candidate.rejection) return {};
    WARDEN_RETURN_IF_ERROR(ValidateCandidate(candidate, wal_, env_.stop).status());
    if (candidate.rejection) return {};
    Status checked = CheckLiveKeys(*candidate.keys, pages_, wal_, env_);
    if (checked.code() != Code::kDataLoss) return checked;
    candidate.Suspect(checked.cause());
    return {};
  }

  const Candidate& database_;
  const bbolt::Database& pages_;
  const Wal& wal_;
  const Files::Path& scratch_;
  const Env& env_;
  KeyPages key_pages_;
  std::set<bbolt::PageId> meta_roots_;
  std::set<bbolt::PageId> key_roots_;  // pages that may be the root of the `key` bucket
  std::vector<Remains> roots_;         // the newest first
  std::int64_t compaction_ = 0;
  bool is_beyond_wal_ = false;
};

}  // namespace

Result<std::optional<Candidate>> ReconstructBase(const Candidate& database, const Wal& wal,
                                                 const Files::Path& scratch, const Env& env) {
  WARDEN_ASSIGN_OR_RETURN(const auto pages, OpenPagesOf(database, env));
  if (!pages || wal.entries.empty()) return std::optional<Candidate>();
  Result<Candidate> found = Reconstruction(database, *pages, wal, scratch, env).Run();
  WARDEN_RETURN_IF_ERROR(database.CheckUnchanged());
  WARDEN_RETURN_IF_ERROR(found.status());
  return std::optional(*std::move(found));
}

Status ConfirmResult(const Candidate& base, const mvcc::KeySpace& result, const Candidate& database,
                     const Env& env) {
  if (!base.needs_confirmation) return {};
  WARDEN_ASSIGN_OR_RETURN(const auto pages, OpenPagesOf(database, env));
  if (!pages) return {};
  return CheckReplayedRecords(result, base.base.revision.value_or(0), base.required_revision,
                              *pages, env);
}

}  // namespace warden::salvage
