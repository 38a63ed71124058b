// Fuzzes the Kubernetes decoder with the input as a stored value, as the body of a Pod, and as an
// EncryptionConfiguration. Whatever decodes is also redacted, cleaned, compared and printed.

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>

#include "exporter/base/unified_diff.h"
#include "exporter/kubernetes/decode.h"
#include "exporter/kubernetes/encryption.h"
#include "exporter/kubernetes/object.h"
#include "exporter/kubernetes/present.h"
#include "exporter/kubernetes/resource.h"
#include "exporter/kubernetes/yaml.h"

namespace warden::kubernetes {
namespace {

void Read(const std::string& value) {
  ParseObject(value);
  IsBeingDeleted(value);
  for (const char* key : {"/registry/pods/a/b", "/registry/jobs/a/b"}) {
    if (const auto parsed = ParseKey(key)) IsFinished(*parsed, value);
  }
  ParseObjectKey(value, value);
  const Result<Decoded> decoded = Decode(value);
  if (!decoded.ok()) return;
  ParsedJson shown = decoded->json;
  HideSecret(shown, &decoded->json);
  Clean(shown);
  FindManager(shown, decoded->json);
  if (!ListChangedFields(shown, shown).empty()) std::abort();
  UnifiedDiff(FormatYaml(decoded->json), FormatYaml(shown));
}

std::string AsPod(const std::string& content) {
  const std::string length = {static_cast<char>(content.size() % 128 + 128),
                              static_cast<char>(content.size() / 128 % 128)};
  return std::string(kProtobufMark) + "\x0a\x09\x0a\x02v1\x12\x03Pod\x12" + length + content;
}

}  // namespace
}  // namespace warden::kubernetes

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace kubernetes = warden::kubernetes;
  const std::string text(reinterpret_cast<const char*>(data), size);
  kubernetes::Read(text);
  kubernetes::Read(kubernetes::AsPod(text));
  kubernetes::ResourceOfPrefix("/registry/" + text);
  kubernetes::ParseKey("/registry/" + text);
  const auto keys = kubernetes::EncryptionKeys::Parse(text, "file");
  if (keys.ok()) keys->CanRead("/registry/secrets/a/b", "k8s:enc:aesgcm:v1:k:" + text);
  return 0;
}
