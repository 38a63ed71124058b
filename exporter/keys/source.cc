#include "exporter/keys/source.h"

#include <algorithm>
#include <set>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/base/wait_notice.h"
#include "exporter/etcd/observe_all.h"
#include "exporter/history/events.h"
#include "exporter/recovery_point/lookup.h"

namespace warden::keys {
namespace {

// Falls back to a selected key, because the user may be allowed to read only those.
Result<std::int64_t> ReadCurrentRevision(const Context& context,
                                         const kubernetes::Selector& selector) {
  const WaitNotice notice(context.env.progress, "the cluster");
  const auto read_revision = [&](const std::string& key) -> Result<std::int64_t> {
    WARDEN_ASSIGN_OR_RETURN(
        const etcd::KeyPage page,
        context.edits.Read({.from = key, .end = {}}, context.env.After(context.call_timeout)));
    return page.revision;
  };
  Result<std::int64_t> revision = read_revision("/registry/");
  if (revision.status().code() != Code::kPermissionDenied) return revision;
  if (!selector.prefixes.empty()) return read_revision(selector.prefixes.front());
  return selector.names.empty() ? revision : read_revision(*selector.names.begin());
}

// While a backup is opened, root has only the privileges of the backup directory's owner. gRPC
// rereads the TLS files every few seconds, and loses a key that only root can read. Connections
// that exist by then are not affected.
void ConnectInAdvance(const Context& context) {
  // Short, because the plan waits again for a member that does not respond, and reports it.
  const Milliseconds timeout = std::min<Milliseconds>(context.call_timeout, Seconds(3));
  context.edits.Read({.from = "/registry/", .end = {}}, context.env.After(timeout))
      .IgnoreError("even a refusal leaves the connection open");
  etcd::ObserveAll(context.cluster, context.env.clock, timeout, context.env.stop)->Wait();
}

// Only the archive knows what has happened after a state.
FindFinished MakeFinishedLookup(const recovery_point::Request& request, std::int64_t revision,
                                const kubernetes::EncryptionKeys& encryption, const Env& env) {
  if (request.cluster == nullptr || !request.cluster->backup ||
      !recovery_point::NamesBackup(request.source)) {
    return {};
  }
  return [=](const std::set<std::string>& keys) -> Result<std::set<std::string>> {
    const auto log = history::OpenArchiveLog(request, {}, env)
                         .IgnoreError("the plan then warns that the end of the work is not known");
    if (!log || *log == nullptr) return std::set<std::string>();
    return history::FindFinished(**log, revision, keys, encryption);
  };
}

// "latest", "10m ago" and --before-deletion can mean another state by the time a suggested command
// runs.
std::vector<std::string> ListSourceArguments(const OpenedSource& opened,
                                             const recovery_point::Request& given) {
  const recovery_point::RecoveryTarget& target = opened.state.request.target;
  std::string from = given.source;
  std::vector<std::string> words;
  if (opened.state.deleted) {
    words = {"--incident", opened.state.deleted->incident.id};
  } else if (target.revision) {
    words = {"--at-revision", std::to_string(*target.revision)};
    if (const auto& timeline = opened.state.request.timeline) from = timeline->backup_id;
  } else if (const auto moment = target.Parse(); moment.ok() && moment->time) {
    words = {"--at-time", FormatTime(*moment->time)};
  } else if (from == "latest" && !opened.point.location.assembled) {
    from = opened.point.location.name;
  }
  if (from != "latest" || words.empty()) words.insert(words.end(), {"--from", from});
  if (!given.destination.empty()) words.insert(words.end(), {"--destination", given.destination});
  return words;
}

}  // namespace

Result<std::unique_ptr<OpenedSource>> OpenSource(const SourceOptions& wanted,
                                                 kubernetes::Selector selector,
                                                 RestoreOptions& options, const Context& context,
                                                 const Env& env) {
  const recovery_point::Request& request = wanted.request;
  if (request.cluster != nullptr) ConnectInAdvance(context);
  history::StateBefore state{request};
  if (wanted.before) {
    history::EventSearch search = *wanted.before;
    const Result<std::int64_t> live_revision = ReadCurrentRevision(context, selector);
    // A named incident needs no revision, so the user may lack the permission for this key. Any
    // other error would recur in the plan, after the slow work of assembling the state.
    const bool can_continue =
        !search.incident.empty() && live_revision.status().code() == Code::kPermissionDenied;
    if (!live_revision.ok() && !can_continue)
      return live_revision.error().WithContext("read the revision of the cluster");
    search.live_revision = live_revision.ok() ? *live_revision : 0;
    WARDEN_ASSIGN_OR_RETURN(
        state, history::FindStateBefore(request, search, selector, options.encryption, env));
  }
  state.request.reads_base = true;
  WARDEN_ASSIGN_OR_RETURN(recovery_point::RecoveryPoint opened_point,
                          recovery_point::Open(state.request, env));
  auto opened = std::make_unique<OpenedSource>(
      OpenedSource{.state = std::move(state), .point = std::move(opened_point)});

  options.source_arguments = ListSourceArguments(*opened, request);
  recovery_point::RecoveryPoint& point = opened->point;
  const recovery_point::Location& found = point.location;
  WARDEN_ASSIGN_OR_RETURN(const std::int64_t revision, point.FindRevision(env));
  const mvcc::KeySpace* in_file = point.snapshot ? &point.snapshot->keys() : nullptr;
  // The base was verified when it was opened.
  const auto verify = [&point] {
    return point.snapshot ? point.snapshot->CheckDigest() : Status();
  };
  RestoreSource& source = opened->source.emplace(
      RestoreSource{.keys = found.base ? *found.base->keys : point.snapshot->keys(),
                    .changes = found.base ? in_file : nullptr,
                    .revision = revision,
                    .name = found.name,
                    .file = request.source,
                    .cluster_id = found.manifest ? found.manifest->cluster_id : 0,
                    .lineage = found.lineage,
                    .newer_values = &found.newer_values,
                    .verify = verify});
  if (const std::optional<history::DeletedKeys>& deleted = opened->state.deleted) {
    source.incident = deleted->incident.id;
    source.incident_keys = &deleted->keys;
    source.later_values = &deleted->later_values;
    options.selection.tenant = deleted->incident.tenant;
    return opened;
  }
  std::int64_t last = found.manifest ? found.manifest->revision.value_or(0) : revision;
  if (found.base) last = found.revision;
  source.find_finished =
      MakeFinishedLookup(request, std::min(revision, last), options.encryption, env);
  return opened;
}

}  // namespace warden::keys
