#include "daybook/postgres/internal/state_table.h"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/codec/message_codec.h"
#include "daybook/postgres/sql.h"
#include "daybook/runtime/internal/aggregate_ops.h"

namespace daybook::postgres::internal {
namespace {

constexpr std::size_t kOwnColumns = 3;
// This comment tells the column of a removed field from one that a user has added.
constexpr char kFieldComment[] = "Written by Daybook";
// A query service that is upgraded first adds its columns with this one, so that the writers do not take them for that.
constexpr char kReaderComment[] = "Added by a query service of Daybook";

// The bytes decide for NaN, and the differencer for the contents of an Any.
bool AreEqual(const google::protobuf::Message& one, const google::protobuf::Message& other) {
  return codec::SerializeDeterministically(one) == codec::SerializeDeterministically(other) ||
         google::protobuf::util::MessageDifferencer::Equals(one, other);
}

}  // namespace

absl::StatusOr<std::unique_ptr<StateTable>> StateTable::Make(std::string_view schema,
                                                             const app::internal::AggregatePart& aggregate) {
  DAYBOOK_ASSIGN_OR_RETURN(std::vector<Column> columns, ColumnsOf(*aggregate.fold.empty->GetDescriptor()));
  return std::unique_ptr<StateTable>(new StateTable(schema, aggregate, std::move(columns)));
}

StateTable::StateTable(std::string_view schema, const app::internal::AggregatePart& aggregate,
                       std::vector<Column> columns)
    : name_(Quote(schema) + "." + Quote(aggregate.category)),
      aggregate_(aggregate),
      empty_(*aggregate.fold.empty),
      columns_(std::move(columns)),
      arrays_{Array(Array::Form::kBinaryText), Array(), Array(Array::Form::kBinaryBytea)} {
  for (const Column& column : columns_) {
    arrays_.emplace_back(column.type == "text" ? Array::Form::kBinaryText : Array::Form::kText);
  }
  upsert_sql_ = UpsertSql();
  AppendBigEndian64(fingerprint_, runtime::internal::StateFingerprint(codec::SchemaFingerprint(*empty_.GetDescriptor()),
                                                                      aggregate.fold_version, aggregate.upcasters));
}

absl::Status StateTable::Create(Connection& database) const {
  return database.Script("CREATE TABLE " + name_ +
                         " (id text PRIMARY KEY, version bigint NOT NULL, daybook_state bytea)");
}

absl::Status StateTable::AddColumn(Connection& database, const Column& column, Use use) const {
  const Value initial = FieldValue(empty_, *column.field);  // a zero value, so it has no quotes
  return database.Script(absl::StrCat("ALTER TABLE ", name_, " ADD IF NOT EXISTS ", Quote(column.name), " ",
                                      column.type, initial ? " DEFAULT '" + *initial + "'" : "", "; COMMENT ON COLUMN ",
                                      name_, ".", Quote(column.name), " IS '",
                                      use == Use::kWrite ? kFieldComment : kReaderComment, "'"));
}

absl::StatusOr<StateTable::Layout> StateTable::ReadLayout(Connection& database) const {
  DAYBOOK_ASSIGN_OR_RETURN(
      const Result stored,
      database.Query("SELECT attname, format_type(atttypid, atttypmod), col_description(attrelid, attnum) "
                     "FROM pg_attribute WHERE attrelid = to_regclass($1) AND attnum > 0 AND NOT attisdropped",
                     name_));
  Layout layout = {columns_, {}, {}, stored.rows() == 0 ? "the table " + name_ + " is missing" : ""};
  for (const Column& column : columns_) layout.missing.push_back(column.name);
  for (int row = 0; row < stored.rows(); ++row) {
    const std::string name(stored.text(row, 0));
    const std::string type(stored.text(row, 1));
    const auto column = std::ranges::find(layout.unwritten, name, &Column::name);
    if (column == layout.unwritten.end()) {
      if (stored.text(row, 2) == kFieldComment) layout.retired.push_back(name);
      continue;
    }
    if (column->type != type) {
      layout.misfit =
          absl::StrCat("the column ", name, " of ", name_, " is ", type, ", but its field needs ", column->type);
    }
    std::erase(layout.missing, name);
    if (stored.text(row, 2) != kReaderComment) layout.unwritten.erase(column);
  }
  return layout;
}

absl::Status StateTable::Migrate(Connection& database, Use use) const {
  DAYBOOK_ASSIGN_OR_RETURN(const Layout layout, ReadLayout(database));
  if (!layout.misfit.empty()) return absl::FailedPreconditionError(layout.misfit);
  for (const Column& column : layout.unwritten) {
    if (use == Use::kWrite || std::ranges::contains(layout.missing, column.name))
      DAYBOOK_RETURN_IF_ERROR(AddColumn(database, column, use));
  }
  return absl::OkStatus();
}

std::string StateTable::UpsertSql() const {
  std::string names = "id, version, daybook_state";
  std::string arrays = "unnest($1::text[]), unnest($2::bigint[]), unnest($3::bytea[])";
  std::string updates = "version = excluded.version, daybook_state = excluded.daybook_state";
  for (std::size_t i = 0; i < columns_.size(); ++i) {
    const std::string name = Quote(columns_[i].name);
    absl::StrAppend(&names, ", ", name);
    absl::StrAppend(&arrays, ", unnest($", kOwnColumns + i + 1, "::", columns_[i].type, "[])");
    absl::StrAppend(&updates, ", ", name, " = excluded.", name);
  }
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

std::unique_ptr<google::protobuf::Message> StateTable::Parse(std::string_view snapshot) const {
  if (snapshot.size() < fingerprint_.size()) return nullptr;
  std::unique_ptr<google::protobuf::Message> state(empty_.New());
  if (!codec::ParseStrictly(snapshot.substr(fingerprint_.size()), *state).ok()) return nullptr;
  state->DiscardUnknownFields();
  return state;
}

absl::StatusOr<bool> StateTable::HasOtherState(Connection& database, std::string_view key,
                                               const projection::internal::Refold& refold) const {
  const absl::StatusOr<Result> row =
      database.Query("SELECT version, daybook_state FROM " + name_ + " WHERE id = $1", key);
  if (absl::IsInvalidArgument(row.status())) return false;  // no row can have this key
  DAYBOOK_RETURN_IF_ERROR(row.status());
  const auto stored = row->rows() == 0 ? nullptr : Parse(row->bytes(0, 1));
  if (stored == nullptr) return false;
  DAYBOOK_ASSIGN_OR_RETURN(const auto refolded, refold(Revision(row->number(0, 0))));
  refolded->DiscardUnknownFields();
  return !AreEqual(*stored, *refolded);
}

absl::StatusOr<std::string> StateTable::FindChangedColumn(Connection& database) const {
  DAYBOOK_ASSIGN_OR_RETURN(const Layout layout, ReadLayout(database));
  if (!layout.misfit.empty()) return layout.misfit;
  std::string select = "SELECT daybook_state";
  for (const Column& column : columns_) {
    if (!std::ranges::contains(layout.missing, column.name)) absl::StrAppend(&select, ", ", Quote(column.name));
  }
  // The serialized state has numbers where the columns have names. Release 0.4.0 left the fold out of the fingerprint.
  std::string without_fold;
  AppendBigEndian64(without_fold, codec::SchemaFingerprint(*empty_.GetDescriptor()));
  absl::StrAppend(&select, " FROM (TABLE ", name_,
                  " LIMIT 100000) AS sample WHERE substring(daybook_state FOR 8) NOT IN ($1, $2) LIMIT 1000");
  DAYBOOK_ASSIGN_OR_RETURN(const Result rows, database.Query(select, Bytes(fingerprint_), Bytes(without_fold)));
  for (int row = 0; row < rows.rows(); ++row) {
    const auto state = Parse(rows.bytes(row, 0));
    const std::unique_ptr<google::protobuf::Message> shown(empty_.New());
    if (state == nullptr || !ReadRow(rows, row, *shown).ok())
      return "a value in " + name_ + " no longer fits its field";
    for (const Column& column : columns_) {
      // A time loses its nanoseconds in the text, and a map has no order there.
      if (FieldValue(*state, *column.field) == FieldValue(*shown, *column.field)) continue;
      if (google::protobuf::util::MessageDifferencer().CompareWithFields(*state, *shown, {column.field},
                                                                         {column.field}))
        continue;
      return absl::StrCat("the column ", column.name, " of ", name_, " differs from its field");
    }
  }
  return std::string();
}

}  // namespace daybook::postgres::internal
