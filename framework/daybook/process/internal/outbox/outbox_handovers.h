#ifndef DAYBOOK_PROCESS_INTERNAL_OUTBOX_OUTBOX_HANDOVERS_H_
#define DAYBOOK_PROCESS_INTERNAL_OUTBOX_OUTBOX_HANDOVERS_H_

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "daybook/base/strings.h"
#include "daybook/process/internal/outbox/outbox_reader.h"
#include "daybook/process/internal/outbox/outbox_setup.h"
#include "daybook/v1/process.pb.h"

namespace daybook::process::internal {

// Stores a lane's work with the outbox's process manager, and retries until that has succeeded.
//
// Thread safety: the runner's thread only.
// Invariant: the handovers of one aggregate take effect in order. After a failure, all later ones are sent again too.
class OutboxHandovers {
 public:
  enum class Timer : std::uint8_t { kPending, kFired };

  OutboxHandovers(OutboxSetup& setup, runtime::Partition& log) : setup_(setup), log_(log) {}
  ~OutboxHandovers();

  // A call with a `refusal` becomes a dead letter.
  void Add(Ticket ticket, const OutboxWork& work, Timer timer, const absl::Status& refusal);
  // Returns whether the process manager has, or will have, work of this aggregate.
  bool MayHold(const std::string& key) const;
  // Sends what can be sent, and returns the handovers that have become durable.
  std::vector<Ticket> Advance();

  bool IsSending(const std::string& key) const { return lines_.contains(key); }
  bool has_backlog() const { return size_ >= kInFlightMax; }

 private:
  static constexpr std::size_t kInFlightMax = 1024;
  static constexpr std::size_t kRoundMax = 64;  // of one aggregate

  struct Handover {
    Ticket ticket = 0;
    v1::OutboxHandover message;
    std::string traceparent;
  };
  // The handovers of one aggregate. The first few are sent together, as a round.
  struct Line {
    std::list<Handover> waiting;
    std::size_t unanswered = 0;
    std::size_t succeeded = 0;  // the length of the round's prefix that has not failed
    absl::Status failure;
    std::uint32_t failed_rounds = 0;
    HeldWork::Handle held;
  };
  using Results = ResultBox<std::pair<std::string, std::size_t>>;  // by aggregate and index in the round

  void SendRound(const std::string& key);
  void EndRound(const std::string& key, std::vector<Ticket>& durable);

  OutboxSetup& setup_;
  runtime::Partition& log_;
  const std::shared_ptr<Results> results_ = std::make_shared<Results>(setup_.waker);
  StringMap<Line> lines_;
  std::multimap<absl::Duration, std::string> next_rounds_;  // by monotonic time
  std::size_t size_ = 0;
  std::size_t in_flight_ = 0;
};

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_OUTBOX_OUTBOX_HANDOVERS_H_
