// The observations that the daemon sends to `status` and `doctor`, which run their own diagnosis.
// It is not stored, and its monotonic times are only meaningful on the same host.
#pragma once

#include "exporter/diagnosis/diagnose.h"

namespace warden::diagnosis {

struct SharedReadings {
  SteadyTime taken{};
  std::optional<std::uint64_t> cluster_id;
  etcd::MemberList members;
  Trends trends;
  FailedStatusCalls failed_calls;
  std::vector<std::uint64_t> mismatched;  // the IDs of members whose hash differs
  Result<std::optional<DataLoss>> loss = std::optional<DataLoss>();
  // Completes the input of the diagnosis, so that a saved response can be replayed.
  etcd::ClusterView view = {};

  void ListFields(RecordFields& fields);
};

// view_record.cc: lists the parts of a view that Diagnose uses.
void ListViewFields(RecordFields& fields, etcd::ClusterView& view);

}  // namespace warden::diagnosis
