#include "exporter/salvage/proposal.h"

#include <bit>

#include "exporter/mvcc/key_table.h"
#include "exporter/mvcc/wire.h"

namespace warden::salvage {
namespace {

using mvcc::ReadBytes;
using mvcc::ReadNumber;

enum class RequestField : std::uint32_t {
  kId = 1,
  kV2 = 2,
  kRange = 3,
  kPut = 4,
  kDelete = 5,
  kTxn = 6,
  kCompaction = 7,
  kLeaseGrant = 8,
  kLeaseRevoke = 9,
  kAlarm = 10,
  kLeaseCheckpoint = 11,
  kHeader = 100,
  kAuthEnable = 1000,
  kAuthDisable = 1011,
  kAuthenticate = 1012,
  kAuthStatus = 1013,
  kClusterVersion = 1300,
  kMemberAttributes = 1301,
  kDowngrade = 1302,
};

constexpr int kTxnDepthMax = 128;
constexpr std::int64_t kLeaseTtlMax = 9'000'000'000;  // etcd rejects longer leases

std::int64_t ReadSigned(std::string_view message, std::uint32_t number) {
  return static_cast<std::int64_t>(ReadNumber(message, number));
}

void ParsePut(std::string_view put, bool on_success, Proposal& proposal) {
  const bool keeps_value = ReadNumber(put, 5) != 0;
  const bool keeps_lease = ReadNumber(put, 6) != 0;
  if (keeps_value || keeps_lease) proposal.is_predictable = false;
  proposal.operations.push_back({.is_put = true,
                                 .on_success = on_success,
                                 .key = ReadBytes(put, 1),
                                 .value = ReadBytes(put, 2),
                                 .lease = ReadSigned(put, 3),
                                 .keeps_value = keeps_value});
}

void ParseDelete(std::string_view range, bool on_success, Proposal& proposal) {
  proposal.operations.push_back(
      {.on_success = on_success, .key = ReadBytes(range, 1), .range_end = ReadBytes(range, 2)});
}

void ParseCompare(std::string_view compare, Proposal& proposal) {
  constexpr std::uint32_t kFirstOperand = 4;  // the operands are in the order of the targets
  const bool tests_equality = ReadNumber(compare, 1) == 0;
  const std::uint64_t target = ReadNumber(compare, 2);
  const bool is_counter = target <= static_cast<std::uint64_t>(Condition::Counter::kModRevision);
  const bool is_range = !ReadBytes(compare, 64).empty();
  if (!tests_equality || !is_counter || is_range) {
    proposal.is_predictable = false;
    return;
  }
  proposal.conditions.push_back(
      {.counter = static_cast<Condition::Counter>(target),
       .key = ReadBytes(compare, 3),
       .value = ReadSigned(compare, kFirstOperand + static_cast<std::uint32_t>(target))});
}

void ParseTxn(std::string_view txn, int depth, Proposal& proposal) {
  if (depth > 0) proposal.is_predictable = false;
  mvcc::WireReader fields(txn);
  while (depth < kTxnDepthMax && fields.Next() && fields.is_bytes()) {
    if (fields.number() == 1) {
      ParseCompare(fields.bytes(), proposal);
      continue;
    }
    const bool on_success = fields.number() == 2;
    mvcc::WireReader operation(fields.bytes());
    if (!operation.Next()) continue;
    const std::string_view body = operation.bytes();
    // A read at a past revision can fail the whole transaction.
    if (operation.number() == 1 && ReadNumber(body, 4) != 0) {
      proposal.is_predictable = false;
      proposal.reads_history = true;
    }
    if (operation.number() == 2) ParsePut(body, on_success, proposal);
    if (operation.number() == 3) ParseDelete(body, on_success, proposal);
    if (operation.number() == 4) ParseTxn(body, depth + 1, proposal);
  }
}

EntryKind ParseBody(RequestField field, std::string_view body, Proposal& proposal) {
  switch (field) {
    case RequestField::kPut:
      ParsePut(body, true, proposal);
      return EntryKind::kWrite;
    case RequestField::kDelete:
      ParseDelete(body, true, proposal);
      return EntryKind::kWrite;
    case RequestField::kTxn:
      ParseTxn(body, 0, proposal);
      return EntryKind::kWrite;
    case RequestField::kLeaseRevoke:
      proposal.revoked_lease = ReadSigned(body, 1);
      return EntryKind::kWrite;
    case RequestField::kLeaseGrant:
      if (ReadSigned(body, 1) <= kLeaseTtlMax) proposal.granted_lease = ReadSigned(body, 2);
      return EntryKind::kState;
    case RequestField::kCompaction:
      proposal.compaction = ReadSigned(body, 1);
      return EntryKind::kState;
    case RequestField::kAlarm:
      proposal.changes_admission = ReadNumber(body, 1) != 0;  // action 0 only lists the alarms
      return proposal.changes_admission ? EntryKind::kState : EntryKind::kNoEffect;
    case RequestField::kAuthEnable:
    case RequestField::kAuthDisable:
      proposal.changes_admission = true;
      return EntryKind::kState;
    case RequestField::kRange:
    case RequestField::kAuthenticate:
    case RequestField::kAuthStatus:
      return EntryKind::kNoEffect;
    case RequestField::kV2:
    case RequestField::kClusterVersion:
    case RequestField::kMemberAttributes:
    case RequestField::kDowngrade:
      return EntryKind::kCluster;
    case RequestField::kLeaseCheckpoint:
      return EntryKind::kState;
    default:
      proposal.may_change_users = true;
      return EntryKind::kState;
  }
}

}  // namespace

bool Operation::Covers(std::string_view other) const {
  if (range_end.empty()) return other == key;
  const bool is_open_ended = range_end.size() == 1 && range_end.front() == '\0';
  return other >= key && (is_open_ended || other < range_end);
}

Proposal ParseProposal(std::string_view bytes) {
  Proposal proposal;
  mvcc::WireReader fields(bytes);
  while (fields.Next()) {
    const auto field = static_cast<RequestField>(fields.number());
    if (field == RequestField::kId || field == RequestField::kHeader) continue;
    proposal.kind = ParseBody(field, fields.bytes(), proposal);
    break;
  }
  return proposal;
}

std::uint64_t DigestPut(std::string_view key, std::string_view value) {
  return std::rotl(mvcc::HashOf(key), 1) ^ mvcc::HashOf(value);
}

}  // namespace warden::salvage
