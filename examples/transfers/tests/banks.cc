#include "transfers/tests/banks.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/blocking_counter.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/check.h"
#include "daybook/base/strings.h"
#include "daybook/http/router.h"
#include "transfers/tests/bodies.h"

namespace transfers::tests {

namespace http = daybook::http;
using daybook::ToAbsl;
using http::Method;
using http::StatusCode;

namespace {

// A request holds its connection until it is durable, so too few connections would limit the rate.
constexpr std::size_t kConnectionsMax = 256;
constexpr std::size_t kFaultsMax = 20;          // that are told
constexpr std::uint64_t kCallsPerFailure = 32;  // in a rough mix
constexpr absl::Duration kPause = absl::Milliseconds(50);
constexpr absl::Duration kSilence = absl::Seconds(2);      // until a transfer expires whose payee is silent
constexpr absl::Duration kExpiration = absl::Minutes(30);  // of the others

std::vector<std::unique_ptr<http::Client>> ClientsOf(const std::vector<std::string>& services) {
  std::vector<std::unique_ptr<http::Client>> clients;
  for (const std::string& service : services) {
    http::ClientOptions options = {.address = service, .connections_max = kConnectionsMax, .waiting_max = 1 << 22};
    options.request_timeout = absl::Minutes(2);
    auto client = http::Client::Start(std::move(options));
    DAYBOOK_CHECK(client.ok(), client.status().ToString());
    clients.push_back(*std::move(client));
  }
  return clients;
}

std::string TimestampIn(absl::Duration later) {
  return daybook::FormatTimestamp(daybook::FromAbslTime(daybook::ToAbslTime(daybook::Clock::System().Now()) + later));
}

http::ClientRequest RequestFrom(const Plan& plan, Method method, std::string target, std::string body) {
  return {.method = method,
          .target = std::move(target),
          .headers = HeadersOf(plan, method == Method::kPost ? Party::kPayer : Party::kPayee),
          .body = std::move(body),
          .timeout = std::nullopt};
}

bool Says(const http::Request& request, const char* state) {
  return request.body().find(absl::StrCat(R"("transferState":")", state, R"(")")) != std::string_view::npos;
}

}  // namespace

// A request about a transfer, until it is answered.
struct Banks::Errand {
  std::size_t number;
  http::Client& service;
  http::ClientRequest request;
  Answered done;
};

Banks::Banks(BankOptions options)
    : options_(std::move(options)),
      seen_(options_.transfers),
      debts_(options_.mix.banks),
      payers_(ClientsOf(options_.services)),
      payees_(ClientsOf(options_.services)),
      later_(std::make_unique<Later>(kPause)) {
  Serve();
  OpenAccounts();
}

Banks::~Banks() {
  server_.reset();
  for (const auto& client : payers_) client->Stop();
  for (const auto& client : payees_) client->Stop();
}

void Banks::Serve() {
  http::Router router;
  router
      .Add(Method::kPost, "/transfers",
           [this](const http::Request& request, http::Responder responder) {
             Take(IdInRequest(request.body()), std::move(responder), [this](std::size_t number) {
               bool is_news = false;
               Note(number, [&](Seen& seen) { is_news = !std::exchange(seen.payee_was_asked, true); });
               if (is_news && options_.mix.is_rough) CheckCap(number);
               AnswerAsPayee(number);
             });
           })
      .Add(Method::kPut, "/transfers/{id}",
           [this](const http::Request& request, http::Responder responder) {
             HearEnd(request, std::move(responder), true);
           })
      .Add(Method::kPatch, "/transfers/{id}",
           [this](const http::Request& request, http::Responder responder) {
             HearNotification(request, std::move(responder));
           })
      .Add(Method::kPut, "/transfers/{id}/error", [this](const http::Request& request, http::Responder responder) {
        HearEnd(request, std::move(responder), false);
      });
  auto server = http::Server::Start(std::move(router), {.address = "127.0.0.1:0"});
  DAYBOOK_CHECK(server.ok(), server.status().ToString());
  server_ = *std::move(server);
}

void Banks::OpenAccounts() {
  absl::BlockingCounter open(static_cast<int>(options_.mix.banks));
  for (std::size_t bank = 0; bank < options_.mix.banks; ++bank) {
    const std::string limit = LimitOf(options_.mix, bank);
    const std::string body = absl::StrCat(R"({"net_debit_cap":")", limit, R"(","endpoint":")", endpoint(), R"("})");
    payers_[0]->Send({.method = Method::kPut,
                      .target = absl::StrCat("/accounts/", BankName(bank), ".USD"),
                      .headers = {{"Content-Type", "application/json"}},
                      .body = body,
                      .timeout = std::nullopt},
                     [&open](const absl::StatusOr<http::ClientResponse>& answer) {
                       DAYBOOK_CHECK(answer.ok(), answer.status().ToString());
                       DAYBOOK_CHECK(http::ToInt(answer->status) / 100 == 2, answer->body);
                       open.DecrementCount();
                     });
  }
  open.Wait();
}

void Banks::Take(std::string_view id, http::Responder responder, const std::function<void(std::size_t)>& work) {
  const std::optional<std::size_t> number = NumberOf(id);
  const bool is_away = options_.mix.is_rough && calls_++ % kCallsPerFailure == 0;
  responder.Send(http::Response(is_away ? StatusCode::kServiceUnavailable : StatusCode::kOk));
  if (number && !is_away) work(*number);
}

void Banks::HearEnd(const http::Request& request, http::Responder responder, bool is_committed) {
  const std::string whom(request.Header("FSPIOP-Destination").value_or(""));
  Take(request.PathParam("id"), std::move(responder), [&](std::size_t number) {
    const Plan plan = PlanOf(options_.mix, number);
    const bool is_payer = whom == BankName(plan.payer);
    Expect(is_payer || !is_committed, number, "the payee is told what it has said", whom);
    if (request.body().find(R"("3106")") != std::string_view::npos) {  // about the other amount, not about the transfer
      return Expect(plan.is_repeated && is_payer, number, "an unmodified request is said to be modified", whom);
    }
    Expect(!is_committed || Says(request, "COMMITTED"), number, "the payer is told another state", whom);
    bool is_news = false;
    Note(number, [&](Seen& seen) {
      if (!is_payer) {
        is_news = !std::exchange(seen.payee_heard_abort, true);
        return;
      }
      (is_committed ? seen.payer_heard_commit : seen.payer_heard_abort) = true;
      if (seen.ended == absl::ZeroDuration()) seen.ended = daybook::MonotonicNow() - seen.due;
    });
    if (!is_news || !options_.mix.is_rough || plan.answer != Plan::Payee::kIsSilent) return;
    Fulfil(number, FulfilmentOf(options_.mix, number), [this, number](int status, const std::string& answer) {
      Expect(status == 200, number, "a late fulfilment got", answer);
    });
  });
}

void Banks::HearNotification(const http::Request& request, http::Responder responder) {
  Take(request.PathParam("id"), std::move(responder), [&](std::size_t number) {
    Expect(PlanOf(options_.mix, number).is_reserving, number, "the payee gets a PATCH that it did not ask for", "");
    Note(number, [&](Seen& seen) {
      seen.payee_heard_commit |= Says(request, "COMMITTED");
      seen.payee_heard_abort |= Says(request, "ABORTED");
    });
  });
}

void Banks::ExpectCap(std::size_t bank, std::int64_t cap, std::size_t first) {
  const absl::MutexLock lock(&mu_);
  debts_.at(bank).caps[first] = cap;
}

// Called once for each reservation, before its payee responds.
void Banks::CheckCap(std::size_t number) {
  const Plan plan = PlanOf(options_.mix, number);
  if (plan.answer != Plan::Payee::kFulfils) return;
  std::int64_t excess = 0;
  {
    const absl::MutexLock lock(&mu_);
    Debt& debt = debts_.at(plan.payer);
    debt.least += plan.amount;
    debts_.at(plan.payee).least -= plan.amount;
    const auto later = debt.caps.upper_bound(number);
    if (later != debt.caps.begin()) excess = debt.least - std::prev(later)->second;
  }
  Expect(excess <= 0, number, "it was reserved although its payer exceeds the cap by", absl::StrCat(excess));
}

void Banks::AnswerAsPayee(std::size_t number) {
  const Plan plan = PlanOf(options_.mix, number);
  for (int times = plan.is_repeated ? 2 : 1; times > 0; --times) {
    switch (plan.answer) {
      case Plan::Payee::kFulfils:
        Fulfil(number, FulfilmentOf(options_.mix, number), [this, number](int status, const std::string& answer) {
          Expect(status == 200, number, "its fulfilment was refused", answer);
          Note(number, [](Seen& seen) {
            if (seen.committed == absl::ZeroDuration()) seen.committed = daybook::MonotonicNow() - seen.due;
          });
        });
        break;
      case Plan::Payee::kGuessesTheSecret:
        Fulfil(number, ConditionOf(options_.mix, number), [this, number](int status, const std::string& answer) {
          Expect(status == 200, number, "a wrong fulfilment got", answer);
        });
        break;
      case Plan::Payee::kRejects:
        Ask(number,
            RequestFrom(
                plan, Method::kPut, absl::StrCat("/transfers/", IdOf(options_.mix, number), "/error"),
                R"({"errorInformation":{"errorCode":"5104","errorDescription":"The payee does not want it."}})"),
            [this, number](int status, const std::string& answer) {
              Expect(status == 200, number, "its rejection was refused", answer);
            });
        break;
      case Plan::Payee::kIsSilent:
        break;
    }
  }
}

void Banks::Fulfil(std::size_t number, const std::string& secret, const Answered& done) {
  const Plan plan = PlanOf(options_.mix, number);
  Ask(number,
      RequestFrom(plan, Method::kPut, absl::StrCat("/transfers/", IdOf(options_.mix, number)),
                  AnswerBody(plan, secret, TimestampIn(absl::ZeroDuration()))),
      done);
}

void Banks::Send(std::size_t number, absl::Duration due) {
  const Plan plan = PlanOf(options_.mix, number);
  const std::string expiration = TimestampIn(plan.answer == Plan::Payee::kIsSilent ? kSilence : kExpiration);
  Note(number, [due](Seen& seen) { seen.due = due; });
  Ask(number, RequestOf(number, plan, expiration),
      [this, number, plan, expiration](int status, const std::string& answer) {
        if (plan.payer == options_.mix.banks)
          return Expect(status == 400 && answer.find("3202") != std::string::npos, number, "no account got", answer);
        // It may have expired before the service could take it.
        Expect(status == 202 || plan.answer == Plan::Payee::kIsSilent, number, "it was refused", answer);
        if (status != 202) return;
        Note(number, [](Seen& seen) { seen.is_accepted = true; });
        if (plan.is_repeated) SendRepeats(number, expiration);
      });
}

void Banks::SendRepeats(std::size_t number, const std::string& expiration) {
  Plan plan = PlanOf(options_.mix, number);
  Ask(number, RequestOf(number, plan, expiration), [this, number](int status, const std::string& answer) {
    Expect(status == 202, number, "the same request again got", answer);
  });
  --plan.amount;
  Ask(number, RequestOf(number, plan, expiration), [this, number](int status, const std::string& answer) {
    Expect(status == 202 || status == 400, number, "another amount with the same id got", answer);
  });
}

http::ClientRequest Banks::RequestOf(std::size_t number, const Plan& plan, const std::string& expiration) const {
  return RequestFrom(plan, Method::kPost, "/transfers", RequestBody(options_.mix, number, plan, expiration));
}

void Banks::Ask(std::size_t number, http::ClientRequest request, Answered done) {
  Note(number, [](Seen& seen) { ++seen.requests; });
  http::Client& service =
      request.method == Method::kPost ? *payers_[number % payers_.size()] : *payees_[(number + 1) % payees_.size()];
  Run(std::make_shared<Errand>(Errand{number, service, std::move(request), std::move(done)}));
}

void Banks::Run(const std::shared_ptr<Errand>& errand) {
  errand->service.Send(errand->request, [this, errand](const absl::StatusOr<http::ClientResponse>& answer) {
    if (absl::IsCancelled(answer.status())) return;  // the banks close
    const int status = answer.ok() ? http::ToInt(answer->status) : 0;
    Expect(status != 500, errand->number, "the service failed", status == 500 ? answer->body : "");
    if (status == 0 || status == 429 || status >= 500) return later_->Call([this, errand] { Run(errand); });
    errand->done(status, answer->body);
    Note(errand->number, [](Seen& seen) { --seen.requests; });
  });
}

template <class Change>
void Banks::Note(std::size_t number, Change change) {
  absl::MutexLock lock(&mu_);
  Seen& seen = seen_[number];
  if (IsOpen(number, seen)) --open_;
  change(seen);
  if (IsOpen(number, seen)) ++open_;
}

bool Banks::IsOpen(std::size_t number, const Seen& seen) const {
  if (seen.requests > 0) return true;
  if (!seen.is_accepted) return false;
  const Plan plan = PlanOf(options_.mix, number);
  if (!seen.payer_heard_abort) return !seen.payer_heard_commit || (plan.is_reserving && !seen.payee_heard_commit);
  return seen.payee_was_asked && !seen.payee_heard_abort && plan.answer != Plan::Payee::kRejects;
}

void Banks::Expect(bool holds, std::size_t number, std::string_view wrong, const std::string& answer) {
  if (holds) return;
  absl::MutexLock lock(&mu_);
  if (faults_.size() < kFaultsMax)
    faults_.push_back(absl::StrCat(IdOf(options_.mix, number), ": ", ToAbsl(wrong), ": ", answer));
}

bool Banks::AwaitOpen(std::size_t most, absl::Duration limit) const {
  const auto is_reached = [this, most]() ABSL_SHARED_LOCKS_REQUIRED(mu_) { return open_ <= most; };
  absl::MutexLock lock(&mu_);
  return mu_.AwaitWithTimeout(absl::Condition(&is_reached), limit);
}

std::string Banks::endpoint() const { return absl::StrCat("127.0.0.1:", server_->port()); }

std::size_t Banks::open() const {
  absl::MutexLock lock(&mu_);
  return open_;
}

std::vector<Seen> Banks::transfers(std::size_t first, std::size_t end) const {
  absl::MutexLock lock(&mu_);
  return {seen_.data() + first, seen_.data() + std::min(end, seen_.size())};
}

std::vector<std::string> Banks::faults() const {
  absl::MutexLock lock(&mu_);
  return faults_;
}

std::optional<std::size_t> Banks::NumberOf(std::string_view id) const {
  const std::optional<std::size_t> number = tests::NumberOf(options_.mix, id);
  return number && *number < options_.transfers ? number : std::nullopt;
}

}  // namespace transfers::tests
