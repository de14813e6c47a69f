#include "transfers/callbacks.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "daybook/base/status.h"
#include "daybook/core/stream_id.h"
#include "transfers/account.h"
#include "transfers/adapter.h"
#include "transfers/clearing.h"
#include "transfers/transfer.h"
#include "transfers/views.h"

namespace transfers {

namespace http = daybook::http;
using v1::TransferState;

static constexpr std::size_t kCallsMax = 1024;  // to one participant as a payer, and as many as a payee

static std::string ParticipantOf(const daybook::process::OutsideCall& call) {
  v1::Notice notice;
  return notice.ParseFromString(call.question) ? notice.participant() : "";
}

static bool HasEnded(const TransferState& transfer) { return transfer.phase() >= TransferState::COMMITTED; }
static void IgnoreResult(const absl::StatusOr<v1::Told>&) {}

static absl::StatusOr<TransferState> LoadTransfer(daybook::app::Engine& engine, const std::string& id) {
  DAYBOOK_ASSIGN_OR_RETURN(auto loaded, engine.executor<Transfer>().Load(id));
  return std::move(loaded.state);
}

Callbacks::Callbacks(daybook::app::Engine& engine) : engine_(engine), clients_({.waiting_max = 2 * kCallsMax}) {
  const daybook::process::CallOptions options = {
      .in_flight_max = kCallsMax,
      .time_limit = absl::Seconds(10),
      .retry = daybook::process::RetryPolicy{absl::Milliseconds(100), absl::Minutes(1)},
      .destination_of = ParticipantOf};
  for (const std::string_view whom : {Clearing::kPayer, Clearing::kPayee}) {
    engine.processes().AnswerCalls<v1::Notice, v1::Told>(
        whom, options, [this, whom](const daybook::process::OutsideCall& call, const v1::Notice& notice, Done done) {
          Carry(whom, call.process_key, notice.is_request(), std::move(done));
        });
  }
}

void Callbacks::Carry(std::string_view whom, const std::string& id, bool is_request, Done done) {
  // The ledger rarely shows a transfer yet, and a call handler can usually load its trigger from memory.
  const auto loaded = engine_.executor<Transfer>().Load(id);
  if (!loaded.ok()) return done(loaded.status());
  const TransferState& transfer = loaded->state;
  if (is_request && HasEnded(transfer)) return done(v1::Told());  // a retry has become pointless
  const bool is_payer = whom == Clearing::kPayer;
  const Participant to = is_payer ? Participant{transfer.terms().payer(), transfer.fspiop_version()}
                                  : Participant{transfer.terms().payee(), ""};
  if (!is_request) {
    const bool is_patch = !is_payer && transfer.is_notification_requested();
    return SendResult(to, transfer.terms(),
                      is_patch ? NotificationMessage(id, transfer) : ResultMessage(to, id, transfer), std::move(done));
  }
  const absl::StatusOr<std::string> endpoint = EndpointOf(AccountOf(to.name, transfer.terms()));
  if (transfer.is_atomic() && endpoint.ok() && endpoint->empty()) return AbortUnpayable(id, std::move(done));
  Send(to, endpoint, RequestMessage(transfer), std::move(done));
}

void Callbacks::SendResult(const Participant& to, const v1::Terms& terms, http::ClientRequest request, Done done) {
  const absl::StatusOr<v1::Opened> account = SettingsOf(AccountOf(to.name, terms));
  if (!account.ok()) return done(account.status());
  if (!account->suspended()) return Send(to, account->endpoint(), std::move(request), std::move(done));
  Send(to, account->endpoint(), std::move(request), IgnoreResult);
  done(v1::Told());
}

void Callbacks::AbortUnpayable(const std::string& id, Done done) {
  v1::Abort abort;
  abort.set_cause(v1::Abort::CAUSE_REFUSED);
  abort.set_code(v1::Error::PAYEE_UNKNOWN);
  engine_.executor<Transfer>().Execute(id, abort, {}, [done = std::move(done)](const auto& outcome) mutable {
    if (!outcome.ok()) return done(outcome.status());
    done(v1::Told());
  });
}

bool Callbacks::UsesTopics(const Participant& party, const TransferState& transfer) {
  return EndpointOf(AccountOf(party.name, transfer.terms())).value_or("") == kTopicsEndpoint;
}

void Callbacks::SendState(const Participant& to, const std::string& id, const TransferState& transfer) {
  SendResult(to, transfer.terms(), ResultMessage(to, id, transfer), IgnoreResult);
}

void Callbacks::RepeatResult(const Participant& to, const std::string& id) {
  const auto transfer = LoadTransfer(engine_, id);
  if (!transfer.ok() || !HasEnded(*transfer)) return;
  if (to.name == transfer->terms().payer()) return SendState(to, id, *transfer);
  SendResult(to, transfer->terms(), NotificationMessage(id, *transfer), IgnoreResult);
}

absl::StatusOr<bool> Callbacks::SendError(const Participant& to, const std::string& id, std::string body) {
  const absl::StatusOr<std::string> endpoint = AnyEndpointOf(to.name, id);
  if (!endpoint.ok()) return absl::UnavailableError("The sender's address cannot be read. Send the request again.");
  if (endpoint->empty() || *endpoint == kTopicsEndpoint) return false;
  Send(to, endpoint, ErrorMessage(to, id, std::move(body)), IgnoreResult);
  return true;
}

absl::StatusOr<std::string> Callbacks::AnyEndpointOf(const std::string& participant, const std::string& id) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto transfer, LoadTransfer(engine_, id));
  std::string endpoint;
  if (participant == transfer.terms().payer() || participant == transfer.terms().payee()) {
    DAYBOOK_ASSIGN_OR_RETURN(endpoint, EndpointOf(AccountOf(participant, transfer.terms())));
  }
  DAYBOOK_ASSIGN_OR_RETURN(const auto accounts, engine_.models().Model(Accounts::kName));
  const auto cursor = accounts.ScanPrefix(participant + ".");
  while (endpoint.empty()) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_row, cursor->Next());
    if (!has_row) break;
    if (cursor->key().rfind('.') != participant.size()) continue;  // "alpha.b.USD" does not belong to alpha
    DAYBOOK_ASSIGN_OR_RETURN(endpoint, EndpointOf(std::string(cursor->key())));
  }
  return endpoint;
}

bool Callbacks::HasAccountsModel() {
  const auto is_it = [](const auto& model) { return model.name == Accounts::kName && model.caught_up; };
  if (!has_accounts_model_ && std::ranges::any_of(engine_.models().Status(), is_it)) has_accounts_model_ = true;
  return has_accounts_model_;
}

absl::StatusOr<std::string> Callbacks::EndpointOf(const std::string& account) {
  DAYBOOK_ASSIGN_OR_RETURN(const v1::Opened settings, SettingsOf(account));
  return settings.suspended() ? std::string() : settings.endpoint();
}

absl::StatusOr<v1::Opened> Callbacks::SettingsOf(const std::string& account) {
  v1::Opened settings;
  if (!daybook::StreamId(Account::kCategory, account).IsValid()) return settings;
  DAYBOOK_ASSIGN_OR_RETURN(*settings.mutable_endpoint(), ShownEndpointOf(account));
  if (!settings.endpoint().empty()) return settings;
  // The read model is quicker, but it may be behind. So only the log can show that there is no open account.
  DAYBOOK_ASSIGN_OR_RETURN(const auto loaded, engine_.executor<Account>().Load(account));
  return loaded.state.opened();
}

absl::StatusOr<std::string> Callbacks::ShownEndpointOf(const std::string& account) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto accounts, engine_.models().Model(Accounts::kName));
  const std::uint64_t change = accounts.ChangeNumber();
  {
    const absl::MutexLock lock(&mu_);
    const auto cached = endpoints_.find(account);
    if (cached != endpoints_.end() && endpoints_change_ == change) return cached->second;
  }
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> row, accounts.Get(account));
  v1::AccountState found;
  if (!row || !HasAccountsModel() || !found.ParseFromString(*row) || !found.has_opened() || found.opened().suspended())
    return std::string();
  const absl::MutexLock lock(&mu_);
  if (std::exchange(endpoints_change_, change) != change) endpoints_.clear();
  return endpoints_[account] = found.opened().endpoint();
}

void Callbacks::Send(const Participant& to, const absl::StatusOr<std::string>& endpoint, http::ClientRequest request,
                     Done done) {
  if (!endpoint.ok()) return done(endpoint.status());
  if (*endpoint == kTopicsEndpoint) {
    if (const absl::Status published = CheckResultsArePublished(); !published.ok()) return done(published);
    return done(v1::Told());
  }
  v1::Told told;
  told.set_is_unknown(endpoint->empty());
  if (told.is_unknown()) return done(told);
  clients_.SendFor(to.name, *endpoint, std::move(request), [done = std::move(done)](const auto& answer) mutable {
    if (!answer.ok()) return done(answer.status());
    const int status = http::ToInt(answer->status);
    if (status / 100 == 2) return done(v1::Told());
    done(daybook::process::WithResponse(
        absl::UnavailableError(absl::StrCat("the participant responded with status ", status)), answer->body));
  });
}

}  // namespace transfers
