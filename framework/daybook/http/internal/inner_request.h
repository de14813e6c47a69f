#ifndef DAYBOOK_HTTP_INTERNAL_INNER_REQUEST_H_
#define DAYBOOK_HTTP_INTERNAL_INNER_REQUEST_H_

#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "daybook/http/request.h"
#include "daybook/http/responder.h"
#include "daybook/http/response.h"
#include "daybook/http/types.h"

namespace daybook::http {

// A request that is embedded in another request, such as one write of a batch.
struct InnerRequest {
  Method method = Method::kPost;
  std::string target;  // "/payees/7:suspend", encoded as in a request line
  // The request's own headers, at most 60,000 bytes each. It inherits all other headers of the outer request, except
  // those that describe the body.
  std::vector<std::pair<std::string, std::string>> headers;
  std::string body;
  // If set, it replaces `body`. It is serialized unless the route takes parsed bodies, and is not used after the call.
  const boost::json::value* parsed_body = nullptr;
};

// Serves `inner` with the routes of the server that received `outer`, as if the same caller had sent it separately. The
// handler runs within this call. `done` is called once, on any thread, and decides on which thread the response is
// built. A request to the route of `outer` itself is refused with 400, which prevents unbounded nesting.
//
//   ServeInside(request, {Method::kPost, "/payees/7:suspend", headers, "{}"}, [](DeferredResponse response) { … });
//
// Thread safety: from any thread.
void ServeInside(const Request& outer, InnerRequest inner, absl::AnyInvocable<void(DeferredResponse)> done);

}  // namespace daybook::http

#endif  // DAYBOOK_HTTP_INTERNAL_INNER_REQUEST_H_
