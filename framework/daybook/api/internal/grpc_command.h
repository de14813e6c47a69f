#ifndef DAYBOOK_API_INTERNAL_GRPC_COMMAND_H_
#define DAYBOOK_API_INTERNAL_GRPC_COMMAND_H_

#include <memory>
#include <string>
#include <string_view>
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

// The write that `command` asks for; `values` are the metadata that belong to it.
absl::StatusOr<WriteRequest> ReadCommand(const CommandRoute& route, const Caller& caller,
                                         std::unique_ptr<Message> command, Admission::Values values,
                                         absl::Time deadline);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_GRPC_COMMAND_H_
