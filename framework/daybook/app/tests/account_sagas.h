#ifndef DAYBOOK_APP_TESTS_ACCOUNT_SAGAS_H_
#define DAYBOOK_APP_TESTS_ACCOUNT_SAGAS_H_

#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "daybook/core/aggregate.h"
#include "daybook/process/saga.h"
#include "saga_test/v1/accounts.pb.h"

// Accounts that a partner validates, and that have a ledger, a seat and a card while they are enabled.
namespace saga_test {

using daybook::CallAnswered;
using daybook::Code;
using daybook::Context;
using daybook::Emit;
using daybook::Recorded;
using daybook::Reject;
using daybook::process::SagaStep;

// Returns a message whose first field is `text`.
template <class M>
M With(std::string_view text) {
  M message;
  M::GetReflection()->SetString(&message, M::descriptor()->field(0), std::string(text));
  return message;
}

inline Reject Because(const std::string& reason) { return {Code::kFailedPrecondition, reason, "", {}}; }

struct Account {
  static constexpr std::string_view kCategory = "account";
  using State = v1::AccountState;
  using Command = std::variant<v1::Create, v1::RecordValidation, v1::Enable, v1::Disable>;
  using Event = std::variant<v1::Created, v1::ValidationRecorded, v1::Enabled, v1::Disabled>;
  using Decision = daybook::Decision<Event>;

  static std::vector<std::string> TagsOf(const v1::Created& event) { return {event.email()}; }
  static std::string PlacementOf(std::string_view) { return "accounts"; }

  static void Evolve(State& state, const v1::Created&) { state.set_status(v1::STATUS_CREATED); }
  static void Evolve(State& state, const v1::ValidationRecorded& event) {
    state.set_status(event.rejection().empty() ? v1::STATUS_VALIDATED : v1::STATUS_REJECTED);
    state.set_reason(event.rejection());
  }
  static void Evolve(State& state, const v1::Enabled&) { state.set_status(v1::STATUS_ENABLED); }
  static void Evolve(State& state, const v1::Disabled& event) {
    state.set_status(v1::STATUS_DISABLED);
    state.set_reason(event.reason());
  }

  static Decision Decide(const State&, const v1::Create& command, const Context& context) {
    if (context.LastTagged(command.email())) return Because("EMAIL_TAKEN");
    return Emit(With<v1::Created>(command.email()));
  }
  static Decision Decide(const State&, const v1::RecordValidation& command, const Context&) {
    return Emit(With<v1::ValidationRecorded>(command.rejection()));
  }
  static Decision Decide(const State& state, const v1::Enable& command, const Context&) {
    if (state.status() != v1::STATUS_VALIDATED && state.status() != v1::STATUS_DISABLED) return Because("WRONG_STATUS");
    return Emit(With<v1::Enabled>(command.plan()));
  }
  static Decision Decide(const State& state, const v1::Disable& command, const Context&) {
    if (state.status() != v1::STATUS_ENABLED) return Because("WRONG_STATUS");
    return Emit(With<v1::Disabled>(command.reason()));
  }
};

// Its commands are not idempotent, so a repeated step changes the count.
struct Plan {
  static constexpr std::string_view kCategory = "plan";
  using State = v1::PlanState;
  using Command = std::variant<v1::TakeSeat, v1::ReleaseSeat>;
  using Event = std::variant<v1::SeatTaken, v1::SeatReleased>;
  using Decision = daybook::Decision<Event>;

  static void Evolve(State& state, const v1::SeatTaken&) { state.set_seats(state.seats() + 1); }
  static void Evolve(State& state, const v1::SeatReleased&) { state.set_seats(state.seats() - 1); }
  static Decision Decide(const State& state, const v1::TakeSeat&, const Context&) {
    if (state.seats() == 3) return Because("PLAN_FULL");
    return Emit(v1::SeatTaken());
  }
  static Decision Decide(const State&, const v1::ReleaseSeat&, const Context&) { return Emit(v1::SeatReleased()); }
};

struct Validation {
  static constexpr std::string_view kCategory = "validation";
  using Data = v1::Applicant;
  using StartsOn = std::variant<v1::Created>;
  using CancelsOn = void;

  static Data Start(const Recorded<v1::Created>& created) {
    Data applicant = With<Data>(created.stream.key());
    applicant.set_email(created.event.email());
    return applicant;
  }
  static std::vector<SagaStep> Steps(const Data& applicant) {
    return {{.name = "check", .action = SagaStep::Call("validate", applicant), .timeout = absl::Minutes(1)},
            {.name = "record", .action = SagaStep::Send<Account>(applicant.account(), v1::RecordValidation())}};
  }
  static std::optional<Reject> OnResponse(Data&, const CallAnswered& response) {
    if (response.As<v1::Verdict>().value().valid()) return std::nullopt;
    return Because("NOT_VALID");
  }
  static SagaStep::Command OnFailure(const Data& applicant, const Reject& why) {
    return SagaStep::Send<Account>(applicant.account(), With<v1::RecordValidation>(why.reason));
  }
};

struct Provisioning {
  static constexpr std::string_view kCategory = "provisioning";
  using Data = v1::Order;
  using StartsOn = std::variant<v1::Enabled>;
  using CancelsOn = std::variant<v1::Disabled>;

  static Data Start(const Recorded<v1::Enabled>& enabled) {
    Data order;
    order.set_account(std::string(enabled.stream.key()));
    order.set_plan(enabled.event.plan());
    return order;
  }
  static std::vector<SagaStep> Steps(const Data& order) {
    using Step = SagaStep;  // name, action, undo, timeout
    return {
        {"ledger", Step::Call("open ledger", order), Step::Call("close ledger", order)},
        {"seat", Step::Send<Plan>(order.plan(), v1::TakeSeat()), Step::Send<Plan>(order.plan(), v1::ReleaseSeat())},
        {"card", Step::Call("issue card", order), Step::Call("cancel card", order), absl::Minutes(2)},
    };
  }
  static std::optional<Reject> OnResponse(Data& order, const CallAnswered& response) {
    if (const auto card = response.As<v1::Card>()) order.set_card_id(card->id());
    return std::nullopt;
  }
  static SagaStep::Command OnFailure(const Data& order, const Reject& why) {
    v1::Disable disable;
    disable.set_reason(why.reason);
    return SagaStep::Send<Account>(order.account(), disable);
  }
};

}  // namespace saga_test

#endif  // DAYBOOK_APP_TESTS_ACCOUNT_SAGAS_H_
