#ifndef DAYBOOK_API_INTERNAL_REST_WRITES_H_
#define DAYBOOK_API_INTERNAL_REST_WRITES_H_

#include <memory>

#include "daybook/api/internal/api.h"
#include "daybook/app/answers.h"

namespace daybook::app::internal {

// Returns the handler of a declared command. Its route must set `takes_parsed_body`.
CallerHandler RestHandlerOf(std::shared_ptr<const Api> api, const CommandRoute& route);

// Returns the handler that looks up the operation {operation_id}.
CallerHandler OperationHandlerOf(std::shared_ptr<const Api> api);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_REST_WRITES_H_
