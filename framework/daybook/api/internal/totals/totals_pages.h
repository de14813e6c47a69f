#ifndef DAYBOOK_API_INTERNAL_TOTALS_TOTALS_PAGES_H_
#define DAYBOOK_API_INTERNAL_TOTALS_TOTALS_PAGES_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/api/internal/reads.h"
#include "daybook/api/internal/totals/totals_fields.h"
#include "daybook/projection/internal/exact_sums.h"
#include "daybook/projection/internal/row_changes.h"

namespace daybook::app::internal {

// Reads the declared totals, for REST and gRPC. Thread safety: free functions, and value types.

struct TotalsItem {
  std::unique_ptr<Message> group;
  projection::internal::ExactSums sums;  // the count, and then the summed fields
};

struct TotalsPage {
  std::vector<TotalsItem> items;
  std::string next_cursor;  // empty on the last page
};

// Returns the next groups that meet the filters, with the rows that the caller may read. Fails like ReadPage.
absl::StatusOr<TotalsPage> ReadTotals(const Api& api, const ViewRoute& route, const Caller& caller,
                                      const PageRequest& request);

// Returns subjects of which one changes whenever the page may. Fails with BAD_PARAMETER.
absl::StatusOr<std::vector<projection::internal::Subject>> SubjectsOfTotals(const ViewRoute& route,
                                                                            const Caller& caller,
                                                                            const PageRequest& request);

// Appends an object with the group's fields, `count`, and the sums under their fields' names.
void AppendTotalsJson(const TotalsFields& totals, const TotalsItem& item, std::string& json);

// Returns whether a message has exactly the fields of that object.
bool IsTotalsItemType(const TotalsFields& totals, const google::protobuf::Descriptor& type);
// Fills such a message. kUnimplemented: a field's type cannot hold its value.
absl::Status FillTotalsItem(const TotalsFields& totals, const TotalsItem& item, Message& message);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_TOTALS_TOTALS_PAGES_H_
