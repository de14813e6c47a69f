#ifndef DAYBOOK_GRPC_INTERNAL_CALL_LIMITS_H_
#define DAYBOOK_GRPC_INTERNAL_CALL_LIMITS_H_

#include <grpcpp/support/byte_buffer.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "daybook/base/internal/budget.h"
#include "daybook/grpc/internal/connections.h"
#include "daybook/grpc/internal/server.h"

namespace daybook::rpc::internal {

// Under pressure, streams are refused first, and health checks last.
enum class CallKind : std::uint8_t { kStream, kUnary, kHealth };

// What the connections and calls of one server may take of the process's budget. Thread safety: any thread.
class CallLimits {
 public:
  CallLimits(const ServerOptions& options, daybook::internal::Budget& budget);

  Connections& connections() { return connections_; }
  bool IsUnderPressure() const { return call_bytes_.IsUnderPressure() || unread_bytes_.IsUnderPressure(); }

 private:
  friend class CallTicket;

  const Audience audience_;
  const std::size_t request_bytes_max_;
  daybook::internal::Allowance call_bytes_;
  daybook::internal::Allowance unread_bytes_;
  Connections connections_;
  std::atomic<std::size_t> streaming_connections_ = 0;
};

// What one call holds of its server's limits. Every refusal for overload is kUnavailable, with the reason OVERLOADED.
//
// Thread safety: one thread at a time. The limits outlive it.
class CallTicket {
 public:
  CallTicket(CallLimits& limits, CallKind kind)
      : limits_(limits),
        kind_(kind),
        call_(limits.call_bytes_),
        small_response_(limits.call_bytes_),
        large_response_(limits.unread_bytes_) {}
  ~CallTicket();
  CallTicket(const CallTicket&) = delete;
  CallTicket& operator=(const CallTicket&) = delete;

  // Call it once, when the metadata has arrived. Even a refused call counts until it has ended.
  absl::Status Admit(const std::string& peer);
  // Counts the call's only request, and decompresses it in place. Other errors: kCancelled if it is null,
  // kResourceExhausted if it expands beyond the limit, and kInvalidArgument if it is damaged.
  absl::Status TakeRequest(grpc_byte_buffer* request);
  // Refuses the call if its connection has too many unread responses. TakeRequest includes it.
  absl::Status CheckUnread() const;
  // Call it instead of TakeRequest if the method reads the requests itself.
  void BeginRequestStream() { StopWaiting(); }
  // Counts a response until ResponseWasRead, the next response, or the end of the call.
  absl::Status HoldResponse(std::size_t bytes);
  void ResponseWasRead() { StopWaiting(); }
  // Counts the call as a stream. Admit does so for real streams. Call it at most once.
  absl::Status CheckStream();

 private:
  absl::Status TakeForCall(std::size_t bytes);
  void CountRefusal();
  void WaitForClient();
  void StopWaiting();

  CallLimits& limits_;
  const CallKind kind_;
  std::shared_ptr<ConnectionUse> connection_;
  daybook::internal::Lease call_;
  daybook::internal::Lease small_response_;
  daybook::internal::Lease large_response_;
  bool is_counted_stream_ = false;
  bool is_waiting_ = false;
};

}  // namespace daybook::rpc::internal

#endif  // DAYBOOK_GRPC_INTERNAL_CALL_LIMITS_H_
