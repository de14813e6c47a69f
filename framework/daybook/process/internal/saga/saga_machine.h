#ifndef DAYBOOK_PROCESS_INTERNAL_SAGA_SAGA_MACHINE_H_
#define DAYBOOK_PROCESS_INTERNAL_SAGA_SAGA_MACHINE_H_

#include <google/protobuf/message.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <variant>
#include <vector>

#include "absl/functional/function_ref.h"
#include "daybook/core/reaction.h"
#include "daybook/core/uuid.h"
#include "daybook/process/saga_step.h"
#include "daybook/v1/process.pb.h"
#include "daybook/v1/saga.pb.h"

namespace daybook::process::internal {

// The deadline at which a stuck saga tries again. Reactions cannot log, so the runner reports these deadlines.
inline constexpr std::string_view kSagaStuck = "daybook.saga.stuck";
// A deadline that is never due. It is set for as long as a saga is stuck, so that the to-do list names these sagas.
inline constexpr std::string_view kSagaStuckMark = "daybook.saga.stuck-mark";
// The deadline at which a step times out.
inline constexpr std::string_view kSagaTimeout = "daybook.saga.timeout";
// The deadline at which a saga repeats a call that has failed.
inline constexpr std::string_view kSagaRetry = "daybook.saga.retry";
// The prefix of a deadline that is due at once, and reports that OnFailure's command was rejected. The reason follows.
inline constexpr std::string_view kSagaRejected = "daybook.saga.rejected/";

template <class Starts, class Cancels, class Awaited>
struct SagaInput {
  static_assert(sizeof(Starts*) == 0,
                "a saga's StartsOn is a std::variant of events, and CancelsOn is one or void, as is WaitsFor");
};
template <class... Starts, class... Cancels, class... Awaited>
struct SagaInput<std::variant<Starts...>, std::variant<Cancels...>, std::variant<Awaited...>> {
  static_assert(!(daybook::internal::IsAlternativeOf<Starts, std::variant<Cancels...>>::value || ...),
                "an event cannot both start and cancel a saga");
  static_assert(!(daybook::internal::IsAlternativeOf<Awaited, std::variant<Starts..., Cancels...>>::value || ...),
                "a saga cannot wait for an event that starts or cancels it");
  using Type = std::variant<Starts..., Cancels..., Awaited...>;
};

// Turns void into a list without events, which is never instantiated.
template <class Events>
using EventsOrNone = std::conditional_t<std::is_void_v<Events>, std::variant<>, Events>;

template <class D>
struct AwaitedEvents {
  using Type = std::variant<>;
};
template <class D>
  requires requires { typename D::WaitsFor; }
struct AwaitedEvents<D> {
  using Type = EventsOrNone<typename D::WaitsFor>;
};

template <class Events>
struct EventTypes;
template <class... Events>
struct EventTypes<std::variant<Events...>> {
  static bool Contains([[maybe_unused]] const google::protobuf::Descriptor* type) {
    return ((type == Events::descriptor()) || ...);
  }
};

// The optional functions are also detected by name, so that a wrong signature is a compile error.
template <class D>
concept HasOnResponse = (requires { &D::OnResponse; }) ||
                        (requires(typename D::Data data, CallAnswered response) { D::OnResponse(data, response); });
template <class D>
concept HasOnFailure =
    (requires { &D::OnFailure; }) || (requires(typename D::Data data, Reject why) { D::OnFailure(data, why); });

template <class D, class E>
concept HasOnEvent = (requires(typename D::Data data, Recorded<E> recorded) { D::OnEvent(data, recorded); }) ||
                     (requires(typename D::Data data, E event) { D::OnEvent(data, event); });
template <class D, class E>
concept HasKeyOf = (requires(Recorded<E> recorded) { D::KeyOf(recorded); }) || (requires(E event) { D::KeyOf(event); });

// An event that starts a saga, or that it waits for.
struct SagaEvent {
  const google::protobuf::Message& event;
  const StreamId& stream;
  Revision revision;
  const Uuid& id;
  // Copies what the saga needs from an event of this type into its data.
  absl::FunctionRef<std::optional<Reject>(const google::protobuf::Message& event, google::protobuf::Message& data)>
      read;
};

// A saga's definition without its types.
struct SagaDefinition {
  const google::protobuf::Message* empty_data;
  bool is_cancellable;
  bool (*is_awaited)(const google::protobuf::Descriptor* type);  // whether WaitsFor lists it
  std::vector<SagaStep> (*steps)(const google::protobuf::Message& data);
  std::optional<Reject> (*on_response)(google::protobuf::Message& data, const CallAnswered& response);
  std::optional<SagaStep::Command> (*on_failure)(const google::protobuf::Message& data, const Reject& why);
};

// Computes one reaction of a saga instance. Thread safety: one thread.
class SagaMachine {
 public:
  SagaMachine(const SagaDefinition& definition, v1::SagaState& state, Reaction& out);

  void Start(const SagaEvent& start);
  void Receive(const SagaEvent& awaited);
  void Cancel();
  void On(const CallAnswered& answered);
  void On(const CommandDone& done);
  void On(const CommandRefused& refused);
  void On(const DeadlineReached& deadline);
  // Precondition: it names the pending action, and no command is in flight.
  void Resolve(const v1::ProcessResolution& resolution);
  void Erase(const v1::ProcessErasure& erasure);

 private:
  void LoadSteps();
  const SagaStep* Find(const std::string& name) const;
  void BeginRun(v1::SagaState::Run run);
  void EndReport();
  void Proceed();
  void ExecuteNext();
  void UndoNext();
  void Finish(v1::SagaState::Phase phase);
  void Attempt();
  void AttemptCall(const SagaStep& step, const StepCall& call);
  void TakeArrival();
  void Succeed();
  void Refuse(const Reject& why);
  void TimeOut();
  void Interrupt(const Reject& why);
  void StoreData();
  std::string PendingRequest() const;
  std::string Describe(const Reject& why) const;
  void FailRun(const Reject& why);
  void ClearPending();
  void RetryLater(std::string_view deadline);
  void MarkStuck(std::string why, std::string_view retry = kSagaStuck);

  const SagaDefinition definition_;
  v1::SagaState& state_;
  Reaction& out_;
  const std::unique_ptr<google::protobuf::Message> data_;
  bool is_readable_ = false;  // whether data_ could be parsed
  std::vector<SagaStep> steps_;
  std::string mistake_;  // why steps_ cannot be used; "" if they can
};

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_SAGA_SAGA_MACHINE_H_
