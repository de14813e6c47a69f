#ifndef DAYBOOK_API_INTERNAL_GRPC_COMMAND_H_
#define DAYBOOK_API_INTERNAL_GRPC_COMMAND_H_

#include <memory>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/api/internal/api.h"
#include "daybook/api/internal/writes.h"
#include "daybook/app/caller.h"
#include "daybook/app/internal/access/admission.h"

// How gRPC gives what REST has in a path: as fields of the message.
namespace daybook::app::internal {

// A field as the text that a path would have; "" if there is none.
std::string TextOf(const Message& message, std::string_view name);

// True if the message has a field for each.
bool HasAll(const google::protobuf::Descriptor& type, const std::vector<std::string>& fields);

// A path has no empty variables, and neither has what stands in its place.
absl::Status CheckVariables(const PathTemplate& path, const Message& request);

// Applies PathTemplate::Canonical to the fields that stand for the path's variables.
void CanonicaliseVariables(const PathTemplate& path, Message& request);

// Returns the consistency tokens in the metadata, and in the request's grpc_only field `consistency_token`. The result
// points into both.
std::vector<std::string_view> TokensOf(const Message& request, std::vector<std::string_view> metadata);

// A write, or the rejection of a request that cannot be converted to its command.
using WriteOrReject = std::variant<WriteRequest, Reject>;

// Returns the write that `request` asks for. `values` are the metadata that belong to it, and `method` names the call
// in the fingerprint of an App::From request.
absl::StatusOr<WriteOrReject> ReadCommand(const CommandRoute& route, const Caller& caller, std::string_view method,
                                          std::unique_ptr<Message> request, Admission::Values values,
                                          absl::Time deadline);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_GRPC_COMMAND_H_
