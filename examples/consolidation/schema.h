#ifndef DAYBOOK_CONSOLIDATION_SCHEMA_H_
#define DAYBOOK_CONSOLIDATION_SCHEMA_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "consolidation/postgres.h"
#include "tables/v1/plan.pb.h"

namespace tables {

// Reads all tables of a database, including those that cannot be captured. Each column has its own sequence, and
// all triggers are skipped.
absl::StatusOr<v1::Plan> ReadSchema(postgres::Connection& source);

// The settings of `plan`. A name may omit the schema "public", and may end in *.
struct Selection {
  std::vector<std::string> tables;  // empty = all
  std::vector<std::string> skip_tables;
  std::vector<std::string> skip_columns;
  std::vector<std::string> references;  // TABLE.COLUMN[/PATH]=TABLE, =@TYPE_COLUMN or =none
  std::vector<std::string> keys;        // TABLE=RULE, or TABLE.COLUMN=RULE
  std::vector<std::string> sequences;   // TABLE=SEQUENCE, or TABLE.COLUMN=SEQUENCE
  std::vector<std::string> merge_equal;
  std::vector<std::string> triggers;  // TABLE.TRIGGER=fire, or TABLE.TRIGGER=skip
  std::vector<std::string> trees;     // TABLE.COLUMN=RULE
  std::vector<std::string> types;     // TYPE=TABLE, or TYPE=none
  std::vector<std::string> unique;    // TABLE.COLUMN=per:COLUMN[+COLUMN], or TABLE.COLUMN=none
};

// Returns a checked plan in which referenced tables come first. A name that matches nothing is an error.
absl::StatusOr<v1::Plan> Select(const v1::Plan& schema, const Selection& selection);

}  // namespace tables

#endif  // DAYBOOK_CONSOLIDATION_SCHEMA_H_
