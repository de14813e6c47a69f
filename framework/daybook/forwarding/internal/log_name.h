#ifndef DAYBOOK_FORWARDING_INTERNAL_LOG_NAME_H_
#define DAYBOOK_FORWARDING_INTERNAL_LOG_NAME_H_

#include <grpcpp/grpcpp.h>

#include <functional>

#include "absl/status/status.h"
#include "daybook/v1/forwarding.pb.h"

namespace daybook::forwarding {

using LogCheck = std::function<absl::Status(const v1::LogName&)>;

// Names the log that a call is meant for.
void NameLog(const v1::LogName& name, ::grpc::ClientContext& call);

// Returns the status that refuses a call for another log. A call without a name is accepted. `check` may be empty.
::grpc::Status CheckLog(const LogCheck& check, const ::grpc::ServerContextBase& call);

}  // namespace daybook::forwarding

#endif  // DAYBOOK_FORWARDING_INTERNAL_LOG_NAME_H_
