// Turns a stored object of Kubernetes into the JSON that the API server would send. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/json.h"
#include "exporter/base/result.h"

namespace warden::kubernetes {

// A field that the schema lacks gets this name with its number, and its value in base64.
inline constexpr std::string_view kUnknownField = "unknownField";

struct Decoded {
  ParsedJson json;
  std::vector<std::string> unknown_fields = {};  // their paths, such as "spec.unknownField47"
};

// Reads Protobuf of the API server, or any JSON object. kInvalidArgument: the value is neither.
// kUnimplemented: the kind is unknown. kDataLoss: the value is damaged. No error has a part of the
// value, except the kind.
Result<Decoded> Decode(std::string_view value);

// The value at a path of fields such as "spec.ports"; null if it is missing.
const ParsedJson& FieldAt(const ParsedJson& object, std::string_view path);
// The same for a text or a number, as text; otherwise empty.
std::string TextAt(const ParsedJson& object, std::string_view path);

}  // namespace warden::kubernetes
