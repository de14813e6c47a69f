#ifndef DAYBOOK_SUBSCRIPTIONS_INTERNAL_LISTENER_H_
#define DAYBOOK_SUBSCRIPTIONS_INTERNAL_LISTENER_H_

#include <cstdint>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "daybook/app/engine.h"
#include "daybook/base/internal/backoff.h"
#include "daybook/observe/metrics.h"
#include "daybook/runtime/internal/leader_work.h"
#include "daybook/subscriptions/internal/dispatcher.h"
#include "daybook/subscriptions/internal/listener_letters.h"
#include "daybook/subscriptions/internal/listener_source.h"
#include "daybook/subscriptions/internal/listener_stops.h"
#include "daybook/subscriptions/internal/listener_store.h"
#include "daybook/v1/listener.pb.h"

namespace daybook::subscriptions::internal {

// The loop of one listener. It runs while this instance leads partition 0, and handles one batch of events at a time.
//
// Thread safety: call Start and Stop from one thread, and everything else from any thread.
// Invariants:
//   1. The stored cursor passes an event only after its commands have outcomes, or it is a durable dead letter.
//   2. After any error or failover, the loop starts again from the stored cursor. Command ids suppress the repeats.
//   3. The checkpoint lists an event before its commands are executed. If their outcomes may have expired when the
//      event is repeated, it becomes a dead letter instead.
//   4. Only a cursor that has moved is written. That adds no event, so two services cannot keep each other busy.
//   5. It handles no event of a batch that shows a gap or a renamed input, until an operator accepts that.
class Listener {
 public:
  // The engine and the metrics outlive it.
  Listener(const ListenerPart& part, Connector connector, app::Engine& engine, observe::Metrics& metrics);

  void Start();
  // Gives the current batch a moment to finish, and joins the thread. Required after Start.
  void Stop();

  bus::DeadLetterBox& letters() { return letters_; }
  // Returns what operators should know; "" if all is well.
  std::string problem() const;
  // Only a wait for the source is pending work. Commands depend on their own partitions, which report their commits.
  runtime::internal::WorkProgress Progress(PartitionId partition) const;
  // Returns OK if the source serves this instance at the stored cursor. It blocks for a few seconds at most.
  absl::Status Probe() const;

  // After LOG_REPLACED, reads the source from its beginning. It skips the events that were recorded up to `after`, or
  // by default, up to the latest ones that it has seen. kFailedPrecondition: the source has not refused the cursor.
  absl::Status Resume(std::optional<Timestamp> after);
  // Lets the listener pass what it has stopped at. kFailedPrecondition: `key` is not that ListenerStop's.
  absl::Status Skip(const std::string& key);

 private:
  // One connection to the source.
  struct Session {
    std::uint64_t term = 0;
    std::uint64_t resumes = 0;
    v1::ListenerCheckpoint checkpoint;
    std::string stored_cursor;
    absl::Duration next_idle_write;
    std::set<std::string> skipped_types;
    bool has_logged_repeat = false;
  };

  void Run(const std::stop_token& stop);
  absl::Status Follow(Session& session, const std::stop_token& stop);
  // Returns the indexes of the events that need SourceReader::MarkRepeats.
  std::vector<std::size_t> PossibleRepeats(const ReceivedBatch& batch, const v1::ListenerCheckpoint& checkpoint);
  // Returns false for an event to skip. Precondition: it is not malformed.
  bool IsWanted(const ReceivedEvent& event, Session& session) const;
  absl::Status StopAt(const ListenerStop& stop);
  absl::Status Handle(ReceivedBatch batch, Session& session);
  absl::Status Process(std::vector<EventJob>& jobs, Session& session);
  bool NoteStarted(std::vector<EventJob>& jobs, v1::ListenerCheckpoint& checkpoint) const;
  absl::Status StoreCheckpoint(Session& session);
  void ReportFailure(const absl::Status& error, const Session& session);
  void SetProblem(const absl::Status& problem);
  // The source is overdue after `patience`, or earlier if it is awaited already.
  void AwaitSource(absl::Duration patience);
  void StopAwaitingSource();

  // Constant, or with their own synchronization.
  const std::string name_;
  ListenerStore store_;
  const Dispatcher dispatcher_;
  ListenerLetterBox letters_;
  observe::Counter handled_;
  observe::Counter skipped_;
  observe::Counter dead_lettered_;
  observe::Gauge has_problem_;
  observe::Gauge lag_;
  const Connector connector_;

  // Guarded by the store's mutex.
  std::uint64_t resumes_ = 0;
  std::string stopped_at_;  // ListenerStop::key

  // Used only by the thread.
  daybook::internal::Backoff backoff_{absl::Milliseconds(50), absl::Seconds(3)};

  mutable absl::Mutex mu_;
  absl::Status problem_ ABSL_GUARDED_BY(mu_);
  std::uint64_t waits_ended_ ABSL_GUARDED_BY(mu_) = 0;
  absl::Duration overdue_at_ ABSL_GUARDED_BY(mu_) = absl::InfiniteDuration();  // monotonic

  std::jthread thread_;
};

}  // namespace daybook::subscriptions::internal

#endif  // DAYBOOK_SUBSCRIPTIONS_INTERNAL_LISTENER_H_
