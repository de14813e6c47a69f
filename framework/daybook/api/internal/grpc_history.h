#ifndef DAYBOOK_API_INTERNAL_GRPC_HISTORY_H_
#define DAYBOOK_API_INTERNAL_GRPC_HISTORY_H_

#include <memory>

#include "daybook/api/internal/api.h"
#include "daybook/grpc/internal/named_methods.h"

namespace daybook::app::internal {

// Returns the service daybook.v1.Histories, which serves the aggregates that have a History or StateAt route.
std::unique_ptr<rpc::NamedMethods> MakeHistoryService(const std::shared_ptr<const Api>& api);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_GRPC_HISTORY_H_
