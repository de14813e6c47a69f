#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <fstream>
#include <map>
#include <memory>
#include <random>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "absl/flags/reflection.h"
#include "absl/strings/match.h"
#include "absl/synchronization/mutex.h"
#include "daybook/app/app.h"
#include "daybook/app/json_calls.h"
#include "daybook/app/message_json.h"
#include "daybook/app/tests/account_sagas.h"
#include "daybook/app/tests/back_office.h"
#include "daybook/http/server.h"
#include "daybook/http/testing/client.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/internal/data_fault.h"
#include "daybook/testing/temporary_directory.h"

DAYBOOK_PARTNER(Bank, bank);  // --bank_url, --bank_token_file and --bank_timeout

namespace saga_test {
namespace {

using daybook::process::Saga;

namespace app = daybook::app;
namespace http = daybook::http;
namespace process = daybook::process;
using daybook::testing::Eventually;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

template <class Definition = Provisioning>
daybook::App MakeAccounts() {
  const app::JsonCallOptions options = {.retry = {absl::Milliseconds(1), absl::Milliseconds(10)}};
  daybook::App app({.name = "accounts"});
  app.Add<Account>().Add<Plan>();
  app.Command<Account, v1::Create>(http::Method::kPost, "/accounts/{id}/create");
  app.Command<Account, v1::Enable>(http::Method::kPost, "/accounts/{id}/enable");
  app.Command<Account, v1::Disable>(http::Method::kPost, "/accounts/{id}/disable");
  app.Process<Saga<Validation>, process::From::kNow, Account>();
  app.Process<Saga<Definition>, process::From::kNow, Account>();
  app.With(app::JsonCalls<v1::Order, v1::Card>("issue card", Bank, "/card/issue",
                                               {.retry = options.retry, .required = {"id"}}));
  app.With(app::JsonCalls<v1::Order, v1::Done>("cancel card", Bank, "/card/cancel", options));
  app.With(app::JsonCalls<v1::Order, v1::Done>("open ledger", Bank, "/ledger/open", options));
  app.With(app::JsonCalls<v1::Order, v1::Done>("close ledger", Bank, "/ledger/close", options));
  app.With(app::JsonCalls<v1::Applicant, v1::Verdict>("validate", Bank, "/validate", options));
  return app;
}

// The back office behind HTTP.
class PartnerServer {
 public:
  // kSlow, kGarbled and kIncomplete execute the request. kErratic chooses one of the others for each request.
  enum class Mode { kWorks, kSlow, kDown, kRefuses, kGarbled, kUnauthorized, kIncomplete, kErratic };

  PartnerServer() {
    http::Router router;
    router.Add(http::Method::kPost, "/v1/validate",
               http::Answering([](const http::Request&) { return Json(200, R"({"valid":true})"); }));
    router.Add(http::Method::kPost, "/v1/{thing}/{verb}",
               [this](http::Request request, http::Responder responder) { Handle(request, std::move(responder)); });
    http::ServerOptions options;
    options.address = "127.0.0.1:0";
    server_ = http::Server::Start(std::move(router), options).value();
  }
  ~PartnerServer() {
    const absl::MutexLock lock(&mu_);
    modes_.clear();
    unanswered_.clear();
  }

  std::string url() const { return "http://" + server_->address() + "/v1/"; }
  void Set(const std::string& operation, Mode mode) {
    const absl::MutexLock lock(&mu_);
    modes_[operation] = mode;
    requests_[operation] = 0;
  }
  bool AwaitRequests(const std::string& operation, int count) {
    return Eventually([&] {
      const absl::MutexLock lock(&mu_);
      return requests_[operation] >= count;
    });
  }
  BackOffice office() {
    const absl::MutexLock lock(&mu_);
    return office_;
  }

  const unsigned seed = static_cast<unsigned>(::testing::UnitTest::GetInstance()->random_seed());

 private:
  static http::Response Json(int status, std::string body) {
    return http::Response(static_cast<http::StatusCode>(status), http::kJson, std::move(body));
  }

  void Handle(const http::Request& request, http::Responder responder) {
    v1::Order order;
    std::vector<daybook::Violation> violations;
    EXPECT_TRUE(app::ReadJson(request.body(), order, violations));
    const std::string operation =
        std::string(request.PathParam("verb")) + " " + std::string(request.PathParam("thing"));
    const absl::MutexLock lock(&mu_);
    ++requests_[operation];
    Mode mode = modes_[operation];
    if (mode == Mode::kErratic) mode = random_() % 2 == 0 ? Mode::kWorks : static_cast<Mode>(random_() % 6);
    if (mode == Mode::kDown) return responder.Send(Json(503, "{}"));
    if (mode == Mode::kUnauthorized || request.Header("Authorization") != "Bearer sesame")
      return responder.Send(Json(401, "{}"));
    const auto card = office_.Execute(operation, std::string(request.Header("Idempotency-Key").value_or("")), order,
                                      mode == Mode::kRefuses ? BackOffice::Mood::kRefuses : BackOffice::Mood::kAccepts);
    if (mode == Mode::kSlow) return unanswered_.push_back(std::move(responder));
    if (!card) return responder.Send(Json(422, R"({"error":"over the limit"})"));
    if (mode == Mode::kIncomplete) return responder.Send(Json(200, R"({"error":"busy"})"));
    responder.Send(Json(201, mode == Mode::kGarbled ? "<html>" : R"({"extra":1,"id":")" + card->id() + "\"}"));
  }

  absl::Mutex mu_;
  std::mt19937 random_{seed};
  BackOffice office_;
  std::map<std::string, Mode> modes_;
  std::map<std::string, int> requests_;
  std::vector<http::Responder> unanswered_;
  std::unique_ptr<http::Server> server_;
};

class SagaServiceTest : public ::testing::Test {
 protected:
  using Mode = PartnerServer::Mode;

  SagaServiceTest() {
    std::ofstream(directory_.path() + "/token") << "sesame\n";
    absl::SetFlag(&FLAGS_bank_url, partner_.url());
    absl::SetFlag(&FLAGS_bank_token_file, directory_.path() + "/token");
    absl::SetFlag(&FLAGS_bank_timeout, absl::Minutes(1));
  }

  // For a partner that may never respond. Other requests may time out too, and are then retried.
  static void ShortenTimeout() { absl::SetFlag(&FLAGS_bank_timeout, absl::Milliseconds(200)); }

  absl::Status Restart() {
    service_.reset();
    auto started = MakeAccounts().Start(settings_);
    if (!started.ok()) return started.status();
    service_ = *std::move(started);
    return absl::OkStatus();
  }
  // Each account has its own e-mail address and plan.
  void Post(const std::string& key, const std::string& verb) {
    const std::string field = verb == "create" ? "email" : verb == "enable" ? "plan" : "reason";
    const auto reply = http::testing::Client(service_->http_port())
                           .Post("/accounts/" + key + "/" + verb, "{\"" + field + "\":\"" + key + "\"}",
                                 {{"Idempotency-Key", std::to_string(++posts_)}})
                           .value();
    EXPECT_TRUE(reply.status < 300 || absl::StrContains(reply.body, "wrong-status")) << reply.body;
  }
  void CreateAndEnable(const std::string& key) {
    Post(key, "create");
    ASSERT_TRUE(Reaches("validation/" + key + "/1", "PHASE_COMPLETED"));
    Post(key, "enable");
  }
  std::string Admin(const std::string& target) {
    return http::testing::Client(service_->admin_port()).Get(target).value().body;
  }
  std::string StateOf(const std::string& stream) { return Admin("/state?stream=" + stream); }
  ::testing::AssertionResult Shows(const std::string& target, const std::string& text) {
    if (Eventually([&] { return absl::StrContains(Admin(target), text); })) return ::testing::AssertionSuccess();
    return ::testing::AssertionFailure() << Admin(target);
  }
  ::testing::AssertionResult Reaches(const std::string& stream, const std::string& text) {
    return Shows("/state?stream=" + stream, text);
  }

  const absl::FlagSaver flags_;
  const daybook::testing::TemporaryDirectory directory_;
  app::Settings settings_ = app::Settings::ForTests(directory_.path() + "/data");
  int posts_ = 0;
  PartnerServer partner_;
  std::unique_ptr<daybook::RunningApp> service_;
};

TEST_F(SagaServiceTest, RetriesStoreNothingAndKeepTheirKeyAcrossRestarts) {
  ShortenTimeout();
  ASSERT_EQ(Restart(), absl::OkStatus());
  partner_.Set("issue card", Mode::kDown);
  CreateAndEnable("7");
  for (const Mode mode : {Mode::kSlow, Mode::kDown, Mode::kUnauthorized, Mode::kGarbled, Mode::kIncomplete}) {
    partner_.Set("issue card", mode);
    ASSERT_TRUE(partner_.AwaitRequests("issue card", 3));
    EXPECT_THAT(Admin("/metrics"),
                ::testing::ContainsRegex("process_calls_failed_total.process=\"provisioning\". [1-9]"));
    ASSERT_EQ(Restart(), absl::OkStatus());
  }
  partner_.Set("issue card", Mode::kWorks);
  ASSERT_TRUE(Reaches("provisioning/7", R"("decoded_state":{"phase":"PHASE_COMPLETED")"));
  EXPECT_THAT(StateOf("provisioning/7"), HasSubstr(R"("revision":4,)"));
  EXPECT_THAT(StateOf("provisioning/7"), HasSubstr(R"("data":{"account":"7","plan":"7","card_id":"card-2"})"));
  EXPECT_THAT(partner_.office().effects, ElementsAre("open ledger", "issue card"));
}

TEST_F(SagaServiceTest, AnAccountThatIsDisabledWhileBeingEnabledIsCompensated) {
  ShortenTimeout();
  ASSERT_EQ(Restart(), absl::OkStatus());
  partner_.Set("issue card", Mode::kSlow);
  CreateAndEnable("7");
  ASSERT_TRUE(partner_.AwaitRequests("issue card", 1));
  Post("7", "disable");
  ASSERT_TRUE(Reaches("provisioning/7", "PHASE_COMPENSATING"));
  ASSERT_EQ(Restart(), absl::OkStatus());
  partner_.Set("issue card", Mode::kWorks);
  ASSERT_TRUE(Reaches("provisioning/7", "PHASE_COMPENSATED"));
  EXPECT_THAT(partner_.office().effects, ElementsAre("open ledger", "issue card", "cancel card", "close ledger"));
  EXPECT_THAT(StateOf("plan/7"), HasSubstr(R"("seats":0)"));
}

TEST_F(SagaServiceTest, ARefusedUndoIsReportedAndRetried) {
  ::testing::internal::CaptureStderr();
  EXPECT_EQ(Restart(), absl::OkStatus());
  partner_.Set("issue card", Mode::kRefuses);
  partner_.Set("close ledger", Mode::kRefuses);
  CreateAndEnable("7");
  EXPECT_TRUE(Reaches("account/7", R"("status":"STATUS_DISABLED","reason":"CALL_REFUSED")"));
  EXPECT_TRUE(Reaches("provisioning/7", "the undo of 'ledger' was refused"));
  EXPECT_TRUE(Reaches("provisioning/7", "over the limit"));
  EXPECT_TRUE(Shows("/metrics", R"(process_sagas_stuck{process="provisioning"} 1)"));
  partner_.Set("close ledger", Mode::kWorks);
  EXPECT_TRUE(Reaches("provisioning/7", "PHASE_COMPENSATED"));
  EXPECT_TRUE(Shows("/metrics", R"(process_sagas_stuck{process="provisioning"} 0)"));
  service_.reset();
  EXPECT_THAT(::testing::internal::GetCapturedStderr(),
              ::testing::AllOf(HasSubstr("an external call was refused"), HasSubstr("a saga is stuck"),
                               ::testing::Not(HasSubstr("over the limit"))));
  EXPECT_THAT(partner_.office().effects, ElementsAre("open ledger", "close ledger"));
}

TEST_F(SagaServiceTest, AReplacedTokenIsUsed) {
  std::ofstream(directory_.path() + "/token") << "expired\n";
  ASSERT_EQ(Restart(), absl::OkStatus());
  CreateAndEnable("7");
  ASSERT_TRUE(partner_.AwaitRequests("open ledger", 1));
  std::ofstream(directory_.path() + "/token") << "sesame\n";
  EXPECT_TRUE(Reaches("provisioning/7", "PHASE_COMPLETED"));
}

struct Keyless : Provisioning {
  static std::vector<SagaStep> Steps(const Data&) { return {{"seat", SagaStep::Send<Plan>("", v1::TakeSeat())}}; }
};

TEST_F(SagaServiceTest, ACommandToAnEmptyKeyIsRejectedAsSuch) {
  service_ = MakeAccounts<Keyless>().Start(settings_).value();
  CreateAndEnable("7");
  EXPECT_TRUE(Reaches("account/7", R"("reason":"BAD_STREAM_KEY")"));
}

struct Misreported : Provisioning {
  static SagaStep::Command OnFailure(const Data&, const Reject&) {
    return SagaStep::Send<Account>("unknown", v1::Disable());
  }
};

TEST_F(SagaServiceTest, ARejectedCommandFromOnFailureIsLoggedAndTheSagaCompensates) {
  partner_.Set("issue card", Mode::kRefuses);
  ::testing::internal::CaptureStderr();
  service_ = MakeAccounts<Misreported>().Start(settings_).value();
  CreateAndEnable("7");
  EXPECT_TRUE(Reaches("provisioning/7", "PHASE_COMPENSATED"));
  service_.reset();
  EXPECT_THAT(::testing::internal::GetCapturedStderr(),
              ::testing::ContainsRegex("OnFailure was rejected[^\n]*provisioning/7[^\n]*WRONG_STATUS"));
  EXPECT_THAT(partner_.office().effects, ElementsAre("open ledger", "close ledger"));
}

struct Throwing : Provisioning {
  static std::optional<Reject> OnResponse(Data&, const CallAnswered&) { throw std::runtime_error("no such case"); }
};

TEST_F(SagaServiceTest, AnExceptionFromOnResponseIsLoggedEvenAfterFailedAttempts) {
  partner_.Set("open ledger", Mode::kDown);
  ::testing::internal::CaptureStderr();
  service_ = MakeAccounts<Throwing>().Start(settings_).value();
  CreateAndEnable("7");
  EXPECT_TRUE(partner_.AwaitRequests("open ledger", 2));
  partner_.Set("open ledger", Mode::kWorks);
  EXPECT_TRUE(partner_.AwaitRequests("open ledger", 3));
  service_.reset();
  EXPECT_THAT(::testing::internal::GetCapturedStderr(), ::testing::ContainsRegex("provisioning/7[^\n]*no such case"));
}

TEST_F(SagaServiceTest, AnErraticPartnerAgreesWithTheAccountsAfterRestarts) {
  ShortenTimeout();
  SCOPED_TRACE("--gtest_random_seed=" + std::to_string(partner_.seed));
  constexpr int kAccounts = 30;
  const auto operations = {"open ledger", "close ledger", "issue card", "cancel card"};
  settings_.partitions = 2;
  ASSERT_EQ(Restart(), absl::OkStatus());
  for (const char* const operation : operations) partner_.Set(operation, Mode::kErratic);
  for (int i = 0; i < kAccounts; ++i) {
    CreateAndEnable(std::to_string(i));
    Post(std::to_string(i / 2), i % 4 == 1 ? "enable" : "disable");
    if (i % 6 != 5) continue;
    ASSERT_EQ(Restart(), absl::OkStatus());
  }
  for (const char* const operation : operations) partner_.Set(operation, Mode::kWorks);
  for (int i = 0; i < kAccounts; ++i) {
    const std::string key = std::to_string(i);
    ASSERT_TRUE(Eventually([&] {
      const bool enabled = absl::StrContains(StateOf("account/" + key), "STATUS_ENABLED");
      return absl::StrContains(StateOf("provisioning/" + key), enabled ? "PHASE_COMPLETED" : "PHASE_COMPENSATED") &&
             absl::StrContains(StateOf("plan/" + key), R"("seats":1)") == enabled &&
             partner_.office().holds[key] ==
                 (enabled ? BackOffice::Holds::kLedgerAndCard : BackOffice::Holds::kNothing);
    })) << StateOf("provisioning/" + key);
  }
  EXPECT_THAT(partner_.office().faults, ::testing::IsEmpty()) << daybook::testing::DataFault("a step was repeated");
}

TEST_F(SagaServiceTest, AnInvalidSettingIsRefusedByName) {
  absl::SetFlag(&FLAGS_bank_token_file, directory_.path() + "/missing");
  EXPECT_THAT(Restart().ToString(), HasSubstr("--bank_token_file"));
  absl::SetFlag(&FLAGS_bank_url, "no URL");
  EXPECT_THAT(Restart().ToString(), HasSubstr("--bank_url"));
  absl::SetFlag(&FLAGS_bank_timeout, absl::ZeroDuration());
  EXPECT_THAT(Restart().ToString(), HasSubstr("--bank_timeout"));
  absl::SetFlag(&FLAGS_bank_url, "");
  EXPECT_THAT(Restart().ToString(), HasSubstr("need --bank_url"));
}

}  // namespace
}  // namespace saga_test
