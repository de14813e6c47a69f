#ifndef DAYBOOK_CAPTURE_INTERNAL_MISSING_ROWS_H_
#define DAYBOOK_CAPTURE_INTERNAL_MISSING_ROWS_H_

#include <cstdint>
#include <ostream>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/cdc/internal/gateway.h"

namespace daybook::capture {

// What --missing_rows asks for.
enum class MissingRowsAction {
  kNone,
  kList,
  kForget,
  kForgetAll,  // also rows of tables of which the snapshot held none
};
// "", "list", "forget" or "forget_all"; kInvalidArgument otherwise.
absl::StatusOr<MissingRowsAction> ParseMissingRowsAction(std::string_view text);

// Rows of one database that its newest full snapshot lacks (rule R12).
struct MissingRows {
  std::string instance;
  std::uint64_t lsn = 0;              // the snapshot's
  std::uint64_t total = 0;            // of which `rows` are the first
  std::vector<std::string> rows;      // "public.core_bank 12"
  std::vector<std::string> in_doubt;  // the first ones of tables of which the snapshot held no row
};

// kUnavailable: the snapshot is not checked yet.
absl::StatusOr<MissingRows> MissingRowsOf(const std::string& instance, const cdc::SnapshotCheck& check);

// One row a line, and what can be done about them.
void PrintMissingRows(const MissingRows& missing, std::ostream& out);

// The rows that an action forgets.
std::vector<std::string> RowsToForget(const MissingRows& missing, MissingRowsAction action);

// A change record that deletes a row, as the connector would have written it.
struct Deletion {
  std::string key;
  std::string value;
};
// Of each row, children before the rows that they refer to. kInvalidArgument: a row of a table that is not captured, or
// whose composite key has a comma in a part.
absl::StatusOr<std::vector<Deletion>> DeletionsOf(const cdc::Catalog& catalog, const std::vector<std::string>& rows,
                                                  std::uint64_t lsn);

}  // namespace daybook::capture

#endif  // DAYBOOK_CAPTURE_INTERNAL_MISSING_ROWS_H_
