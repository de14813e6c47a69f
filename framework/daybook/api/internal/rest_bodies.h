#ifndef DAYBOOK_API_INTERNAL_REST_BODIES_H_
#define DAYBOOK_API_INTERNAL_REST_BODIES_H_

#include <optional>

#include "daybook/api/internal/api.h"
#include "daybook/api/internal/writes.h"
#include "daybook/http/problem.h"
#include "daybook/http/request.h"

namespace daybook::app::internal {

// Makes the write's command from the body and the path of a request. Returns the problem if they are not valid.
std::optional<http::Problem> ReadRestCommand(const CommandRoute& route, const http::Request& request,
                                             WriteRequest& write);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_REST_BODIES_H_
