// Turns a stored Kubernetes object into the JSON that the API server would send. Pure.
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

// Decodes the API server's Protobuf, or any JSON object. kInvalidArgument: the value is neither.
// kUnimplemented: the kind is unknown. kDataLoss: the value is damaged. Errors reveal nothing of
// the value except its kind.
Result<Decoded> Decode(std::string_view value);

// The value at a path of fields such as "spec.ports"; null if it is missing.
const ParsedJson& FieldAt(const ParsedJson& object, std::string_view path);
// Like FieldAt, but returns a string or an integer as text, and "" for any other type.
std::string TextAt(const ParsedJson& object, std::string_view path);

}  // namespace warden::kubernetes
