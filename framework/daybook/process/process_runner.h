#ifndef DAYBOOK_PROCESS_PROCESS_RUNNER_H_
#define DAYBOOK_PROCESS_PROCESS_RUNNER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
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
#include "daybook/bus/command_router.h"
#include "daybook/core/reaction.h"
#include "daybook/process/call.h"
#include "daybook/process/process_aggregate.h"
#include "daybook/process/todo_list.h"
#include "daybook/projection/projector.h"
#include "daybook/runtime/executor.h"
#include "daybook/runtime/partition.h"

namespace daybook::process {

// What the processes of one kind have yet to do.
struct ProcessStatus {
  std::string name;             // the category
  std::uint64_t inputs = 0;     // events to take; this and the next four are counted up to 10,000
  std::uint64_t commands = 0;   // to send, or not answered yet
  std::uint64_t calls = 0;      // to the outside, to make or not answered yet
  std::uint64_t deadlines = 0;  // set
  std::uint64_t not_taken = 0;  // events that a process could not take: it had ended, or was running already
  std::uint64_t held = 0;       // processes that wait because something of theirs failed; it is tried again
  std::string last_error;       // why the last one of them waits; "" = none did
  // How far the wall clock is behind a time that it has shown before. Deadlines can be that late.
  std::uint64_t clock_behind_seconds = 0;
};

struct ProcessRunnerOptions {
  std::size_t in_flight_max = 1024;  // inputs and commands of all processes
  absl::Duration retry_delay_min = absl::Milliseconds(50);
  absl::Duration retry_delay_max = absl::Minutes(1);
  // How often the clock is looked at; a deadline may be that late.
  absl::Duration tick = absl::Milliseconds(100);
  const Clock* clock = &Clock::System();
};

// Works off the to-do lists of process managers: gives events, deadlines and answers to the processes, their commands
// to the aggregates, and their calls to whoever carries them out.
//
//   DAYBOOK_RETURN_IF_ERROR((runner.Add<TodoList<Onboarding, From::kNow>, Payee, ProcessAggregate<Onboarding>>()));
//   ProcessRunner processes(*partition, router, runner, {});
//   DAYBOOK_RETURN_IF_ERROR((processes.Add<Onboarding, From::kNow>()));   // before runner.Start()
//   runner.Start();
//   processes.Start();
//
// If several instances share the log, each works for the processes whose partition it decides, and takes over what
// others have left (docs/adr/0040-processes-run-with-their-partition.md).
//
// Thread safety: Add and Start from one thread, in this order; everything else from any thread. Partition, router and
// projections outlive it.
// Invariants:
//   1. Whatever is in the log is done, over any crash: each event is taken once, each deadline once, and each command
//      takes effect once: a repeated one has the same id, and meets its stored outcome or its events.
//   2. One process takes one thing at a time, in order. What fails holds back that process only.
//   3. Nothing is sent before the to-do list has caught up with the log. The same is true after each take-over.
//   4. Events of different partitions reach a process in the order in which they were recorded, if one follows from the
//      other and the partitions share a RisingClock (base/rising_clock.h).
//   5. A call to the outside is made at least once, and one answer to it is taken. Calls in flight hold back nothing
//      but other calls to the same name.
class ProcessRunner {
 public:
  ProcessRunner(runtime::Partition& partition, const bus::CommandRouter& router, projection::ProjectionRunner& models,
                ProcessRunnerOptions options);
  // As Stop().
  ~ProcessRunner();

  // A process manager whose TodoList the projections have. With From::kNow the first call stores where it begins: in
  // front of every event that is added after this call. If instances share the log, the first of them that has the
  // process manager and decides a partition does so there, before it decides anything else. kFailedPrecondition: it has
  // begun so, and is now to begin with the first event.
  template <RunnableProcess P, From kFrom>
  absl::Status Add() {
    auto executor = std::make_shared<runtime::Executor<ProcessAggregate<P>>>(partition_);
    if (kFrom == From::kNow) {  // in each log
      const absl::Status declared = partition_.AtEachTerm(&Declare<P>);
      if (!declared.ok()) return declared;
    }
    for (runtime::Partition* const part : partition_.parts()) {
      const auto begun = runtime::Executor<ProcessAggregate<P>>(*part).Load(kBeginning);
      if (!begun.ok()) return begun.status();
      if (kFrom == From::kBeginning && begun->revision != Revision()) return BegunOtherwise(P::kCategory);
    }
    return AddKind(
        std::string(P::kCategory), std::string(TodoList<P, kFrom>::kName),
        CallingProcess<P> ? Calls::kTaken : Calls::kNone,
        [executor](const std::string& key, Input input, runtime::CommandOptions options, runtime::OutcomeHandler done) {
          std::visit(
              [&](auto& message) { executor->Execute(key, std::move(message), std::move(options), std::move(done)); },
              input);
        });
  }

  void Start();

  // Says who carries out the calls to `to`, which is the name in Reaction::Call. Until then, these calls wait.
  //
  //   processes.AnswerCalls<v1::Question, v1::Verdict>("provider", {.in_flight_max = 8},
  //       [&](const OutsideCall& call, const v1::Question& question, AnswerOf<v1::Verdict> done) {…});
  //
  // `ask` must not block. An error is given to the process as the reason why there is no answer, except kCancelled: see
  // call.h. From any thread, also while it runs.
  template <class Question, class Answer, class Ask>
  void AnswerCalls(std::string_view to, CallOptions options, Ask ask) {
    CarryOut(to, options, [ask = std::move(ask)](const OutsideCall& call, AnswerHandler done) {
      Question question;
      if (call.type != question.GetTypeName() || !question.ParseFromString(call.question)) {
        return done(absl::InvalidArgumentError("the request is not a " + question.GetTypeName()));
      }
      ask(call, question, AnswerOf<Answer>([done = std::move(done)](absl::StatusOr<Answer> answer) mutable {
            if (!answer.ok()) return done(answer.status());
            done(OutsideAnswer{answer->GetTypeName(), answer->SerializeAsString()});
          }));
    });
  }
  // The same with messages in their wire form.
  void CarryOut(std::string_view to, CallOptions options, CallHandler handler);

  // Starts nothing new, and waits for what is in flight, except for calls to the outside: these are made again. What is
  // left is done after the next start. Idempotent.
  void Stop();
  // The first half of Stop: it does not wait. Commands that wait for other instances end only with the partition.
  void BeginStop();

  // The categories of the process managers.
  std::vector<std::string> Names() const;
  // Counts the lists: takes time if they are long.
  std::vector<ProcessStatus> Status() const;

 private:
  // Key of the stream that says where a process manager begins.
  static constexpr std::string_view kBeginning = "~from";

  using Input = std::variant<v1::ProcessInput, v1::ProcessAnswer, v1::ProcessDeadline, v1::ProcessCallAnswer>;
  using Take = std::function<void(const std::string& process_key, Input input, runtime::CommandOptions options,
                                  runtime::OutcomeHandler done)>;
  struct Impl;

  enum class Calls : bool { kNone, kTaken };

  // Stores where P begins, unless the log has it already.
  template <RunnableProcess P>
  static absl::Status Declare(runtime::Partition& log) {
    runtime::Executor<ProcessAggregate<P>> in_log(log);
    const auto begun = in_log.Load(kBeginning);
    if (!begun.ok() || begun->revision != Revision()) return begun.status();
    return in_log.ExecuteAndWait(kBeginning, v1::ProcessDeclared(), {}).status();
  }

  static absl::Status BegunOtherwise(std::string_view category);
  absl::Status AddKind(std::string category, std::string todo, Calls calls, Take take);

  runtime::Partition& partition_;
  std::unique_ptr<Impl> impl_;
};

}  // namespace daybook::process

#endif  // DAYBOOK_PROCESS_PROCESS_RUNNER_H_
