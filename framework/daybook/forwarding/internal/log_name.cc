#include "daybook/forwarding/internal/log_name.h"

#include <string>

#include "daybook/grpc/internal/status.h"

namespace daybook::forwarding {
namespace {

constexpr const char* kLogNameKey = "daybook-log-bin";

}  // namespace

void NameLog(const v1::LogName& name, ::grpc::ClientContext& call) {
  call.AddMetadata(kLogNameKey, name.SerializeAsString());
}

::grpc::Status CheckLog(const LogCheck& check, const ::grpc::ServerContextBase& call) {
  const auto found = call.client_metadata().find(kLogNameKey);
  if (!check || found == call.client_metadata().end()) return ::grpc::Status::OK;
  v1::LogName name;
  if (!name.ParseFromString(std::string(found->second.data(), found->second.size()))) {
    return {::grpc::StatusCode::INVALID_ARGUMENT, "the name of the log is malformed"};
  }
  const absl::Status checked = check(name);
  return checked.ok() ? ::grpc::Status::OK : rpc::ToGrpc(checked, "daybook");
}

}  // namespace daybook::forwarding
