#ifndef DAYBOOK_CONSOLIDATION_APPLY_SCHEMA_H_
#define DAYBOOK_CONSOLIDATION_APPLY_SCHEMA_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "consolidation/postgres.h"
#include "tables/v1/plan.pb.h"

namespace tables::apply {

using postgres::Connection;
using postgres::Value;
using Values = std::vector<Value>;
using Columns = std::vector<std::size_t>;  // indexes into Table::columns

struct Sequence {
  std::string sql;  // the quoted name; "" if the column has none
  std::int64_t increment = 1;
  std::int64_t highest = INT64_MAX;
  bool is_usable = false;    // the user may read it and take values
  bool is_settable = false;  // the user may also skip values
};

struct Column {
  v1::Column source;
  std::string sql;   // the quoted name
  std::string type;  // with its length or precision
  // The type without them. An explicit cast to varchar(n) would truncate a value that an assignment rejects.
  std::string base_type;
  Sequence sequence;
  bool keeps_order = false;  // if it gets new values
  bool is_nullable = false;
  bool is_always_identity = false;

  // Returns the same text for all spellings of a value, such as 1.5 and 1.50.
  Value Canonical(Value value) const;
};

struct Table;

struct Reference {
  Columns columns;
  const Table* parent;
  Columns to;
  bool is_cyclic = false;    // the parent's references lead back to this table
  Columns postponable = {};  // the columns that can stay NULL until the parent exists, to break a cycle
};

// A table of the plan, as the destination defines it.
struct Table {
  std::string name;
  std::string sql;  // the quoted name
  std::vector<Column> columns;
  Columns all;
  Columns key;
  Columns serials;                      // the columns that get new values
  Columns copied_serials;               // the columns that keep their values, although they have a sequence
  std::vector<Columns> alternate_keys;  // the other unique keys that references use
  std::vector<Reference> references;    // the cyclic ones are last
  std::size_t rank = 0;                 // lower for a parent than for its children, except in a cycle
  std::vector<v1::LooseReference> loose_references;
  const Table* key_origin = nullptr;  // this table, or the ancestor whose primary key it shares
  bool is_loose_parent = false;
  std::optional<std::size_t> tree_column;
  v1::Table planned;
  std::shared_ptr<const v1::Plan> plan;
  std::shared_ptr<const std::set<std::string>> roots_of_names;  // of the plan
  std::vector<std::string> problems;                            // why no row can be written

  // Names the tree numbers in the bookkeeping. Another rule has other numbers.
  std::string tree_name() const;
  std::optional<std::size_t> Find(std::string_view column) const;
  // Returns whether a column is part of the primary key, or of an alternate key.
  bool Identifies(std::size_t column) const;
  std::size_t CountReferences(std::size_t column) const;
  // Returns a list such as t."a", t."b".
  std::string List(const Columns& chosen, const std::string& prefix = "") const;
  // Returns an SQL condition: the rows with these aliases have the same primary key.
  std::string SameKey(const std::string& left, const std::string& right) const;
  // Returns a subquery with the chosen columns of `rows`, and their index as daybook_row. It appends its parameters.
  std::string Unnest(const Columns& chosen, const std::vector<const Values*>& rows, Values& parameters) const;
  // Returns the canonical values of the chosen columns.
  Values Pick(const Columns& chosen, const Values& row) const;
  // Returns a row that is NULL except for its primary key.
  Values RowWithKey(const Values& values) const;
};

// The tables refer to each other, so a schema must be moved rather than copied.
using Schema = std::map<std::string, Table>;

// Each table's `problems` name what prevents the destination from storing its rows.
absl::StatusOr<Schema> ReadSchema(Connection& database, const v1::Plan& plan);
// Adds missing rights, lagging sequences, undecided triggers, and foreign keys that would not be translated.
absl::Status FindWriteProblems(Connection& database, Schema& schema);
// kFailedPrecondition names the problems of all tables.
absl::Status CheckProblems(const Schema& schema);

// Reads the chosen columns of the rows with the primary keys of `rows`, in that order. A missing row is empty.
absl::StatusOr<std::vector<Values>> ReadRows(Connection& database, const Table& table, const Columns& chosen,
                                             const std::vector<const Values*>& rows);
absl::StatusOr<Values> ReadRow(Connection& database, const Table& table, const Values& key);

// Returns the values of a result's row, starting at the column `first`.
Values ValuesAt(const postgres::Result& result, int row, int first, std::size_t count);

}  // namespace tables::apply

#endif  // DAYBOOK_CONSOLIDATION_APPLY_SCHEMA_H_
