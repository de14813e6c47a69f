#ifndef DAYBOOK_API_INTERNAL_GRPC_VIEWS_H_
#define DAYBOOK_API_INTERNAL_GRPC_VIEWS_H_

#include <google/protobuf/descriptor.h>

#include <memory>

#include "daybook/api/internal/api.h"
#include "daybook/grpc/internal/named_methods.h"

namespace daybook::app::internal {

// Returns whether a method has the types of a declared View, List or Totals.
bool FitsView(const google::protobuf::MethodDescriptor& method, const ViewRoute& route);

// Serves a call of such a method. `response_type` is the default instance.
void ServeViewCall(const std::shared_ptr<const Api>& api, const ViewRoute& route, const Caller& caller,
                   const Message& request, const Message& response_type, rpc::BytesCall call);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_GRPC_VIEWS_H_
