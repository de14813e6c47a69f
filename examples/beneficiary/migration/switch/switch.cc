#include "beneficiary/migration/switch/switch.h"

#include <array>
#include <optional>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "beneficiary/migration/compat/django_query.h"
#include "beneficiary/migration/switch/internal/answer_log.h"
#include "beneficiary/migration/switch/internal/forwarding.h"
#include "beneficiary/migration/switch/internal/suspension.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"

namespace beneficiary::switching {

namespace http = daybook::http;
using Answer = absl::StatusOr<http::ClientResponse>;
using daybook::ToAbsl;
using internal::CauseOf;
using internal::Failed;

namespace {

FallbackReason ReasonOf(const Answer& answer) {
  if (answer.ok()) return FallbackReason::kStatus;
  if (absl::IsDeadlineExceeded(answer.status())) return FallbackReason::kTimeout;
  if (absl::IsResourceExhausted(answer.status())) return FallbackReason::kBusy;
  return FallbackReason::kError;
}

std::string ClientOf(const http::Request& request) {
  const auto query = ParseDjangoQuery(request.raw_query());
  return query.ok() ? std::string(query->Last("client_id").value_or("")) : "";
}

http::ClientRequest ToForward(const http::Request& request, Mode mode) {
  http::ClientRequest out = internal::Forwarded(request);
  // A HEAD is answered by the server from the GET's answer, so that its Content-Length is right.
  out.method = http::Method::kGet;
  out.body.clear();
  if (Compares(mode)) internal::DropConditions(out);
  return out;
}

// The two answers to one request, on their way to the comparer.
class Comparing {
 public:
  Comparing(Comparer& comparer, Comparer::Ticket ticket, ComparedRequest request)
      : comparer_(comparer), ticket_(std::move(ticket)), request_(std::move(request)) {}

  void Put(Side side, Answer answer) ABSL_LOCKS_EXCLUDED(mu_) {
    absl::MutexLock lock(&mu_);
    (side == Side::kBos ? bos_ : daybook_) = std::move(answer);
    if (bos_ && daybook_) {
      comparer_.Submit(std::move(ticket_), std::move(request_), *std::move(bos_), *std::move(daybook_));
    }
  }

 private:
  Comparer& comparer_;
  absl::Mutex mu_;
  Comparer::Ticket ticket_ ABSL_GUARDED_BY(mu_);
  ComparedRequest request_ ABSL_GUARDED_BY(mu_);
  std::optional<Answer> bos_ ABSL_GUARDED_BY(mu_);
  std::optional<Answer> daybook_ ABSL_GUARDED_BY(mu_);
};

// One request being answered: by one side, then perhaps by the other, one at a time.
struct Exchange {
  http::Responder responder;
  http::ClientRequest request;
  Mode mode;
  std::shared_ptr<Comparing> comparing;  // null: this one is not compared
  std::optional<FallbackReason> fallback;
  std::optional<Answer> first;  // the chosen side's, if it failed
};

}  // namespace

struct Switch::Impl {
  Impl(SwitchOptions given, const ModeTable& table, Evidence& where, const daybook::Clock& of)
      : options(std::move(given)),
        modes(table),
        evidence(where),
        clock(of),
        log(options.bos.address, options.daybook.address),
        suspensions{internal::Suspension(options.suspend_after, options.suspend_for),
                    internal::Suspension(options.suspend_after, options.suspend_for)} {}

  absl::Status StartClients();
  void Handle(http::Request request, http::Responder responder);
  // Asks for an answer that is to be served, or for one that is only compared.
  void AskToServe(Side side, const http::ClientRequest& request, http::Client::Callback done);
  void AskToCompare(Side side, http::ClientRequest request, http::Client::Callback done);
  void StartComparison(Exchange& exchange, Comparer::Ticket ticket, std::string client);
  void Serve(const std::shared_ptr<Exchange>& exchange, Side side);
  void OnAnswer(const std::shared_ptr<Exchange>& exchange, Side side, Answer answer);
  void Finish(const std::shared_ptr<Exchange>& exchange, Side side, Answer answer);
  bool MayStandIn(Side side) const {
    return options.fallback == Fallback::kBoth || (options.fallback == Fallback::kToBos && side == Side::kBos);
  }
  internal::Suspension& SuspensionOf(Side side) { return suspensions[static_cast<std::size_t>(side)]; }

  const SwitchOptions options;
  const ModeTable& modes;
  Evidence& evidence;
  const daybook::Clock& clock;
  internal::AnswerLog log;
  std::array<internal::Suspension, 2> suspensions;
  std::unique_ptr<Comparer> comparer;
  // By side. They call back into all of the above, so they stop first.
  std::array<std::unique_ptr<http::Client>, 2> serving;
  std::array<std::unique_ptr<http::Client>, 2> comparing;
};

absl::Status Switch::Impl::StartClients() {
  for (const Side side : {Side::kBos, Side::kDaybook}) {
    const SideOptions& of_side = side == Side::kBos ? options.bos : options.daybook;
    const auto index = static_cast<std::size_t>(side);
    http::ClientOptions client;
    client.address = of_side.address;
    client.connections_max = of_side.connections_max;
    client.body_bytes_max = options.body_bytes_max;
    client.request_timeout = of_side.timeout;
    client.tls = of_side.tls;
    DAYBOOK_ASSIGN_OR_RETURN(serving[index], http::Client::Start(client));
    client.connections_max = options.compare_connections_max;
    client.waiting_max = options.comparer.in_flight_max + options.comparer.settling_max;
    client.request_timeout = options.compare_timeout;
    DAYBOOK_ASSIGN_OR_RETURN(comparing[index], http::Client::Start(client));
  }
  return absl::OkStatus();
}

void Switch::Impl::AskToServe(Side side, const http::ClientRequest& request, http::Client::Callback done) {
  const absl::Duration began = clock.Monotonic();
  serving[static_cast<std::size_t>(side)]->Send(
      request, [this, side, began, done = std::move(done)](Answer answer) mutable {
        const absl::Duration took = clock.Monotonic() - began;
        const bool told = answer.ok() || absl::IsDeadlineExceeded(answer.status());
        evidence.AddAnswer(side, !Failed(answer));
        done(std::move(answer));
        if (told) evidence.AddLatency(side, took);
      });
}

void Switch::Impl::AskToCompare(Side side, http::ClientRequest request, http::Client::Callback done) {
  request.headers.emplace_back("X-Switch-Purpose", "compare");
  comparing[static_cast<std::size_t>(side)]->Send(std::move(request),
                                                  [this, side, done = std::move(done)](Answer answer) mutable {
                                                    evidence.AddAnswer(side, !Failed(answer));
                                                    done(std::move(answer));
                                                  });
}

void Switch::Impl::Handle(http::Request request, http::Responder responder) {
  const std::string client = ClientOf(request);
  const Mode mode = modes.Current()->Of(client);
  auto exchange =
      std::make_shared<Exchange>(Exchange{std::move(responder), ToForward(request, mode), mode, {}, {}, {}});
  if (Compares(mode)) {
    Comparer::Ticket ticket = comparer->Admit();
    if (ticket) StartComparison(*exchange, std::move(ticket), client);
  }
  const Side chosen = ChosenSide(mode);
  if (MayStandIn(OtherSide(chosen)) && !SuspensionOf(chosen).Admits(clock.Monotonic())) {
    exchange->fallback = FallbackReason::kSuspended;
    if (exchange->comparing != nullptr) {
      exchange->comparing->Put(chosen, absl::UnavailableError("skipped: it keeps failing"));
    }
    return Serve(exchange, OtherSide(chosen));
  }
  Serve(exchange, chosen);
}

// The other side is asked at the same time, so that both are asked about the same state.
void Switch::Impl::StartComparison(Exchange& exchange, Comparer::Ticket ticket, std::string client) {
  const Side other = OtherSide(ChosenSide(exchange.mode));
  exchange.comparing = std::make_shared<Comparing>(*comparer, std::move(ticket),
                                                   ComparedRequest{exchange.mode, std::move(client), exchange.request});
  const absl::Duration began = clock.Monotonic();
  AskToCompare(other, exchange.request, [this, other, began, comparing = exchange.comparing](Answer answer) {
    if (answer.ok() || absl::IsDeadlineExceeded(answer.status())) {
      evidence.AddLatency(other, clock.Monotonic() - began);
    }
    comparing->Put(other, std::move(answer));
  });
}

void Switch::Impl::Serve(const std::shared_ptr<Exchange>& exchange, Side side) {
  AskToServe(side, exchange->request,
             [this, exchange, side](Answer answer) { OnAnswer(exchange, side, std::move(answer)); });
}

void Switch::Impl::OnAnswer(const std::shared_ptr<Exchange>& exchange, Side side, Answer answer) {
  const Side chosen = ChosenSide(exchange->mode);
  const bool failed = Failed(answer);
  if (side == chosen) {
    if (failed) {
      SuspensionOf(side).Failed(clock.Monotonic());
    } else {
      SuspensionOf(side).Succeeded();
    }
    if (failed && MayStandIn(OtherSide(side))) {
      exchange->fallback = ReasonOf(answer);
      if (exchange->comparing != nullptr) exchange->comparing->Put(side, answer);
      exchange->first = std::move(answer);
      return Serve(exchange, OtherSide(side));
    }
  } else if (failed && exchange->first && exchange->first->ok()) {
    // Both have failed, and the chosen side said how.
    exchange->fallback.reset();
    return Finish(exchange, chosen, *std::move(exchange->first));
  }
  Finish(exchange, side, std::move(answer));
}

void Switch::Impl::Finish(const std::shared_ptr<Exchange>& exchange, Side side, Answer answer) {
  const Side chosen = ChosenSide(exchange->mode);
  internal::Outcome outcome = side == chosen ? internal::Outcome::kAnswered : internal::Outcome::kStoodIn;
  if (Failed(answer)) outcome = internal::Outcome::kUnanswered;
  std::string cause;
  if (side != chosen) {
    if (exchange->first) cause = CauseOf(*exchange->first);
  } else if (Failed(answer)) {
    cause = CauseOf(answer);
  }
  const auto comparing = exchange->first || side != chosen ? nullptr : exchange->comparing;
  std::optional<Answer> compared;
  if (comparing != nullptr) compared = answer;
  Served served{exchange->mode, side, exchange->fallback};
  if (!answer.ok()) served.answered_by.reset();
  http::Response response =
      answer.ok() ? internal::PassedOn(*std::move(answer)) : internal::NobodyAnswered(answer.status());
  if (served.answered_by) response.AddHeader("X-Answered-By", SideName(side));
  response.AddHeader("X-Switch-Mode", ModeName(exchange->mode));
  if (exchange->fallback) {
    response.AddHeader("X-Switch-Fallback",
                       absl::StrCat(ToAbsl(SideName(chosen)), "; ", ToAbsl(FallbackReasonName(*exchange->fallback))));
  }
  exchange->responder.Send(std::move(response));
  evidence.AddServed(served);
  log.Note(chosen, outcome, cause, clock.Monotonic());
  if (comparing != nullptr) comparing->Put(chosen, *std::move(compared));
}

Switch::Switch(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

absl::StatusOr<std::unique_ptr<Switch>> Switch::Start(SwitchOptions options, const ModeTable& modes, Evidence& evidence,
                                                      const daybook::Clock& clock) {
  if (options.suspend_after < 1) return absl::InvalidArgumentError("suspend_after must be at least 1");
  auto impl = std::make_unique<Impl>(std::move(options), modes, evidence, clock);
  DAYBOOK_RETURN_IF_ERROR(impl->StartClients());
  impl->comparer = std::make_unique<Comparer>(
      impl->options.comparer,
      [raw = impl.get()](Side side, http::ClientRequest request, http::Client::Callback done) {
        raw->AskToCompare(side, std::move(request), std::move(done));
      },
      evidence, clock);
  return std::unique_ptr<Switch>(new Switch(std::move(impl)));
}

Switch::~Switch() { Stop(); }

http::Handler Switch::handler() {
  return [impl = impl_.get()](http::Request request, http::Responder responder) {
    impl->Handle(std::move(request), std::move(responder));
  };
}

void Switch::Stop() {
  impl_->comparer->Stop();
  for (auto* clients : {&impl_->serving, &impl_->comparing}) {
    for (const auto& client : *clients) client->Stop();
  }
}

SwitchStats Switch::stats() const {
  SwitchStats stats;
  stats.comparer = impl_->comparer->stats();
  stats.bos = impl_->serving[0]->stats();
  stats.daybook = impl_->serving[1]->stats();
  stats.bos_suspended = impl_->suspensions[0].suspended();
  stats.daybook_suspended = impl_->suspensions[1].suspended();
  return stats;
}

}  // namespace beneficiary::switching
