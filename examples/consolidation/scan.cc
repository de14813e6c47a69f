#include "consolidation/scan.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"

namespace tables::postgres {
namespace {

constexpr std::size_t kFetchedRowsMax = 4096;
constexpr std::size_t kFetchedBytes = std::size_t{8} << 20;

}  // namespace

absl::Status Scan(Connection& database, const std::string& sql, const std::vector<Value>& parameters, int columns,
                  absl::FunctionRef<absl::Status(Rows)> visit) {
  DAYBOOK_RETURN_IF_ERROR(database.Execute("DECLARE scan NO SCROLL CURSOR FOR " + sql, parameters));
  for (std::size_t count = 16;;) {
    DAYBOOK_ASSIGN_OR_RETURN(const auto result, database.Query(absl::StrCat("FETCH ", count, " FROM scan")));
    if (result.size() == 0) return database.Execute("CLOSE scan");
    Rows rows;
    std::size_t bytes = 1;
    for (int row = 0; row < result.size(); ++row) {
      std::vector<Value>& values = rows.emplace_back();
      for (int column = 0; column < columns; ++column) {
        values.push_back(result.value(row, column));
        bytes += result.text(row, column).size();
      }
    }
    count = std::min({2 * count, kFetchedRowsMax, count * kFetchedBytes / bytes + 1});
    DAYBOOK_RETURN_IF_ERROR(visit(std::move(rows)));
  }
}

}  // namespace tables::postgres
