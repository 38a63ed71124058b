#include "exporter/backup/brief.h"

#include <algorithm>
#include <array>
#include <bit>
#include <type_traits>

#include "exporter/base/crc32c.h"
#include "exporter/base/number.h"

namespace warden::backup {
namespace {

// The file is only a local cache, so numbers are stored in their in-memory representation. Change
// this magic string whenever the fields change.
constexpr std::string_view kBriefsMagic = "EWSUM3\r\n";

template <typename Value>
concept Plain =
    std::is_arithmetic_v<Value> || std::is_enum_v<Value> || std::is_same_v<Value, WallTime>;

template <typename Coder, typename AnyBrief>
void CodeBrief(Coder& code, AnyBrief& brief) {
  code(brief.id, brief.cluster_id, brief.revision_before, brief.revision, brief.compact_revision,
       brief.started, brief.created, brief.size_bytes, brief.stored_bytes, brief.is_encrypted,
       brief.verification_level, brief.is_assembled, brief.came_over_http, brief.attestation,
       brief.quarantined, brief.backup_class, brief.asked_by, brief.holds, brief.database_digest,
       brief.members_digest, brief.inode, brief.version, brief.votes, brief.quarantine_cause);
}

class BriefWriter {
 public:
  template <typename... Values>
  void operator()(const Values&... values) {
    (Add(values), ...);
  }
  std::string& bytes() { return bytes_; }

 private:
  template <Plain Value>
  void Add(const Value& value) {
    const auto raw = std::bit_cast<std::array<char, sizeof(Value)>>(value);
    bytes_.append(raw.data(), raw.size());
  }
  template <Plain Value>
  void Add(const std::optional<Value>& value) {
    (*this)(value.has_value(), value.value_or(Value()));
  }
  void Add(const std::string& text) {
    Add(static_cast<std::uint32_t>(text.size()));
    bytes_ += text;
  }
  void Add(const std::vector<Hold>& pins) {
    Add(static_cast<std::uint32_t>(pins.size()));
    for (const Hold& pin : pins) {
      (*this)(pin.kind, pin.by, pin.since, pin.until, pin.reason, pin.incident);
    }
  }
  void Add(const std::vector<snapshot::MemberVote>& votes) {
    Add(static_cast<std::uint32_t>(votes.size()));
    for (const snapshot::MemberVote& vote : votes) (*this)(vote.member_id, vote.agrees);
  }

  std::string bytes_;
};

class BriefReader {
 public:
  explicit BriefReader(std::string_view bytes) : rest_(bytes) {}

  template <typename... Values>
  void operator()(Values&... values) {
    (Take(values), ...);
  }
  bool has_more() const { return !rest_.empty(); }
  bool is_truncated() const { return is_truncated_; }

 private:
  std::string_view TakeBytes(std::size_t count) {
    is_truncated_ = is_truncated_ || count > rest_.size();
    const std::string_view taken = rest_.substr(0, count);
    rest_.remove_prefix(taken.size());
    return taken;
  }
  template <Plain Value>
  void Take(Value& value) {
    std::array<char, sizeof(Value)> raw{};
    std::ranges::copy(TakeBytes(raw.size()), raw.begin());
    if constexpr (std::is_same_v<Value, bool>) {
      value = raw[0] != 0;
    } else {
      value = std::bit_cast<Value>(raw);
    }
  }
  template <Plain Value>
  void Take(std::optional<Value>& value) {
    bool is_set = false;
    (*this)(is_set, value.emplace());
    if (!is_set) value.reset();
  }
  void Take(std::string& text) {
    std::uint32_t size = 0;
    Take(size);
    text = TakeBytes(size);
  }
  void Take(std::vector<Hold>& pins) {
    std::uint32_t count = 0;
    for (Take(count); count > 0 && !is_truncated_; --count) {
      Hold& pin = pins.emplace_back();
      (*this)(pin.kind, pin.by, pin.since, pin.until, pin.reason, pin.incident);
    }
  }
  void Take(std::vector<snapshot::MemberVote>& votes) {
    std::uint32_t count = 0;
    for (Take(count); count > 0 && !is_truncated_; --count) {
      snapshot::MemberVote& vote = votes.emplace_back();
      (*this)(vote.member_id, vote.agrees);
    }
  }

  std::string_view rest_;
  bool is_truncated_ = false;
};

std::string MakeBriefsHeader(std::string_view content) {
  BriefWriter sum;
  sum(Crc32c().Add(content).value());
  return std::string(kBriefsMagic) + sum.bytes();
}

}  // namespace

Brief Brief::Of(const Manifest& manifest) {
  Brief brief{.id = manifest.id,
              .cluster_id = manifest.cluster_id,
              .revision_before = manifest.revision_before,
              .revision = manifest.revision,
              .compact_revision = manifest.CompactRevision(),
              .started = manifest.started,
              .created = manifest.created,
              .size_bytes = manifest.size_bytes,
              .verification_level = manifest.verification_level,
              .is_assembled = manifest.is_assembled(),
              .came_over_http = manifest.trigger.came_over_http(),
              .quarantined = manifest.quarantined,
              .quarantine_cause = manifest.quarantine_cause,
              .backup_class = manifest.backup_class,
              .holds = manifest.holds};
  brief.local = manifest.local;
  if (manifest.stored) {
    brief.stored_bytes = manifest.stored->size_bytes;
    brief.is_encrypted = manifest.stored->encryption == "age";
  } else {
    brief.attestation = snapshot::Describe(manifest.attestation);
    brief.attestation.shrink_to_fit();
    brief.votes = manifest.attestation.votes;
    brief.asked_by = manifest.trigger.Describe();
  }
  brief.database_digest =
      ParseNumber<std::uint64_t>(manifest.database_sha256.substr(0, 16), 16).value_or(0);
  Crc32c members;
  for (const etcd::Member& member : manifest.members) {
    members.Add(std::to_string(member.id)).Add(member.name);
  }
  brief.members_digest = members.value();
  return brief;
}

std::vector<Hold> Brief::ActiveHolds(WallTime now) const {
  std::vector<Hold> active = holds;
  std::erase_if(active, [&](const Hold& pin) { return !pin.IsActive(now); });
  return active;
}

std::string EncodeBriefs(const std::vector<Brief>& briefs) {
  BriefWriter writer;
  for (const Brief& brief : briefs) CodeBrief(writer, brief);
  return MakeBriefsHeader(writer.bytes()) + writer.bytes();
}

std::vector<Brief> DecodeBriefs(std::string_view bytes) {
  constexpr std::size_t kHeadBytes = kBriefsMagic.size() + sizeof(std::uint32_t);
  std::vector<Brief> briefs;
  if (bytes.size() < kHeadBytes || !bytes.starts_with(MakeBriefsHeader(bytes.substr(kHeadBytes)))) {
    return briefs;
  }
  BriefReader reader(bytes.substr(kHeadBytes));
  constexpr std::size_t kUsualBytes = 160;
  briefs.reserve(bytes.size() / kUsualBytes);
  while (reader.has_more()) CodeBrief(reader, briefs.emplace_back());
  if (reader.is_truncated()) briefs.clear();
  return briefs;
}

}  // namespace warden::backup
