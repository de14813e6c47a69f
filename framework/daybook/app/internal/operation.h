#ifndef DAYBOOK_APP_INTERNAL_OPERATION_H_
#define DAYBOOK_APP_INTERNAL_OPERATION_H_

#include <string>
#include <vector>

#include "daybook/http/response.h"
#include "daybook/runtime/command.h"

namespace daybook::app {

// The known state of a command. It is the response to an accepted write, and the content of its operation resource.
struct Operation {
  runtime::CommandOutcome outcome;
  std::vector<std::string> pending;  // read models that do not reflect it yet; empty for a rejection
};

// Links to an operation and to the resource that it changed.
struct OperationLinks {
  std::string operations;  // "/v1/operations/"; the operation's id is appended
  std::string resource;    // "/payees/7"
  std::string token;       // the consistency token
};

// Returns the path of the operation.
std::string PathOf(const runtime::CommandOutcome& outcome, const OperationLinks& links);

// Renders {"id":…,"status":…,"resource":…,"version":…,"consistency_token":…,"pending":[…],"error":…}.
std::string RenderOperation(const Operation& operation, const OperationLinks& links);

// Returns a response with the rendered operation, and its path in the header Operation-Location.
http::Response OperationResponse(http::StatusCode status, const Operation& operation, const OperationLinks& links);

}  // namespace daybook::app

#endif  // DAYBOOK_APP_INTERNAL_OPERATION_H_
