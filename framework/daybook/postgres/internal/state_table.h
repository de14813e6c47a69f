#ifndef DAYBOOK_POSTGRES_INTERNAL_STATE_TABLE_H_
#define DAYBOOK_POSTGRES_INTERNAL_STATE_TABLE_H_

#include <google/protobuf/message.h>

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "daybook/app/internal/service_parts.h"
#include "daybook/core/strong.h"
#include "daybook/postgres/internal/columns.h"
#include "daybook/postgres/internal/connection.h"
#include "daybook/projection/internal/refold.h"

namespace daybook::postgres::internal {

// The table of one aggregate's states. Each row also holds its serialized state, because reading that is much faster
// than replaying even a short stream. Thread safety: one thread at a time; const methods from any thread.
class StateTable {
 public:
  // How the stored columns differ from the state's fields.
  struct Layout {
    std::vector<Column> unwritten;     // they are missing, or only a query service has added them
    std::vector<std::string> missing;  // those of them that do not exist
    std::vector<std::string> retired;  // Daybook has written them, and the state has no such fields
    std::string misfit;                // why adding columns is not enough, or ""
  };
  enum class Use : std::uint8_t { kWrite, kRead };

  // The aggregate outlives it. kInvalidArgument: a field's name cannot be used.
  static absl::StatusOr<std::unique_ptr<StateTable>> Make(std::string_view schema,
                                                          const app::internal::AggregatePart& aggregate);

  const app::internal::AggregatePart& aggregate() const { return aggregate_; }

  // Creates the table without the fields' columns.
  absl::Status Create(Connection& database) const;
  // Adds missing columns. kFailedPrecondition: there is no table, or a type differs.
  absl::Status Migrate(Connection& database, Use use) const;
  absl::StatusOr<Layout> ReadLayout(Connection& database) const;

  // Precondition: the key was not added since the last TakeUpsert.
  void AddRow(std::string_view key, Revision revision, const google::protobuf::Message& state);
  bool has_rows() const { return has_rows_; }
  // Returns one statement that writes the added rows.
  Statement TakeUpsert();

  // Visits the serialized states of these keys, except those of another message layout or fold.
  using SnapshotVisitor = absl::FunctionRef<void(std::string_view key, Revision revision, std::string_view state)>;
  absl::Status ReadSnapshots(Connection& database, std::span<const std::string_view> keys, SnapshotVisitor visit) const;

  // As ExternalModel::HasOtherState.
  absl::StatusOr<bool> HasOtherState(Connection& database, std::string_view key,
                                     const projection::internal::Refold& refold) const;
  // For a table without a FoldRecord: returns how its columns, or a sample of its rows, contradict the state's fields.
  // "" means that they do not.
  absl::StatusOr<std::string> FindChangedColumn(Connection& database) const;

 private:
  StateTable(std::string_view schema, const app::internal::AggregatePart& aggregate, std::vector<Column> columns);

  // Takes a value of daybook_state with any fingerprint. Returns null if it cannot be parsed.
  std::unique_ptr<google::protobuf::Message> Parse(std::string_view snapshot) const;
  absl::Status AddColumn(Connection& database, const Column& column, Use use) const;
  std::string UpsertSql() const;

  const std::string name_;  // qualified and quoted
  const app::internal::AggregatePart& aggregate_;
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
