// A saga and an outbox that are held to the owners of their triggers.
#include <cstddef>
#include <memory>
#include <sstream>
#include <stdexcept>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "daybook/app/app.h"
#include "daybook/app/tests/owned_accounts.h"
#include "daybook/host/internal/plan_upgrade.h"
#include "daybook/process/saga.h"
#include "daybook/testing/fake_clock.h"

namespace daybook::app::owned {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

struct Counter {
  static constexpr std::string_view kCategory = "counter";
  using State = v1::PlanState;
  using Command = std::variant<v1::Enable>;
  using Event = std::variant<v1::Offered>;

  static Decision<Event> Decide(const State& /*state*/, const v1::Enable& /*command*/, const Context& /*context*/) {
    return Emit(v1::Offered());
  }
  static void Evolve(State& /*state*/, const v1::Offered& /*event*/) {}
};

// Changes a shared aggregate, and then enables the account whose key is the new account's name.
struct Linking {
  static constexpr std::string_view kCategory = "linking";
  using Data = v1::Opened;
  using StartsOn = std::variant<v1::Opened>;
  using CancelsOn = void;

  static Data Start(const Recorded<v1::Opened>& opened) { return opened.event; }
  static std::vector<process::SagaStep> Steps(const Data& data) {
    return {{"count", process::SagaStep::Send<Counter>("all", v1::Enable())},
            {"enable", process::SagaStep::Send<Account>(data.name(), v1::Enable())}};
  }
};

App LinkingApp() {
  App app = NewApp();
  app.OwnedBy("tenant").Add<Account>().Add<Counter>().Shared<Counter>();
  app.Process<process::Saga<Linking>, process::From::kBeginning, Account>();
  return app;
}

// The warning is rate-limited within a process, so this test comes first.
TEST(HeldSagaLogTest, AFailureWithoutOnFailureIsLogged) {
  ::testing::internal::CaptureStderr();
  {
    const std::unique_ptr<Engine> engine = LinkingApp().Open({}).value();
    v1::Open open;
    open.set_name("missing");
    EXPECT_TRUE(engine->executor<Account>().ExecuteAndWait("a", open, {}).ok());
    auto& sagas = engine->executor<process::ProcessAggregate<process::Saga<Linking>>>();
    using daybook::v1::ProcessState;
    EXPECT_TRUE(testing::Eventually([&] { return sagas.Load("a/1")->state.status() == ProcessState::STATUS_ENDED; }));
  }
  EXPECT_THAT(::testing::internal::GetCapturedStderr(), HasSubstr("has no OnFailure"));
}

class HeldSagaTest : public ::testing::TestWithParam<std::size_t> {
 protected:
  // Opens an account, and returns why its saga has failed, or "".
  std::string Link(const std::string& id, const std::string& tenant, const std::string& target) {
    v1::Open open;
    open.set_tenant(tenant);
    open.set_name(target);
    EXPECT_TRUE(engine_->executor<Account>().ExecuteAndWait(id, open, {}).ok());
    auto& sagas = engine_->executor<process::ProcessAggregate<process::Saga<Linking>>>();
    using daybook::v1::ProcessState;
    EXPECT_TRUE(
        testing::Eventually([&] { return sagas.Load(id + "/1")->state.status() == ProcessState::STATUS_ENDED; }));
    daybook::v1::SagaState saga;
    EXPECT_TRUE(saga.ParseFromString(sagas.Load(id + "/1")->state.state()));
    return saga.failure();
  }
  Revision RevisionOf(const std::string& id) { return engine_->executor<Account>().Load(id)->revision; }

  std::unique_ptr<Engine> engine_ = LinkingApp().Open({.partitions = GetParam()}).value();
};

TEST_P(HeldSagaTest, ItChangesOnlyItsOwnClientsAndSharedAggregates) {
  EXPECT_EQ(Link("a", "acme", "a"), "");
  EXPECT_EQ(Link("b", "acme", "a"), "");
  EXPECT_THAT(Link("c", "other", "a"), HasSubstr("enable: CLIENT_NOT_ALLOWED"));
  EXPECT_THAT(Link("d", "acme", "missing"), HasSubstr("enable: CLIENT_NOT_ALLOWED"));
  EXPECT_EQ(RevisionOf("a"), Revision(3));
  EXPECT_EQ(RevisionOf("missing"), Revision());
}

TEST_P(HeldSagaTest, ATriggerWithoutAnOwnerReachesOnlySharedAggregates) {
  EXPECT_THAT(Link("a", "", "a"), HasSubstr("enable: CLIENT_NOT_ALLOWED"));
  EXPECT_EQ(engine_->executor<Counter>().Load("all")->revision, Revision(1));
}

INSTANTIATE_TEST_SUITE_P(Partitions, HeldSagaTest, ::testing::Values(1, 3));

// Enables the account whose key is the new account's name: at once, and again with a timer that is stored.
struct Enabling {
  static constexpr std::string_view kCategory = "enabling";
  using Input = std::variant<v1::Opened>;

  static void On(const v1::AccountState& account, const Recorded<v1::Opened>& opened, Outgoing& out) {
    const Timestamp now = opened.metadata.recorded_at;
    const Timestamp later = Timestamp::FromMicros(now.micros() + absl::ToInt64Microseconds(absl::Hours(24)));
    out.Schedule("now", now, {Account::kCategory, account.name()}, v1::Enable());
    out.Schedule("later", later, {Account::kCategory, account.name()}, v1::Enable());
  }
};

TEST(HeldOutboxTest, ItsTimersChangeOnlyItsOwnClientsAggregates) {
  App app = NewApp();
  app.OwnedBy("tenant").Add<Account>().Outbox<Enabling, Account>();
  testing::FakeClock clock(Clock::System().Now());
  EngineOptions options;
  options.clock = &clock;
  options.partitions = 3;
  const std::unique_ptr<Engine> engine = app.Open(options).value();
  for (const char* const tenant : {"acme", "other"}) {
    v1::Open open;
    open.set_tenant(tenant);
    open.set_name("acme");
    ASSERT_TRUE(engine->executor<Account>().ExecuteAndWait(tenant, open, {}).ok());
  }
  ASSERT_TRUE(testing::Eventually([&] {
    clock.Advance(absl::Seconds(1));
    return engine->processes().KeysWithDeadlines("enabling").size() == 2;
  }));
  clock.Advance(absl::Hours(24));
  EXPECT_TRUE(testing::Eventually([&] {
    // Each of the other client's commands is stored and refused, and one of them was a stored timer.
    return engine->store().Head({"enabling", "other"})->revision == Revision(5) &&
           engine->store().Head({"account", "acme"})->revision >= Revision(3);
  }));
  EXPECT_EQ(engine->store().Head({"account", "acme"})->revision, Revision(3));
  EXPECT_THAT(app.Shared<Account>().Open({}).status().ToString(), HasSubstr("the timers of enabling may change any"));
}

TEST_P(HeldSagaTest, AcrossOwnersLetsItChangeEveryClientsAggregates) {
  App app = NewApp();
  app.OwnedBy("tenant").Add<Account>().Add<Counter>().Shared<Counter>();
  // [across]
  app.Process<process::Saga<Linking>, process::From::kBeginning, Account>().AcrossOwners();
  // [across]
  engine_ = app.Open({.partitions = GetParam()}).value();
  EXPECT_EQ(Link("a", "acme", "a"), "");
  EXPECT_EQ(Link("b", "other", "a"), "");
}

TEST(HeldSagaDeclarationTest, MisuseIsRefusedAtStartup) {
  EXPECT_THAT(BasicApp().AcrossOwners().Start(Settings::ForTests("")).status().ToString(), HasSubstr("must follow"));
  EXPECT_THAT(LinkingApp().Shared<Account>().Open({}).status().ToString(),
              HasSubstr("cannot be held to one client. Check their keys, and add AcrossOwners()"));
}

// Enables the account whose key is the new account's name, once the new account is closed.
struct Inheriting {
  static constexpr std::string_view kCategory = "inheriting";
  using Data = v1::Opened;
  using StartsOn = std::variant<v1::Opened>;
  using CancelsOn = void;
  using WaitsFor = std::variant<v1::Closed>;

  static std::string KeyOf(const Recorded<v1::Closed>& closed) { return std::string(closed.stream.key()) + "/1"; }
  static Data Start(const Recorded<v1::Opened>& opened) { return opened.event; }
  static std::vector<process::SagaStep> Steps(const Data& data) {
    return {{"wait", process::SagaStep::WaitFor<v1::Closed>()},
            {"count", process::SagaStep::Send<Counter>("all", v1::Enable())},
            {"enable", process::SagaStep::Send<Account>(data.name(), v1::Enable())}};
  }
};

// A program that holds its saga or outbox starts on the data of one that did not.
class CrossingWorkTest : public ::testing::TestWithParam<std::size_t> {
 protected:
  static App Owned() {
    App app = NewApp();
    app.OwnedBy("tenant").Add<Account>().Add<Counter>().Shared<Counter>();
    return app;
  }
  static App WithSaga() {
    return std::move(Owned().Process<process::Saga<Inheriting>, process::From::kBeginning, Account>());
  }
  static App WithTimers() { return std::move(Owned().Outbox<Enabling, Account>()); }

  std::string Start(const App& app, const std::vector<std::string>& accepted = {}) {
    engine_.reset();
    EngineOptions options;
    options.data_dir = directory_.path();
    options.clock = &clock_;
    options.partitions = GetParam();
    options.accept_schema_changes = accepted;
    auto opened = app.Open(options);
    if (!opened.ok()) return opened.status().ToString();
    engine_ = *std::move(opened);
    return "OK";
  }
  std::string Plan(const App& app) {
    engine_.reset();
    Settings settings;
    settings.plan_upgrade = directory_.path();
    std::ostringstream out;
    const absl::Status planned = internal::PrintUpgradePlan(app::internal::PartsOf(app), {}, settings, out);
    return out.str() + planned.ToString();
  }

  void OpenAccount(const std::string& id, const std::string& tenant, const std::string& target) {
    v1::Open open;
    open.set_tenant(tenant);
    open.set_name(target);
    ASSERT_TRUE(engine_->executor<Account>().ExecuteAndWait(id, open, {}).ok());
  }
  void AwaitSaga(const std::string& id, daybook::v1::ProcessState::Status status) {
    auto& sagas = engine_->executor<process::ProcessAggregate<process::Saga<Inheriting>>>();
    ASSERT_TRUE(testing::Eventually([&] { return sagas.Load(id + "/1")->state.status() == status; }));
  }
  void BeginSaga(const std::string& id, const std::string& tenant, const std::string& target) {
    OpenAccount(id, tenant, target);
    AwaitSaga(id, daybook::v1::ProcessState::STATUS_RUNNING);
  }
  void FinishSaga(const std::string& id) {
    ASSERT_TRUE(engine_->executor<Account>().ExecuteAndWait(id, v1::Close(), {}).ok());
    AwaitSaga(id, daybook::v1::ProcessState::STATUS_ENDED);
  }
  Revision RevisionOf(const std::string& id) { return engine_->executor<Account>().Load(id)->revision; }

  testing::TemporaryDirectory directory_;
  testing::FakeClock clock_{Clock::System().Now()};
  std::unique_ptr<Engine> engine_;
};

TEST_P(CrossingWorkTest, ASagaWhoseLaterStepCrossesClientsIsNamedAndKept) {
  ASSERT_EQ(Start(WithSaga().AcrossOwners()), "OK");
  BeginSaga("a", "acme", "not-opened-yet");
  BeginSaga("b", "acme", "a");
  BeginSaga("c", "other", "a");
  const auto names_it = AllOf(HasSubstr("1 waiting: inheriting/c/1 to account/a)"), HasSubstr("AcrossOwners()"),
                              HasSubstr("--accept_schema_changes=inheriting"));
  EXPECT_THAT(Plan(WithSaga()), AllOf(names_it, HasSubstr("would refuse to start")));
  for (int start = 0; start < 2; ++start) EXPECT_THAT(Start(WithSaga()), names_it);
  EXPECT_THAT(Plan(WithSaga().AcrossOwners()), HasSubstr("would start"));
  ASSERT_EQ(Start(WithSaga().AcrossOwners()), "OK");
  FinishSaga("c");
  EXPECT_EQ(RevisionOf("a"), Revision(2));
  EXPECT_THAT(Start(WithSaga()), HasSubstr("(1 finished: inheriting/c/1 to account/a)"));
}

TEST_P(CrossingWorkTest, ATimerThatCrossesClientsIsNamedAndKept) {
  ASSERT_EQ(Start(WithTimers().AcrossOwners()), "OK");
  OpenAccount("a", "acme", "a");
  OpenAccount("b", "other", "a");
  ASSERT_TRUE(testing::Eventually([&] {
    clock_.Advance(absl::Seconds(1));
    return engine_->processes().KeysWithDeadlines("enabling").size() == 2 && RevisionOf("a") == Revision(3);
  }));
  EXPECT_THAT(Plan(WithTimers()), HasSubstr("1 waiting: enabling/b to account/a)"));
  clock_.Advance(absl::Hours(24));
  EXPECT_THAT(Start(WithTimers()), HasSubstr("1 waiting: enabling/b to account/a)"));
  ASSERT_EQ(Start(WithTimers().AcrossOwners()), "OK");
  EXPECT_TRUE(testing::Eventually([&] { return RevisionOf("a") == Revision(5); }));
}

TEST_P(CrossingWorkTest, ATimerThatIsNotStoredYetIsNamedToo) {
  ASSERT_EQ(Start(WithTimers().AcrossOwners()), "OK");
  OpenAccount("a", "acme", "a");
  OpenAccount("b", "other", "a");
  ASSERT_TRUE(testing::Eventually([&] {
    clock_.Advance(absl::Milliseconds(1));
    return RevisionOf("a") == Revision(3);
  }));
  ASSERT_THAT(engine_->processes().KeysWithDeadlines("enabling"), ::testing::IsEmpty());
  EXPECT_THAT(Plan(WithTimers()), HasSubstr("1 waiting: enabling/b to account/a)"));
  EXPECT_THAT(Start(WithTimers()), HasSubstr("1 waiting: enabling/b to account/a)"));
}

TEST_P(CrossingWorkTest, AnOperatorCanAcceptTheRejectionsOnce) {
  ASSERT_EQ(Start(WithSaga().AcrossOwners()), "OK");
  BeginSaga("a", "acme", "a");
  BeginSaga("b", "other", "a");
  ASSERT_EQ(Start(WithSaga(), {"inheriting"}), "OK");
  ASSERT_EQ(Start(WithSaga()), "OK");
  FinishSaga("b");
  EXPECT_EQ(RevisionOf("a"), Revision(1));
}

TEST_P(CrossingWorkTest, ACallerCannotBlockTheRestartOfAHeldSaga) {
  ASSERT_EQ(Start(WithSaga().AcrossOwners()), "OK");
  BeginSaga("a", "acme", "a");
  EXPECT_THAT(Plan(WithSaga()), AllOf(HasSubstr("would start"), Not(HasSubstr("warning"))));
  ASSERT_EQ(Start(WithSaga()), "OK");
  BeginSaga("b", "other", "a");
  ASSERT_EQ(Start(WithSaga()), "OK");
  ASSERT_EQ(Start(WithSaga().AcrossOwners()), "OK");
  EXPECT_THAT(Start(WithSaga()), HasSubstr("inheriting/b/1"));
}

struct Uncheckable : Inheriting {
  static std::vector<process::SagaStep> Steps(const Data& /*data*/) { throw std::runtime_error("no steps"); }
};

TEST_P(CrossingWorkTest, ASagaThatCannotBeCheckedIsRefused) {
  ASSERT_EQ(Start(WithSaga().AcrossOwners()), "OK");
  BeginSaga("a", "acme", "a");
  const App app = std::move(Owned().Process<process::Saga<Uncheckable>, process::From::kBeginning, Account>());
  EXPECT_THAT(Start(app), AllOf(HasSubstr("no steps"), HasSubstr("--accept_schema_changes=unchecked")));
  EXPECT_EQ(Start(app, {"unchecked"}), "OK");
}

INSTANTIATE_TEST_SUITE_P(Partitions, CrossingWorkTest, ::testing::Values(1, 3));

}  // namespace
}  // namespace daybook::app::owned
