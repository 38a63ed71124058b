#include "exporter/keys/finished.h"

#include <algorithm>
#include <map>

#include "exporter/base/text.h"
#include "exporter/keys/forecast.h"
#include "exporter/keys/living.h"
#include "exporter/kubernetes/object.h"

namespace warden::keys {

std::vector<std::string> Work::RemarkOn(const std::vector<Difference>& differences) const {
  std::vector<std::string> jobs;
  for (const Difference& each : differences) {
    if (unfinished_jobs.contains(each.key)) jobs.push_back(mvcc::PrintableKey(each.key));
  }
  if (jobs.empty()) return {};
  return {"Kubernetes may run " + Count(jobs.size(), "Job") +
          " again, because the end of the work is not known: " + ListNames(jobs)};
}

Result<Work> CheckWork(const Past& past, const std::vector<Difference>& differences,
                       const FindFinished& find_finished, const CompareTools& tools) {
  Work work;
  LivingObjects living(tools);
  std::set<std::string> running;
  std::set<std::string> finished;
  std::multimap<std::string, std::string> pods;  // by the keys of their owners
  const auto note = [&](const mvcc::Record& record, const Difference* own) {
    const auto key = own == nullptr ? std::nullopt : kubernetes::ParseKey(record.key);
    if (!key || !(key->Is("pods") || key->Is("jobs"))) return;
    if (own->is_dying && key->Is("pods")) {
      return work.left_out.push_back(
          {own->key, "the pod is being stopped, and cannot start again with its uid", false});
    }
    std::string buffer;
    const std::string_view value = tools.encryption.Open(record.key, record.value, buffer);
    if (kubernetes::IsFinished(*key, value)) return;
    running.insert(own->key);
    if (key->Is("jobs") && own->is_missing()) work.unfinished_jobs.insert(own->key);
    if (!own->is_missing() && kubernetes::IsFinished(*key, living.Read(own->key).value_or(""))) {
      finished.insert(own->key);
    }
    const kubernetes::Object object = kubernetes::ParseObject(value).value_or(kubernetes::Object());
    for (const kubernetes::Owner& owner : object.owners) {
      pods.emplace(owner.KeysFor(*key).front(), own->key);
    }
  };
  WARDEN_RETURN_IF_ERROR(ForEachObject(past, differences, tools.stop, note));
  WARDEN_RETURN_IF_ERROR(living.status());
  if (find_finished && !running.empty()) {
    WARDEN_ASSIGN_OR_RETURN(std::set<std::string> known, find_finished(running));
    finished.merge(known);
  }
  for (const std::string& key : finished) {
    work.left_out.push_back({key, "the work has finished since, and would start again", false});
    const auto [begin, end] = pods.equal_range(key);
    for (auto pod = begin; pod != end; ++pod) {
      work.left_out.push_back({pod->second, "the Job of the pod has finished since", false});
    }
  }
  return work;
}

}  // namespace warden::keys
