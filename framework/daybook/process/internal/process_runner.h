#ifndef DAYBOOK_PROCESS_INTERNAL_PROCESS_RUNNER_H_
#define DAYBOOK_PROCESS_INTERNAL_PROCESS_RUNNER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/bus/internal/command_router.h"
#include "daybook/core/reaction.h"
#include "daybook/process/call.h"
#include "daybook/process/internal/outbox/outbox_process.h"
#include "daybook/process/internal/process_aggregate.h"
#include "daybook/process/internal/step_code.h"
#include "daybook/process/internal/todo_list.h"
#include "daybook/process/internal/upcast_input.h"
#include "daybook/projection/projector.h"
#include "daybook/runtime/executor.h"
#include "daybook/runtime/partition.h"

namespace daybook::process {

namespace internal {
class RunnerAccess;
}  // namespace internal

// The pending work of all instances of one process manager.
struct ProcessStatus {
  std::string name;             // the category
  std::uint64_t inputs = 0;     // events to handle; this and the next four are capped at 10,000
  std::uint64_t commands = 0;   // commands to send, or without an outcome yet
  std::uint64_t calls = 0;      // external calls to make, or without a response yet
  std::uint64_t deadlines = 0;  // deadlines that are set
  std::uint64_t not_taken = 0;  // events not handled because the instance had ended or was already running
  std::uint64_t held = 0;       // process instances waiting for a retry after a failure
  std::string last_error;       // the most recent failure; "" if there was none
  // How far the wall clock is behind a time that it has shown before. Deadlines can be that late.
  std::uint64_t clock_behind_seconds = 0;
  std::uint64_t calls_failed = 0;   // attempts without a definite response, since the start
  std::uint64_t calls_refused = 0;  // calls that ended with CallRefusedError, since the start
  // Instances that cannot continue, or whose work still fails after ProcessRunnerOptions::stuck_after.
  std::uint64_t sagas_stuck = 0;
  // Commands that no aggregate accepts, since the start.
  std::uint64_t commands_misrouted = 0;
  std::map<std::string, std::uint64_t> calls_failing = {};  // calls whose last attempt has failed, by name
  std::vector<std::string> calls_unhandled = {};            // names that are called, but have no handler
};

// A call, command or input of a process instance whose last attempt has failed.
struct ProcessFailure {
  std::string process_key;
  std::string call;  // the name that is called; "" for a command or an input
  std::string error;
  std::string response;        // as given to WithResponse; it may hold personal data
  std::uint32_t attempts = 0;  // since this service instance took up the work
  Timestamp since;             // when the work was recorded
  bool is_stuck = false;       // that was longer ago than ProcessRunnerOptions::stuck_after
};

struct ProcessRunnerOptions {
  std::size_t in_flight_max = 1024;  // inputs and commands of all process instances
  absl::Duration retry_delay_min = absl::Milliseconds(50);
  absl::Duration retry_delay_max = absl::Minutes(1);
  // The interval at which deadlines are checked. A deadline may fire this much too late.
  absl::Duration tick = absl::Milliseconds(100);
  const Clock* clock = &Clock::System();
  // The fraction of events that may be handled inline: in the commit that stores the event, together with the commands
  // that follow from it. 0 disables inline steps, and tests use values in between.
  double inline_share = 1;
  absl::Duration stuck_after = absl::Minutes(1);  // the age at which failing work counts as stuck
};

// Runs process managers from their to-do lists. It delivers events, deadlines and results to the process instances,
// their commands to the aggregates, and their external calls to the registered handlers. Where it can, it handles an
// event and the resulting commands inline, in the event's own commit.
//
//   DAYBOOK_RETURN_IF_ERROR((runner.Add<TodoList<Onboarding, From::kNow>, Payee, ProcessAggregate<Onboarding>>()));
//   ProcessRunner processes(*partition, router, runner, {});
//   DAYBOOK_RETURN_IF_ERROR((processes.Add<Onboarding, From::kNow, Payee>()));   // before runner.Start()
//   runner.Start();
//   processes.Start();
//
// If several service instances share the log, each runs the process instances of the partitions that it leads, and
// resumes the previous leader's work after a failover (docs/internals/design/processes.md).
//
// Thread safety: call Add and then Start from one thread, and everything else from any thread. The partition, router
// and projections must outlive it.
// Invariants:
//   1. All work recorded in the log survives a crash. Each event and deadline is handled once, and each command takes
//      effect once: a retry has the same id, and is deduplicated by its stored outcome or its events.
//   2. A process instance handles one input at a time, in order. A failure delays only that instance.
//   3. Nothing is sent until the to-do list has caught up with the log, both at the start and after each failover.
//   4. Causally related events of different partitions reach a process instance in the order in which they were
//      recorded, provided that the partitions share a RisingClock (base/internal/rising_clock.h), and P has no
//      kLocalInputs.
//   5. An external call is made at least once, and one response is used. Calls in flight delay only other calls to the
//      same name and destination. A call that waits for its retry delays none, and retries take turns with new calls.
class ProcessRunner {
 public:
  ProcessRunner(runtime::Partition& partition, const bus::CommandRouter& router, projection::ProjectionRunner& models,
                ProcessRunnerOptions options);
  // Calls Stop().
  ~ProcessRunner();

  // Converts the events of this category that an earlier release left in the to-do lists. Call it before Add.
  void UpcastWith(std::string category, codec::Upcasters upcasters) {
    if (!upcasters.empty()) upcasters_[std::move(category)] = std::move(upcasters);
  }

  // Adds a process manager, whose TodoList must be among the projections. With From::kNow, the first call stores the
  // starting position, which precedes every event that is appended after the call. In a cluster, the first leader of a
  // partition that has this process manager stores the position before it executes any other command.
  // kFailedPrecondition: the process manager has started with From::kNow, and is now added with From::kBeginning.
  template <RunnableProcess P, From kFrom>
  absl::Status Add() {
    return AddWith<P, kFrom>(internal::StepCodeOf<P>());
  }
  // Like Add above, with inline steps. The aggregates must be exactly those whose events the TodoList reads.
  template <RunnableProcess P, From kFrom, Aggregate A, Aggregate... As>
  absl::Status Add() {
    return AddWith<P, kFrom>(internal::StepCodeOf<P, A, As...>());
  }
  // Internal to the framework: adds an outbox, whose aggregates and to-do list were added by App::Outbox.
  // kFailedPrecondition: as for Add.
  absl::Status AddOutbox(const internal::OutboxCode& code, From from);

  void Start();

  // Registers the handler for calls to `to`, the name that is passed to Reaction::Call. Until then, these calls wait.
  //
  //   processes.AnswerCalls<v1::Question, v1::Verdict>("provider", {.in_flight_max = 8},
  //       [&](const OutsideCall& call, const v1::Question& question, AnswerOf<v1::Verdict> done) {…});
  //
  // `ask` must not block. An error is passed to the process instance as the call's failure, unless it is retried (see
  // call.h). It may be called from any thread, even after Start.
  template <class Question, class Answer, class Ask>
  void AnswerCalls(std::string_view to, CallOptions options, Ask ask) {
    CarryOut(to, options, [ask = std::move(ask)](const OutsideCall& call, AnswerHandler done) {
      Question question;
      if (call.type != question.GetTypeName() || !question.ParseFromString(call.question)) {
        return done(absl::InvalidArgumentError("the request is not a " + std::string(question.GetTypeName())));
      }
      ask(call, question, AnswerOf<Answer>([done = std::move(done)](absl::StatusOr<Answer> answer) mutable {
            if (!answer.ok()) return done(answer.status());
            done(OutsideAnswer{std::string(answer->GetTypeName()), answer->SerializeAsString()});
          }));
    });
  }
  // Like AnswerCalls, with serialized messages.
  void CarryOut(std::string_view to, CallOptions options, CallHandler handler);

  // Makes no call for an instance while `is_withheld` returns true. It is asked before each attempt, on the runner's
  // thread, and must not block. It may be set from any thread, but only calls that start later see it.
  using Withholding = std::function<bool(const StreamId& process, std::string_view call_id)>;
  void WithholdCalls(Withholding is_withheld);

  // Sends the commands of one process manager through `send` instead of the router, and so never inline. `send` has the
  // contract of CommandRouter::Execute. Call it after Add and before Start.
  using CommandSender = std::function<absl::Status(const StreamId& process, const bus::BusCommand& command,
                                                   runtime::CommandOptions options, runtime::OutcomeHandler done)>;
  void SendCommandsThrough(std::string_view category, CommandSender send);

  // Stops starting new work, and waits for work in flight. It does not wait for external calls: they are retried after
  // the next start, like all remaining work. Idempotent.
  void Stop();
  // Like Stop, but does not wait. Commands that wait for other service instances finish only when the partition stops.
  void BeginStop();

  // Returns the categories of the process managers.
  std::vector<std::string> Names() const;
  // Counts the pending work. This is slow if the to-do lists are long.
  std::vector<ProcessStatus> Status() const;
  // Returns the instance's key for each of a process manager's next 10,000 deadlines. It can lag by two seconds.
  std::vector<std::string> KeysWithDeadlines(std::string_view category) const;
  // Returns the latest error of each instance of a process manager that waits for a retry here, by its key.
  std::map<std::string, std::string> Failures(std::string_view category) const;
  // Like Failures, with details. It returns the failures of up to `instances_max` instances, from `first_key` on, in
  // the order of their keys.
  std::vector<ProcessFailure> FailuresFrom(std::string_view category, std::string_view first_key,
                                           std::size_t instances_max) const;
  // Retries such an instance at the next tick, instead of after its backoff. Returns false if it is not one of them.
  bool RetryNow(const StreamId& process);
  // Like RetryNow, for all such instances of a process manager. Returns their number.
  std::size_t RetryAllNow(std::string_view category);

 private:
  friend class internal::RunnerAccess;

  // The key of the stream that records where a process manager starts.
  static constexpr std::string_view kBeginning = "~from";

  using Input = std::variant<v1::ProcessInput, v1::ProcessAnswer, v1::ProcessDeadline, v1::ProcessCallAnswer>;
  using Take = std::function<void(const std::string& process_key, Input input, runtime::CommandOptions options,
                                  runtime::OutcomeHandler done)>;
  struct Impl;

  enum class Calls : bool { kNone, kTaken };

  template <RunnableProcess P, From kFrom>
  absl::Status AddWith(internal::StepCode code) {
    auto executor = std::make_shared<runtime::Executor<ProcessAggregate<P>>>(partition_);
    if (kFrom == From::kNow) {  // in each log
      const absl::Status declared = partition_.AtEachTerm(&Declare<P>);
      if (!declared.ok()) return declared;
    }
    if (kFrom == From::kBeginning) {
      const absl::Status checked = CheckNotDeclared(P::kCategory);
      if (!checked.ok()) return checked;
    }
    return AddKind(
        std::string(P::kCategory), std::string(TodoList<P, kFrom>::kName),
        CallingProcess<P> ? Calls::kTaken : Calls::kNone, code,
        [executor, upcasters = upcasters_, types = internal::InputTypesOf<P>()](
            const std::string& key, Input input, runtime::CommandOptions options, runtime::OutcomeHandler done) {
          if (auto* const event = std::get_if<v1::ProcessInput>(&input)) {
            if (absl::Status upcast = internal::UpcastInput(upcasters, types, *event); !upcast.ok()) {
              return done(std::move(upcast));
            }
          }
          std::visit(
              [&](auto& message) { executor->Execute(key, std::move(message), std::move(options), std::move(done)); },
              input);
        });
  }

  // Stores P's starting position, unless the log already has it.
  template <RunnableProcess P>
  static absl::Status Declare(runtime::Partition& log) {
    runtime::Executor<ProcessAggregate<P>> in_log(log);
    const auto begun = in_log.Load(kBeginning);
    if (!begun.ok() || begun->revision != Revision()) return begun.status();
    return in_log.ExecuteAndWait(kBeginning, v1::ProcessDeclared(), {}).status();
  }

  absl::Status CheckNotDeclared(std::string_view category);
  absl::Status AddKind(std::string category, std::string todo, Calls calls, internal::StepCode code, Take take);

  runtime::Partition& partition_;
  internal::UpcastersByCategory upcasters_;
  std::unique_ptr<Impl> impl_;
};

}  // namespace daybook::process

#endif  // DAYBOOK_PROCESS_INTERNAL_PROCESS_RUNNER_H_
