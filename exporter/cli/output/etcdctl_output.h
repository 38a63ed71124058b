// The output formats of etcdctl and etcdutl: simple, table, json and fields.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/json.h"
#include "exporter/cli/output/output.h"

namespace warden::cli {

inline constexpr const char* kEtcdctlFormats = "simple|table|json|fields";

// The fields of etcd's ResponseHeader.
struct AnswerHeader {
  std::uint64_t cluster_id = 0;
  std::uint64_t member_id = 0;
  std::int64_t revision = 0;
  std::uint64_t raft_term = 0;
};

// A command's result in every format, of which Print selects one.
struct EtcdctlOutput {
  Row header = {};
  std::vector<Row> rows = {};
  Json json = Json::array();
  std::string fields = {};

  // Adds a line such as `"Name" : "etcd-1"`.
  void AddField(std::string_view name, const Json& value);
  void AddFields(const AnswerHeader& response);
  void Print(Console& console, Format format) const;
};

// Removes fields that are 0, false or empty, like `omitempty` in etcd's Go structs.
Json WithoutEmpty(const Json& object);
Json ToJson(const AnswerHeader& response);

// Whether this version's etcdctl prints the columns that were added in 3.6.
bool HasWideColumns(const std::string& version);

}  // namespace warden::cli
