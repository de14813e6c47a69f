// Finds the implied rules that hold in every source, but not in the destination.
#ifndef DAYBOOK_CONSOLIDATION_APPLY_DUPLICATES_H_
#define DAYBOOK_CONSOLIDATION_APPLY_DUPLICATES_H_

#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "consolidation/apply/schema.h"

namespace tables::apply {

struct Duplicate {
  std::string subject;  // TABLE.COLUMN
  std::string text;     // names the rule, some of its rows, and the choices
  bool is_recognized = false;
};

// These return SQL for the destination's row t and its entry m in the key map: the join condition, and a row's name.
std::string IsMappedRowSql(const Table& table);
std::string RowLabelSql(const Table& table);

// Returns at most one for each column. The database aggregates the rows, so memory does not grow with them.
absl::StatusOr<std::vector<Duplicate>> FindDuplicates(Connection& destination,
                                                      std::map<std::string, Connection>& sources, const Table& table);

}  // namespace tables::apply

#endif  // DAYBOOK_CONSOLIDATION_APPLY_DUPLICATES_H_
