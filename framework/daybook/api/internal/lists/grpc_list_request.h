#ifndef DAYBOOK_API_INTERNAL_LISTS_GRPC_LIST_REQUEST_H_
#define DAYBOOK_API_INTERNAL_LISTS_GRPC_LIST_REQUEST_H_

#include "daybook/api/internal/api.h"
#include "daybook/api/internal/reads.h"

// Converts the request of a gRPC list method to the parameters of its route. Thread safety: free functions.
namespace daybook::app::internal {

// Reads `cursor`, `limit` and the path's variables. Every other field that is set becomes a parameter, and a repeated
// one gives several values. holder_gte stands for holder.gte, unless the row has a field of that name.
PageRequest PageRequestOf(const ViewRoute& route, const Message& request);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_LISTS_GRPC_LIST_REQUEST_H_
