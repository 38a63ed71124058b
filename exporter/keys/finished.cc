#include "exporter/keys/finished.h"

#include <algorithm>
#include <map>

#include "exporter/base/text.h"
#include "exporter/keys/forecast.h"
#include "exporter/keys/living.h"
#include "exporter/kubernetes/decode.h"
#include "exporter/kubernetes/object.h"

namespace warden::keys {
namespace {

// The records of one Helm release in the snapshot.
struct Release {
  std::map<std::string, std::int64_t> created;  // creation revisions by key
  std::set<std::string> uids;
  std::vector<std::string> written;  // the keys that the restore would write
};

// Helm treats the record with the highest number as current. If a release was deleted at v7 and
// then reinstalled as v1, restoring v7 would hide the new installation. So a release is skipped if
// the cluster has a record of it that the snapshot lacks.
Status CheckReleases(const Past& past, const std::vector<Difference>& differences,
                     const CompareContext& context, FinishedWorkCheck& work) {
  const auto is_release = [](std::string_view key) {
    return key.find("/sh.helm.release.v1.") != std::string_view::npos;
  };
  if (std::ranges::none_of(differences, is_release, &Difference::key)) return {};
  const auto uid_of = [&](std::string_view key, std::string_view value) {
    std::string buffer;
    const auto object = kubernetes::ParseObject(context.encryption.Open(key, value, buffer));
    return object ? object->uid : "";
  };
  std::map<std::string, Release> releases;  // by the prefix of their keys
  const auto note = [&](const mvcc::Record& record, const Difference* own) {
    if (!is_release(record.key)) return;
    Release& release = releases[std::string(record.key.substr(0, record.key.rfind(".v") + 2))];
    release.created.emplace(record.key, record.create_revision);
    release.uids.insert(uid_of(record.key, record.value));
    if (own != nullptr) release.written.push_back(own->key);
  };
  WARDEN_RETURN_IF_ERROR(ForEachObject(past, differences, context.env.stop, note));
  LivingObjects live(context);
  for (auto& each : releases) {
    Release& release = each.second;
    if (release.written.empty()) continue;
    live.ForEach(each.first, [&](const etcd::KeyEntry& entry) {
      const std::string uid = uid_of(entry.key, entry.value);
      const bool is_old = uid.empty() ? release.created[entry.key] == entry.create_revision
                                      : release.uids.contains(uid);
      if (is_old || entry.key.find('.', each.first.size()) != std::string::npos) return true;
      for (const std::string& key : release.written) {
        work.skipped.push_back({key, "Helm has since installed or upgraded this release", false});
      }
      return false;
    });
  }
  return live.status();
}

// Deleting a namespace removes the pods first, and their Job counts them as failed.
bool HasFailedPods(std::string_view job) {
  const Result<kubernetes::Decoded> decoded = kubernetes::Decode(job);
  const std::string count = decoded.ok() ? kubernetes::TextAt(decoded->json, "status.failed") : "";
  return !count.empty() && count != "0";
}

}  // namespace

std::vector<std::string> FinishedWorkCheck::ListWarnings(
    const std::vector<Difference>& differences) const {
  std::vector<std::string> jobs;
  std::vector<std::string> failed;
  for (const Difference& each : differences) {
    if (unfinished_jobs.contains(each.key)) jobs.push_back(mvcc::PrintableKey(each.key));
    if (failed_jobs.contains(each.key)) failed.push_back(mvcc::PrintableKey(each.key));
  }
  std::vector<std::string> warnings;
  if (!jobs.empty()) {
    warnings.push_back(
        "Kubernetes may run " + Count(jobs.size(), "Job") +
        " again, because it is unknown whether the work finished: " + ListNames(jobs));
  }
  if (!failed.empty()) {
    warnings.push_back(
        "the status of " + Count(failed.size(), "Job") +
        " counts failed pods, possibly caused by the deletion; recreate any Job that "
        "has given up: " +
        ListNames(failed));
  }
  return warnings;
}

Result<FinishedWorkCheck> CheckFinishedWork(const Past& past,
                                            const std::vector<Difference>& differences,
                                            const FindFinished& find_finished,
                                            const CompareContext& context) {
  FinishedWorkCheck work;
  LivingObjects live(context);
  // First collect the pods and Jobs that were unfinished in the snapshot. The live object, if there
  // is one, shows whether they have finished since.
  std::set<std::string> running;                 // unfinished in the snapshot
  std::set<std::string> finished;                // the subset that has finished since
  std::multimap<std::string, std::string> pods;  // the keys in `running`, by their owner's key
  const auto note = [&](const mvcc::Record& record, const Difference* own) {
    const auto key = kubernetes::ParseKey(record.key);
    if (!key || !(key->Is("pods") || key->Is("jobs"))) return;
    if (own->is_dying && key->Is("pods")) {
      return work.skipped.push_back(
          {own->key, "the pod is terminating and cannot restart with the same UID", false});
    }
    std::string buffer;
    const std::string_view value = context.encryption.Open(record.key, record.value, buffer);
    if (key->Is("jobs") && own->is_missing() && HasFailedPods(value))
      work.failed_jobs.insert(own->key);
    if (kubernetes::IsFinished(*key, value)) return;
    running.insert(own->key);
    if (key->Is("jobs") && own->is_missing()) work.unfinished_jobs.insert(own->key);
    if (!own->is_missing() && kubernetes::IsFinished(*key, live.Read(own->key).value_or(""))) {
      finished.insert(own->key);
    }
    const kubernetes::Object object = kubernetes::ParseObject(value).value_or(kubernetes::Object());
    for (const kubernetes::Owner& owner : object.owners) {
      pods.emplace(owner.KeysFor(*key).front(), own->key);
    }
  };
  WARDEN_RETURN_IF_ERROR(ForEachChangedObject(past, differences, context.env.stop, note));
  WARDEN_RETURN_IF_ERROR(live.status());
  WARDEN_RETURN_IF_ERROR(CheckReleases(past, differences, context, work));
  // For deleted objects, only the archive knows how they ended.
  if (find_finished && !running.empty()) {
    WARDEN_ASSIGN_OR_RETURN(std::set<std::string> known, find_finished(running));
    finished.merge(known);
  }
  // A finished Job's pods are skipped too, even if their own end was not recorded.
  for (const std::string& key : finished) {
    work.skipped.push_back({key, "the work has since finished and would run again", false});
    const auto [begin, end] = pods.equal_range(key);
    for (auto pod = begin; pod != end; ++pod) {
      work.skipped.push_back({pod->second, "the pod's Job has since finished", false});
    }
  }
  return work;
}

}  // namespace warden::keys
