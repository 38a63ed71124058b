// The metadata records in a destination's `meta` directory:
//
//   description.<id>.json         the owning cluster, and the settings for a replacement host
//   marks.<backup>.<id>.json      a copy's marks: its pins and quarantine state
//
// Each file is signed and never rewritten. Among records with the same subject, the highest
// sequence number wins, so the result does not depend on clocks.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "exporter/backup/brief.h"
#include "exporter/backup/manifest_proof.h"
#include "exporter/backup/marks.h"
#include "exporter/base/record.h"
#include "exporter/config/retention_config.h"

namespace warden::offsite {

using ClusterIds = std::set<std::uint64_t>;

// The settings that a replacement host needs. They contain no secrets.
struct SavedSettings {
  std::string cluster_name = {};
  std::vector<std::string> endpoints = {};
  std::string ca_file = {};
  std::string cert_file = {};
  std::string key_file = {};
  std::vector<std::string> age_recipients = {};
  bool is_encrypted = false;  // also if the recipients are unknown
  bool is_put_only = false;
  std::string retention =
      {};  // of the destination, as YAML on one line; null: none; empty: unknown

  void ListFields(RecordFields& fields);
  friend bool operator==(const SavedSettings&, const SavedSettings&) = default;
};

std::string FormatRetention(const config::RetentionConfig& retention);

struct Description {
  std::int64_t sequence = 0;
  std::vector<std::string> cluster_ids = {};  // all IDs that the cluster has had, in hex
  SavedSettings settings = {};
  // Set when the record is read. Only a record that is signed with the first key can still be
  // verified after older keys are removed.
  backup::ManifestProof proof = backup::ManifestProof::kNoKey;
  bool is_signed = false;
  bool has_first_key = true;

  ClusterIds Ids() const;
  void ListFields(RecordFields& fields);
};

using backup::Marks;

struct MarksRecord {
  std::int64_t sequence = 0;
  std::string backup_id = {};
  Marks marks = {};
  bool is_trusted = true;  // set on reading; untrusted records can only add marks

  void ListFields(RecordFields& fields);
};

struct DestinationRecords {
  std::vector<Description> descriptions = {};     // the newest last
  std::map<std::string, MarksRecord> marks = {};  // by backup ID
  std::vector<std::string> files = {};            // the names in `meta`
  std::vector<std::string> unreadable = {};       // archived, forbidden, or over the size limit
  std::vector<std::string> damaged = {};
  std::map<std::string, std::vector<Marks>> history = {};  // all trusted versions of `marks`

  // Parses one file of `meta`, and adds its record if it is valid.
  void Add(const std::string& name, std::string_view text, const DigestKeys& keys);
  // The IDs of each described cluster. A restored cluster and its origin count as one cluster.
  std::vector<ClusterIds> ListClusters() const;
  // Returns the cluster's newest description, preferring verified ones, or nullptr.
  const Description* FindDescription(const ClusterIds& cluster) const;
  // Returns a copy's current marks, given the `stored` ones from its manifest.
  Marks MarksOf(const std::string& backup_id, const Marks& stored) const;
  bool HasUnreadableMarks(const std::string& backup_id) const;
  // Also true if the latest record is damaged. The copy may then be pinned.
  bool HasUnknownMarks(const std::string& backup_id) const;
  // Returns the warning about unreadable files.
  Status CheckReadable() const;
  template <typename ManifestOrBrief>
  void ApplyMarks(ManifestOrBrief& copy) const;
};

inline constexpr std::string_view kMetaName = "meta";
inline constexpr std::string_view kDescriptionPrefix = "description.";
inline constexpr std::string_view kMarksPrefix = "marks.";
// The file name prefix of a backup's marks records.
std::string MarksPrefix(const std::string& backup_id);
// Returns the file's contents. The signature also covers `name`.
std::string FormatSignedRecord(const std::string& name, Json record, const DigestKeys& keys);
backup::ManifestProof VerifySignedRecord(const std::string& name, const ParsedJson& record,
                                         const DigestKeys& keys);

bool ShareAnId(const ClusterIds& one, const ClusterIds& other);
// "5e2b0c0e6f4f7d11, cdf818194e3a8c32"
std::string FormatIds(const ClusterIds& ids);

}  // namespace warden::offsite
