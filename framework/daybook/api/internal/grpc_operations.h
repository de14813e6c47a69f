#ifndef DAYBOOK_API_INTERNAL_GRPC_OPERATIONS_H_
#define DAYBOOK_API_INTERNAL_GRPC_OPERATIONS_H_

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/api/internal/api.h"
#include "daybook/app/internal/write_head.h"

// A gRPC API can have messages for what REST has in headers: the options of a write, and the operation that results.
// Their fields are found by name (docs/guides/resource-apis.md). Thread safety: free functions.
namespace daybook::app::internal {

// Reads the head of a write, and clears the request's grpc_only field `options`. If it has no such field, or that field
// leaves a value out, the metadata apply. Fails like ReadWriteHead, but with reasons that name the options.
absl::StatusOr<WriteHead> TakeWriteOptions(const CommandRoute& route, const Caller& caller, const std::string& resource,
                                           Admission::Values metadata, absl::Time deadline, Message& request);

// Returns whether the type has the fields id, state and consistency_token.
bool IsOperationType(const google::protobuf::Descriptor& type);

// The fields of a write's response that has an operation.
struct OperationFields {
  // Returns nullopt if the type has no `operation`, or has a field that the route cannot fill.
  static std::optional<OperationFields> Of(const google::protobuf::Descriptor& response, const CommandRoute& route);

  const FieldDescriptor* operation;
  const FieldDescriptor* resource = nullptr;  // of the type that the route shows
};

// Fills those fields of an operation that its type has.
void FillOperation(const WriteResult& result, Message& operation);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_GRPC_OPERATIONS_H_
