#ifndef DAYBOOK_API_INTERNAL_GRPC_BATCH_H_
#define DAYBOOK_API_INTERNAL_GRPC_BATCH_H_

#include <memory>

#include "daybook/api/internal/api.h"
#include "daybook/grpc/internal/named_methods.h"

namespace daybook::app::internal {

// The service daybook.v1.Operations: many commands in one call, each of a type that one of the routes takes.
std::unique_ptr<rpc::NamedMethods> MakeBatchService(const std::shared_ptr<const Api>& api);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_GRPC_BATCH_H_
