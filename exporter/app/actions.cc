#include "exporter/app/actions.h"

#include <algorithm>
#include <string>
#include <utility>

#include "exporter/app/backups.h"
#include "exporter/backup/changes.h"
#include "exporter/base/text.h"
#include "exporter/page/page.h"

namespace warden::app {
namespace {

// From the path of an action to the page.
constexpr std::string_view kBase = "../";
constexpr std::string_view kFormType = "application/x-www-form-urlencoded";
constexpr std::size_t kReasonBytesMax = 256;

http::Response Refused(int code, std::string_view why) {
  return RefusalPage(code, why, kBase);
}

http::Response Refused(const Status& failure) {
  switch (failure.code()) {
    case Code::kInvalidArgument:
      return Refused(400, failure.message());
    case Code::kNotFound:
      return Refused(404, failure.message());
    default:
      return Refused(503, failure.message());
  }
}

// Names and ids have no letters that a query would need escaped.
http::Response BackToPage(const ClusterRuntime& cluster, std::string_view action,
                          const std::string& what) {
  http::Response response{.code = 303};
  response.headers.emplace_back("Location", std::string(kBase) +
                                                "backups?cluster=" + cluster.config.name +
                                                "&done=" + std::string(action) + "&" + what);
  return response;
}

std::string NameOf(const http::Request& request) {
  return "user " + ToSingleLine(request.user, 128);
}

http::Response AnswerBackupForm(Runtime& runtime, const ClusterRuntime& cluster,
                                const std::string& who) {
  const Result<backup::Job> job =
      AskForBackup(runtime, cluster,
                   {.trigger = {.kind = backup::TriggerKind::kManual, .by = who}, .order = {}});
  if (!job.ok()) return Refused(CodeOfAsking(job.error()), job.error().message());
  return BackToPage(cluster, page::kTake, "job=" + job->id);
}

Result<backup::Hold> ReadHold(const http::Query& form, const std::string& who, WallTime now) {
  const auto value = [&](std::string_view name) {
    const auto found = form.find(name);
    return found == form.end() ? std::string() : found->second;
  };
  backup::Hold hold{
      .by = who, .since = now, .reason = ToSingleLine(value("reason"), kReasonBytesMax)};
  const std::string duration = value("for");
  if (duration.empty()) return hold;
  const Result<Milliseconds> length = ParseDuration(duration);
  if (!length.ok()) return length.error().WithContext("for");
  if (*length <= Milliseconds(0) || *length > config::kHoldMax) {
    return Status(Code::kInvalidArgument, "for: must be more than 0 and at most 10y");
  }
  hold.until = now + *length;
  return hold;
}

// The same as `backup pin` and `backup unpin`.
http::Response ChangeHolds(Runtime& runtime, const ClusterRuntime& cluster, const http::Query& form,
                           std::string_view action, const std::string& who) {
  const auto id = form.find("backup");
  if (id == form.end() || !backup::IsId(id->second))
    return Refused(400, "backup: is not the id of a backup");
  const Result<backup::Hold> hold = ReadHold(form, who, runtime.env().clock.Now());
  if (!hold.ok()) return Refused(hold.error());
  const auto changed = backup::ChangeManifest(
      runtime.env().files, cluster.worker->directory(), id->second,
      [&](backup::Manifest& manifest) {
        if (action == page::kUnpin) {
          manifest.holds.clear();
          return;
        }
        std::erase_if(manifest.holds, [&](const backup::Hold& each) { return each.by == who; });
        manifest.holds.push_back(*hold);
      });
  if (!changed.ok()) return Refused(changed.error());
  runtime.env().log.Log(
      LogLevel::kInfo,
      action == page::kPin ? "backup pinned on the status page"
                           : "backup unpinned on the status page",
      {{"etcd_cluster", cluster.config.name}, {"backup", id->second}, {"by", who}});
  return BackToPage(cluster, action,
                    "backup=" + id->second + "#backup-" + cluster.config.name + "-" + id->second);
}

}  // namespace

Status MayAct(const config::Config& config, const http::Request& request) {
  const auto no = [](const std::string& why) { return Status(Code::kPermissionDenied, why); };
  if (request.user.empty()) {
    return no(
        "This action requires a login. Configure users or verified client certificates with "
        "--web.config.file, or use the CLI or the HTTP API instead.");
  }
  if (!request.user_may_act) {
    return no(
        "Your client certificate grants read-only access, because any system CA could have issued "
        "it. Set client_ca_file in the --web.config.file.");
  }
  const auto& operators = config.api.operators;
  if (operators && std::ranges::find(*operators, request.user) == operators->end()) {
    return no("You have read-only access: user " + ToSingleLine(request.user, 128) +
              " is not listed in api.operators.");
  }
  return {};
}

std::optional<http::Response> RefuseAction(Runtime& runtime, const http::Request& request,
                                           const PageState& state) {
  const Status may = MayAct(*runtime.config(), request);
  if (!may.ok()) return Refused(403, may.message());
  const Status origin = http::CheckOrigin(request, state.address.origin());
  if (!origin.ok()) return Refused(403, origin.message());
  const auto type = request.headers.find("content-type");
  if (type == request.headers.end() || !ToLower(type->second).starts_with(kFormType)) {
    return Refused(415, "The content type must be " + std::string(kFormType));
  }
  return std::nullopt;
}

http::Response Act(Runtime& runtime, const http::Request& request, std::string_view action,
                   PageState& state) {
  if (action != page::kTake && action != page::kPin && action != page::kUnpin) {
    return Refused(404, "The status page has no such form.");
  }
  const auto form = http::DecodeQuery(request.body);
  if (!form) return Refused(400, "The form data contains a malformed escape sequence.");
  const auto token = form->find("token");
  if (token == form->end() || !state.guard.Accepts(token->second, request.user, action)) {
    return Refused(403,
                   "The form has expired: etcd-warden restarted or you switched users. Reload the "
                   "page and try again.");
  }
  const auto name = form->find("cluster");
  const auto cluster = name == form->end() ? nullptr : runtime.FindCluster(name->second);
  if (!cluster || !cluster->worker) {
    return Refused(404, cluster ? "The cluster has no backup section."
                                : "The configuration has no such cluster.");
  }
  const std::string who = NameOf(request);
  http::Response response = action == page::kTake
                                ? AnswerBackupForm(runtime, *cluster, who)
                                : ChangeHolds(runtime, *cluster, *form, action, who);
  cluster->worker->summary().Expire();
  state.looks.Forget();
  return response;
}

}  // namespace warden::app
