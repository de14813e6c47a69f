#ifndef DAYBOOK_CONSOLIDATION_SCAN_H_
#define DAYBOOK_CONSOLIDATION_SCAN_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "consolidation/postgres.h"

namespace tables::postgres {

using Rows = std::vector<std::vector<Value>>;

// Passes a query's rows to `visit`, in batches whose size adapts to that of the rows. The connection must be in a
// transaction, and can have one scan at a time.
absl::Status Scan(Connection& database, const std::string& sql, const std::vector<Value>& parameters, int columns,
                  absl::FunctionRef<absl::Status(Rows)> visit);

}  // namespace tables::postgres

#endif  // DAYBOOK_CONSOLIDATION_SCAN_H_
