#include "exporter/cli/output/etcdctl_output.h"

#include <ostream>

#include "exporter/base/text.h"
#include "exporter/base/visible.h"

namespace warden::cli {
namespace {

const Row kRareColumns = {"DOWNGRADE ENABLED",
                          "DOWNGRADE TARGET VERSION",
                          "STORAGE VERSION",
                          "PERCENTAGE NOT IN USE",
                          "RAFT APPLIED INDEX",
                          "RAFT TERM",
                          "QUOTA",
                          "IN USE",
                          "RAFT INDEX"};

}  // namespace

void EtcdctlOutput::AddField(std::string_view name, const Json& value) {
  fields += "\"" + std::string(name) + "\" : " + DumpJson(value) + "\n";
}

void EtcdctlOutput::AddFields(const AnswerHeader& response) {
  AddField("ClusterID", response.cluster_id);
  AddField("MemberID", response.member_id);
  if (response.revision != 0) AddField("Revision", response.revision);
  AddField("RaftTerm", response.raft_term);
}

void EtcdctlOutput::Print(Console& console, Format format) const {
  if (format == Format::kJson) {
    console.out << DumpJson(json) << "\n";
  } else if (format == Format::kFields) {
    console.out << fields;
  } else if (format == Format::kTable || console.is_screen()) {
    PrintTable(console, {.header = header, .rows = rows, .optional = kRareColumns});
  } else {
    for (const Row& row : rows) console.out << Visible(Join(row, ", ")) << "\n";
  }
}

Json WithoutEmpty(const Json& object) {
  Json kept = Json::object();
  for (const auto& [name, value] : object.items()) {
    const bool is_empty = value.is_null() || value == 0 || value == false || value == Json("") ||
                          value == Json::array();
    if (!is_empty) kept[name] = value;
  }
  return kept;
}

Json ToJson(const AnswerHeader& response) {
  return WithoutEmpty({{"cluster_id", response.cluster_id},
                       {"member_id", response.member_id},
                       {"revision", response.revision},
                       {"raft_term", response.raft_term}});
}

bool HasWideColumns(const std::string& version) {
  return !version.starts_with("3.3.") && !version.starts_with("3.4.") &&
         !version.starts_with("3.5.");
}

}  // namespace warden::cli
