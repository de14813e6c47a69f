#ifndef DAYBOOK_APP_INTERNAL_JSON_RESPONSES_H_
#define DAYBOOK_APP_INTERNAL_JSON_RESPONSES_H_

#include <google/protobuf/message.h>

#include <memory>
#include <string>
#include <vector>

#include "daybook/app/engine.h"
#include "daybook/app/json_calls.h"
#include "daybook/app/message_json.h"

// What JsonCalls expects of a response, so that an operator's response is held to the same rules as the partner's.
// Thread safety: from any thread.
namespace daybook::app::internal {

// Returns null unless JsonCalls executes this engine's calls to `to`.
std::shared_ptr<const JsonEndpoint> FindJsonEndpoint(const Engine& engine, const std::string& to);
// Returns null unless JsonCalls has made the extension, which need not have started.
const JsonEndpoint* JsonEndpointOf(const Extension& extension);

// Adds a violation for each required field that the response lacks.
void CheckRequiredFields(const JsonEndpoint& endpoint, const google::protobuf::Message& response,
                         std::vector<Violation>& violations);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_JSON_RESPONSES_H_
