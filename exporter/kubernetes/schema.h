// The fields of the built-in kinds of Kubernetes. Protobuf's descriptors cannot replace this table:
// they lack the JSON names, and do not say which empty values have a meaning.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>

namespace warden::kubernetes {

struct Field {
  enum class Shape { kValue, kPointer, kList, kMap };
  enum class Omit { kNever, kIfEmpty, kIfZero };  // Go's omitempty and omitzero

  std::string_view name;  // in JSON; "-": the fields of the value belong to the parent
  Shape shape = Shape::kValue;
  Omit omit = Omit::kNever;
  std::string_view type;  // a scalar such as "int", or the name of a message
};
using Message = std::map<std::uint32_t, Field>;  // by the number of the field

// Both return nullptr for an unknown name.
const Message* FindMessage(std::string_view type);
const Message* FindKind(std::string_view api_version, std::string_view kind);

// Whether a built-in kind has this lowercase plural, such as "pods".
bool IsBuiltInResource(std::string_view plural);
// The API group of such a resource: "apps", or "" for the core group. nullopt: it is not built in.
std::optional<std::string_view> GroupOfResource(std::string_view plural);

// The content of schema/fields.txt.
std::string_view SchemaText();

}  // namespace warden::kubernetes
