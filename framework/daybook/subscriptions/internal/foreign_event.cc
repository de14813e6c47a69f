// Reads other producers' CloudEvents for a listener.
#include <google/protobuf/descriptor.h>

#include <boost/json/value.hpp>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "daybook/app/internal/json/json_text.h"
#include "daybook/app/message_json.h"
#include "daybook/base/internal/trace_context.h"
#include "daybook/base/reason.h"
#include "daybook/base/uuid_source.h"
#include "daybook/subscriptions/internal/listener_source.h"

namespace daybook::subscriptions {

std::string_view CloudEventContext::Attribute(std::string_view name) const {
  const auto found = attributes.find(name);
  return found == attributes.end() ? std::string_view() : found->second;
}

namespace internal {
namespace {

// Returns the plain form of a scalar in MongoDB's Extended JSON, such as {"$numberLong": "7"}, or else the value.
boost::json::value UnwrapScalar(const boost::json::value& value) {
  if (!value.is_object() || value.get_object().size() != 1) return value;
  const std::string_view name = value.get_object().begin()->key();
  const boost::json::value& inner = value.get_object().begin()->value();
  if (name == "$date" && inner.is_object()) {
    const boost::json::value text = UnwrapScalar(inner);
    std::int64_t millis = 0;
    if (!text.is_string() || !absl::SimpleAtoi(text.get_string().c_str(), &millis)) return value;
    return absl::FormatTime("%E4Y-%m-%dT%H:%M:%E*SZ", absl::FromUnixMillis(millis), absl::UTCTimeZone()).c_str();
  }
  return name == "$oid" || name == "$date" || name.starts_with("$number") ? inner : value;
}

// Keeps the members that `type` declares, under their field names. `type` is null for a scalar.
boost::json::value DeclaredPart(const boost::json::value& value, const google::protobuf::Descriptor* type) {
  const bool is_scalar = type == nullptr || type->full_name() == "google.protobuf.Timestamp";
  if (!is_scalar && absl::StartsWith(type->full_name(), "google.protobuf.")) return value;
  if (value.is_array()) {
    boost::json::array elements;
    for (const boost::json::value& element : value.get_array()) elements.push_back(DeclaredPart(element, type));
    return elements;
  }
  if (is_scalar || !value.is_object()) return UnwrapScalar(value);
  const boost::json::object& all = value.get_object();
  boost::json::object kept;
  if (const google::protobuf::FieldDescriptor* const mapped = type->map_value()) {
    for (const auto& member : all) kept[member.key()] = DeclaredPart(member.value(), mapped->message_type());
    return kept;
  }
  for (int i = 0; i < type->field_count(); ++i) {
    const google::protobuf::FieldDescriptor& field = *type->field(i);
    const std::string name(field.name());
    const boost::json::value* member = all.if_contains(std::string(field.json_name()));
    if (member == nullptr && !field.has_json_name()) member = all.if_contains(name);
    if (member != nullptr) kept[name] = DeclaredPart(*member, field.message_type());
  }
  return kept;
}

// Unlike a concatenation, this keeps ("ab", "c") and ("a", "bc") apart.
Uuid UuidOfParts(std::initializer_list<std::string_view> parts) {
  Uuid id;
  for (const std::string_view part : parts) id = NameBasedUuid(id, part);
  return id;
}

// Debezium's events for equal rows of two tables differ only in such attributes. Others, including the time, can
// change in a retry, which must not execute commands twice.
bool DistinguishesEvents(std::string_view attribute) {
  return attribute == "sequence" || attribute.starts_with("iodebezium");
}

}  // namespace

absl::Status ReadForeignData(std::string_view json, google::protobuf::Message& message) {
  std::vector<Violation> malformed;
  if (const std::optional<boost::json::value> value = app::ParseJson(json, malformed)) {
    app::ReadMessage(DeclaredPart(*value, message.GetDescriptor()), "", message, malformed);
  }
  if (malformed.empty()) return absl::OkStatus();
  const auto& [pointer, code, detail] = malformed.front();
  return WithReason(
      absl::DataLossError(absl::StrCat("data", pointer, " does not fit ", message.GetTypeName(), ": ", detail,
                                       " Change the input's data type and resend the event, or discard it")),
      "UNREADABLE_EVENT");
}

void SetForeign(CloudEventContext context, std::string data, ReceivedEvent& event) {
  const std::string_view source = context.Attribute("source");
  const std::string_view subject = context.Attribute("subject");
  event.type = context.Attribute("type");
  // Command ids derive from these two, so they can never change. Some producers reuse an id for different events.
  Uuid id = UuidOfParts({source, context.Attribute("id"), event.type, subject, data});
  for (const auto& [name, value] : context.attributes) {
    if (DistinguishesEvents(name)) id = NameBasedUuid(NameBasedUuid(id, name), value);
  }
  event.stream = StreamId("cloudevent", (subject.empty() ? id : UuidOfParts({source, subject})).ToString());
  event.metadata.event_id = id;
  event.metadata.command_id = CommandId(Uuid::Parse(context.Attribute("id")).value_or(id));
  event.metadata.traceparent = daybook::internal::ReadTraceparent(context.Attribute("traceparent"));
  event.metadata.source_time = context.time;
  event.data = std::move(data);
  event.foreign = std::move(context);
}

}  // namespace internal
}  // namespace daybook::subscriptions
