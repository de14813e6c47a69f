#ifndef DAYBOOK_POSTGRES_INTERNAL_SCHEMA_H_
#define DAYBOOK_POSTGRES_INTERNAL_SCHEMA_H_

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/postgres/internal/connection.h"

namespace daybook::postgres::internal {

// What the server's catalogs say about a schema, which an administrator may have created. Thread safety: a value type.
struct Schema {
  static absl::StatusOr<Schema> Read(Connection& database, std::string_view name);

  bool Has(std::string_view table) const;
  bool has_model() const { return Has("daybook_checkpoints"); }
  // Returns whether the table exists, and this user may read it.
  bool CanRead(std::string_view table) const;

  // Returns the views and constraints of other schemas that depend on its tables, as a list for people; "" if none do.
  absl::StatusOr<std::string> Dependents(Connection& database) const;
  // Excludes the writers and queries of its read model until the transaction ends.
  absl::Status Lock(Connection& database) const;
  // Empties all its tables.
  absl::Status Truncate(Connection& database) const;
  // These leave a schema without a read model alone. Clear drops all contents, and keeps the schema with its rights.
  // So does Drop if the schema belongs to somebody else.
  absl::Status Clear(Connection& database) const;
  absl::Status Drop(Connection& database) const;

  std::string quoted;
  bool exists = false;
  bool is_empty = true;
  bool is_owned = false;
  bool may_create = false;  // tables in it
  std::string comment;
  std::vector<std::string> tables;
  std::vector<std::string> unreadable_tables;
};

}  // namespace daybook::postgres::internal

#endif  // DAYBOOK_POSTGRES_INTERNAL_SCHEMA_H_
