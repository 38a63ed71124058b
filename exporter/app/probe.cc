#include "exporter/app/probe.h"

#include <string>

#include "exporter/app/describe.h"
#include "exporter/app/scrape.h"
#include "exporter/app/targets.h"
#include "exporter/base/text.h"

namespace warden::app {
namespace {

using metrics::Rejection;

struct Question {
  std::string cluster;
  std::string target;
  std::string module;
  bool debug = false;
};

Result<Question> ReadQuestion(const http::Request& request) {
  Question question{.cluster = http::QueryValue(request, "cluster"),
                    .target = http::QueryValue(request, "target"),
                    .module = http::QueryValue(request, "module")};
  if (question.cluster.empty() == question.target.empty()) {
    return Status(Code::kInvalidArgument,
                  "specify a cluster or a target: /probe?cluster=NAME or "
                  "/probe?target=HOST:PORT&module=NAME");
  }
  const std::string debug = http::QueryValue(request, "debug");
  if (debug != "" && debug != "true" && debug != "false") {
    return Status(Code::kInvalidArgument, "debug must be true or false");
  }
  question.debug = debug == "true";
  return question;
}

http::Response Answer(Runtime& runtime, ClusterRuntime& cluster, const Deadline& deadline,
                      Milliseconds budget, bool debug) {
  const collector::Observed observed = cluster.Observe(deadline);
  // The disk is read while the members answer.
  const auto backups = ReadBackups({&cluster}, runtime.env(), budget);
  metrics::Page page;
  const collector::Subject subject = RenderCluster(page, runtime, cluster, observed, budget);
  RenderAtRisk(page, cluster, observed, RenderBackups(page, runtime.env(), cluster, backups[0]));
  if (backups[0]) {
    health::RenderRecoverability(page, cluster.config.name,
                                 AssessRecovery(runtime, cluster, *backups[0], &subject.verdict),
                                 &cluster.problem_texts);
  }
  if (!debug) return PageResponse(page);
  const std::string account = DescribeObservation(subject);
  return {.code = 200, .body = account + "\nMetrics:\n" + page.Text()};
}

http::Response UnknownCluster(Runtime& runtime, const std::string& name) {
  runtime.instruments().ScrapeRejected(Rejection::kUnknownCluster);
  return http::ErrorResponse(400, "the configuration has no cluster \"" + ToSingleLine(name, 64) +
                                      "\"; GET /sd lists the clusters");
}

http::Response Refuse(Runtime& runtime, const Status& failure) {
  if (failure.code() == Code::kInvalidArgument) {
    return http::ErrorResponse(400, failure.message());
  }
  // A look-up that failed for now breaks no rule.
  if (failure.code() != Code::kPermissionDenied) {
    return http::ErrorResponse(503, failure.message());
  }
  runtime.instruments().ScrapeRejected(Rejection::kTargetNotAllowed);
  return http::ErrorResponse(403, failure.message());
}

}  // namespace

http::Response Probe(Runtime& runtime, const http::Request& request) {
  const Result<Question> question = ReadQuestion(request);
  if (!question.ok()) return http::ErrorResponse(400, question.error().message());
  std::shared_ptr<ClusterRuntime> cluster;
  if (!question->cluster.empty()) {
    cluster = runtime.FindCluster(question->cluster);
    if (!cluster) return UnknownCluster(runtime, question->cluster);
  } else if (runtime.targets() == nullptr) {
    return Refuse(runtime, {Code::kPermissionDenied,
                            "no target can be probed: the configuration has no probe section"});
  }
  const Permits::Permit permit = runtime.Admit();
  if (!permit) return BusyResponse();
  const Milliseconds budget = RequestBudget(runtime, request);
  const Deadline deadline = runtime.After(budget);
  if (!cluster) {
    const auto target = runtime.targets()->Find(question->target, question->module, deadline.at);
    if (!target.ok()) return Refuse(runtime, target.error());
    cluster = {*target, &(*target)->runtime};
  }
  return Answer(runtime, *cluster, deadline, budget, question->debug);
}

}  // namespace warden::app
