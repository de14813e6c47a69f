#ifndef DAYBOOK_PROCESS_INTERNAL_RUNNER_RUNNER_IMPL_H_
#define DAYBOOK_PROCESS_INTERNAL_RUNNER_RUNNER_IMPL_H_

#include <array>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <stop_token>
#include <thread>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/strings.h"
#include "daybook/process/internal/outbox/outbox_lane.h"
#include "daybook/process/internal/process_runner.h"
#include "daybook/process/internal/runner/backlog.h"
#include "daybook/process/internal/runner/call_limiter.h"
#include "daybook/process/internal/runner/call_queue.h"
#include "daybook/process/internal/runner/clock_watch.h"
#include "daybook/process/internal/runner/failure_report.h"
#include "daybook/process/internal/runner/held_work.h"
#include "daybook/process/internal/runner/inline_steps.h"
#include "daybook/process/internal/runner/own_processes.h"
#include "daybook/process/internal/runner/work_queue.h"
#include "daybook/runtime/command_batch.h"
#include "daybook/runtime/internal/state_copies.h"

namespace daybook::process {

struct ProcessRunner::Impl {
  using WorkQueue = internal::WorkQueue;
  using TodoRow = internal::TodoRow;

  // What a process does at one time: it takes something, sends a command, or makes a call. A command that cannot be
  // carried out does not keep a deadline from being reached.
  enum class Side { kTakes, kSends, kCalls };
  static constexpr std::size_t kSidesWithTurns = 2;  // calls have queues instead

  struct Turn {
    explicit Turn(internal::Backlog& backlog) : memory(backlog.NewLease()) {}
    // Call it when rows have been added or removed.
    void Recount();

    daybook::internal::Lease memory;
    TodoRow row;                 // what is being done, or will be tried again
    std::list<TodoRow> waiting;  // behind it
    internal::HeldWork::Handle held;
    std::uint32_t failures = 0;  // in a row
    bool is_logged = false;      // one of these failures
    bool is_busy = false;
  };
  using Turns = StringMap<Turn>;  // by the process's key

  // The calls to one name.
  struct Callee {
    internal::Backlog backlog;
    daybook::internal::Lease memory = backlog.NewLease();  // of the queue
    internal::CallQueue queue;
    absl::Duration unhandled_since = absl::InfiniteDuration();  // when a call first found no handler
    bool is_unhandled = false;                                  // that was long ago, so its calls fail
  };
  // A call that is in flight, or whose response is being stored.
  struct BusyCall {
    internal::QueuedCall call;
    bool is_cancelled = false;
  };

  // A command that this program, or its aggregate's leader, cannot read. It stays on the to-do list.
  struct KeptCommand {
    internal::HeldWork::Handle held;
    std::uint32_t attempts = 0;
    bool is_in_turn = true;
  };

  struct Kind {
    std::string category;
    std::string todo;  // the name of its to-do list
    Calls calls = Calls::kNone;
    Take take;
    const runtime::internal::AggregateOps* ops = nullptr;
    CommandSender send;  // null: the router
    std::optional<projection::ReadModel> model;
    std::optional<WorkQueue> work;
    std::shared_ptr<internal::InlineSteps> inline_steps;  // null: they are off
    runtime::internal::StateCopies copies;                // for call handlers
    internal::FailureReport report;
    internal::HeldWork held;
    std::unique_ptr<internal::ProcessProgress> progress;
    std::unique_ptr<internal::OutboxSetup> outbox;  // set if this is the process manager of an outbox
    // The runner's thread only.
    std::vector<std::unique_ptr<internal::OutboxLane>> lanes;  // by log; null where another instance leads
    int begun = 0;                                             // as the work queue
    std::array<internal::Backlog, kSidesWithTurns> backlogs;   // of the turns
    std::array<Turns, kSidesWithTurns> turns;
    std::multimap<absl::Duration, std::pair<Side, std::string>> retries;
    std::map<std::string, Callee, std::less<>> callees;
    StringMap<BusyCall> busy_calls;           // by the key of their row
    std::map<std::string, KeptCommand> kept;  // by the key of their row
    std::string last_revisited;               // of these
    absl::Duration next_revisit;
    std::set<std::string> paused;  // the turns whose timers wait for a held aggregate
    // Under mu.
    std::size_t kept_count = 0;
    std::string last_error;
    std::vector<std::string> unhandled;
  };

  // What something came to that others have done.
  struct Result {
    Kind* kind = nullptr;
    Side side = Side::kTakes;
    std::string turn;
    absl::Status status;
    std::optional<Input> answer;  // for the process
    bool is_reported = false;     // the failure report has logged the status
    internal::ProcessProgress::Unanswered unanswered = {};
    std::optional<PartitionId> target = {};  // of a command that `sending` counts
    bool is_undeliverable = false;
  };

  Impl(runtime::Partition& p, const bus::CommandRouter& r, projection::ProjectionRunner& m, ProcessRunnerOptions o)
      : partition(p), router(r), models(m), options(o), own(p), clock_watch(*o.clock) {}

  // Runs a check of the start on each log.
  absl::Status CheckLogs(const std::function<absl::Status(runtime::Partition&)>& check);

  // These are the thread's.
  void Run(const std::stop_token& stop) ABSL_LOCKS_EXCLUDED(mu);
  absl::Duration Pause() const;
  void Look(Kind& kind);
  void BeginAnew(Kind& kind);
  void TakeResults() ABSL_LOCKS_EXCLUDED(mu);
  void TakeResult(Result result);
  // Gives what `next` has to its turns, as long as there is room.
  template <class Next>
  void OfferAll(Kind& kind, Side side, Next next);
  // Logs an error if the queue is full. Its name is "inputs", "commands", or the name that is called.
  static bool CheckRoom(Kind& kind, const internal::Backlog& backlog, std::string_view queue);
  void Offer(Kind& kind, Side side, std::string name, TodoRow row);
  void Retry(Kind& kind);
  // Behind the deadlines that may overtake inputs, and before everything else.
  void QueueFirst(Turn& turn, TodoRow row);
  void TakeNext(Turn& turn);
  // Does the turn's row, if it is still there.
  enum class Start { kDone, kLater, kGone };
  Start Begin(Kind& kind, Side side, const std::string& name, Turn& turn);
  Start Read(Kind& kind, Side side, const std::string& name, Turn& turn);
  void Continue(Kind& kind, Side side, Turns::iterator turn);
  void Fail(Kind& kind, Side side, const std::string& name, Turn& turn, const absl::Status& status);
  absl::Duration DelayAfter(std::uint32_t failures) const;
  void GiveRow(Kind& kind, const std::string& name, const Turn& turn);
  // Passes the input to the process. The result has `side` and `name`.
  void Give(Kind& kind, Side side, const std::string& name, const std::string& process_key, std::string_view row,
            Input input);
  void SendCommand(Kind& kind, const std::string& name, const Turn& turn);
  // Counts a command in `sending`. kUnavailable: too many wait for its partition.
  absl::Status ReserveTarget(const StreamId& stream, Result& result);
  bool IsFull() const ABSL_LOCKS_EXCLUDED(mu);
  // Counts a command that is in flight until its Finish, and sees to it that not too many go together.
  void Launch() ABSL_LOCKS_EXCLUDED(mu);

  // The thread's, in runner_calls.cc.
  static void ForgetCalls(Kind& kind);
  static void CancelCalls(Kind& kind);
  void OfferCalls(Kind& kind);
  // Returns false while the calls wait for a handler.
  bool CheckHandler(Kind& kind, const std::string& to, Callee& callee) ABSL_LOCKS_EXCLUDED(mu);
  static absl::Status NoHandlerError(const Kind& kind, const std::string& to);
  void QueueCalls(Kind& kind, const std::string& to, Callee& callee);
  void BeginCall(Kind& kind, const std::string& to, internal::QueuedCall call);
  bool IsWithheld(const StreamId& process, std::string_view call_id) const ABSL_LOCKS_EXCLUDED(withholding_mu);
  void MakeCall(Kind& kind, const std::string& row, const std::string& destination, v1::TodoCall todo);
  void TakeCallResult(Result result);

  // The thread's, in runner_kept.cc.
  void KeepCommand(Kind& kind, Turns::iterator turn, const absl::Status& why);
  // Once a second, retries kept commands and paused turns.
  void Revisit(Kind& kind) ABSL_LOCKS_EXCLUDED(mu);
  void RevisitCommands(Kind& kind);
  void ForgetKept(Kind& kind) ABSL_LOCKS_EXCLUDED(mu);

  // In runner_outboxes.cc. The last four are the thread's.
  absl::Status AttachOutbox(Kind& kind, const internal::OutboxCode& code, From from);
  void WarnOfMissingOutboxes() const;
  void AdvanceLanes(Kind& kind);
  // Returns the time up to which deadlines may fire. It is now, unless an outbox is behind its log.
  Timestamp DeadlineTime(const Kind& kind) const;
  bool HoldsTimers(const Kind& kind, const std::string& key) const;
  static void FinishLanes(Kind& kind);

  // The thread's, in process_status.cc.
  // Completes `failure` from the row with this key and from the status, and shows it to operators.
  void Hold(Kind& kind, internal::HeldWork::Handle& handle, std::string_view row, ProcessFailure failure,
            const absl::Status& status) ABSL_LOCKS_EXCLUDED(mu);
  Timestamp RecordedAt(std::string_view row) const;
  static bool IsWorthLogging(const absl::Status& status);
  static void LogFailure(const Kind& kind, const std::string& process_key, const absl::Status& status);
  static void SkipRequestedBackoffs(Kind& kind);

  // From any thread.
  Kind* Find(std::string_view category) const;
  std::optional<RetryPolicy> PolicyOf(const Kind& kind, std::string_view to) const;
  Timestamp StuckBefore() const;
  void Return(Result result) ABSL_LOCKS_EXCLUDED(mu);
  void Finish(Result result) ABSL_LOCKS_EXCLUDED(mu);
  ProcessStatus StatusOf(const Kind& kind) const ABSL_LOCKS_EXCLUDED(mu);

  runtime::Partition& partition;
  const bus::CommandRouter& router;
  projection::ProjectionRunner& models;
  const ProcessRunnerOptions options;
  const Timestamp started_at = options.clock->Now();
  internal::OwnProcesses own;
  internal::ClockWatch clock_watch;
  const std::shared_ptr<daybook::internal::Waker> waker = std::make_shared<daybook::internal::Waker>();
  internal::CallLimiter limiter{[this] { waker->Wake(); }};
  std::vector<std::unique_ptr<Kind>> kinds;  // fixed once it runs
  // The thread's.
  std::optional<runtime::CommandBatch> batch;
  std::size_t batched = 0;
  std::map<PartitionId, std::size_t> sending;  // the commands in flight, by the partition of their aggregate
  std::size_t waiting_bytes = 0;
  std::size_t first_kind = 0;
  bool is_ending = false;  // nothing new begins

  mutable absl::Mutex withholding_mu;
  Withholding withholding ABSL_GUARDED_BY(withholding_mu);

  mutable absl::Mutex mu;
  std::vector<Result> results ABSL_GUARDED_BY(mu);
  std::size_t in_flight ABSL_GUARDED_BY(mu) = 0;
  std::jthread thread;  // last: it uses all of the above
};

}  // namespace daybook::process

#endif  // DAYBOOK_PROCESS_INTERNAL_RUNNER_RUNNER_IMPL_H_
