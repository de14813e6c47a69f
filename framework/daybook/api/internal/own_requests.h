#ifndef DAYBOOK_API_INTERNAL_OWN_REQUESTS_H_
#define DAYBOOK_API_INTERNAL_OWN_REQUESTS_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "daybook/api/internal/api.h"
#include "daybook/api/internal/writes.h"

// The routes of App::From, whose callers send a request of the API's own instead of the command.
//
// Thread safety: free functions.
namespace daybook::app::internal {

// kInvalidArgument: the request does not fit its route. Precondition: the command has one.
absl::Status CheckRequestPart(const CommandPart& command);

// Returns the request's field that the body fills; null if the body fills the request itself.
const FieldDescriptor* BodyFieldOf(const CommandPart& command);

// Returns the type that the body of a route has, also without App::From.
const google::protobuf::Descriptor& BodyTypeOf(const CommandPart& command);

// Returns the field with the paths that a PATCH changes in its body, or null. It is also for routes without App::From.
const FieldDescriptor* BodyMaskOf(const CommandPart& command);

enum class WriteKind : bool { kCreate, kUpdate };

// Returns whether a request may write the field.
bool IsWritable(const FieldDescriptor& field, WriteKind kind);

// Replaces an empty update mask and "*" with paths (AIP-134), and reports paths that cannot be updated.
void CompleteRequestMask(const CommandPart& command, Message& request, std::vector<Violation>& malformed);

// Converts a request to its route's command.
CommandOr<std::unique_ptr<Message>> CommandOfRequest(const CommandRoute& route, Message& request);

// Applies RequestOptions::element_of to a rejection's violations.
void PointIntoBody(const CommandPart& command, std::vector<Violation>& violations);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_OWN_REQUESTS_H_
