#ifndef DAYBOOK_PROCESS_INTERNAL_SAGA_MACHINE_H_
#define DAYBOOK_PROCESS_INTERNAL_SAGA_MACHINE_H_

#include <google/protobuf/message.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "daybook/core/reaction.h"
#include "daybook/core/uuid.h"
#include "daybook/process/saga_step.h"
#include "daybook/v1/saga.pb.h"

namespace daybook::process::internal {

// The deadline at which a stuck saga tries again. Reactions cannot log, so the runner reports these deadlines.
inline constexpr std::string_view kSagaStuck = "daybook.saga.stuck";
// The deadline at which a saga repeats a call that has failed.
inline constexpr std::string_view kSagaRetry = "daybook.saga.retry";
// The prefix of a deadline that is due at once, and reports that OnFailure's command was rejected. The reason follows.
inline constexpr std::string_view kSagaRejected = "daybook.saga.rejected/";

template <class Starts, class Cancels>
struct SagaInput {
  static_assert(sizeof(Starts*) == 0, "a saga's StartsOn is a std::variant of events, and CancelsOn is one or void");
};
template <class... Starts>
struct SagaInput<std::variant<Starts...>, void> {
  using Type = std::variant<Starts...>;
};
template <class... Starts, class... Cancels>
struct SagaInput<std::variant<Starts...>, std::variant<Cancels...>> {
  static_assert(!(daybook::internal::IsAlternativeOf<Starts, std::variant<Cancels...>>::value || ...),
                "an event cannot both start and cancel a saga");
  using Type = std::variant<Starts..., Cancels...>;
};

// The optional functions are also detected by name, so that a wrong signature is a compile error.
template <class D>
concept HasOnResponse = (requires { &D::OnResponse; }) ||
                        (requires(typename D::Data data, CallAnswered response) { D::OnResponse(data, response); });
template <class D>
concept HasOnFailure = (requires { &D::OnFailure; }) ||
                       (requires(typename D::Data data, Reject why) { D::OnFailure(data, why); });

// A saga's definition without its types.
struct SagaDefinition {
  const google::protobuf::Message* empty_data;
  bool is_cancellable;
  std::vector<SagaStep> (*steps)(const google::protobuf::Message& data);
  std::optional<Reject> (*on_response)(google::protobuf::Message& data, const CallAnswered& response);
  std::optional<SagaStep::Command> (*on_failure)(const google::protobuf::Message& data, const Reject& why);
};

// Computes one reaction of a saga instance. Thread safety: one thread.
class SagaMachine {
 public:
  SagaMachine(const SagaDefinition& definition, v1::SagaState& state, Reaction& out);

  void Start(const Uuid& event_id, const google::protobuf::Message& data);
  void Cancel();
  void On(const CallAnswered& answered);
  void On(const CommandDone& done);
  void On(const CommandRefused& refused);
  void On(const DeadlineReached& deadline);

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
  void Succeed();
  void Refuse(const Reject& why);
  void TimeOut();
  void FailRun(const Reject& why);
  void ClearPending();
  void RetryLater(std::string_view deadline);
  void MarkStuck(std::string why);

  const SagaDefinition definition_;
  v1::SagaState& state_;
  Reaction& out_;
  const std::unique_ptr<google::protobuf::Message> data_;
  bool is_readable_ = false;  // whether data_ could be parsed
  std::vector<SagaStep> steps_;
  std::string mistake_;  // why steps_ cannot be used; "" if they can
};

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_SAGA_MACHINE_H_
