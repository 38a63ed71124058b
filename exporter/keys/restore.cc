#include "exporter/keys/restore.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "exporter/keys/order.h"
#include "exporter/kubernetes/object.h"
#include "exporter/kubernetes/resource.h"

namespace warden::keys {
namespace {

// As many keys are announced in the receipt at once, because each announcement waits for the disk.
constexpr std::size_t kGroupKeys = 100;
constexpr std::size_t kGroupBytes = 4 << 20;
// Values in memory, where the order of the snapshot is not the order of the writes.
constexpr std::size_t kSortedBytes = 128 << 20;

std::uint64_t SumOfBytes(const std::vector<Difference>& differences) {
  std::uint64_t bytes = 0;
  for (const Difference& each : differences) bytes += each.bytes();
  return bytes;
}

bool LacksAllNamespaces(const std::vector<Difference>& differences) {
  std::map<std::string_view, bool> is_missing;
  for (const Difference& each : differences) {
    const auto key = kubernetes::ParseKey(each.key);
    if (!each.is_object || !key || key->Scope().empty()) continue;
    is_missing[key->Scope()] |= key->is_namespace() && each.is_missing();
  }
  return !is_missing.empty() &&
         std::ranges::all_of(is_missing, [](const auto& each) { return each.second; });
}

class Restorer {
 public:
  Restorer(const RestorePlan& plan, const RestoreWishes& wishes, const WriteContext& context,
           Restored& restored)
      : keep_leases_(wishes.keep_leases),
        encryption_(wishes.encryption),
        namespace_pause_(wishes.namespace_pause),
        lacks_namespaces_(LacksAllNamespaces(plan.differences)),
        call_timeout_(wishes.pace.call_timeout),
        context_(context),
        bytes_total_(SumOfBytes(plan.differences)),
        transactions_(context.edits, context.env.clock, wishes.pace),
        restored_(restored),
        after_(plan.revision) {}

  // Keys of another rank are written only after all earlier keys.
  Status EnterRank(int rank) {
    if (rank == rank_) return {};
    WARDEN_RETURN_IF_ERROR(Flush());
    // The controllers must see owners before their objects, and all pods before they may create
    // more. Only a missing namespace keeps them from creating objects meanwhile.
    if (!restored_.objects.empty()) {
      if (rank == kRankOfNamespaces) Pause(namespace_pause_, context_.env.stop);
      if (rank < kRankOfVolumes && lacks_namespaces_)
        Pause(namespace_pause_ / 3, context_.env.stop);
    }
    rank_ = rank;
    return {};
  }

  Status Add(const Difference& difference, std::string value) {
    edits_.push_back({.key = difference.key,
                      .value = std::move(value),
                      .lease = keep_leases_ ? difference.lease : 0,
                      .mod_revision = difference.mod_revision});
    bytes_ += difference.bytes();
    return edits_.size() < kGroupKeys && bytes_ < kGroupBytes ? Status() : Flush();
  }

  Status Flush() {
    std::vector<etcd::Edit> edits = std::exchange(edits_, {});
    const std::uint64_t bytes = std::exchange(bytes_, 0);
    std::vector<ReceiptKey> announced;
    WARDEN_RETURN_IF_ERROR(Prepare(edits, announced));
    if (!edits.empty()) {
      const std::size_t first = context_.receipt.size();
      WARDEN_RETURN_IF_ERROR(context_.receipt.Add(announced));
      WARDEN_RETURN_IF_ERROR(transactions_.Make(
          edits, rank_ == kRankByAge ? Order::kKept : Order::kAny, context_.env.stop,
          [&](std::size_t place, Ending ending, std::int64_t revision) {
            return Take(edits[place], first + place, ending, revision);
          }));
    }
    bytes_done_ += bytes;
    if (context_.meter) context_.meter(bytes_done_, bytes_total_);
    return {};
  }

 private:
  // Reads the values that are to be replaced, and drops the edits that are in vain.
  Status Prepare(std::vector<etcd::Edit>& edits, std::vector<ReceiptKey>& announced) {
    std::vector<etcd::Edit> kept;
    for (etcd::Edit& edit : edits) {
      std::optional<OldValue> old;
      if (edit.mod_revision != 0) {
        if (context_.env.stop.stop_requested()) return {Code::kCancelled, "interrupted"};
        WARDEN_ASSIGN_OR_RETURN(
            const auto found, ReadKey(context_.edits, edit.key, context_.env.After(call_timeout_)));
        if (!found || found->mod_revision != edit.mod_revision) {
          restored_.left.push_back({edit.key, found ? Ending::kNewer : Ending::kGone});
          continue;
        }
        old = OldValue{.value = found->value, .lease = found->lease, .version = found->version};
        after_ = std::max(after_, found->mod_revision);
      }
      std::string buffer;
      announced.emplace_back(Announce(edit, after_, std::move(old))).object =
          IdentifyObject(edit.key, encryption_.Open(edit.key, *edit.value, buffer));
      kept.push_back(std::move(edit));
    }
    edits = std::move(kept);
    return {};
  }

  Status Take(const etcd::Edit& edit, std::size_t number, Ending ending, std::int64_t revision) {
    after_ = std::max(after_, revision);
    if (ending == Ending::kUntried) return context_.receipt.Left(number);
    if (ending != Ending::kDone) {
      restored_.left.push_back({edit.key, ending});
      return context_.receipt.Left(number);
    }
    ++restored_.written;
    if (kubernetes::ParseObjectKey(edit.key, *edit.value)) restored_.objects[edit.key] = revision;
    restored_.bytes += edit.key.size() + edit.value->size();
    return context_.receipt.Written(number, revision);
  }

  const bool keep_leases_;
  const kubernetes::EncryptionKeys& encryption_;
  const Milliseconds namespace_pause_;
  const bool lacks_namespaces_;
  const Milliseconds call_timeout_;
  const WriteContext& context_;
  const std::uint64_t bytes_total_;
  Transactions transactions_;
  Restored& restored_;
  int rank_ = 0;
  std::vector<etcd::Edit> edits_;
  std::uint64_t bytes_ = 0;  // of `edits_`
  std::uint64_t bytes_done_ = 0;
  std::int64_t after_;  // the highest revision that the cluster is known to have had
};

using Wanted = std::vector<const Difference*>;
using Visitor = std::function<Status(const Difference& difference, std::string_view value)>;

// In the order of the snapshot, which is that of `wanted`.
Status ForEachValue(const Past& past, const Wanted& wanted, const std::stop_token& stop,
                    const Visitor& visitor) {
  if (std::ranges::all_of(wanted, [](const Difference* each) { return each->record != nullptr; })) {
    for (const Difference* each : wanted) {
      if (stop.stop_requested()) return {Code::kCancelled, "cancelled"};
      WARDEN_RETURN_IF_ERROR(visitor(*each, each->record->View().value));
    }
    return {};
  }
  auto next = wanted.begin();
  return past.ForEach(
      [&](const mvcc::Entry& entry) {
        if (next == wanted.end() || entry.number != (*next)->number) return Status();
        return visitor(**next++, entry.record.value);
      },
      stop);
}

// Each pass over the snapshot collects as many values as may be in memory. So the controllers get
// no time between two ranks.
Status RestoreInOrder(const Past& past, const RestorePlan& plan, Wanted wanted,
                      const std::stop_token& stop, Restorer& restorer) {
  const auto rank_of = [&](const Difference* each) {
    return plan.ranks[static_cast<std::size_t>(each - plan.differences.data())];
  };
  std::ranges::sort(wanted, {}, [&](const Difference* each) {
    return std::tuple(rank_of(each), each->create_revision, each->number);
  });
  for (auto begin = wanted.begin(); begin != wanted.end();) {
    auto end = begin;
    std::uint64_t bytes = 0;
    while (end != wanted.end() && (end == begin || bytes + (*end)->bytes() <= kSortedBytes)) {
      bytes += (*end++)->bytes();
    }
    Wanted found(begin, end);
    std::ranges::sort(found, {}, [](const Difference* each) { return each->number; });
    std::map<std::uint64_t, std::string> values;
    WARDEN_RETURN_IF_ERROR(
        ForEachValue(past, found, stop, [&](const Difference& each, std::string_view value) {
          values.emplace(each.number, value);
          return Status();
        }));
    for (; begin != end; ++begin) {
      WARDEN_RETURN_IF_ERROR(restorer.EnterRank(rank_of(*begin)));
      WARDEN_RETURN_IF_ERROR(restorer.Add(**begin, std::move(values[(*begin)->number])));
    }
  }
  return {};
}

}  // namespace

bool Restored::has_failed() const {
  return std::ranges::any_of(left,
                             [](const LeftKey& each) { return each.why == Ending::kTooLarge; });
}

Status Restore(const Past& past, const RestorePlan& plan, const RestoreWishes& wishes,
               const WriteContext& context, Restored& restored) {
  Wanted unordered;
  Wanted ordered;
  for (std::size_t i = 0; i < plan.differences.size(); ++i) {
    (plan.ranks[i] == 0 ? unordered : ordered).push_back(&plan.differences[i]);
  }
  Restorer restorer(plan, wishes, context, restored);
  const auto add = [&](const Difference& each, std::string_view value) {
    return restorer.Add(each, std::string(value));
  };
  if (!unordered.empty())
    WARDEN_RETURN_IF_ERROR(ForEachValue(past, unordered, context.env.stop, add));
  WARDEN_RETURN_IF_ERROR(
      RestoreInOrder(past, plan, std::move(ordered), context.env.stop, restorer));
  return restorer.Flush();
}

}  // namespace warden::keys
