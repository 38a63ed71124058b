#include "exporter/kubernetes/schema.h"

#include <string>
#include <vector>

#include "exporter/base/number.h"
#include "exporter/base/text.h"
#include "exporter/kubernetes/resource.h"

namespace warden::kubernetes {
namespace {

constexpr std::size_t kWordsOfKind = 2;
constexpr std::size_t kWordsOfField = 5;

template <typename Visitor>
void ForEachSchemaLine(const Visitor& visitor) {
  for (const std::string_view line : Split(SchemaText(), '\n')) {
    if (!line.empty() && !line.starts_with('#')) visitor(Split(line, ' '));
  }
}

Field ParseField(const std::vector<std::string_view>& words) {
  Field field{.name = words[1], .type = words[4]};
  if (words[2] == "pointer") field.shape = Field::Shape::kPointer;
  if (words[2] == "list") field.shape = Field::Shape::kList;
  if (words[2] == "map") field.shape = Field::Shape::kMap;
  if (words[3] == "omitempty") field.omit = Field::Omit::kIfEmpty;
  if (words[3] == "omitzero") field.omit = Field::Omit::kIfZero;
  return field;
}

struct Schema {
  Schema() {
    Message* message = nullptr;
    ForEachSchemaLine([&](const std::vector<std::string_view>& words) {
      if (words.size() == 1) message = &messages[words[0]];
      if (words.size() == kWordsOfKind) kinds[words[0]] = words[1];
      if (words.size() != kWordsOfField || message == nullptr) return;
      (*message)[ParseNumber<std::uint32_t>(words[0]).value_or(0)] = ParseField(words);
    });
  }

  std::map<std::string_view, Message> messages;
  std::map<std::string_view, std::string_view> kinds;
};

const Schema& LoadSchema() {
  static const Schema schema;
  return schema;
}

}  // namespace

const Message* FindMessage(std::string_view type) {
  // The table has no lines for a message without fields.
  static const Message empty;
  const auto found = LoadSchema().messages.find(type);
  if (found != LoadSchema().messages.end()) return &found->second;
  return type.find('/') == std::string_view::npos ? nullptr : &empty;
}

const Message* FindKind(std::string_view api_version, std::string_view kind) {
  const auto found = LoadSchema().kinds.find(std::string(api_version) + "/" + std::string(kind));
  return found == LoadSchema().kinds.end() ? nullptr : FindMessage(found->second);
}

std::optional<std::string_view> GroupOfResource(std::string_view plural) {
  // The daemon needs only these names, and so never keeps the messages in memory.
  static const auto groups = [] {
    std::map<std::string, std::string_view, std::less<>> all = {{"endpoints", ""}, {"events", ""}};
    ForEachSchemaLine([&](const std::vector<std::string_view>& words) {
      if (words.size() != kWordsOfKind) return;
      const std::vector<std::string_view> parts = Split(words[0], '/');
      const std::string_view group = parts.size() > 2 ? parts.front() : "";
      if (group != "extensions") all.emplace(PluralOf(ToLower(parts.back())), group);
    });
    return all;
  }();
  const auto found = groups.find(plural);
  return found == groups.end() ? std::nullopt : std::optional(found->second);
}

bool IsBuiltInResource(std::string_view plural) {
  return GroupOfResource(plural).has_value();
}

}  // namespace warden::kubernetes
