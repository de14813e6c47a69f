#include "daybook/grpc/unary_call.h"

#include <grpcpp/server_context.h>
#include <grpcpp/support/server_callback.h>
#include <grpcpp/support/status.h>

#include "daybook/base/clock.h"
#include "daybook/base/internal/check.h"
#include "daybook/base/log.h"
#include "daybook/grpc/internal/metadata.h"
#include "daybook/grpc/internal/queued_call.h"
#include "daybook/grpc/internal/status.h"

namespace daybook::rpc {

UnaryCall::UnaryCall(::grpc::CallbackServerContext* context) : context_(context), reactor_(context->DefaultReactor()) {}

UnaryCall::UnaryCall(UnaryCall&& other) noexcept
    : context_(other.context_),
      reactor_(std::exchange(other.reactor_, nullptr)),
      queued_(std::exchange(other.queued_, nullptr)) {}

UnaryCall& UnaryCall::operator=(UnaryCall&& other) noexcept {
  if (this != &other) {
    UnaryCall old(std::move(*this));
    context_ = other.context_;
    reactor_ = std::exchange(other.reactor_, nullptr);
    queued_ = std::exchange(other.queued_, nullptr);
  }
  return *this;
}

UnaryCall::~UnaryCall() {
  if (reactor_ == nullptr && queued_ == nullptr) return;
  Finish(absl::InternalError("a handler dropped a call without a response"), "");
}

void UnaryCall::Finish(const absl::Status& status, std::string_view domain) { Finish(ToGrpc(status, domain)); }

void UnaryCall::Finish(const Reject& reject, std::string_view domain) { Finish(ToGrpc(reject, domain)); }

void UnaryCall::Finish(const ::grpc::Status& status) {
  if (queued_ != nullptr) return std::exchange(queued_, nullptr)->Finish(status);
  DAYBOOK_CHECK(reactor_ != nullptr, "a call is finished once");
  std::exchange(reactor_, nullptr)->Finish(status);
}

std::optional<std::string_view> UnaryCall::Metadata(std::string_view key) const {
  const std::vector<std::string_view> values = MetadataAll(key);
  if (values.empty()) return std::nullopt;
  return values.front();
}

std::vector<std::string_view> UnaryCall::MetadataAll(std::string_view key) const {
  return internal::MetadataValues(*context_, key);
}

void UnaryCall::AddTrailing(std::string_view key, std::string_view value) {
  context_->AddTrailingMetadata(std::string(key), std::string(value));
}

absl::Time UnaryCall::deadline() const {
  const gpr_timespec raw = context_->raw_deadline();
  if (gpr_time_cmp(raw, gpr_inf_future(raw.clock_type)) == 0) return absl::InfiniteFuture();
  const gpr_timespec left = gpr_time_sub(raw, gpr_now(raw.clock_type));
  return ToAbslTime(Clock::System().Now()) + absl::Microseconds(gpr_timespec_to_micros(left));
}

bool UnaryCall::cancelled() const { return context_->IsCancelled(); }

std::string UnaryCall::peer() const { return context_->peer(); }

namespace internal {

void LogThrown(const char* what) {
  Log(LogLevel::kError, "a gRPC handler threw an exception", {{"what", std::string(what)}});
}

}  // namespace internal

}  // namespace daybook::rpc
