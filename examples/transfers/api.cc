#include "transfers/api.h"

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/time/time.h"
#include "daybook/app/answers.h"
#include "daybook/app/engine.h"
#include "daybook/base/config.h"
#include "transfers/page.h"
#include "transfers/requests.h"
#include "transfers/transfer.h"
#include "transfers/views.h"

DAYBOOK_FLAG(bool, atomic_transfers, "Transfers", false,
             "book each new transfer and its accounts in one commit, which is cheaper");

namespace transfers {

namespace app = daybook::app;
namespace http = daybook::http;
using http::StatusCode;
using v1::Error;
using v1::TransferState;

namespace {

using Outcome = absl::StatusOr<daybook::runtime::CommandOutcome>;

constexpr absl::Duration kReplicaWait = absl::Seconds(2);

// A request that waits for its response.
struct Pending {
  app::Engine& engine;
  Callbacks& callbacks;
  SpellingCheck& spellings;
  http::Responder responder;
  StatusCode accepted;
  app::ClientSet participants;  // for whom the caller may act
  bool is_atomic = false;       // for a new transfer
  Participant sender = {};
  std::string id = {};
};

// Responds to a request that is not valid, and returns false.
bool Admit(const RequestReader& reader, Pending& pending) {
  std::optional<http::Response> refusal;
  if (const std::optional<v1::Fault> fault = reader.Fault()) {
    refusal.emplace(fault->code() == Error::UNACCEPTABLE_VERSION ? StatusCode::kNotAcceptable : StatusCode::kBadRequest,
                    http::kJson, ErrorBody(fault->code(), fault->description()));
  } else if (!pending.participants.Contains(reader.sender().name)) {
    refusal.emplace(StatusCode::kForbidden, http::kJson,
                    ErrorBody(Error::NOT_VALID, "The caller may not act for the participant in FSPIOP-Source."));
  }
  const bool is_admitted = !refusal;
  if (refusal) pending.responder.Send(*std::move(refusal));
  pending.sender = reader.sender();
  pending.id = reader.id();
  return is_admitted;
}

void Fail(Pending& pending, const absl::Status& status) {
  const http::Problem problem = app::ProblemOfStatus(status);
  const Error::Code code = http::ToInt(problem.status) >= 500 ? Error::INTERNAL_ERROR : Error::NOT_VALID;
  pending.responder.Send(http::Response(problem.status, http::kJson, ErrorBody(code, problem.detail)));
}

// An error that depends on the state of a transfer goes to the sender as a callback. The response has all other errors,
// and also this one if the sender has no address.
void Refuse(Pending& pending, const http::Problem& problem, Error::Code code) {
  if (code == Error::TRANSFER_UNKNOWN) {
    const auto fault = pending.spellings.FaultIfNew(pending.id);
    if (!fault.ok()) return Fail(pending, fault.status());
    if (const std::optional<v1::Fault>& misspelt = *fault) {
      return pending.responder.Send(
          http::Response(StatusCode::kBadRequest, http::kJson, ErrorBody(misspelt->code(), misspelt->description())));
    }
  }
  const std::string body = ErrorBody(code, problem.detail);
  const bool is_conflict = problem.status == StatusCode::kConflict;
  if (is_conflict || code == Error::TRANSFER_UNKNOWN) {
    const absl::StatusOr<bool> is_sent = pending.callbacks.SendError(pending.sender, pending.id, body);
    if (!is_sent.ok()) return Fail(pending, is_sent.status());
    if (*is_sent) return pending.responder.Send(http::Response(pending.accepted));
  }
  // The API has neither 409 nor 422.
  StatusCode status = code == Error::TRANSFER_UNKNOWN ? StatusCode::kNotFound : StatusCode::kBadRequest;
  if (problem.status == StatusCode::kForbidden) status = problem.status;
  pending.responder.Send(http::Response(status, http::kJson, body));
}

// Whether a request that changes nothing makes the switch send the result of the transfer again.
enum class OnRepeat { kNothing, kSendResult };

daybook::runtime::OutcomeHandler Responding(Pending pending, OnRepeat on_repeat) {
  return [pending = std::move(pending), on_repeat](const Outcome& outcome) mutable {
    if (!outcome.ok()) return Fail(pending, outcome.status());
    if (outcome->rejection) return Refuse(pending, http::ProblemOf(*outcome->rejection), CodeOf(*outcome->rejection));
    pending.responder.Send(http::Response(pending.accepted));
    if (outcome->event_count > 0 || on_repeat == OnRepeat::kNothing) return;
    // Another instance may have decided, so this one waits until an embedded read model has passed that position.
    pending.engine.models().WhenReached({std::string(Accounts::kName)}, daybook::LogPlaces{outcome->place()},
                                        kReplicaWait,
                                        [&callbacks = pending.callbacks, to = pending.sender,
                                         id = pending.id](const absl::Status&) { callbacks.RepeatResult(to, id); });
  };
}

daybook::runtime::CommandOptions FromSender(const RequestReader& reader) {
  daybook::runtime::CommandOptions options;
  options.actor = reader.sender().name;
  options.fingerprint = "fspiop";  // Transfer itself recognises a repeated request, so its body need not be hashed
  return options;
}

void ExecutePrepare(v1::Prepare command, daybook::runtime::CommandOptions options, Pending pending) {
  auto& transfers = pending.engine.executor<Transfer>();
  const std::string id = pending.id;
  transfers.Execute(id, std::move(command), std::move(options), Responding(std::move(pending), OnRepeat::kSendResult));
}

// A payer without an open account could not be told of the abort, so its new transfer is refused in the response.
void PrepareIfPayerIsOpen(v1::Prepare command, daybook::runtime::CommandOptions options, Pending pending) {
  const std::string payer = AccountOf(command.terms().payer(), command.terms());
  if (pending.callbacks.ShowsOpen(payer))
    return ExecutePrepare(std::move(command), std::move(options), std::move(pending));
  auto& accounts = pending.engine.executor<Account>();
  auto checked = [command = std::move(command), options = std::move(options),
                  pending = std::move(pending)](const Outcome& outcome) mutable {
    const bool is_bad_key = absl::IsInvalidArgument(outcome.status());
    if (!outcome.ok() && !is_bad_key) return Fail(pending, outcome.status());
    if ((is_bad_key || outcome->rejection) && !command.has_fault_if_new()) {
      command.mutable_fault_if_new()->set_code(Error::PAYER_UNKNOWN);
      command.mutable_fault_if_new()->set_description("The payer has no account in this currency, or it is suspended.");
    }
    ExecutePrepare(std::move(command), std::move(options), std::move(pending));
  };
  accounts.Execute(payer, v1::CheckPayee(), {}, std::move(checked));  // any open account passes this check
}

void TakeRequest(const http::Request& request, Pending pending) {
  RequestReader reader(request);
  v1::Prepare command = reader.ReadPrepare();
  command.set_is_atomic(pending.is_atomic);
  if (!Admit(reader, pending)) return;
  const auto fault = pending.spellings.FaultIfNew(reader.id());
  if (!fault.ok()) return Fail(pending, fault.status());
  if (fault->has_value()) *command.mutable_fault_if_new() = **fault;
  PrepareIfPayerIsOpen(std::move(command), FromSender(reader), std::move(pending));
}

// What the payee says, and nobody else may say.
void TakeAnswer(const RequestReader& reader, v1::PayeeCommand callback, Pending pending) {
  if (!Admit(reader, pending)) return;
  app::Engine& engine = pending.engine;
  const bool wants_result = callback.fulfil().reported() == TransferState::RESERVED;
  auto respond = Responding(std::move(pending), wants_result ? OnRepeat::kSendResult : OnRepeat::kNothing);
  auto& transfers = engine.executor<Transfer>();
  // With --copies, a guard would block this thread while it fetches the transfer from another instance.
  if (!engine.has_whole_log())
    return transfers.Execute(reader.id(), std::move(callback), FromSender(reader), std::move(respond));
  // Otherwise the leader may run a release without PayeeCommand.
  auto command = callback.has_rejection() ? Transfer::Command(std::move(*callback.mutable_rejection()))
                                          : Transfer::Command(std::move(*callback.mutable_fulfil()));
  auto guard = [parties = std::move(callback)](const TransferState& state) {
    const std::optional<daybook::Reject> refusal = CheckParties(state, parties);
    return refusal ? absl::Status(static_cast<absl::StatusCode>(refusal->code), refusal->message) : absl::OkStatus();
  };
  transfers.ExecuteGuarded(reader.id(), std::move(command), FromSender(reader), std::move(guard), std::move(respond));
}

void TakeFulfilment(const http::Request& request, Pending pending) {
  RequestReader reader(request);
  v1::PayeeCommand callback = reader.ReadFulfil();
  TakeAnswer(reader, std::move(callback), std::move(pending));
}

void TakeRejection(const http::Request& request, Pending pending) {
  RequestReader reader(request);
  v1::PayeeCommand callback = reader.ReadAbort();
  TakeAnswer(reader, std::move(callback), std::move(pending));
}

void TakeQuery(const http::Request& request, Pending pending) {
  const RequestReader reader(request);
  if (!Admit(reader, pending)) return;
  const auto is_party = [source = reader.sender().name](const TransferState& state) {
    return source == state.terms().payer() || source == state.terms().payee();  // others learn nothing of it
  };
  auto& transfers = pending.engine.executor<Transfer>();
  const auto found = transfers.Load(reader.id());
  if (!found.ok()) return Fail(pending, found.status());
  if (is_party(found->state)) {
    if (pending.callbacks.UsesTopics(reader.sender(), found->state)) {
      return Fail(pending,
                  absl::InvalidArgumentError(
                      "This participant gets no callbacks. Repeat the command on the topic to get the state."));
    }
    pending.responder.Send(http::Response(pending.accepted));
    return pending.callbacks.SendState(reader.sender(), reader.id(), found->state);
  }
  if (const daybook::Reject unknown = RejectUnknown(reader.id()); CodeOf(unknown) != Error::TRANSFER_UNKNOWN)
    return Refuse(pending, http::ProblemOf(unknown), CodeOf(unknown));
  // A payer may take "not found" as final, and this instance's copy of the log may be behind. So the instance that
  // decides must confirm it. It does that for the refusal of a guard, and the command is never executed.
  const auto guard = [is_party](const TransferState& state) {
    return is_party(state) ? absl::UnavailableError("The transfer has only just arrived. Send the request again.")
                           : absl::NotFoundError("There is no transfer with this id.");
  };
  transfers.ExecuteGuarded(reader.id(), v1::ConfirmReservation(), {}, guard,
                           [pending = std::move(pending)](const Outcome& outcome) mutable {
                             if (!absl::IsNotFound(outcome.status())) return Fail(pending, outcome.status());
                             Refuse(pending, app::ProblemOfStatus(outcome.status()), Error::TRANSFER_UNKNOWN);
                           });
}

}  // namespace

absl::Status FspiopApi::Start(app::Engine& engine, app::Host& host) {
  callbacks_ = &host.Keep(std::make_unique<Callbacks>(engine));
  spellings_ = &host.Keep(std::make_unique<SpellingCheck>(engine));
  host.AtStop([callbacks = callbacks_] { callbacks->Stop(); });
  return absl::OkStatus();
}

absl::Status FspiopApi::Serve(const app::ApiContext& context, http::Router& router,
                              std::vector<daybook::rpc::ServiceEntry>&) {
  const bool is_atomic = daybook::FlagValue(FLAGS_atomic_transfers);
  const auto route = [&](http::Method method, std::string_view path, auto serve) {
    const StatusCode accepted = method == http::Method::kPut ? StatusCode::kOk : StatusCode::kAccepted;
    router.Add(method, path,
               app::Admitting(
                   context.admission, "transfers",
                   [engine = context.engine, callbacks = callbacks_, spellings = spellings_, serve, accepted, method,
                    is_atomic](const app::Caller& caller, http::Request request, http::Responder responder) {
                     serve(request,
                           Pending{*engine, *callbacks, *spellings, std::move(responder), accepted,
                                   method == http::Method::kGet ? caller.readable : caller.writable, is_atomic});
                   }));
  };
  route(http::Method::kPost, "/transfers", TakeRequest);
  route(http::Method::kPut, "/transfers/{id}", TakeFulfilment);
  route(http::Method::kPut, "/transfers/{id}/error", TakeRejection);
  route(http::Method::kGet, "/transfers/{id}", TakeQuery);
  router.Add(http::Method::kGet, "/", [](const http::Request&, http::Responder responder) {
    responder.Send(http::Response(StatusCode::kOk, "text/html; charset=utf-8", std::string(Page())));
  });
  return absl::OkStatus();
}

// The FSPIOP specification describes the messages, so these entries serve only --print_access.
std::string FspiopApi::OpenApiPaths() const {
  return R"({
    "/transfers": {"post": {"x-access": "the right to write the client in FSPIOP-Source, which must be the payer"}},
    "/transfers/{id}": {
      "get": {"x-access": "the right to read the client in FSPIOP-Source, which must be the payer or the payee"},
      "put": {"x-access": "the right to write the client in FSPIOP-Source, which must be the payee"}},
    "/transfers/{id}/error": {
      "put": {"x-access": "the right to write the client in FSPIOP-Source, which must be the payee"}},
    "/": {"get": {"x-access": "every caller"}}})";
}

}  // namespace transfers
