#ifndef DAYBOOK_POSTGRES_INTERNAL_COLUMNS_H_
#define DAYBOOK_POSTGRES_INTERNAL_COLUMNS_H_

#include <google/protobuf/message.h>

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/postgres/internal/connection.h"
#include "daybook/postgres/internal/value.h"

// Maps the fields of a message to columns, and back. Thread safety: value types and free functions.
namespace daybook::postgres::internal {

struct Column {
  std::string name;
  std::string type;  // as PostgreSQL's format_type spells it
  const google::protobuf::FieldDescriptor* field = nullptr;
};

// Returns a state's columns, without id, version and daybook_state. kInvalidArgument: a field's name cannot be used.
absl::StatusOr<std::vector<Column>> ColumnsOf(const google::protobuf::Descriptor& state);

Value FieldValue(const google::protobuf::Message& message, const google::protobuf::FieldDescriptor& field);

// Sets the fields that are named like the result's columns. kInternal: a column fits no field.
absl::Status ReadRow(const Result& result, int row, google::protobuf::Message& message);

}  // namespace daybook::postgres::internal

#endif  // DAYBOOK_POSTGRES_INTERNAL_COLUMNS_H_
