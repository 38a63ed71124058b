// Redacts, cleans and compares decoded objects for display. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/json.h"

namespace warden::kubernetes {

// Replaces the values of a Secret, and all annotations but a few harmless ones. A value that
// differs in `other` is marked as changed.
void HideSecret(ParsedJson& secret, const ParsedJson* other = nullptr);

// kubectl leaves out this field, unless it is asked for.
void RemoveManagedFields(ParsedJson& object);
// Removes what the cluster has added, so that `kubectl apply` accepts the object.
void Clean(ParsedJson& object);

// Returns the parts of an object that users write. Omits the status, a Service's addresses, and all
// metadata except labels and annotations. Returns nullopt if the value cannot be decoded.
std::optional<ParsedJson> ReadContent(std::string_view value);

// The paths of the fields that differ, such as "spec.replicas", without those that change with
// every write.
std::vector<std::string> ListChangedFields(const ParsedJson& before, const ParsedJson& after);
// The field manager that has made the change; empty if it cannot be determined. `before` is null
// for a new object.
std::string FindManager(const ParsedJson& before, const ParsedJson& after);

}  // namespace warden::kubernetes
