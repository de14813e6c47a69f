#ifndef DAYBOOK_API_INTERNAL_REST_QUERY_H_
#define DAYBOOK_API_INTERNAL_REST_QUERY_H_

#include <memory>

#include "daybook/api/internal/api.h"
#include "daybook/app/answers.h"

// Serves a declared query over REST. Thread safety: free functions.
namespace daybook::app::internal {

CallerHandler RestHandlerOf(std::shared_ptr<const Api> api, const QueryRoute& route);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_REST_QUERY_H_
