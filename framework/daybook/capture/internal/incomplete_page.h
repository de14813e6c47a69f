#ifndef DAYBOOK_CAPTURE_INTERNAL_INCOMPLETE_PAGE_H_
#define DAYBOOK_CAPTURE_INTERNAL_INCOMPLETE_PAGE_H_

#include <functional>
#include <map>
#include <string>

#include "daybook/cdc/gateway.h"
#include "daybook/http/router.h"

namespace daybook::capture::internal {

using IncompleteBySource = std::map<std::string, cdc::IncompleteTransactions>;

// Adds GET /incomplete-transactions. `list` is called for each request, from any thread.
void AddIncompletePage(http::Router& pages, std::function<IncompleteBySource()> list);

}  // namespace daybook::capture::internal

#endif  // DAYBOOK_CAPTURE_INTERNAL_INCOMPLETE_PAGE_H_
