#ifndef DAYBOOK_CONSOLIDATION_PLAN_H_
#define DAYBOOK_CONSOLIDATION_PLAN_H_

#include <algorithm>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "tables/v1/plan.pb.h"

namespace tables {

inline constexpr int kPlanVersionWithOmissions = 2;
inline constexpr int kPlanVersionWithQuestions = 3;
inline constexpr int kPlanVersion = kPlanVersionWithQuestions;

// Validates a plan, and reports all of its problems at once. In the result, every table name has its schema, every
// table has a primary key, every reference has `to`, and all tables and columns that keys and references name exist.
absl::StatusOr<v1::Plan> CheckPlan(v1::Plan plan);

// Reads and checks a plan file.
absl::StatusOr<v1::Plan> ReadPlan(const std::string& path);

// Returns the contents of a plan file, with one line for each column and reference.
absl::StatusOr<std::string> PlanJson(const v1::Plan& plan);

// Adds the schema "public" to a table name that has none.
inline std::string QualifiedName(std::string_view table) {
  return (table.find('.') == std::string_view::npos ? "public." : "") + std::string(table);
}

// Both return nullptr if there is no match.
inline const v1::Table* FindTable(const v1::Plan& plan, std::string_view name) {
  const std::string qualified = QualifiedName(name);
  for (const v1::Table& table : plan.tables()) {
    if (table.name() == qualified) return &table;
  }
  return nullptr;
}

inline const v1::Column* FindColumn(const v1::Table& table, std::string_view name) {
  for (const v1::Column& column : table.columns()) {
    if (column.name() == name) return &column;
  }
  return nullptr;
}

inline bool Lists(const google::protobuf::RepeatedPtrField<std::string>& names, std::string_view name) {
  return std::find(names.begin(), names.end(), name) != names.end();
}

inline bool IsNumber(const v1::Column& column) { return column.type() == v1::INTEGER || column.type() == v1::DECIMAL; }

inline bool IsRenumbered(const v1::Column& column) {
  return column.numbering() == v1::RENUMBER || column.numbering() == v1::COMPACT;
}

// Returns whether a column is part of a reference.
bool Refers(const v1::Table& table, std::string_view column);

// Returns a checked table's name in quotes, for SQL.
std::string SqlName(const v1::Table& table);

}  // namespace tables

#endif  // DAYBOOK_CONSOLIDATION_PLAN_H_
