#include "exporter/kubernetes/decode.h"

#include <optional>
#include <utility>

#include "exporter/base/base64.h"
#include "exporter/base/text.h"
#include "exporter/kubernetes/object.h"
#include "exporter/kubernetes/schema.h"
#include "exporter/mvcc/wire.h"

namespace warden::kubernetes {
namespace {

constexpr std::size_t kDecodedDepthMax = 200;

std::int64_t IntegerOf(std::string_view message, std::uint32_t number) {
  for (mvcc::WireReader field(message); field.Next();) {
    if (field.is_varint() && field.number() == number) return field.integer();
  }
  return 0;
}

bool IsVarintType(std::string_view type) {
  return type == "int" || type == "bool";
}

// Go leaves out empty scalars, but never a struct. Only an unset time counts as zero.
bool IsOmitted(const Field& field, const ParsedJson& value) {
  if (field.omit == Field::Omit::kNever) return false;
  if (field.omit == Field::Omit::kIfZero && value.empty()) return true;
  if (field.type == "string" || field.type == "bytes") {
    return value.get_ref<const std::string&>().empty();
  }
  return IsVarintType(field.type) && (value == 0 || value == false);
}

class Decoder {
 public:
  ParsedJson ReadMessage(const Message& message, std::string_view bytes) {
    ParsedJson object = ParsedJson::object();
    mvcc::WireReader wire(bytes);
    while (path_.size() < kDecodedDepthMax && wire.Next()) {
      const auto field = message.find(wire.number());
      if (field != message.end() && Fits(field->second, wire)) {
        ReadField(field->second, wire, object);
      } else {
        KeepUnknown(wire, object);
      }
    }
    if (!wire.complete()) Damage();
    for (const auto& [number, field] : message) {
      const bool can_be_null = field.shape != Field::Shape::kValue || field.type == "bytes";
      if (can_be_null && field.omit == Field::Omit::kNever && field.name != "-") {
        object.emplace(field.name, nullptr);
      }
    }
    return object;
  }

  const Status& status() const { return status_; }
  std::vector<std::string> TakeUnknown() { return std::move(unknown_); }

 private:
  static bool Fits(const Field& field, const mvcc::WireReader& wire) {
    const bool is_varint = field.shape != Field::Shape::kMap && IsVarintType(field.type);
    return is_varint ? wire.is_varint() : wire.is_bytes();
  }

  std::string Path() const { return Join(path_, "."); }

  void Damage() {
    if (!status_.ok()) return;
    status_ = {Code::kDataLoss, "the object is damaged" + (path_.empty() ? "" : " at " + Path())};
  }

  void KeepUnknown(const mvcc::WireReader& wire, ParsedJson& object) {
    const std::string name = std::string(kUnknownField) + std::to_string(wire.number());
    ParsedJson& values = object[name];
    if (values.is_null()) unknown_.push_back(path_.empty() ? name : Path() + "." + name);
    values.push_back(wire.is_varint() ? ParsedJson(wire.integer())
                                      : ParsedJson(FormatBase64(wire.bytes())));
  }

  void ReadField(const Field& field, const mvcc::WireReader& wire, ParsedJson& object) {
    const std::string name(field.name);
    if (name == "-") return object.update(ReadValue(field.type, wire.bytes(), 0));
    path_.push_back(name);
    if (field.shape == Field::Shape::kMap) {
      const std::string_view entry = wire.bytes();
      object[name][std::string(BytesOf(entry, 1))] =
          ReadValue(field.type, BytesOf(entry, 2), IntegerOf(entry, 2));
    } else if (field.shape == Field::Shape::kList) {
      object[name].push_back(ReadValue(field.type, wire.bytes(), wire.integer()));
    } else {
      ParsedJson value = ReadValue(field.type, wire.bytes(), wire.integer());
      const bool is_set = field.shape == Field::Shape::kPointer || !IsOmitted(field, value);
      if (is_set) object[name] = std::move(value);
    }
    path_.pop_back();
  }

  ParsedJson ReadValue(std::string_view type, std::string_view bytes, std::int64_t integer) {
    if (type == "int") return integer;
    if (type == "bool") return integer != 0;
    if (type == "string") return bytes;
    if (type == "bytes") return FormatBase64(bytes);
    if (type == "quantity") return BytesOf(bytes, 1);
    if (type == "time" || type == "microtime") return ReadTime(bytes, type == "microtime");
    if (type == "json") return ReadJson(BytesOf(bytes, 1));
    if (type == "intorstring") {
      if (IntegerOf(bytes, 1) == 0) return IntegerOf(bytes, 2);
      return BytesOf(bytes, 3);
    }
    if (const Message* message = FindMessage(type)) return ReadMessage(*message, bytes);
    ParsedJson strings = ParsedJson::array();
    for (mvcc::WireReader each(bytes); each.Next();) strings.push_back(each.bytes());
    return strings;
  }

  ParsedJson ReadTime(std::string_view bytes, bool with_microseconds) {
    if (bytes.empty()) return nullptr;
    const std::chrono::sys_seconds time{Seconds(IntegerOf(bytes, 1))};
    const std::optional<std::string> text = FormatAnyTime(time);
    const std::int64_t nanoseconds = IntegerOf(bytes, 2);
    if (!text || nanoseconds < 0 || nanoseconds >= std::nano::den) {
      Damage();
      return nullptr;
    }
    const std::string digits = std::to_string(std::micro::den + nanoseconds / 1000).substr(1);
    return *text + (with_microseconds ? "." + digits : "") + "Z";
  }

  // WallTime ends in the year 2262, but certificates can be valid until 9999.
  static std::optional<std::string> FormatAnyTime(std::chrono::sys_seconds time) {
    using std::chrono::sys_days;
    using std::chrono::year;
    if (time < sys_days(year(1) / 1 / 1) || time >= sys_days(year(10'000) / 1 / 1)) return {};
    const sys_days day = std::chrono::floor<std::chrono::days>(time);
    const std::chrono::year_month_day date(day);
    const auto two_digits = [](unsigned number) { return std::to_string(100 + number).substr(1); };
    return std::to_string(10'000 + static_cast<int>(date.year())).substr(1) + "-" +
           two_digits(static_cast<unsigned>(date.month())) + "-" +
           two_digits(static_cast<unsigned>(date.day())) +
           FormatTime(WallTime(time - day)).substr(10, 9);
  }

  ParsedJson ReadJson(std::string_view text) {
    if (text.empty()) return nullptr;
    Result<ParsedJson> json = ParseJson(text, kDecodedDepthMax);
    if (json.ok()) return *std::move(json);
    Damage();
    return nullptr;
  }

  std::vector<std::string> path_;
  std::vector<std::string> unknown_;
  Status status_;
};

Result<Decoded> DecodeProtobuf(std::string_view envelope) {
  mvcc::WireReader wire(envelope);
  while (wire.Next()) {
  }
  if (!wire.complete()) return Status(Code::kDataLoss, "the object is damaged");
  const std::string_view api_version = BytesOf(BytesOf(envelope, 1), 1);
  const std::string_view kind = BytesOf(BytesOf(envelope, 1), 2);
  const Message* message = FindKind(api_version, kind);
  if (message == nullptr) {
    return Status(Code::kUnimplemented, "this version of etcd-warden does not know the kind " +
                                            ToSingleLine(kind, 64) + " of " +
                                            ToSingleLine(api_version, 64));
  }
  Decoder decoder;
  Decoded decoded{.json = decoder.ReadMessage(*message, BytesOf(envelope, 2))};
  WARDEN_RETURN_IF_ERROR(decoder.status());
  decoded.json["apiVersion"] = api_version;
  decoded.json["kind"] = kind;
  decoded.unknown_fields = decoder.TakeUnknown();
  return decoded;
}

}  // namespace

Result<Decoded> Decode(std::string_view value) {
  if (value.starts_with(kProtobufMark)) return DecodeProtobuf(value.substr(kProtobufMark.size()));
  if (value.starts_with('{')) {
    Result<ParsedJson> json = ParseJson(value, kDecodedDepthMax);
    if (json.ok()) return Decoded{.json = *std::move(json)};
  }
  return Status(Code::kInvalidArgument, "the value is not an object");
}

const ParsedJson& FieldAt(const ParsedJson& object, std::string_view path) {
  static const ParsedJson missing;
  const ParsedJson* at = &object;
  for (const std::string_view name : Split(path, '.')) {
    at = FindField(*at, name);
    if (at == nullptr) return missing;
  }
  return *at;
}

std::string TextAt(const ParsedJson& object, std::string_view path) {
  const ParsedJson& value = FieldAt(object, path);
  if (value.is_string()) return value.get<std::string>();
  return value.is_number_integer() ? std::to_string(value.get<std::int64_t>()) : "";
}

}  // namespace warden::kubernetes
