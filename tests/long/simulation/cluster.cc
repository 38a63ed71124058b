#include "tests/long/simulation/cluster.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "exporter/base/json.h"
#include "exporter/mvcc/hashes.h"
#include "tests/unit/support/memory_file.h"

namespace warden::simulation {
namespace {

// The digest of a state is the sum over its keys, so a write updates it in constant time.
std::uint64_t DigestOf(const std::string& key, const std::string& value) {
  return std::hash<std::string>()(key + "=" + value);
}

testing::BoltBuckets MakeEmptyBuckets() {
  testing::BoltBuckets buckets = testing::EtcdBuckets();
  for (const char* name :
       {"alarm", "auth", "authRoles", "authUsers", "key", "lease", "members", "members_removed"}) {
    buckets[name].values.clear();
  }
  buckets["cluster"].values.erase("downgrade");
  for (const etcd::Member& member : testing::MakeList(3)) {
    const Json json{{"id", member.id},
                    {"peerURLs", member.peer_urls},
                    {"name", member.name},
                    {"clientURLs", member.client_urls}};
    buckets["members"].values[FormatId(member.id)] = DumpJson(json);
  }
  return buckets;
}

}  // namespace

class Cluster::Stream final : public etcd::WatchStream {
 public:
  Stream(const Cluster& cluster, std::int64_t from)
      : cluster_(cluster),
        starts_(cluster.starts_),
        next_(from > 0 ? from : cluster.revision_ + 1) {}

  std::optional<etcd::RpcError> Deliver(const Visitor& visitor,
                                        const std::stop_token& /*stop*/) override {
    if (starts_ != cluster_.starts_) {
      return etcd::RpcError{.code = Code::kUnavailable, .message = "connection reset"};
    }
    if (next_ <= cluster_.compacted_) {
      return etcd::RpcError{.code = Code::kOutOfRange, .message = "the revision is compacted"};
    }
    etcd::WatchMessage message{.cluster_id = cluster_.id_,
                               .revision = cluster_.revision_,
                               .is_first = true,
                               .ends_a_revision = true};
    Status status = std::exchange(has_begun_, true) ? Status() : visitor(message);
    message.is_first = false;
    for (const Record& record : cluster_.records_) {
      if (record.event.revision >= next_) message.events.push_back(record.event);
    }
    next_ = cluster_.revision_ + 1;
    if (status.ok() && !message.events.empty()) status = visitor(message);
    if (status.ok()) return std::nullopt;
    return etcd::RpcError{
        .reason = etcd::Reason::kCanceled, .code = status.code(), .message = status.message()};
  }

 private:
  const Cluster& cluster_;
  const int starts_;
  std::int64_t next_;
  bool has_begun_ = false;
};

Cluster::Cluster(const Clock& clock) : clock_(clock) {
  client_->OnObserve([this](const Deadline& deadline) {
    return std::make_shared<testing::FinishedObservation>(MakeView(), deadline.at);
  });
  Wipe();
}

void Cluster::Put(const std::string& key, const std::string& value, std::int64_t lease) {
  testing::KeyValueFields& fields = live_[key];
  ++revision_;
  if (fields.version > 0) digest_ -= DigestOf(key, fields.value);
  digest_ += DigestOf(key, value);
  fields = {.key = key,
            .create_revision = fields.version > 0 ? fields.create_revision : revision_,
            .mod_revision = revision_,
            .version = fields.version + 1,
            .value = value,
            .lease = lease};
  records_.push_back(
      {key,
       testing::RevisionKey(revision_),
       {.revision = revision_, .record = testing::KeyValue(fields), .lease = lease}});
  RecordState();
}

void Cluster::Delete(const std::vector<std::string>& keys) {
  ++revision_;
  std::int64_t sub = 0;
  for (const std::string& key : keys) {
    digest_ -= DigestOf(key, live_.at(key).value);
    live_.erase(key);
    records_.push_back(
        {key,
         testing::TombstoneKey(revision_, sub++),
         {.revision = revision_, .is_delete = true, .record = testing::KeyValue({.key = key})}});
  }
  RecordState();
}

void Cluster::Compact() {
  constexpr std::int64_t kRevisionsKept = 5;
  compacted_ = std::max(compacted_, revision_ - kRevisionsKept);
  std::map<std::string, std::int64_t> newest;
  for (const Record& record : records_) {
    if (record.event.revision <= compacted_) newest[record.key] = record.event.revision;
  }
  std::erase_if(records_, [&](const Record& record) {
    return record.event.revision <= compacted_ &&
           (record.event.is_delete || record.event.revision != newest[record.key]);
  });
}

void Cluster::Clear(std::int64_t revision) {
  ++starts_;
  revision_ = revision;
  compacted_ = 0;
  live_.clear();
  records_.clear();
  digest_ = 0;
  RecordState();
}

void Cluster::Wipe() {
  Clear(1);
  Publish();
}

void Cluster::Restore(const Keys& keys) {
  ++id_;
  Clear(std::int64_t{1'000'000} * starts_);
  for (const auto& [key, value] : keys) Put(key, value);
  Put("/restored", FormatId(id_));  // even an empty database must show the bumped revision
  Compact();
  Publish();
}

void Cluster::SetCorruption(Corruption corruption) {
  corruption_ = corruption;
  Publish();
}

void Cluster::RecordState() {
  states_[{id_, revision_, digest_}] = ++state_;
}

std::vector<std::string> Cluster::ListKeys() const {
  std::vector<std::string> keys;
  keys.reserve(live_.size());
  for (const auto& [key, fields] : live_) keys.push_back(key);
  return keys;
}

std::optional<StateNumber> Cluster::FindState(std::uint64_t cluster_id, std::int64_t revision,
                                              const Keys& keys) const {
  std::uint64_t digest = 0;
  for (const auto& [key, value] : keys) digest += DigestOf(key, value);
  const auto found = states_.find({cluster_id, revision, digest});
  return found == states_.end() ? std::nullopt : std::optional(found->second);
}

void Cluster::Publish() {
  static const testing::BoltBuckets empty = MakeEmptyBuckets();
  testing::BoltBuckets buckets = empty;
  auto& values = buckets["key"].values;
  for (const Record& record : records_) values[record.bolt_key] = record.event.record;
  for (const char* name : {"scheduledCompactRev", "finishedCompactRev"}) {
    if (compacted_ > 0) buckets["meta"].values[name] = testing::RevisionKey(compacted_);
  }
  const testing::BoltFile file(buckets, {.page_size = 1024});
  database_bytes_ = std::ssize(file.bytes());
  client_->SetDatabase(file.bytes());
  PublishHashes(file.bytes());
}

void Cluster::PublishHashes(const std::string& database) {
  const testing::MemoryFile file(database);
  const std::int64_t compacted = compacted_ > 0 ? compacted_ : -1;
  const Result<std::uint32_t> hash =
      mvcc::HashKv(*mvcc::KeySpace::Open(file, database.size()), revision_, compacted, {});
  for (std::uint32_t member = 1; member <= 3; ++member) {
    const bool differs = corruption_ == Corruption::kAllMembersDiffer ||
                         (corruption_ == Corruption::kOneMemberDiffers && member == 3);
    const etcd::KvHash response{.cluster_id = id_,
                                .member_id = testing::kMemberIds.at(member),
                                .hash = (hash.ok() ? *hash : 0) + (differs ? member : 0),
                                .compact_revision = compacted,
                                .revision = revision_,
                                .current_revision = revision_};
    client_->SetHash(testing::HostOf(static_cast<int>(member)) + ":2379", {.value = response});
  }
}

etcd::ClusterView Cluster::MakeView() const {
  etcd::ClusterView view = testing::MakeView(3, "3.6.4");
  view.started = clock_.Now();
  for (etcd::EndpointView& endpoint : view.endpoints) {
    etcd::MemberStatus& status = *endpoint.status.value;
    status.cluster_id = id_;
    status.revision = revision_;
    status.db_bytes = database_bytes_;
    status.db_in_use_bytes = database_bytes_;
    if (corruption_ == Corruption::kAlarm) {
      status.alarms = {{.member_id = testing::kMemberIds[3], .type = etcd::AlarmType::kCorrupt}};
    }
  }
  return view;
}

std::unique_ptr<etcd::WatchStream> Cluster::Watch(const config::Endpoint& /*member*/,
                                                  etcd::WatchOptions options) {
  return std::make_unique<Stream>(*this, options.from);
}

Result<std::int64_t> Cluster::Newest(std::uint64_t cluster_id, const Deadline& /*deadline*/) {
  if (cluster_id == 0 || cluster_id == id_) return revision_;
  return Status(Code::kUnavailable, "the members belong to another cluster");
}

}  // namespace warden::simulation
