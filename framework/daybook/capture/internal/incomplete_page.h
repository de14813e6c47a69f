#ifndef DAYBOOK_CAPTURE_INTERNAL_INCOMPLETE_PAGE_H_
#define DAYBOOK_CAPTURE_INTERNAL_INCOMPLETE_PAGE_H_

#include <functional>
#include <map>
#include <string>

#include "daybook/cdc/internal/gateway.h"
#include "daybook/http/router.h"

namespace daybook::capture::internal {

using IncompleteBySource = std::map<std::string, cdc::IncompleteTransactions>;

// kUnavailable if aggregates of the source wait for an incomplete transaction.
absl::Status CheckNoneBlocked(const std::string& source, const cdc::GatewayCounters& counters);

// Adds GET /incomplete-transactions. `list` is called for each request, from any thread.
void AddIncompletePage(http::Router& pages, std::function<IncompleteBySource()> list);

}  // namespace daybook::capture::internal

#endif  // DAYBOOK_CAPTURE_INTERNAL_INCOMPLETE_PAGE_H_
