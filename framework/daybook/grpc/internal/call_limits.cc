#include "daybook/grpc/internal/call_limits.h"

#include <grpc/byte_buffer.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/grpc/internal/decompression.h"

namespace daybook::rpc::internal {
namespace {

using Ceiling = daybook::internal::Allowance::Ceiling;

// What gRPC and a method keep for a call, besides its messages.
constexpr std::size_t kUnaryCallBytes = std::size_t{32} << 10U;
constexpr std::size_t kStreamBytes = std::size_t{8} << 10U;
constexpr std::size_t kRefusalBytes = std::size_t{4} << 10U;
constexpr std::size_t kSmallResponseBytesMax = std::size_t{64} << 10U;
constexpr std::size_t kFairShares = 32;

absl::Status Overloaded(const char* what) {
  const absl::Status refusal = absl::UnavailableError(absl::StrCat(what, " Try again later, or on another instance."));
  return WithRetryAfter(WithReason(refusal, "OVERLOADED"), absl::Seconds(1));
}

}  // namespace

CallLimits::CallLimits(const ServerOptions& options, daybook::internal::Budget& budget)
    : audience_(options.audience),
      request_bytes_max_(options.request_bytes_max),
      call_bytes_(options.memory_bytes_max, &budget.request_bytes()),
      unread_bytes_(options.unread_bytes_max, &budget.unread_bytes()),
      connections_(options.connections_max, audience_ == Audience::kPeers ? budget.peer_files() : budget.grpc_files(),
                   audience_ == Audience::kPeers ? absl::InfiniteDuration() : options.stall_timeout) {}

CallTicket::~CallTicket() {
  if (connection_ == nullptr) return;
  StopWaiting();
  connection_->call_bytes -= call_.amount();
  if (is_counted_stream_ && --connection_->streams == 0) --limits_.streaming_connections_;
  if (kind_ != CallKind::kHealth && --connection_->calls == 0) connection_->NoteProgress();
}

absl::Status CallTicket::Admit(const std::string& peer) {
  connection_ = limits_.connections_.Find(peer);
  if (kind_ != CallKind::kHealth) ++connection_->calls;
  WaitForClient();
  absl::Status taken = TakeForCall(kind_ == CallKind::kUnary ? kUnaryCallBytes : kStreamBytes);
  if (!taken.ok()) CountRefusal();
  return taken.ok() && kind_ == CallKind::kStream && limits_.audience_ == Audience::kCallers ? CheckStream() : taken;
}

// A refusal takes memory until it is sent. A client that goes on calling without reading loses its connection.
void CallTicket::CountRefusal() {
  limits_.connections_.NoteRefusal();
  call_.TakeAnyway(kRefusalBytes);
  connection_->call_bytes += kRefusalBytes;
  if (connection_->call_bytes > limits_.call_bytes_.limit() / kFairShares &&
      !limits_.call_bytes_.HasRoom(0, Ceiling::kWithReserve)) {
    connection_->ShutDown();
  }
}

absl::Status CallTicket::TakeRequest(grpc_byte_buffer* request) {
  if (request == nullptr) return absl::CancelledError("The call has ended without a complete request.");
  DAYBOOK_RETURN_IF_ERROR(CheckUnread());
  const auto take = [this](std::size_t bytes) { return TakeForCall(bytes); };
  DAYBOOK_RETURN_IF_ERROR(take(grpc_byte_buffer_length(request)));
  DAYBOOK_RETURN_IF_ERROR(Decompress(*request, limits_.request_bytes_max_, take));
  StopWaiting();
  return absl::OkStatus();
}

// A method builds its response before that can be counted, so it must not run for a client that is not reading.
absl::Status CallTicket::CheckUnread() const {
  const daybook::internal::Allowance& unread = limits_.unread_bytes_;
  const std::size_t share = unread.HasRoom(0) ? unread.limit() / kFairShares : 0;
  if (limits_.audience_ == Audience::kPeers || connection_->unread_bytes <= share || !unread.IsUnderPressure()) {
    return absl::OkStatus();
  }
  return Overloaded("Too many responses of this connection are waiting to be read.");
}

// A connection with a stream is never idle, so streams must leave some connections to other calls.
absl::Status CallTicket::CheckStream() {
  if (limits_.IsUnderPressure()) return Overloaded("The service is too busy for another stream.");
  is_counted_stream_ = true;
  if (connection_->streams++ > 0) return absl::OkStatus();
  if (++limits_.streaming_connections_ <= std::max<std::size_t>(limits_.connections_.limit() * 3 / 4, 1)) {
    return absl::OkStatus();
  }
  return Overloaded("Too many connections have open streams.");
}

// The second half of the memory is for connections that hold little of it.
absl::Status CallTicket::TakeForCall(std::size_t bytes) {
  const bool holds_little = connection_->call_bytes <= limits_.call_bytes_.limit() / kFairShares;
  Ceiling ceiling = Ceiling::kHalf;
  if (holds_little && kind_ == CallKind::kUnary) ceiling = Ceiling::kWhole;
  if (holds_little && kind_ == CallKind::kHealth) ceiling = Ceiling::kWithReserve;
  if (limits_.audience_ == Audience::kPeers) {
    call_.TakeAnyway(bytes);
  } else if (!call_.Take(bytes, ceiling)) {
    static const auto* const refusal = new absl::Status(Overloaded("Too many calls are in flight."));
    return *refusal;
  }
  connection_->call_bytes += bytes;
  return absl::OkStatus();
}

absl::Status CallTicket::HoldResponse(std::size_t bytes) {
  if (connection_ == nullptr) return absl::OkStatus();
  StopWaiting();
  const bool is_stream = kind_ == CallKind::kStream;
  const bool is_small = bytes <= kSmallResponseBytesMax;
  absl::Status held;
  if (is_small && !is_stream) {
    small_response_.TakeAnyway(bytes);  // it may acknowledge a write
  } else if (limits_.audience_ == Audience::kPeers || limits_.unread_bytes_.used() == 0) {
    large_response_.TakeAnyway(bytes);
  } else if (!large_response_.Take(bytes, is_stream && !is_small ? Ceiling::kHalf : Ceiling::kWhole)) {
    large_response_.TakeAnyway(bytes);  // gRPC may keep it until the call has ended
    held = Overloaded("Too many responses are waiting to be read.");
  }
  connection_->call_bytes += small_response_.amount();
  connection_->unread_bytes += large_response_.amount();
  WaitForClient();
  return held;
}

void CallTicket::WaitForClient() {
  is_waiting_ = true;
  if (connection_->waiting_calls == 0) connection_->NoteProgress();
  ++connection_->waiting_calls;
}

void CallTicket::StopWaiting() {
  if (!std::exchange(is_waiting_, false)) return;
  connection_->call_bytes -= small_response_.amount();
  connection_->unread_bytes -= large_response_.amount();
  small_response_.GiveBack();
  large_response_.GiveBack();
  --connection_->waiting_calls;
  connection_->NoteProgress();
}

}  // namespace daybook::rpc::internal
