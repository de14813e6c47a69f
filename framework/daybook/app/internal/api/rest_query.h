#ifndef DAYBOOK_APP_INTERNAL_API_REST_QUERY_H_
#define DAYBOOK_APP_INTERNAL_API_REST_QUERY_H_

#include <memory>

#include "daybook/app/answers.h"
#include "daybook/app/internal/api/api.h"

// Serves a declared query over REST. Thread safety: free functions.
namespace daybook::app::internal {

CallerHandler RestHandlerOf(std::shared_ptr<const Api> api, const QueryRoute& route);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_API_REST_QUERY_H_
