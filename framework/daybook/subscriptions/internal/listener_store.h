#ifndef DAYBOOK_SUBSCRIPTIONS_INTERNAL_LISTENER_STORE_H_
#define DAYBOOK_SUBSCRIPTIONS_INTERNAL_LISTENER_STORE_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/status.h"
#include "daybook/codec/message_codec.h"
#include "daybook/runtime/partition.h"
#include "daybook/subscriptions/internal/listener_source.h"

namespace daybook::subscriptions::internal {

// Collects the results of asynchronous requests. Their handlers share it, so the caller may stop waiting.
// Thread safety: every method from any thread.
class OutcomeInbox : public std::enable_shared_from_this<OutcomeInbox> {
 public:
  using Result = std::pair<std::size_t, absl::StatusOr<runtime::CommandOutcome>>;

  // Returns a handler that delivers its result under `tag`.
  runtime::OutcomeHandler HandlerFor(std::size_t tag);
  // Returns the results that have arrived, after waiting up to kListenerPoll for the first.
  std::vector<Result> Take();

 private:
  absl::Mutex mu_;
  std::vector<Result> results_ ABSL_GUARDED_BY(mu_);
};

// A listener's rows (proto/daybook/v1/listener.proto). They are input positions of partition 0, so backups and the
// cluster's journal carry them. Every instance can read them, but only that partition's leader writes.
//
// Thread safety: every method from any thread. Writers hold mutex() from their read to their write.
class ListenerStore {
 public:
  // The suffix of the input's name, and the value.
  using Row = std::pair<std::string, std::string>;

  ListenerStore(const std::string& listener, runtime::Partition& first)
      : prefix_("daybook.listener/" + listener), first_(first) {}

  absl::Mutex& mutex() { return mu_; }
  const runtime::PartitionOptions& options() const { return first_.options(); }
  // Returns the current leadership term; 0 if another instance leads.
  std::uint64_t term() const { return first_.term(); }
  // Returns an error if work that began in this term must be abandoned.
  absl::Status CheckTerm(std::uint64_t term) const;
  // Makes CheckTerm fail once `grace` has passed.
  void Close(absl::Duration grace);

  // A row that does not exist is an empty message.
  template <class Message>
  absl::StatusOr<Message> Read(const std::string& suffix) const {
    DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> row, first_.store().FindInputPosition(prefix_ + suffix));
    Message message;
    if (row) DAYBOOK_RETURN_IF_ERROR(codec::ParseStrictly(*row, message));
    return message;
  }

  // Returns when all rows are durable. After an error, any of them may have been written.
  absl::Status Write(std::vector<Row> rows, std::uint64_t term);

 private:
  const std::string prefix_;
  runtime::Partition& first_;
  absl::Mutex mu_;
  std::atomic<std::int64_t> closed_at_us_ = INT64_MAX;  // by the monotonic clock
};

}  // namespace daybook::subscriptions::internal

#endif  // DAYBOOK_SUBSCRIPTIONS_INTERNAL_LISTENER_STORE_H_
