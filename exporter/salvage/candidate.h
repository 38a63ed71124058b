// Opens the files that could serve as a base, and runs the checks that need no other file.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "exporter/base/temporary_directory.h"
#include "exporter/datadir/buckets.h"
#include "exporter/mvcc/key_space.h"
#include "exporter/salvage/salvage.h"

namespace warden::salvage {

struct Candidate {
  Base base;
  std::optional<Rejection> rejection = {};

  // The empty base has no file.
  std::shared_ptr<const ReadableFile> file = {};
  std::shared_ptr<TemporaryDirectory> scratch = {};  // holds `view`, if that is a copy
  std::shared_ptr<const ReadableFile> view = {};     // `file`, or another state of it
  FileState state = {};                              // before it was verified
  std::optional<mvcc::KeySpace> keys = {};           // absent if it is damaged

  bool has_checksum = false;
  bool is_forced = false;    // the caller accepts this file even if it is suspect
  bool shares_puts = false;  // with the WAL
  std::string suspicion = {};
  std::uint64_t unverified_records = 0;
  // The result must agree with the readable pages of the database, and reach this revision.
  bool needs_confirmation = false;
  std::int64_t required_revision = 0;

  bool is_own() const { return base.kind != BaseKind::kSnapshot; }
  mvcc::Contents contents() const { return keys ? keys->contents() : mvcc::Contents(); }
  void Reject(Flaw flaw, std::string detail) {
    if (!rejection) rejection = {base, flaw, std::move(detail)};
  }
  void Suspect(const std::string& detail) {
    if (!is_forced) Reject(Flaw::kSuspect, detail);
    if (suspicion.empty()) suspicion = detail;
  }
  // Both fail with kAborted if the file has changed since it was opened.
  Status CheckUnchanged() const;
  Status CopyTo(WritableFile& output, const datadir::BucketEdits& edits, const Env& env) const;
};

// Verifies the pages of `view`, and sets either `keys` or `rejection`.
Status VerifyCandidate(Candidate& candidate, const Env& env);

// Returns the member's database first. Damage is a rejection, but an unreadable file is an error.
Result<std::vector<Candidate>> OpenCandidates(const Request& request, const Env& env);

}  // namespace warden::salvage
