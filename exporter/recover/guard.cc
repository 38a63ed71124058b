#include "exporter/recover/guard.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "exporter/base/text.h"

namespace warden::recover {
namespace {

class Guard {
 public:
  Guard(const ClusterSurvey& survey, const KeptData& kept)
      : survey_(survey),
        kept_(kept),
        newest_(*std::ranges::max_element(
            kept.holders, {}, [](const DataCopy& each) { return each.history.reach(); })),
        copies_(ListCopies(survey)) {}

  std::vector<Loss> Run() && {
    std::vector<mvcc::Answer> verdicts;
    std::vector<mvcc::HistorySummary> fully_kept;
    for (const DataCopy& copy : copies_) {
      verdicts.push_back(IsKept(copy));
      if (verdicts.back() == mvcc::Answer::kYes && !LosesUnconfirmed(copy)) {
        fully_kept.push_back(copy.history);
      }
    }
    for (std::size_t i = 0; i < copies_.size(); ++i) {
      const DataCopy& copy = copies_[i];
      // A copy is also kept if it is a part of a copy that is kept.
      const auto has_it = [&](const mvcc::HistorySummary& other) {
        return mvcc::Contains(other, copy.history) == mvcc::Answer::kYes &&
               !mvcc::DropsUnconfirmed(other, copy.history);
      };
      if (verdicts[i] == mvcc::Answer::kUnknown && std::ranges::none_of(fully_kept, has_it)) {
        ReportUncompared(copy);
      }
      if (verdicts[i] == mvcc::Answer::kNo) ReportLost(copy, verdicts);
      if (verdicts[i] == mvcc::Answer::kYes && LosesUnconfirmed(copy)) ReportUnconfirmed(copy);
    }
    for (std::size_t i = 0; i < survey_.members.size(); ++i) ReportUnsalvaged(i);
    if (kept_.kind == KeptData::Kind::kSnapshot) ReportDataWithoutRevisions();
    ReportUnread();
    return std::move(losses_);
  }

 private:
  // The part of a copy that must survive. If the members continue, Raft may drop uncommitted
  // entries as usual, so those do not count.
  mvcc::HistorySummary RequiredHistory(const DataCopy& copy) const {
    return kept_.kind == KeptData::Kind::kSnapshot ? copy.history
                                                   : copy.history.WithoutUnconfirmed();
  }

  mvcc::Answer HoldersContain(const mvcc::HistorySummary& part) const {
    std::set<mvcc::Answer> verdicts;
    for (const DataCopy& holder : kept_.holders)
      verdicts.insert(mvcc::Contains(holder.history, part));
    if (kept_.kind == KeptData::Kind::kWorking && verdicts.contains(mvcc::Answer::kYes)) {
      return mvcc::Answer::kYes;
    }
    if (verdicts.contains(mvcc::Answer::kNo)) return mvcc::Answer::kNo;
    return verdicts.contains(mvcc::Answer::kUnknown) ? mvcc::Answer::kUnknown : mvcc::Answer::kYes;
  }

  mvcc::Answer IsKept(const DataCopy& copy) const {
    // A backup that exists only off-site has no record samples, so a comparison would be
    // inconclusive. If it is the very state being restored, it is kept by definition.
    const auto is_restored = [&](const DataCopy& holder) {
      return !holder.member && holder.name == copy.name &&
             holder.selecting_flags == copy.selecting_flags &&
             holder.history.revision == copy.history.revision;
    };
    if (!copy.member && std::ranges::any_of(kept_.holders, is_restored)) return mvcc::Answer::kYes;
    const bool is_holder =
        copy.member && std::ranges::count(kept_.holders, copy.member, &DataCopy::member) > 0;
    return kept_.kind == KeptData::Kind::kWorking && is_holder
               ? mvcc::Answer::kYes
               : HoldersContain(RequiredHistory(copy));
  }

  // Whether an earlier restore discarded this timeline, and the copy has not changed since.
  bool IsAbandoned(const DataCopy& copy) const {
    const bool is_older = newest_.works || (copy.changed && copy.changed <= newest_.changed);
    return !copy.works && is_older && IsSuccessor(survey_, newest_, copy);
  }

  // An unrecorded revision bump looks like writes. If a restore bumped revision 100 to 1,000,100,
  // subtracting revisions would report a million lost writes. A different cluster ID and a
  // compaction beyond the kept revision suggest such a bump.
  bool MayHideBump(const DataCopy& copy) const {
    return !copy.history.bump && copy.history.compacted > newest_.history.reach() &&
           mvcc::IsSameCluster(newest_.history, copy.history) != mvcc::Answer::kYes;
  }

  bool IsLostLiveMember(std::size_t i, const DataCopy& reference,
                        const std::vector<mvcc::Answer>& verdicts) const {
    const DataCopy& copy = copies_[i];
    return verdicts[i] == mvcc::Answer::kNo && copy.works && copy.member && !copy.is_outvoted &&
           mvcc::IsSameCluster(copy.history, reference.history) == mvcc::Answer::kYes;
  }

  // A live cluster's members and archives are read at slightly different revisions, but lose the
  // same writes. Returns the member whose line reports the loss of `copy`, or else `copy`.
  const DataCopy& FindNewestLiveCopy(const DataCopy& copy,
                                     const std::vector<mvcc::Answer>& verdicts) const {
    const DataCopy* newest = nullptr;
    for (std::size_t i = 0; i < copies_.size(); ++i) {
      if (!IsLostLiveMember(i, copy, verdicts)) continue;
      if (newest == nullptr || copies_[i].history.revision > newest->history.revision)
        newest = &copies_[i];
    }
    if (newest == nullptr || IsAbandoned(copy)) return copy;
    const bool is_covered =
        copy.member ? copy.works
                    : mvcc::Contains(newest->history, copy.history) == mvcc::Answer::kYes;
    return is_covered ? *newest : copy;
  }

  // Names all lost copies that have the same writes as this one, so that they share one line.
  std::string DescribeLostCopies(const DataCopy& copy,
                                 const std::vector<mvcc::Answer>& verdicts) const {
    std::vector<std::string> names;
    for (std::size_t i = 0; i < copies_.size(); ++i) {
      const DataCopy& other = copies_[i];
      const bool is_equal = verdicts[i] == mvcc::Answer::kNo && !other.is_outvoted &&
                            other.history.revision == copy.history.revision &&
                            mvcc::Contains(other.history, copy.history) == mvcc::Answer::kYes &&
                            mvcc::Contains(copy.history, other.history) == mvcc::Answer::kYes &&
                            IsAbandoned(other) == IsAbandoned(copy);
      const bool is_peer = copy.works && IsLostLiveMember(i, copy, verdicts);
      if (is_equal || is_peer || &other == &copy) names.push_back(other.name);
    }
    if (names.size() == 1 || !copy.history.revision) {
      return fmt::format("{} ({})", copy.name, copy.DescribeState(survey_));
    }
    return fmt::format("{} (revision {})", Join(names, ", "), *copy.history.revision);
  }

  void ReportLost(const DataCopy& copy, const std::vector<mvcc::Answer>& verdicts) {
    if (copy.is_outvoted) {
      losses_.push_back({copy.name, "The damaged values of " + copy.name + " are left out.",
                         /*is_certain=*/true});
      return;
    }
    const DataCopy& shown = FindNewestLiveCopy(copy, verdicts);
    const mvcc::MissingWrites missing =
        MayHideBump(shown) ? mvcc::MissingWrites()
                           : mvcc::CountMissing(newest_.history, RequiredHistory(shown));
    const std::string count = Count(static_cast<std::uint64_t>(missing.count), "write");
    std::string writes = missing.is_exact ? count : "At least " + count;
    if (missing.count == 0) writes = "The last writes";
    const char* fate =
        IsAbandoned(copy) ? "did not survive an earlier restore" : "will be discarded";
    const std::string text =
        fmt::format("{} in {} {}.", writes, DescribeLostCopies(shown, verdicts), fate);
    losses_.push_back({copy.name, text, /*is_certain=*/true, /*needs_choice=*/!IsAbandoned(copy)});
  }

  void ReportUncompared(const DataCopy& copy) {
    // ReportUnsalvaged knows more about these.
    if (copy.member && survey_.members[*copy.member].salvage.partial_report) return;
    if (copy.member && kept_.LaterWritesOf(*copy.member)) return;
    std::int64_t reach = newest_.history.reach();
    if (mvcc::IsSameCluster(newest_.history, copy.history) == mvcc::Answer::kNo) reach = 0;
    // A WAL without its database has no revision, but its Raft index can show that it is ahead.
    const bool may_be_newer =
        copy.history.revision
            ? copy.history.revision > reach
            : !newest_.history.log &&
                  copy.history.log.value().confirmed.last_index > newest_.history.applied_index;
    losses_.push_back(
        {.copy = copy.name,
         .text = fmt::format(
             "It is unknown whether {} ({}) has newer writes: they could not be compared.",
             copy.name, copy.DescribeState(survey_)),
         .needs_choice = may_be_newer && !IsAbandoned(copy)});
  }

  // An upper bound for the writes that a damaged member is known to have beyond the kept data.
  std::int64_t CountBeyondKept(std::size_t index) const {
    const MemberFacts& member = survey_.members[index];
    const std::optional<salvage::Report>& report = member.salvage.report;
    const mvcc::HistorySummary& files = member.host_facts.value().data.history;
    if (const auto counted = kept_.LaterWritesOf(index)) return *counted;
    if (!report) return 0;
    const std::int64_t salvaged = report->revision.value_or(0);
    const std::int64_t reach =
        std::max(salvaged + CountUnsalvaged(*report), files.revision.value_or(0));
    return reach - std::max(salvaged, newest_.history.reach());
  }

  // A salvaged snapshot stands in for the member in the comparison, but may lack its last writes.
  void ReportUnsalvaged(std::size_t index) {
    const MemberFacts& member = survey_.members[index];
    if (!member.host_facts) return;
    const std::string name = member.Label();
    if (member.salvage.partial_report) {
      losses_.push_back(
          {name, fmt::format("The data salvaged from {} is PARTIAL.", name), /*is_certain=*/true});
      return;
    }
    const std::optional<salvage::Report>& report = member.salvage.report;
    const MemberData& data = member.host_facts->data;
    const bool is_counted = std::ranges::any_of(
        losses_, [&](const Loss& each) { return each.copy == name && each.is_certain; });
    if (!report && is_counted) return;

    const std::int64_t count = CountBeyondKept(index);
    if (count > 0) {
      const std::string writes = Count(static_cast<std::uint64_t>(count), "write");
      losses_.push_back({name, fmt::format("Up to {} in the WAL of {} will be lost.", writes, name),
                         /*is_certain=*/true, /*needs_choice=*/true});
    }
    if (!report || report->is_complete() || data.state == DataState::kIntact) return;
    const bool is_compared = count > 0 || kept_.LaterWritesOf(index);
    if (is_compared && report->wal_end == salvage::WalEnd::kClean) return;
    // A torn last record is normal after a power cut, so this alone needs no choice.
    losses_.push_back({name, fmt::format("It is unknown whether {} had newer writes: its "
                                         "WAL cannot be replayed to the end.",
                                         name)});
  }

  static std::int64_t CountUnconfirmed(const mvcc::HistorySummary& history) {
    return history.reach() -
           history.confirmed_revision.value_or(history.WithoutUnconfirmed().reach());
  }

  bool LosesUnconfirmed(const DataCopy& copy) const {
    if (copy.works || CountUnconfirmed(copy.history) == 0) return false;
    const auto drops = [&](const DataCopy& holder) {
      return mvcc::DropsUnconfirmed(holder.history, copy.history);
    };
    return HoldersContain(copy.history) != mvcc::Answer::kYes ||
           std::ranges::any_of(kept_.holders, drops);
  }

  void ReportUnconfirmed(const DataCopy& copy) {
    const std::int64_t count = CountUnconfirmed(copy.history);
    losses_.push_back(
        {copy.name, "The cluster may drop " + Count(static_cast<std::uint64_t>(count), "write") +
                        " in the WAL of " + copy.name + " that may never have been committed."});
    losses_.back().is_unconfirmed = true;
  }

  // Reports v2 keys and auth changes, because the comparison of histories covers only v3 keys.
  void ReportDataWithoutRevisions() {
    std::vector<std::string> with_v2;
    std::vector<std::string> with_users;
    for (const DataCopy& copy : copies_) {
      if (IsAbandoned(copy)) continue;
      if (copy.history.has_v2_keys) with_v2.push_back(copy.name);
      const auto& kept = newest_.history.auth;
      // Compares the auth revision first, and then whether auth is enabled.
      if (kept && copy.history.auth > kept) with_users.push_back(copy.name);
    }
    if (const std::string names = Join(with_v2, ", "); !names.empty()) {
      losses_.push_back(
          {names,
           "The v2 API keys on " + names +
               " will be discarded, because snapshots do not include them. Only `etcd "
               "--force-new-cluster` keeps them.",
           /*is_certain=*/true, /*needs_choice=*/true});
    }
    if (const std::string names = Join(with_users, ", "); !names.empty()) {
      losses_.push_back({names,
                         "The latest changes to users, roles or authentication on " + names +
                             " will be discarded, because they were made after the snapshot.",
                         /*is_certain=*/true, /*needs_choice=*/true});
    }
  }

  void ReportUnread() {
    const auto add = [&](const std::string& name, const std::string& why) {
      losses_.push_back(
          {name, "It is unknown whether " + name + " has newer writes: " + why + "."});
    };
    for (std::size_t i = 0; i < survey_.members.size(); ++i) {
      const MemberFacts& member = survey_.members[i];
      if (survey_.Works(member)) continue;
      if (!member.host_facts) {
        add(member.Label(), member.is_gone ? "it is gone" : "its host could not be inspected");
        losses_.back().unreached_member = i;
      } else if (member.host_facts->data.state == DataState::kUnknown) {
        add(member.Label(), "its data cannot be read");
      } else if (!member.host_facts->data.history.log && !member.host_facts->unchecked.empty()) {
        add(member.Label(), "not all of its files can be read");
      }
    }
    for (const UnusableStore& store : survey_.unusable_stores) {
      if (store.failure.ok()) continue;
      add(store.destination.empty() ? "the backup directory"
                                    : "the destination " + store.destination,
          "it cannot be read");
    }
  }

  const ClusterSurvey& survey_;
  const KeptData& kept_;
  const DataCopy& newest_;
  const std::vector<DataCopy> copies_;
  std::vector<Loss> losses_;
};

}  // namespace

std::vector<Loss> FindLosses(const ClusterSurvey& survey, const KeptData& kept) {
  return kept.holders.empty() ? std::vector<Loss>() : Guard(survey, kept).Run();
}

}  // namespace warden::recover
