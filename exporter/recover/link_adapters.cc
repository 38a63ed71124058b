#include "exporter/recover/link_adapters.h"

namespace warden::recover {
namespace {

Result<std::string> AskCommand(remote::Link& link, const Json& request) {
  WARDEN_RETURN_IF_ERROR(link.Send(request));
  WARDEN_ASSIGN_OR_RETURN(const remote::Message response, link.Receive());
  return FindString(response.head, "output").value_or("");
}

}  // namespace

CommandPrinter MemberProgress::printer() const {
  return [this](const Invocation& invocation) {
    if (link().is_broken()) return FormatInvocation(invocation);
    return AskCommand(link(), {{"format", WriteRecord(invocation)}})
        .IgnoreError("the step must finish")
        .value_or(FormatInvocation(invocation));
  };
}

ByteProgress MemberProgress::Measure(const std::string& /*task*/) {
  if (!measures_) return {};
  return [this](std::uint64_t done, std::uint64_t total) {
    if (link().is_broken()) return;
    link().Send({{"bytes_done", done}, {"bytes_total", total}}).IgnoreError("the step must finish");
  };
}

void ControlRequest::ListFields(RecordFields& fields) {
  fields("control", Named{control, machine::ControlName, machine::Control::kRelease});
}

Result<std::string> LinkSupervisor::Execute(machine::Control control) {
  return AskCommand(link_, WriteRecord(ControlRequest{control}));
}

Status ServeLink(remote::Link& link, const std::string& version, const std::stop_token& stop,
                 const std::function<Result<Json>(const ParsedJson&)>& handler) {
  WARDEN_RETURN_IF_ERROR(link.Send({{"version", version}, {remote::kAcceptsZstdField, true}}));
  while (!stop.stop_requested() && !link.is_broken()) {
    const Result<remote::Message> message = link.Receive();
    if (!message.ok()) break;
    const Result<Json> result = handler(message->head);
    if (link.is_broken()) break;
    const Status sent =
        result.ok() ? link.Send({{"result", *result}}) : link.SendFailure(result.error());
    if (!sent.ok()) break;
  }
  return {};
}

}  // namespace warden::recover
