#include "daybook/postgres/internal/state_table.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/codec/message_codec.h"

namespace daybook::postgres::internal {
namespace {

constexpr std::size_t kOwnColumns = 3;
// This comment tells the column of a removed field from one that a user has added.
constexpr char kFieldComment[] = "Written by Daybook";

}  // namespace

StateTable::StateTable(std::string_view schema, std::string_view category, const google::protobuf::Message& empty,
                       std::vector<Column> columns)
    : name_(Quote(schema) + "." + Quote(category)),
      empty_(empty),
      columns_(std::move(columns)),
      arrays_{Array(Array::Form::kBinaryText), Array(), Array(Array::Form::kBinaryBytea)} {
  for (const Column& column : columns_) {
    arrays_.emplace_back(column.type == "text" ? Array::Form::kBinaryText : Array::Form::kText);
  }
  AppendBigEndian64(fingerprint_, codec::SchemaFingerprint(*empty.GetDescriptor()));
}

absl::Status StateTable::Create(Connection& database) const {
  return database.Script("CREATE TABLE " + name_ +
                         " (id text PRIMARY KEY, version bigint NOT NULL, daybook_state bytea)");
}

absl::Status StateTable::AddColumn(Connection& database, const Column& column) const {
  const Value initial = FieldValue(empty_, *column.field);  // a zero value, so it has no quotes
  return database.Script(absl::StrCat("ALTER TABLE ", name_, " ADD ", Quote(column.name), " ", column.type,
                                      initial ? " DEFAULT '" + *initial + "'" : "", "; COMMENT ON COLUMN ", name_, ".",
                                      Quote(column.name), " IS '", kFieldComment, "'"));
}

absl::Status StateTable::Migrate(Connection& database) {
  DAYBOOK_ASSIGN_OR_RETURN(
      const Result stored,
      database.Query("SELECT attname, format_type(atttypid, atttypmod), col_description(attrelid, attnum) "
                     "FROM pg_attribute WHERE attrelid = to_regclass($1) AND attnum > 0 AND NOT attisdropped",
                     name_));
  if (stored.rows() == 0) return absl::FailedPreconditionError("the table " + name_ + " is missing");
  std::vector<Column> missing = columns_;
  std::vector<std::string> retired;
  for (int row = 0; row < stored.rows(); ++row) {
    const std::string name(stored.text(row, 0));
    const auto column = std::ranges::find(missing, name, &Column::name);
    if (column != missing.end()) {
      if (column->type != stored.text(row, 1)) {
        return absl::FailedPreconditionError(absl::StrCat("the column ", name, " of ", name_, " is ",
                                                          ToAbsl(stored.text(row, 1)), ", but its field needs ",
                                                          column->type));
      }
      missing.erase(column);
    } else if (stored.text(row, 2) == kFieldComment) {
      Log(LogLevel::kWarning,
          "the state has no field for this column, so each written row loses its value. If the field was renamed, "
          "rebuild the read model",
          {{"table", name_}, {"column", name}});
      retired.push_back(name);
    }
  }
  for (const Column& column : missing) DAYBOOK_RETURN_IF_ERROR(AddColumn(database, column));
  upsert_sql_ = UpsertSql(retired);
  return absl::OkStatus();
}

std::string StateTable::UpsertSql(const std::vector<std::string>& retired) const {
  std::string names = "id, version, daybook_state";
  std::string arrays = "unnest($1::text[]), unnest($2::bigint[]), unnest($3::bytea[])";
  std::string updates = "version = excluded.version, daybook_state = excluded.daybook_state";
  for (std::size_t i = 0; i < columns_.size(); ++i) {
    const std::string name = Quote(columns_[i].name);
    absl::StrAppend(&names, ", ", name);
    absl::StrAppend(&arrays, ", unnest($", kOwnColumns + i + 1, "::", columns_[i].type, "[])");
    absl::StrAppend(&updates, ", ", name, " = excluded.", name);
  }
  // Otherwise such a column would keep its value through an erasure.
  for (const std::string& name : retired) absl::StrAppend(&updates, ", ", Quote(name), " = DEFAULT");
  return absl::StrCat("INSERT INTO ", name_, " AS stored (", names, ") SELECT ", arrays,
                      " ON CONFLICT (id) DO UPDATE SET ", updates);
}

void StateTable::AddRow(std::string_view key, Revision revision, const google::protobuf::Message& state) {
  snapshot_ = fingerprint_;
  codec::AppendDeterministically(state, snapshot_);
  auto array = arrays_.begin();
  (array++)->Add(key);
  (array++)->Add(ValueOf(revision.value()));
  (array++)->Add(snapshot_);
  for (const Column& column : columns_) (array++)->Add(FieldValue(state, *column.field));
  has_rows_ = true;
}

Statement StateTable::TakeUpsert() {
  Statement upsert = {upsert_sql_};
  for (Array& array : arrays_) {
    upsert.parameters.emplace_back(array.Take());
    upsert.formats.push_back(array.is_binary() ? 1 : 0);
  }
  has_rows_ = false;
  return upsert;
}

absl::Status StateTable::ReadSnapshots(Connection& database, std::span<const std::string_view> keys,
                                       SnapshotVisitor visit) const {
  DAYBOOK_ASSIGN_OR_RETURN(
      const Result rows,
      database.Query("SELECT id, version, daybook_state FROM " + name_ + " WHERE id = ANY ($1)", keys));
  for (int row = 0; row < rows.rows(); ++row) {
    const std::string snapshot = rows.bytes(row, 2);
    if (!snapshot.starts_with(fingerprint_)) continue;
    visit(rows.text(row, 0), Revision(rows.number(row, 1)), std::string_view(snapshot).substr(fingerprint_.size()));
  }
  return absl::OkStatus();
}

}  // namespace daybook::postgres::internal
