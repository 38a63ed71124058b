#include "exporter/kubernetes/object.h"

#include "exporter/base/json.h"
#include "exporter/mvcc/wire.h"

namespace warden::kubernetes {
namespace {

using mvcc::WireReader;

// Of an OwnerReference: the kind is field 1, the name 3, the uid 4.
Owner OwnerIn(std::string_view message) {
  return {.kind = std::string(BytesOf(message, 1)),
          .name = std::string(BytesOf(message, 3)),
          .uid = std::string(BytesOf(message, 4))};
}

// Behind the mark is a runtime.Unknown, whose field 2 is the object. Its field 1 is the ObjectMeta.
std::optional<Object> ParseProtobuf(std::string_view unknown) {
  const std::string_view meta = BytesOf(BytesOf(unknown, 2), 1);
  Object object;
  WireReader field(meta);
  while (field.Next()) {
    if (!field.is_bytes()) continue;
    if (field.number() == 3) object.name_space = field.bytes();
    if (field.number() == 5) object.uid = field.bytes();
    if (field.number() == 9) object.is_being_deleted = true;
    if (field.number() == 13) object.owners.push_back(OwnerIn(field.bytes()));
  }
  if (!field.complete() || object.uid.empty()) return std::nullopt;
  return object;
}

std::optional<Object> ParseJsonObject(std::string_view text) {
  constexpr std::size_t kDepthMax = 1000;
  const Result<ParsedJson> json = ParseJson(text, kDepthMax);
  const ParsedJson* meta = json.ok() ? FindField(*json, "metadata") : nullptr;
  if (meta == nullptr) return std::nullopt;
  const auto text_of = [](const ParsedJson& from, std::string_view key) {
    return FindString(from, key).value_or("");
  };
  Object object{.name_space = text_of(*meta, "namespace"),
                .uid = text_of(*meta, "uid"),
                .is_being_deleted = FindField(*meta, "deletionTimestamp") != nullptr,
                .owners = {}};
  if (object.uid.empty()) return std::nullopt;
  const ParsedJson* owners = FindField(*meta, "ownerReferences");
  if (owners == nullptr || !owners->is_array()) return object;
  for (const ParsedJson& owner : *owners) {
    object.owners.push_back({.kind = text_of(owner, "kind"),
                             .name = text_of(owner, "name"),
                             .uid = text_of(owner, "uid")});
  }
  return object;
}

}  // namespace

std::string_view BytesOf(std::string_view message, std::uint32_t number) {
  WireReader field(message);
  while (field.Next()) {
    if (field.is_bytes() && field.number() == number) return field.bytes();
  }
  return {};
}

std::optional<Object> ParseObject(std::string_view value) {
  if (value.starts_with(kProtobufMark)) return ParseProtobuf(value.substr(kProtobufMark.size()));
  return value.starts_with('{') ? ParseJsonObject(value) : std::nullopt;
}

bool IsBeingDeleted(std::string_view value) {
  if (value.starts_with(kProtobufMark)) {
    return !BytesOf(BytesOf(BytesOf(value.substr(kProtobufMark.size()), 2), 1), 9).empty();
  }
  if (!value.starts_with('{') || value.find("\"deletionTimestamp\"") == value.npos) return false;
  return ParseObject(value).value_or(Object()).is_being_deleted;
}

// Field 3 of a Pod is its status, whose field 1 is the phase.
bool IsFinishedPod(std::string_view pod) {
  if (!pod.starts_with(kProtobufMark)) {
    return pod.find(R"("phase":"Succeeded")") != pod.npos ||
           pod.find(R"("phase":"Failed")") != pod.npos;
  }
  const std::string_view phase =
      BytesOf(BytesOf(BytesOf(pod.substr(kProtobufMark.size()), 2), 3), 1);
  return phase == "Succeeded" || phase == "Failed";
}

}  // namespace warden::kubernetes
