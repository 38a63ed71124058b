// `keys show`: prints past values of keys, formatting Kubernetes objects as kubectl does.
#include <memory>
#include <ostream>
#include <utility>

#include "exporter/base/base64.h"
#include "exporter/base/text.h"
#include "exporter/cli/command.h"
#include "exporter/cli/keys/past_values.h"
#include "exporter/cli/output/output.h"
#include "exporter/kubernetes/yaml.h"

namespace warden::cli {
namespace {

struct KeysShowFlags {
  PastValueFlags values;
  ShowFlags show;
  FormatFlag format;
};

ParsedJson ToDocument(const std::string& key, const history::Value& value, history::Shown shown) {
  if (shown.object) return *std::move(shown.object);
  ParsedJson document{{"key", mvcc::PrintableKey(key)}, {"mod_revision", value.mod_revision}};
  const bool is_text = ToValidUtf8(shown.bytes) == shown.bytes;
  document[is_text ? "value" : "value_base64"] = is_text ? shown.bytes : FormatBase64(shown.bytes);
  return document;
}

// A key that cannot be shown does not hide the other keys.
Status PrintShown(Console& console, Format format, const history::Values& values,
                  const history::ShowOptions& options) {
  ParsedJson documents = ParsedJson::array();
  std::size_t failures = 0;
  for (const auto& [key, value] : values) {
    const std::string name = mvcc::PrintableKey(key);
    Result<history::Shown> shown = history::Show(key, value, options).WithContext(name);
    if (!shown.ok()) {
      if (values.size() == 1) return shown.error();
      ++failures;
      Note(console, shown.error().message());
      continue;
    }
    for (const std::string& note : shown->notes) Note(console, Join({name, note}, ": "));
    if (values.size() == 1 && !shown->object && format != Format::kJson) {
      console.bytes() << shown->bytes;
      if (console.is_screen() && !shown->bytes.ends_with('\n')) console.bytes() << "\n";
      return {};
    }
    documents.push_back(ToDocument(key, value, *std::move(shown)));
  }
  const ParsedJson all =
      values.size() == 1
          ? documents[0]
          : ParsedJson{{"apiVersion", "v1"}, {"kind", "List"}, {"items", std::move(documents)}};
  console.verbatim() << (format == Format::kJson ? DumpJson(all, 2) + "\n"
                                                 : kubernetes::FormatYaml(all));
  if (failures == 0) return {};
  return {Code::kDataLoss, Count(failures, "key") + " could not be shown"};
}

Status RunKeysShow(Console& console, const KeysShowFlags& flags) {
  WARDEN_ASSIGN_OR_RETURN(const history::ShowOptions options, flags.show.Read());
  WARDEN_ASSIGN_OR_RETURN(const PastValues past,
                          ReadPastValues(console, flags.values, options.encryption));
  if (!past.values.empty()) {
    WARDEN_RETURN_IF_ERROR(PrintShown(console, flags.format.format(), past.values, options));
  }
  return past.all_found;
}

}  // namespace

Run DeclareKeysShow(CLI::App& app) {
  auto flags = std::make_shared<KeysShowFlags>();
  flags->values.Declare(app, "Show");
  flags->show.Declare(app);
  flags->format.Declare(app, "yaml|json");
  app.footer(
      "Works without a running cluster. A single non-Kubernetes value is printed as is, and\n"
      "several keys as a List. Secret values are hidden by default.");
  return [flags](Console& console) { return ExitCode(console, RunKeysShow(console, *flags)); };
}

}  // namespace warden::cli
