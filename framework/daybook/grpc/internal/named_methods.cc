#include "daybook/grpc/internal/named_methods.h"

#include <grpcpp/grpcpp.h>

#include "absl/strings/str_cat.h"
#include "daybook/grpc/internal/byte_service.h"
#include "daybook/grpc/internal/queued_call.h"

namespace daybook::rpc {

absl::Status BytesCall::BeginLongWait() { return internal::QueuedCall::BeginLongWait(call_); }

void BytesCall::Respond(std::string_view response) {
  const ::grpc::Slice slice(response.data(), response.size());
  *response_ = ::grpc::ByteBuffer(&slice, 1);
  call_.Finish(::grpc::Status::OK);
}

class NamedMethods::Service final : public internal::ByteService {
 public:
  Service(const std::string& name, std::vector<Method> methods) {
    for (Method& method : methods) Add(absl::StrCat("/", name, "/", method.name), {.unary = std::move(method.handle)});
  }
};

NamedMethods::NamedMethods(std::string service, std::vector<Method> methods)
    : name_(std::move(service)), service_(std::make_unique<Service>(name_, std::move(methods))) {}

NamedMethods::~NamedMethods() = default;

ServiceEntry NamedMethods::entry() const { return {name_, service_.get()}; }

}  // namespace daybook::rpc
