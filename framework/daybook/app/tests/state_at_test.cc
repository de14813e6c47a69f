// The StateAt route.
#include <atomic>
#include <chrono>
#include <cstddef>
#include <string>
#include <vector>

#include "daybook/app/tests/owned_accounts.h"
#include "daybook/base/clock.h"
#include "daybook/base/reason.h"
#include "daybook/testing/fake_clock.h"
#include "daybook/v1/history.pb.h"

namespace daybook::app::owned {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;

// Counts how often it folds an Enabled, and emits 60,000 of them for a Close.
struct CountingAccount : Account {
  static inline std::atomic<int> folds = 0;

  using Account::Decide;
  using Account::Evolve;
  static Decision Decide(const State& /*state*/, const v1::Close& /*command*/, const Context& /*context*/) {
    return Decision(std::vector<Event>(60'000, v1::Enabled()));
  }
  static void Evolve(State& state, const v1::Enabled& /*event*/) {
    ++folds;
    state.set_status(v1::STATUS_ENABLED);
  }
};

App StateAtApp(runtime::SnapshotPolicy snapshots = runtime::SnapshotPolicy::Never()) {
  App app = NewApp();
  app.Add<CountingAccount>({.snapshots = std::move(snapshots)}).OwnedBy("tenant");
  app.Command<CountingAccount, v1::Open>(Method::kPut, "/accounts/{id}");
  app.StateAt<CountingAccount>("/accounts/{id}/state").Needs("support");
  return app;
}

class StateAtTest : public OwnedTest {
 protected:
  static Timestamp Day(int day) { return ParseTimestamp("2026-03-01T00:00:00Z").value() + std::chrono::days(day - 1); }

  // Executes a command for the account "a" on a day of March 2026, while the service is stopped.
  void ExecuteOn(int day, const CountingAccount::Command& command, const runtime::CommandOptions& options = {}) {
    running_.reset();
    const testing::FakeClock clock(Day(day));
    const auto engine = StateAtApp().Open({.data_dir = settings_.data_dir, .clock = &clock}).value();
    ASSERT_TRUE(engine->executor<CountingAccount>().ExecuteAndWait("a", command, options).ok());
  }
  static v1::Open Named(const std::string& name) {
    v1::Open open;
    open.set_tenant("acme");
    open.set_name(name);
    return open;
  }
  Reply StateOf(const std::string& query) { return Get("/accounts/a/state?" + query); }
  // Returns the revision at a time, on which the API and the operators' page must agree.
  std::string RevisionAt(Timestamp time) {
    const std::string at = "at=" + FormatTimestamp(time);
    const Reply reply = StateOf(at);
    const Reply page = http::testing::Client(running_->admin_port()).Get("/state?stream=account/a&" + at).value();
    EXPECT_EQ(page.status, reply.status);
    if (reply.status != 200) return absl::StrCat("status ", reply.status);
    const std::string revision(reply.Header("Revision"));
    EXPECT_THAT(page.body, HasSubstr(absl::StrCat("\"revision\":", revision, ",")));
    return revision;
  }
};

TEST_F(StateAtTest, ATimeOrARevisionSelectsTheStateAfterAnEvent) {
  ExecuteOn(2, Named("first"));
  ExecuteOn(4, Named("second"));
  Start(StateAtApp());
  const Reply first = StateOf("revision=1");
  EXPECT_EQ(first.body, R"({"id":"a","tenant":"acme","name":"first","status":"STATUS_NEW"})");
  EXPECT_EQ(first.Header("Revision"), "1");
  EXPECT_EQ(first.Header("Recorded-Time"), FormatTimestamp(Day(2)));
  EXPECT_EQ(StateOf("at=2026-03-04T00:30:00%2B01:00").body, first.body);
  EXPECT_THAT(StateOf("").body, HasSubstr("second"));
  EXPECT_EQ(RevisionAt(Day(2) - std::chrono::microseconds(1)), "status 404");
  EXPECT_EQ(RevisionAt(Day(2)), "1");
  EXPECT_EQ(RevisionAt(Day(4)), "2");
  EXPECT_EQ(Get("/accounts/none/state").status, 404);
}

TEST_F(StateAtTest, BadParametersAreRefused) {
  Start(StateAtApp());
  Open("a", "acme");
  for (const char* const query : {"revision=0", "revision=2", "revision=-1", "revision=", "at=", "at=yesterday",
                                  "revision=1&revision=1", "revision=1&at=2026-03-01T00:00:00Z", "limit=1"}) {
    EXPECT_THAT(StateOf(query).body, AllOf(HasSubstr("bad-parameter"), HasSubstr("400"))) << query;
  }
  EXPECT_THAT(StateOf("revision=2").body, HasSubstr("the latest revision is 1"));
}

TEST_F(StateAtTest, TheLastEventByATimeCountsEvenIfTheClockWentBack) {
  for (const int day : {2, 30, 4, 6}) ExecuteOn(day, Named(absl::StrCat("day ", day)));
  Start(StateAtApp());
  EXPECT_EQ(RevisionAt(Day(3)), "1");
  EXPECT_EQ(RevisionAt(Day(5)), "3");
  EXPECT_EQ(RevisionAt(Day(7)), "4");
}

TEST_F(StateAtTest, ATimeBetweenAnEventsTwoTimesIsRefused) {
  ExecuteOn(2, Named("first"));
  ExecuteOn(6, Named("second"), {.source_time = Day(4)});
  Start(StateAtApp());
  EXPECT_EQ(RevisionAt(Day(3)), "1");
  EXPECT_EQ(RevisionAt(Day(5)), "status 400");
  EXPECT_EQ(RevisionAt(Day(6)), "2");
}

TEST_F(StateAtTest, TheCurrentOwnerDecidesWhoReadsEarlierStates) {
  Start(StateAtApp());
  Open("a", "acme");
  EXPECT_THAT(Get("/accounts/a/state", As("acme")).body, HasSubstr("needs the role support"));
  EXPECT_EQ(Get("/accounts/a/state?revision=1", As("acme", "support")).status, 200);
  running_.reset();
  v1::Open sold;
  sold.set_tenant("other");
  ExecuteOn(2, sold);
  Start(StateAtApp());
  EXPECT_THAT(Get("/accounts/a/state?revision=1", As("other", "support")).body, HasSubstr("acme"));
  for (const char* const target : {"a/state?revision=1", "a/state?revision=9", "none/state"}) {
    EXPECT_THAT(Get(absl::StrCat("/accounts/", target), As("acme", "support")).body, HasSubstr("client-not-allowed"));
  }
}

TEST_F(StateAtTest, ItStartsFromASnapshotThatIsNotBeyondThePoint) {
  const App app = StateAtApp(runtime::SnapshotPolicy::When([](const auto& at) { return at.revision == Revision(3); }));
  {
    const auto engine = app.Open({.data_dir = settings_.data_dir}).value();
    auto& accounts = engine->executor<CountingAccount>();
    ASSERT_TRUE(accounts.ExecuteAndWait("a", Named("first"), {}).ok());
    for (int i = 0; i < 3; ++i) ASSERT_TRUE(accounts.ExecuteAndWait("a", v1::Enable(), {}).ok());
    ASSERT_TRUE(testing::Eventually([&] { return engine->partition().stats().snapshots_written == 1; }));
  }
  Start(app);
  const auto is_read_with = [&](int revision, int folds) {
    return testing::Eventually([&] {  // the check of a new build folds too, for a moment
      CountingAccount::folds = 0;
      EXPECT_THAT(StateOf(absl::StrCat("revision=", revision)).body, AllOf(HasSubstr("first"), HasSubstr("ENABLED")));
      return CountingAccount::folds == folds;
    });
  };
  EXPECT_TRUE(is_read_with(2, 1));
  EXPECT_TRUE(is_read_with(3, 0));
  EXPECT_TRUE(is_read_with(4, 1));
  EXPECT_THAT(StateOf("revision=1").body, HasSubstr("STATUS_NEW"));
}

TEST_F(StateAtTest, AReplayBeyondTheLimitIsRefused) {
  ExecuteOn(2, Named("first"));
  {
    const auto engine = StateAtApp().Open({.data_dir = settings_.data_dir}).value();
    for (int i = 0; i < 2; ++i)
      ASSERT_TRUE(engine->executor<CountingAccount>().ExecuteAndWait("a", v1::Close(), {}).ok());
  }
  Start(StateAtApp());
  EXPECT_EQ(StateOf("revision=100000").status, 200);
  EXPECT_THAT(StateOf("revision=100001").body, HasSubstr("query-too-large"));
  EXPECT_THAT(StateOf("at=" + FormatTimestamp(Day(3))).body, HasSubstr("query-too-large"));
}

TEST_F(StateAtTest, GrpcServesTheSameStatesButNoUndeclaredHistory) {
  ExecuteOn(2, Named("first"));
  ExecuteOn(4, Named("second"));
  Start(StateAtApp());
  const std::string method = "/daybook.v1.Histories/ReadState";
  daybook::v1::HistoricalStateRequest request;
  request.set_category("account");
  request.set_id("a");
  *request.mutable_at() = Day(3).ToProto();
  daybook::v1::HistoricalState response;
  EXPECT_EQ(ReasonOf(Call(method, request, response, As("acme"))), "ROLE_REQUIRED");
  EXPECT_EQ(ReasonOf(Call(method, request, response, As("other", "support"))), "CLIENT_NOT_ALLOWED");
  ASSERT_EQ(Call(method, request, response, As("acme", "support")), absl::OkStatus());
  v1::AccountState state;
  ASSERT_TRUE(response.state().UnpackTo(&state));
  EXPECT_EQ(state.id() + state.name(), "afirst");
  EXPECT_EQ(response.revision(), 1U);
  EXPECT_EQ(Timestamp::FromProto(response.recorded_time()), Day(2));
  request.set_revision(0);
  EXPECT_EQ(ReasonOf(Call(method, request, response, As("acme", "support"))), "BAD_PARAMETER");

  daybook::v1::HistoryRequest events;
  events.set_category("account");
  events.set_id("a");
  daybook::v1::HistoryPage page;
  EXPECT_EQ(ReasonOf(Call("/daybook.v1.Histories/Read", events, page, As("acme", "support"))), "BAD_PARAMETER");
}

}  // namespace
}  // namespace daybook::app::owned
