#ifndef DAYBOOK_ACCOUNTS_SAGAS_H_
#define DAYBOOK_ACCOUNTS_SAGAS_H_

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "absl/time/time.h"
#include "accounts/account.h"
#include "accounts/v1/partners.pb.h"
#include "daybook/core/outbox.h"
#include "daybook/process/saga.h"

namespace accounts {

using Step = daybook::process::SagaStep;

// Asks the validator about each new account, and records the verdict.
struct Validation {
  static constexpr std::string_view kCategory = "validation";
  using Data = v1::Applicant;
  using StartsOn = std::variant<v1::AccountCreated>;
  using CancelsOn = void;

  static Data Start(const daybook::Recorded<v1::AccountCreated>& created) {
    Data applicant;
    applicant.set_account_id(std::string(created.stream.key()));
    applicant.set_holder(created.event.holder());
    return applicant;
  }
  static std::vector<Step> Steps(const Data& applicant) {
    v1::RecordValidation accept;
    accept.set_valid(true);
    return {{.name = "check", .action = Step::Call("validate", applicant), .timeout = absl::Hours(24)},
            {.name = "record", .action = Step::Send<Account>(applicant.account_id(), accept)}};
  }
  // [verdict]
  static std::optional<daybook::Reject> OnResponse(Data&, const daybook::CallAnswered& response) {
    const v1::Verdict verdict = response.As<v1::Verdict>().value_or(v1::Verdict());
    if (verdict.valid()) return std::nullopt;
    return daybook::Reject{daybook::Code::kFailedPrecondition, "NOT_VALID", verdict.reason()};
  }
  // [verdict]
  static Step::Command OnFailure(const Data& applicant, const daybook::Reject& why) {
    v1::RecordValidation reject;
    reject.set_reason(why.reason + ": " + why.message);
    return Step::Send<Account>(applicant.account_id(), reject);
  }
};

// Gives an account a ledger and a card at the bank while it is enabled.
// [saga]
struct Provisioning {
  static constexpr std::string_view kCategory = "provisioning";
  using Data = v1::Order;
  using StartsOn = std::variant<v1::AccountEnabled>;
  using CancelsOn = std::variant<v1::AccountDisabled, v1::AccountDeactivated>;

  static Data Start(const daybook::Recorded<v1::AccountEnabled>& enabled) {
    Data order;
    order.set_account_id(std::string(enabled.stream.key()));
    order.set_enablement(enabled.event.enablement());
    return order;
  }
  static std::vector<Step> Steps(const Data& order) {
    v1::CompleteEnabling complete;
    complete.set_enablement(order.enablement());
    complete.set_card_id(order.card_id());
    // Each step has a name and an action, and optionally an undo and a timeout.
    return {{"ledger", Step::Call("open ledger", order), Step::Call("close ledger", order), absl::Hours(1)},
            {"card", Step::Call("issue card", order), Step::Call("cancel card", order), absl::Hours(1)},
            {"record", Step::Send<Account>(order.account_id(), complete)}};
  }
  static std::optional<daybook::Reject> OnResponse(Data& order, const daybook::CallAnswered& response) {
    if (const auto card = response.As<v1::Card>()) order.set_card_id(card->id());
    return std::nullopt;
  }
  static Step::Command OnFailure(const Data& order, const daybook::Reject& why) {
    v1::AbortEnabling command;
    command.set_enablement(order.enablement());
    command.set_reason(why.reason + ": " + why.message);
    return Step::Send<Account>(order.account_id(), command);
  }
};
// [saga]

// Erases the holder's name seven years after an account's deactivation.
// [retention]
struct Retention {
  static constexpr std::string_view kCategory = "retention";
  using Input = std::variant<v1::AccountDeactivated>;

  static void On(const Account::State&, const daybook::Recorded<v1::AccountDeactivated>& r, daybook::Outgoing& out) {
    out.Schedule("forget", r.metadata.recorded_at + std::chrono::years(7), r.stream, v1::ForgetHolder());
  }
};
// [retention]

}  // namespace accounts

#endif  // DAYBOOK_ACCOUNTS_SAGAS_H_
