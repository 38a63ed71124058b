// Adapters that let code in an agent report progress and control containers over its connection to
// the operator's command.
#pragma once

#include <functional>
#include <stop_token>
#include <string>
#include <utility>

#include "exporter/base/progress.h"
#include "exporter/machine/supervised_node.h"
#include "exporter/remote/link.h"

namespace warden::recover {

// Forwards progress lines. Send errors are ignored, so that the running step can finish.
class LinkProgress : public ProgressSink {
 public:
  explicit LinkProgress(remote::Link& link) : link_(link) {}
  void Step(const std::string& line) override { Send("step", line); }
  void Detail(const std::string& line) override { Send("detail", line); }
  void Note(const std::string& line) override { Send("note", line); }
  ByteProgress Measure(const std::string& /*task*/) override { return {}; }

 protected:
  remote::Link& link() const { return link_; }

 private:
  void Send(const char* kind, const std::string& line) {
    if (!link_.is_broken()) link_.Send({{kind, line}}).IgnoreError("the step must finish");
  }

  remote::Link& link_;
};

// Only the operator's command knows its connection flags, so it formats the suggested commands.
// Use the printer on the thread that serves the link.
class MemberProgress final : public LinkProgress {
 public:
  using LinkProgress::LinkProgress;
  CommandPrinter printer() const override;
  // Progress is sent only on request, because it would end a file that the agent is to send.
  void set_measures(bool measures) { measures_ = measures; }
  ByteProgress Measure(const std::string& task) override;

 private:
  bool measures_ = false;
};

// Asks the operator's command to act on a pod or container, because a helper has no access to the
// Kubernetes API or the container engine.
struct ControlRequest {
  machine::Control control = machine::Control::kReadLog;

  void ListFields(RecordFields& fields);
};

class LinkSupervisor final : public machine::Supervisor {
 public:
  LinkSupervisor(remote::Link& link, machine::WorkloadEtcd workload)
      : link_(link), workload_(std::move(workload)) {}
  const machine::WorkloadEtcd& workload() const override { return workload_; }
  Result<std::string> Execute(machine::Control control) override;

 private:
  remote::Link& link_;
  const machine::WorkloadEtcd workload_;
};

// Sends `version`, then passes each request to `handler` until the link closes or goes silent.
Status ServeLink(remote::Link& link, const std::string& version, const std::stop_token& stop,
                 const std::function<Result<Json>(const ParsedJson&)>& handler);

}  // namespace warden::recover
