#include "transfers/service.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "daybook/base/config.h"
#include "daybook/http/router.h"
#include "daybook/http/server.h"
#include "daybook/http/testing/client.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/fake_clock.h"
#include "daybook/testing/temporary_directory.h"
#include "transfers/account.h"
#include "transfers/api.h"
#include "transfers/clearing.h"
#include "transfers/tests/messages.h"
#include "transfers/transfer.h"

DAYBOOK_DECLARE_FLAG(bool, atomic_transfers);

namespace transfers {
namespace {

namespace http = daybook::http;
using daybook::http::testing::Client;
using daybook::testing::Eventually;
using ::testing::AllOf;
using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::Not;

// The API of a participant, which notes what it is told.
class Bank {
 public:
  Bank() {
    http::Router router;
    const auto note = [this](const http::Request& request, http::Responder responder) {
      absl::MutexLock lock(&mu_);
      heard_.push_back(absl::StrCat(std::string(http::MethodName(request.method())), " ", std::string(request.target()),
                                    " ", std::string(request.body())));
      for (const auto& [name, value] : request.headers()) {
        absl::StrAppend(&heard_.back(), "\n", std::string(name), ": ", std::string(value));
      }
      responder.Send(http::Response(http::StatusCode::kAccepted));
    };
    router.Add(http::Method::kPost, "/transfers", note)
        .Add(http::Method::kPut, "/transfers/{id}", note)
        .Add(http::Method::kPatch, "/transfers/{id}", note)
        .Add(http::Method::kPut, "/transfers/{id}/error", note);
    auto started = http::Server::Start(std::move(router), {.address = "127.0.0.1:0"});
    server_ = *std::move(started);
  }

  std::string endpoint() const { return absl::StrCat("127.0.0.1:", server_->port()); }
  bool Heard(const std::string& what) const {
    absl::MutexLock lock(&mu_);
    return testing::Matches(Contains(HasSubstr(what)))(heard_);
  }
  // Waits for a message that contains `what`, and returns it with its headers. It is then forgotten.
  std::string Take(const std::string& what) {
    std::string found;
    const bool is_heard = Eventually([&] {
      absl::MutexLock lock(&mu_);
      const auto at = std::find_if(heard_.begin(), heard_.end(), testing::Matches(HasSubstr(what)));
      if (at == heard_.end()) return false;
      found = *at;
      heard_.erase(at);
      return true;
    });
    EXPECT_TRUE(is_heard) << "no message contains " << what;
    return found;
  }

 private:
  mutable absl::Mutex mu_;
  std::vector<std::string> heard_ ABSL_GUARDED_BY(mu_);
  std::unique_ptr<http::Server> server_;
};

// The parameter is --atomic_transfers.
class TransfersTest : public testing::TestWithParam<bool> {
 protected:
  void SetUp() override {
    absl::SetFlag(&FLAGS_atomic_transfers, GetParam());
    ASSERT_NO_FATAL_FAILURE(Start());
    Open("alpha.USD", alpha_);
    Open("beta.USD", beta_);
  }

  void Start(const daybook::app::AdmissionOptions& admission = {}) {
    running_.reset();
    daybook::app::Settings settings = daybook::app::Settings::ForTests(directory_.path());
    settings.edges.admission = admission;
    auto started = MakeService().Start(settings);
    ASSERT_TRUE(started.ok()) << started.status();
    running_ = *std::move(started);
    client_ = std::make_unique<Client>(running_->http_port());
    ASSERT_TRUE(Eventually([&] { return Client(running_->admin_port()).Get("/readyz")->status == 200; }));
  }

  void Open(const std::string& account, const Bank& bank) {
    Put("/accounts/" + account, absl::StrCat(R"({"net_debit_cap":"10","endpoint":")", bank.endpoint(), R"("})"));
  }

  void Put(const std::string& path, const std::string& body) {
    const auto reply = client_->Send("PUT", path, {{"Prefer", "wait=10"}}, body);
    ASSERT_TRUE(reply.ok()) << reply.status();
    ASSERT_EQ(reply->status / 100, 2) << reply->body;
  }

  int Prepare(const std::string& id, const std::string& amount, absl::Duration valid = absl::Hours(1),
              const std::string& payee = "beta") {
    const std::string expiration = absl::FormatTime(absl::RFC3339_full, absl::Now() + valid, absl::UTCTimeZone());
    const std::string body =
        absl::StrCat(R"({"transferId":")", id, R"(","payerFsp":"alpha","payeeFsp":")", payee,
                     R"(","amount":{"currency":"USD","amount":")", amount, R"("},"ilpPacket":"AYI","condition":")",
                     tests::kCondition, R"(","expiration":")", expiration, R"("})");
    const auto reply = client_->Send("POST", "/transfers", {{"FSPIOP-Source", "alpha"}}, body);
    last_ = reply->body;
    return reply->status;
  }
  // A valid request from alpha to beta, always the same for an id.
  static std::string RequestOf(const std::string& id) {
    return absl::StrCat(R"({"transferId":")", id, R"(","payerFsp":"alpha","payeeFsp":"beta",)",
                        R"("amount":{"currency":"USD","amount":"1.11"},"ilpPacket":"AYI","condition":")",
                        tests::kCondition, R"(","expiration":"2100-01-01T00:00:00.000Z"})");
  }
  int Post(const std::string& body, daybook::http::testing::Headers headers = {}) {
    headers.emplace_back("FSPIOP-Source", "alpha");
    const auto reply = client_->Send("POST", "/transfers", headers, body);
    last_ = reply->body;
    return reply->status;
  }
  // Returns when beta has been asked.
  void Begin(const std::string& id) {
    ASSERT_EQ(Post(RequestOf(id)), 202) << last_;
    beta_.Take(RequestOf(id));
  }
  int Report(const std::string& id, const std::string& state, const std::string& fulfilment = tests::kFulfilment) {
    return Answer("/transfers/" + id,
                  absl::StrCat(R"({"fulfilment":")", fulfilment, R"(","transferState":")", state, R"("})"));
  }
  int Answer(const std::string& path, const std::string& body, const std::string& source = "beta") {
    const auto reply = client_->Send("PUT", path, {{"FSPIOP-Source", source}}, body);
    last_ = reply->body;
    return reply->status;
  }
  int Fulfil(const std::string& id, const std::string& source = "beta") {
    return Answer(absl::StrCat("/transfers/", id),
                  absl::StrCat(R"({"fulfilment":")", tests::kFulfilment, R"(","transferState":"COMMITTED"})"), source);
  }
  bool Shows(const std::string& path, const std::string& what) {
    return Eventually([&] { return client_->Get(path)->body.find(what) != std::string::npos; });
  }

  daybook::testing::TemporaryDirectory directory_;
  Bank alpha_;
  Bank beta_;
  std::unique_ptr<daybook::RunningApp> running_;
  std::unique_ptr<Client> client_;
  std::string last_;
};

INSTANTIATE_TEST_SUITE_P(Modes, TransfersTest, testing::Bool(),
                         [](const auto& mode) { return mode.param ? "Atomic" : "Clearing"; });

TEST_P(TransfersTest, OpenTransfersFinishAsTheyBeganAfterAChangeOfMode) {
  Begin("t1");
  absl::SetFlag(&FLAGS_atomic_transfers, !GetParam());
  ASSERT_NO_FATAL_FAILURE(Start());
  Begin("t2");
  for (const std::string id : {"t1", "t2"}) {
    ASSERT_EQ(Fulfil(id), 200) << last_;
    alpha_.Take("PUT /transfers/" + id);
  }
  EXPECT_TRUE(Shows(GetParam() ? "/ledger/t1" : "/ledger/t2", R"("is_atomic":true)"));
  EXPECT_TRUE(Shows("/accounts/alpha.USD", R"("position":22200)"));
  EXPECT_TRUE(Shows("/accounts/beta.USD", R"("position":-22200)"));
}

TEST_P(TransfersTest, MoneyMovesAndBothAreCalled) {
  ASSERT_EQ(Prepare("t1", "1.11"), 202) << last_;
  ASSERT_TRUE(Eventually([&] { return beta_.Heard(R"(POST /transfers {"transferId":"t1")"); }));
  EXPECT_EQ(Fulfil("t1", "alpha"), 403) << last_;
  ASSERT_EQ(Fulfil("t1"), 200) << last_;
  EXPECT_TRUE(Eventually([&] { return alpha_.Heard(R"(PUT /transfers/t1 {"fulfilment")"); }));
  EXPECT_TRUE(Shows("/accounts/beta.USD", R"("position":-11100)"));
  EXPECT_TRUE(Shows("/accounts/alpha.USD", R"("position":11100)"));
  EXPECT_THAT(client_->Get("/accounts/alpha.USD")->body, HasSubstr(R"("id":"alpha.USD","version":2)"));
  EXPECT_TRUE(Shows("/ledger/t1", R"("COMMITTED")"));
  EXPECT_EQ(Fulfil("t1"), 200) << "a repeated answer changes nothing";
}

TEST_P(TransfersTest, ARestrictedCallerActsOnlyForItsParticipants) {
  daybook::app::AdmissionOptions admission;
  admission.read_clients_header = "X-Read";
  admission.write_clients_header = "X-Write";
  ASSERT_NO_FATAL_FAILURE(Start(admission));
  EXPECT_EQ(Post(RequestOf("t1"), {{"X-Caller-Identity", "nobody"}}), 403) << last_;
  EXPECT_EQ(Post(RequestOf("t1"), {{"X-Caller-Identity", "beta"}, {"X-Write", "beta"}}), 403) << last_;
  EXPECT_EQ(Post(RequestOf("t1"), {{"X-Caller-Identity", "alpha"}, {"X-Write", "alpha"}}), 202) << last_;
  const auto raised =
      client_->Send("PUT", "/accounts/alpha.USD", {{"X-Caller-Identity", "alpha"}, {"X-Write", "alpha"}},
                    R"({"net_debit_cap":"999.00","endpoint":"127.0.0.1:1"})");
  EXPECT_EQ(raised->status, 403) << "it must not raise its own cap, or lift its suspension";
}

TEST_P(TransfersTest, AChangedAccountAppliesToTheNextCall) {
  Begin("t1");
  Bank moved;
  Open("beta.USD", moved);
  ASSERT_EQ(Post(RequestOf("t2")), 202) << last_;
  moved.Take(RequestOf("t2"));
  Put("/accounts/beta.USD",
      absl::StrCat(R"({"net_debit_cap":"10.00","suspended":true,"endpoint":")", moved.endpoint(), R"("})"));
  ASSERT_EQ(Post(RequestOf("t3")), 202) << last_;
  EXPECT_THAT(alpha_.Take("PUT /transfers/t3/error"), HasSubstr(R"("errorCode":"3203")"));
}

TEST_P(TransfersTest, ASuspendedPayeeIsNotCreditedHoweverSoonItFulfils) {
  Put("/accounts/beta.USD",
      absl::StrCat(R"({"net_debit_cap":"10.00","suspended":true,"endpoint":")", beta_.endpoint(), R"("})"));
  ASSERT_EQ(Post(RequestOf("t1")), 202) << last_;
  Fulfil("t1");
  EXPECT_THAT(alpha_.Take("PUT /transfers/t1"), HasSubstr(R"("errorCode":"3203")"));
  EXPECT_TRUE(Shows("/ledger/t1", R"("version":2)")) << "it was never reserved";
}

TEST_P(TransfersTest, EveryAcceptedTransferGetsItsCallback) {
  EXPECT_EQ(Post(absl::StrReplaceAll(RequestOf("t0"), {{"USD", "EUR"}})), 400);
  EXPECT_THAT(last_, HasSubstr(R"("errorCode":"3202")"));
  Begin("t1");
  Put("/accounts/alpha.USD",
      absl::StrCat(R"({"net_debit_cap":"10.00","suspended":true,"endpoint":")", alpha_.endpoint(), R"("})"));
  EXPECT_EQ(Post(RequestOf("t2")), 400);
  EXPECT_THAT(last_, HasSubstr(R"("errorCode":"3202")"));
  ASSERT_EQ(Fulfil("t1"), 200) << last_;
  alpha_.Take("PUT /transfers/t1 ");
  EXPECT_EQ(Post(RequestOf("t1")), 202) << "a repeated request must not look like a failure";
  alpha_.Take("PUT /transfers/t1 ");
}

TEST_P(TransfersTest, AnIdThatWasPaidInAnotherSpellingIsNotPaidAgain) {
  running_.reset();
  {
    daybook::app::EngineOptions options;
    options.data_dir = directory_.path();
    const auto engine = *MakeService().Open(options);
    const auto reserve = tests::EntryOf<v1::Reserve>(11'100, "7C1FA3DE5B0E4C2DA6819D54F7FA8EDD");
    ASSERT_TRUE(engine->executor<Account>().ExecuteAndWait("alpha.USD", reserve, {}).ok());
  }
  ASSERT_NO_FATAL_FAILURE(Start());
  const std::string id = "7c1fa3de-5b0e-4c2d-a681-9d54f7fa8edd";
  EXPECT_EQ(Post(RequestOf(id)), 400);
  EXPECT_THAT(last_, AllOf(HasSubstr("3101"), HasSubstr("exists under another spelling")));
  for (const std::string& asked : {id, std::string("T9")}) {
    EXPECT_THAT(client_->Get("/transfers/" + asked, {{"FSPIOP-Source", "alpha"}})->body, HasSubstr("3101"));
  }
  EXPECT_EQ(Fulfil(id), 400);
  EXPECT_THAT(last_, HasSubstr("exists under another spelling"));
}

TEST_P(TransfersTest, ThePayersLimitHolds) {
  ASSERT_EQ(Prepare("t1", "10.01"), 202) << last_;
  EXPECT_TRUE(
      Eventually([&] { return alpha_.Heard(R"(PUT /transfers/t1/error {"errorInformation":{"errorCode":"4200")"); }));
  EXPECT_TRUE(Shows("/accounts/alpha.USD", R"("position":0)"));
  EXPECT_FALSE(beta_.Heard("t1"));
}

TEST_P(TransfersTest, ARejectionReleasesTheMoney) {
  ASSERT_EQ(Prepare("t1", "6.00"), 202) << last_;
  ASSERT_TRUE(Eventually([&] { return beta_.Heard("t1"); }));
  const std::string error = R"({"errorInformation":{"errorCode":"5104","errorDescription":"closed"}})";
  ASSERT_EQ(Answer("/transfers/t1/error", error), 200) << last_;
  EXPECT_TRUE(Eventually([&] { return alpha_.Heard("PUT /transfers/t1/error " + error); }));
  EXPECT_TRUE(Shows("/accounts/alpha.USD", R"("position":0)"));
  EXPECT_EQ(Fulfil("t1"), 200) << last_;
  EXPECT_THAT(beta_.Take("PUT /transfers/t1/error"), AllOf(HasSubstr("3100"), HasSubstr("it is ABORTED")));
}

// Without its read models, the service fails to look up an address, as it does while a partition is unreachable.
TEST(ErrorCallbackTest, AFailedLookupOfTheSendersAddressAsksForARetry) {
  const daybook::testing::TemporaryDirectory directory;
  daybook::App app({.name = "transfers"});
  app.Add<Account>().Add<Transfer>();
  app.Process<Clearing, daybook::process::From::kBeginning, Transfer>();
  app.With(std::make_unique<FspiopApi>());
  const auto running = app.Start(daybook::app::Settings::ForTests(directory.path()));
  ASSERT_TRUE(running.ok()) << running.status();
  const auto reply = Client((*running)->http_port()).Get("/transfers/t9", {{"FSPIOP-Source", "alpha"}});
  ASSERT_TRUE(reply.ok()) << reply.status();
  EXPECT_EQ(reply->status, 503) << reply->body;
}

// On a clock of its own, and without the API.
TEST(ExpiryTest, AnExpiredTransferReleasesTheMoney) {
  daybook::testing::FakeClock clock(daybook::Timestamp::FromMillis(1));
  daybook::app::EngineOptions options;  // in memory
  options.clock = &clock;
  const auto engine = *MakeService().Open(options);
  v1::Open open;
  open.set_net_debit_cap("10.00");
  open.set_endpoint("127.0.0.1:1");
  for (const char* const account : {"alpha.USD", "beta.USD"}) {
    ASSERT_TRUE(engine->executor<Account>().ExecuteAndWait(account, open, {}).ok());
  }
  ASSERT_TRUE(engine->executor<Transfer>().ExecuteAndWait("t1", tests::Prepare(), {}).ok());
  const auto phase = [&] { return engine->executor<Transfer>().Load("t1")->state.phase(); };
  const auto position = [&] { return engine->executor<Account>().Load("alpha.USD")->state.position(); };
  ASSERT_TRUE(Eventually([&] { return phase() == v1::TransferState::RESERVED; }));
  EXPECT_EQ(position(), 11'100);
  clock.Advance(absl::Milliseconds(tests::kExpiryMs));
  EXPECT_TRUE(Eventually([&] { return phase() == v1::TransferState::ABORTED; }));
  EXPECT_TRUE(Eventually([&] { return position() == 0; }));
}

TEST_P(TransfersTest, AnUnknownPayeeIsNamed) {
  ASSERT_EQ(Prepare("t1", "1.00", absl::Hours(1), "gamma"), 202) << last_;
  EXPECT_TRUE(Eventually([&] { return alpha_.Heard(R"("errorCode":"3203")"); }));
  EXPECT_TRUE(Shows("/accounts/alpha.USD", R"("position":0)"));
}

TEST_P(TransfersTest, WhatIsWrongWithARequestIsSaid) {
  EXPECT_EQ(Prepare("t1", "1,11"), 400);
  EXPECT_THAT(last_, HasSubstr(R"("errorCode":"3101")"));
  EXPECT_THAT(last_, HasSubstr("/amount/amount is not an amount like 1.11"));
  EXPECT_EQ(Prepare("t1", "1.11", absl::InfiniteDuration()), 400);
  EXPECT_THAT(last_, HasSubstr("/expiration is not a time"));
  EXPECT_EQ(Prepare("t1", "1.11", -absl::Hours(1)), 400);
  EXPECT_THAT(last_, HasSubstr("has expired already"));
}

TEST_P(TransfersTest, TheRefusalOfAnAmountOrACapNamesTheRule) {
  Open("alpha.JPY", alpha_);
  for (const auto& [amount, currency, rule] : {std::array{"1.00001", "KWD", "KWD has 3"},
                                               {"1.0001", "KWD", "KWD has 3"},
                                               {"1.5", "JPY", "JPY has 0"},
                                               {"1.10", "JPY", "JPY has 0"},
                                               {"1.111", "USD", "USD has 2"},
                                               {"25000000000", "VND", "ten digits"},
                                               {"1.10000", "USD", "four decimals"},
                                               {"01.10", "USD", "leading zero"},
                                               {"1", "usd", "upper case"},
                                               {"1", "EUO", "ISO 4217"}}) {
    EXPECT_EQ(Post(absl::StrReplaceAll(RequestOf("t1"), {{"1.11", amount}, {"USD", currency}})), 400) << amount;
    EXPECT_THAT(last_, HasSubstr(R"("errorCode":"3101")"));
    EXPECT_THAT(last_, HasSubstr(rule));
    const std::string account = absl::StrCat(R"({"net_debit_cap":")", amount, R"(","endpoint":"127.0.0.1:1"})");
    const auto reply = client_->Send("PUT", absl::StrCat("/accounts/alpha.", currency), {}, account);
    EXPECT_EQ(reply->status, 422) << amount << " " << currency;
    EXPECT_THAT(reply->body, HasSubstr(rule));
  }
  EXPECT_EQ(Prepare("t2", "1.1000"), 202) << last_;
}

TEST_P(TransfersTest, AStoredTransferCanBeRepeatedWithSurplusZeros) {
  Begin("t1");
  EXPECT_EQ(Post(absl::StrReplaceAll(RequestOf("t1"), {{"1.11", "1.1100"}})), 202) << last_;
  ASSERT_EQ(Fulfil("t1"), 200);
  EXPECT_TRUE(Shows("/accounts/beta.USD", R"("position":-11100)"));
}

TEST_P(TransfersTest, AnIdCannotLeadToAnotherPathOfAParticipant) {
  for (const char* const id : {"../participants", "t1/error", "t1?a=b", "t 1", "t%2F1"}) {
    EXPECT_EQ(Prepare(id, "1.11"), 400) << id;
    EXPECT_THAT(last_, HasSubstr("/transferId must have letters"));
  }
  EXPECT_EQ(client_->Get("/transfers/..%2Fparticipants", {{"FSPIOP-Source", "alpha"}})->status, 400);
  EXPECT_EQ(Fulfil("t1%3Fa"), 400);
}

TEST_P(TransfersTest, WhoeverAsksIsCalled) {
  ASSERT_EQ(Prepare("t1", "1.11"), 202) << last_;
  ASSERT_TRUE(Eventually([&] { return beta_.Heard("t1"); }));
  EXPECT_EQ(client_->Get("/transfers/t1", {{"FSPIOP-Source", "alpha"}})->status, 202);
  EXPECT_TRUE(Eventually([&] { return alpha_.Heard(R"(PUT /transfers/t1 {"transferState":"RESERVED"})"); }));
  EXPECT_EQ(client_->Get("/transfers/t1", {{"FSPIOP-Source", "gamma"}})->status, 404) << "others must not see it";
}

TEST_P(TransfersTest, ErrorsAboutATransferComeAsCallbacks) {
  Bank gamma;
  Bank namesake;
  Open("gamma.A.EUR", namesake);
  Open("gamma.JPY", gamma);
  Begin("t1");
  EXPECT_EQ(Prepare("t1", "2.22"), 202);
  EXPECT_THAT(alpha_.Take("PUT /transfers/t1/error"), HasSubstr(R"("errorCode":"3106")"));
  EXPECT_EQ(client_->Get("/transfers/t9", {{"FSPIOP-Source", "alpha"}})->status, 202);
  EXPECT_THAT(alpha_.Take("PUT /transfers/t9/error"), HasSubstr(R"("errorCode":"3208")"));
  EXPECT_EQ(Fulfil("t9"), 200);
  EXPECT_THAT(beta_.Take("PUT /transfers/t9/error"), HasSubstr(R"("errorCode":"3208")"));
  EXPECT_EQ(client_->Get("/transfers/t1", {{"FSPIOP-Source", "gamma"}})->status, 202);
  EXPECT_THAT(gamma.Take("PUT /transfers/t1/error"), HasSubstr(R"("errorCode":"3208")")) << "others must not see it";
  EXPECT_EQ(Fulfil("t9", "delta"), 404) << "it has no address";
  EXPECT_THAT(last_, HasSubstr(R"("errorCode":"3208")"));
  ASSERT_EQ(Fulfil("t1"), 200);
  EXPECT_TRUE(Shows("/accounts/beta.USD", R"("position":-11100)"));
}

TEST_P(TransfersTest, OnlyCommittedAndReservedMoveMoney) {
  Begin("t1");
  for (const char* const state : {"ABORTED", "UNKNOWN", "committed", "PENDING", "3", ""}) {
    EXPECT_EQ(Report("t1", state), 400) << state;
    EXPECT_THAT(last_, HasSubstr("transferState"));
  }
  EXPECT_EQ(Report("t1", "RECEIVED"), 200) << last_;
  EXPECT_EQ(Answer("/transfers/t1", R"({"transferState":"RESERVED"})"), 400);
  EXPECT_THAT(last_, AllOf(HasSubstr("3102"), HasSubstr("/fulfilment is missing")));
  EXPECT_EQ(client_->Get("/transfers/t1", {{"FSPIOP-Source", "alpha"}})->status, 202);
  alpha_.Take(R"(PUT /transfers/t1 {"transferState":"RESERVED"})");
}

TEST_P(TransfersTest, APayeeThatReservesIsNotifiedAndThePayerIsToldCommitted) {
  Begin("t1");
  const std::string extensions = R"("extensionList":{"extension":[{"key":"a","value":"b"}]})";
  const std::string answer =
      absl::StrCat(R"({"transferState":"RESERVED","fulfilment":")", tests::kFulfilment, R"(",)", extensions, "}");
  ASSERT_EQ(Answer("/transfers/t1", answer), 200) << last_;
  const std::string patch = beta_.Take(R"(PATCH /transfers/t1 {"transferState":"COMMITTED","completedTimestamp":"2)");
  const auto is_result = AllOf(HasSubstr(R"("COMMITTED")"), HasSubstr(tests::kFulfilment), HasSubstr(extensions),
                               HasSubstr("FSPIOP-Source: switch"));
  EXPECT_THAT(alpha_.Take("PUT /transfers/t1 "), is_result);
  ASSERT_TRUE(Shows("/accounts/beta.USD", R"("position":-11100)"));
  ASSERT_NO_FATAL_FAILURE(Start());
  ASSERT_TRUE(Shows("/ledger/t1", R"("phase":"COMMITTED")"));
  ASSERT_EQ(Answer("/transfers/t1", answer), 200) << last_;
  beta_.Take(patch.substr(0, patch.find('\n')));
  ASSERT_EQ(Post(RequestOf("t1")), 202) << last_;
  EXPECT_THAT(alpha_.Take("PUT /transfers/t1 "), is_result);
}

TEST_P(TransfersTest, APayeeThatReservesIsNotifiedOfAnAbort) {
  Begin("t1");
  for (const char* const fulfilment : {tests::kCondition, tests::kFulfilment}) {
    ASSERT_EQ(Report("t1", "RESERVED", fulfilment), 200) << last_;
    beta_.Take(R"(PATCH /transfers/t1 {"transferState":"ABORTED","completedTimestamp":"2)");
  }
  alpha_.Take("PUT /transfers/t1/error");
  EXPECT_TRUE(Shows("/accounts/alpha.USD", R"("position":0)"));
}

TEST_P(TransfersTest, TheSendersHeadersAreForwardedButNotItsCredentials) {
  ASSERT_EQ(Post(RequestOf("t1"), {{"FSPIOP-Signature", "s: 1"}, {"Date", "then"}, {"Cookie", "secret"}}), 202);
  EXPECT_THAT(beta_.Take("POST"),
              AllOf(HasSubstr("FSPIOP-Source: alpha"), HasSubstr("FSPIOP-Signature: s: 1"), HasSubstr("Date: then"),
                    HasSubstr("Accept: application/vnd."), Not(HasSubstr("secret")), Not(HasSubstr("Destination"))));
  EXPECT_EQ(Post(RequestOf("t2"), {{"FSPIOP-Signature", "s"}, {"FSPIOP-Destination", "gamma"}}), 400);
  EXPECT_EQ(Post(RequestOf("t2"), {{"FSPIOP-Signature", "\xff"}}), 400);
  EXPECT_EQ(Post(RequestOf("t2"), {{"FSPIOP-Source", "alpha"}}), 400) << "two sources";
  ASSERT_EQ(Post(RequestOf("t2"), {{"FSPIOP-Destination", "switch"}}), 202) << last_;
  EXPECT_THAT(beta_.Take("POST"), HasSubstr("FSPIOP-Destination: beta"));
  const auto misrouted = client_->Send(
      "PUT", "/transfers/t2", {{"FSPIOP-Source", "beta"}, {"FSPIOP-Signature", "s"}, {"FSPIOP-Destination", "gamma"}},
      R"({"transferState":"RECEIVED"})");
  EXPECT_EQ(misrouted->status, 400);
  EXPECT_THAT(misrouted->body, HasSubstr("FSPIOP-Destination is not the payer"));
}

TEST_P(TransfersTest, ProtobufsSpellingOfAnElementIsRefused) {
  for (const char* name : {"transfer_state", R"(transfer\u005fstate)"}) {
    EXPECT_EQ(Answer("/transfers/t1", absl::StrCat(R"({")", name, R"(" : "RECEIVED"})")), 400);
    EXPECT_THAT(last_, HasSubstr("is not an element of FSPIOP"));
  }
  const char* const text = R"({"errorInformation":{"errorCode":"5104","errorDescription":":a_b\":"}})";
  Answer("/transfers/t1/error", text);
  EXPECT_THAT(last_, ::testing::Not(HasSubstr("is not an element")));
}

TEST_P(TransfersTest, MissingElementsAreNamed) {
  EXPECT_EQ(Post(absl::StrReplaceAll(RequestOf("t1"), {{R"("ilpPacket":"AYI",)", ""}})), 400);
  EXPECT_THAT(last_, AllOf(HasSubstr("3102"), HasSubstr("/ilpPacket is missing")));
  EXPECT_EQ(Post(absl::StrReplaceAll(RequestOf("t1"), {{"AYI", std::string(32'769, 'A')}})), 400);
  EXPECT_THAT(last_, AllOf(HasSubstr("3101"), HasSubstr("/ilpPacket")));
  EXPECT_EQ(Post(absl::StrReplaceAll(RequestOf("t1"), {{R"("AYI")", R"("AYI","extensionList":{})"}})), 400);
  EXPECT_EQ(Post("{}"), 400);
  EXPECT_LE(last_.size(),
            128 + std::string(R"({"errorInformation":{"errorCode":"3102","errorDescription":""}})").size());
  Begin("t1");
  EXPECT_EQ(Answer("/transfers/t1/error", "{}"), 400);
  EXPECT_THAT(last_, HasSubstr("/errorInformation/errorCode is missing"));
  EXPECT_EQ(Answer("/transfers/t1/error", R"({"errorInformation":{"errorCode":"51","errorDescription":"No."}})"), 400);
  EXPECT_EQ(client_->Get("/transfers/t1")->status, 400) << "no source";
}

TEST_P(TransfersTest, TheVersionIsNegotiated) {
  const std::string type = "application/vnd.interoperability.transfers+json";
  for (const std::string& refused : {type + ";version=9", type + ";version=1.10", type + ";version=1;q=0",
                                     std::string("application/vnd.interoperability.quotes+json;version=1")}) {
    EXPECT_EQ(Post(RequestOf("t1"), {{"Accept", refused}}), 406) << refused;
    EXPECT_THAT(last_, AllOf(HasSubstr("3001"), HasSubstr(R"({"key":"1","value":"1"})")));
  }
  EXPECT_EQ(Post(RequestOf("t1"), {{"Content-Type", type + ";version=2.0"}}), 406);
  ASSERT_EQ(Post(RequestOf("t1"), {{"Accept", type + ";version=2, " + type + "; version=1.0"}}), 202) << last_;
  beta_.Take("POST");
  ASSERT_EQ(Fulfil("t1"), 200) << last_;
  EXPECT_THAT(alpha_.Take("PUT"), AllOf(HasSubstr("Content-Type: " + type + ";version=1.0"), Not(HasSubstr("Accept"))));
  EXPECT_EQ(client_->Get("/transfers/t1", {{"FSPIOP-Source", "alpha"}, {"Accept", "*/*"}})->status, 202);
  EXPECT_THAT(alpha_.Take("PUT"), HasSubstr("Content-Type: " + type + ";version=1.1"));
}

// These commands give the events of release 0.2.0: without headers, and committed whatever state the payee gave.
TEST_P(TransfersTest, TransfersOfAnEarlierReleaseFinishWithTheirTrueState) {
  running_.reset();
  {
    daybook::app::EngineOptions options;
    options.data_dir = directory_.path();
    const auto engine = *MakeService().Open(options);  // it calls no participant
    auto& transfers = engine->executor<Transfer>();
    v1::Prepare prepare = tests::Prepare();
    prepare.mutable_terms()->set_expires_at_us(absl::ToUnixMicros(absl::Now() + absl::Hours(1)));
    for (const char* const id : {"t1", "t2"}) ASSERT_TRUE(transfers.ExecuteAndWait(id, prepare, {}).ok());
    ASSERT_TRUE(Eventually([&] { return transfers.Load("t1")->state.phase() == v1::TransferState::RESERVED; }));
    v1::Fulfil fulfil = tests::Fulfil();
    fulfil.set_answer(R"({"transferState":"ABORTED"})");
    ASSERT_TRUE(transfers.ExecuteAndWait("t1", fulfil, {}).ok());
  }
  ASSERT_NO_FATAL_FAILURE(Start());
  EXPECT_THAT(beta_.Take("POST"), AllOf(HasSubstr("FSPIOP-Source: alpha"), HasSubstr("Accept: ")));
  alpha_.Take(R"(PUT /transfers/t1 {"transferState":"COMMITTED")");
  ASSERT_EQ(Report("t2", "RESERVED"), 200) << last_;
  beta_.Take("PATCH /transfers/t2");
  EXPECT_TRUE(Shows("/accounts/beta.USD", R"("position":-22200)"));
}

}  // namespace
}  // namespace transfers
