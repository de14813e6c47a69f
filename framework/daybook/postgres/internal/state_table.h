#ifndef DAYBOOK_POSTGRES_INTERNAL_STATE_TABLE_H_
#define DAYBOOK_POSTGRES_INTERNAL_STATE_TABLE_H_

#include <google/protobuf/message.h>

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "daybook/core/strong.h"
#include "daybook/postgres/internal/columns.h"
#include "daybook/postgres/internal/connection.h"

namespace daybook::postgres::internal {

// The table of one aggregate's states. Each row also holds its serialized state, because reading that is much faster
// than replaying even a short stream. Thread safety: one thread at a time.
class StateTable {
 public:
  // `empty` is the state's default instance.
  StateTable(std::string_view schema, std::string_view category, const google::protobuf::Message& empty,
             std::vector<Column> columns);

  // Creates the table without the fields' columns.
  absl::Status Create(Connection& database) const;
  // Adds missing columns. Call it before TakeUpsert. kFailedPrecondition: there is no table, or a type differs.
  absl::Status Migrate(Connection& database);

  // Precondition: the key was not added since the last TakeUpsert.
  void AddRow(std::string_view key, Revision revision, const google::protobuf::Message& state);
  bool has_rows() const { return has_rows_; }
  // Returns one statement that writes the added rows.
  Statement TakeUpsert();

  // Visits the serialized states of these keys, except those of another message layout.
  using SnapshotVisitor = absl::FunctionRef<void(std::string_view key, Revision revision, std::string_view state)>;
  absl::Status ReadSnapshots(Connection& database, std::span<const std::string_view> keys, SnapshotVisitor visit) const;

 private:
  absl::Status AddColumn(Connection& database, const Column& column) const;
  std::string UpsertSql(const std::vector<std::string>& retired) const;

  const std::string name_;  // qualified and quoted
  const google::protobuf::Message& empty_;
  const std::vector<Column> columns_;
  std::string fingerprint_;  // starts each serialized state
  std::string snapshot_;     // reused by AddRow
  std::string upsert_sql_;
  std::vector<Array> arrays_;  // the added rows, by column: id, version, daybook_state, and then columns_
  bool has_rows_ = false;
};

}  // namespace daybook::postgres::internal

#endif  // DAYBOOK_POSTGRES_INTERNAL_STATE_TABLE_H_
