#ifndef DAYBOOK_API_INTERNAL_GRPC_API_H_
#define DAYBOOK_API_INTERNAL_GRPC_API_H_

#include <memory>
#include <vector>

#include "daybook/api/internal/api.h"
#include "daybook/grpc/internal/named_methods.h"

namespace daybook::app::internal {

// The gRPC services that the .proto files of the routes' messages declare. A method belongs to the route
//   - whose command it takes; it gives the view's message, or google.protobuf.Empty;
//   - whose view's message it gives, and whose path's variables are fields of what it takes;
//   - whose list it gives: a message with `items` and `next_cursor`, and optionally `total` and `total_is_exact`.
// Next to them are daybook.v1.Operations, for many commands in one call, and daybook.v1.Histories.
// Adds the other methods to `unserved`. Headers are metadata under the same names.
std::vector<std::unique_ptr<rpc::NamedMethods>> MakeServices(
    const std::shared_ptr<const Api>& api, std::vector<const google::protobuf::MethodDescriptor*>& unserved);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_GRPC_API_H_
