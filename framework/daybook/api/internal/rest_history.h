#ifndef DAYBOOK_API_INTERNAL_REST_HISTORY_H_
#define DAYBOOK_API_INTERNAL_REST_HISTORY_H_

#include <memory>

#include "daybook/api/internal/api.h"
#include "daybook/app/answers.h"

namespace daybook::app::internal {

// Returns the handler of a declared History or StateAt.
CallerHandler RestHandlerOf(std::shared_ptr<const Api> api, const HistoryRoute& route);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_REST_HISTORY_H_
