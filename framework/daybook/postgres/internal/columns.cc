#include "daybook/postgres/internal/columns.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/app/message_json.h"
#include "daybook/postgres/sql.h"

namespace daybook::postgres::internal {
namespace {

using Field = google::protobuf::FieldDescriptor;

// These are Daybook's own columns and PostgreSQL's system columns. Quoting does not free their names.
bool IsTakenName(std::string_view name) {
  constexpr auto kTaken = std::to_array<std::string_view>(
      {"id", "version", "daybook_state", "cmax", "cmin", "ctid", "tableoid", "xmax", "xmin"});
  return std::ranges::count(kTaken, name) > 0;
}

// As in projection::States, these fields show the stream's key and revision.
bool IsKeyOrRevision(const Field& field) {
  if (field.is_repeated()) return false;
  return (field.name() == "id" && field.type() == Field::TYPE_STRING) ||
         (field.name() == "version" && field.cpp_type() == Field::CPPTYPE_UINT64);
}

std::string_view TypeOf(const Field& field) {
  if (field.is_repeated()) return "jsonb";
  switch (field.cpp_type()) {
    case Field::CPPTYPE_INT32:
      return "integer";
    case Field::CPPTYPE_UINT32:
    case Field::CPPTYPE_INT64:
      return "bigint";
    case Field::CPPTYPE_UINT64:
      return "numeric(20,0)";
    case Field::CPPTYPE_FLOAT:
      return "real";
    case Field::CPPTYPE_DOUBLE:
      return "double precision";
    case Field::CPPTYPE_BOOL:
      return "boolean";
    case Field::CPPTYPE_ENUM:
    case Field::CPPTYPE_STRING:
      return field.type() == Field::TYPE_BYTES ? "bytea" : "text";
    case Field::CPPTYPE_MESSAGE:
      break;
  }
  return IsTimestamp(*field.message_type()) ? "timestamp with time zone" : "jsonb";
}

// Takes a date, or a time in UTC with or without its offset.
std::string ToRfc3339(std::string_view text) {
  if (text.ends_with("+00")) text.remove_suffix(3);
  std::string time(text);
  const std::size_t space = time.find(' ');
  return space == std::string::npos ? time + "T00:00:00Z" : time.replace(space, 1, "T") + "Z";
}

bool SetField(const Field& field, std::string_view text, google::protobuf::Message& message) {
  const std::string_view type = TypeOf(field);
  if (type == "boolean")
    return (text == "t" || text == "f") && app::SetFromText(field, text == "t" ? "true" : "false", message);
  if (type != "jsonb" && field.message_type() == nullptr) return app::SetFromText(field, text, message);
  const std::string json = type == "jsonb" ? std::string(text) : app::QuotedJson(ToRfc3339(text));
  std::vector<Violation> malformed;
  if (app::ReadJson(absl::StrCat("{\"", field.name(), "\":", json, "}"), message, malformed)) return true;
  // Another release may have written the value.
  return std::ranges::all_of(malformed, [](const Violation& one) { return one.code == "UNKNOWN_FIELD"; });
}

}  // namespace

absl::StatusOr<std::vector<Column>> ColumnsOf(const google::protobuf::Descriptor& state) {
  std::vector<Column> columns;
  for (int i = 0; i < state.field_count(); ++i) {
    const Field& field = *state.field(i);
    if (IsKeyOrRevision(field)) continue;
    std::string name(field.name());
    if (IsTakenName(name)) name += '_';
    if (name.size() > kIdentifierBytesMax || std::ranges::count(columns, name, &Column::name) > 0) {
      return absl::InvalidArgumentError(absl::StrCat("the column name ", name, " is taken, or has more than ",
                                                     kIdentifierBytesMax, " bytes: rename ", field.full_name()));
    }
    columns.push_back({std::move(name), std::string(TypeOf(field)), &field});
  }
  return columns;
}

Value FieldValue(const google::protobuf::Message& message, const Field& field) {
  if (field.is_repeated()) {
    std::string json;
    app::AppendJsonValue(message, field, json);
    return json;
  }
  const google::protobuf::Reflection& fields = *message.GetReflection();
  if (field.has_presence() && !fields.HasField(message, &field)) return std::nullopt;
  switch (field.cpp_type()) {
    case Field::CPPTYPE_INT32:
      return ValueOf(fields.GetInt32(message, &field));
    case Field::CPPTYPE_UINT32:
      return ValueOf(fields.GetUInt32(message, &field));
    case Field::CPPTYPE_INT64:
      return ValueOf(fields.GetInt64(message, &field));
    case Field::CPPTYPE_UINT64:
      return ValueOf(fields.GetUInt64(message, &field));
    case Field::CPPTYPE_FLOAT:
      return ValueOf(fields.GetFloat(message, &field));
    case Field::CPPTYPE_DOUBLE:
      return ValueOf(fields.GetDouble(message, &field));
    case Field::CPPTYPE_BOOL:
      return ValueOf(fields.GetBool(message, &field));
    case Field::CPPTYPE_ENUM:
      return EnumText(*field.enum_type(), fields.GetEnumValue(message, &field));
    case Field::CPPTYPE_STRING:
      if (field.type() == Field::TYPE_BYTES) return Bytes(fields.GetString(message, &field));
      return fields.GetString(message, &field);
    case Field::CPPTYPE_MESSAGE:
      break;
  }
  return MessageText(fields.GetMessage(message, &field));
}

absl::Status ReadRow(const Result& result, int row, google::protobuf::Message& message) {
  const google::protobuf::Descriptor& type = *message.GetDescriptor();
  for (int column = 0; column < result.columns(); ++column) {
    std::string name(result.name(column));
    if (name == "daybook_state") continue;
    if (name.ends_with('_') && IsTakenName(name.substr(0, name.size() - 1))) name.pop_back();
    const Field* const field = type.FindFieldByName(name);
    if (field == nullptr) {
      return absl::InternalError(
          absl::StrCat(type.full_name(), " has no field ", name, ": leave the column out, or rename it with AS"));
    }
    if (result.is_null(row, column)) continue;
    if (TypeOf(*field) == "bytea") {
      message.GetReflection()->SetString(&message, field, result.bytes(row, column));
    } else if (!SetField(*field, result.text(row, column), message)) {
      return absl::InternalError(absl::StrCat("a value of the column ", name, " does not fit ", field->full_name(),
                                              ": convert it to ", ToAbsl(TypeOf(*field))));
    }
  }
  return absl::OkStatus();
}

}  // namespace daybook::postgres::internal
