#include "daybook/subscriptions/listen.h"

#include <filesystem>
#include <future>

#include "absl/flags/reflection.h"
#include "daybook/base/config.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/subscriptions/tests/listening.h"
#include "daybook/testing/fake_clock.h"
#include "daybook/testing/internal/test_certificates.h"

DAYBOOK_DECLARE_FLAG(std::vector<std::string>, listen);
DAYBOOK_DECLARE_FLAG(std::vector<std::string>, listen_metadata);
DAYBOOK_DECLARE_FLAG(std::string, listen_ca_file);
DAYBOOK_DECLARE_FLAG(std::string, listen_certificate_file);
DAYBOOK_DECLARE_FLAG(std::string, listen_key_file);

namespace daybook::listening {
namespace {

using subscriptions::Listen;
using ::testing::HasSubstr;

constexpr char kCheckpointRow[] = "daybook.listener/tabs";

// [listener]
struct OnDeposits {
  static constexpr std::string_view kName = "deposits";  // never change it
  using Input = std::variant<pb::Deposited>;

  static void On(const Recorded<pb::Deposited>& r, Commands& out) { out.Send<Tab>(r.stream.key(), pb::Settle()); }
};
// [listener]

class ListenTest : public ::testing::Test {
 protected:
  ListenTest() {
    has_bugs = true;
    on_deposit = nullptr;
  }
  void StartBoth() {
    tabs_.Start();
    StartListener();
  }
  void StartListener() { accounts_.Start(Listen<OnTabs>({{tabs_.address()}})); }

  std::string Checkpoint() const {
    return accounts_.engine->partitions()[0]->store().FindInputPosition(kCheckpointRow)->value_or("");
  }
  // Leaves the data as if the service had been killed after the commands of this order, but before the checkpoint.
  void OrderAndLoseTheCheckpoint(int cents) {
    struct Row final : runtime::InputProgress {
      void Decided(std::uint64_t) override {}
      store::InputPosition position() override { return {kCheckpointRow, value}; }
      std::string value;
    };
    const auto row = std::make_shared<Row>();
    accounts_.Stop();
    on_deposit = [&] { row->value = Checkpoint(); };
    StartListener();
    tabs_.Order("a", cents);
    accounts_.AwaitCount("events", "handled", 1);
    accounts_.Start();
    on_deposit = nullptr;
    std::promise<void> stored;
    accounts_.engine->partitions()[0]->StoreInput(row, [&stored](const auto&) { stored.set_value(); });
    stored.get_future().wait();
    accounts_.Stop();
  }
  void UseFakeClock() {
    accounts_.configure = [this](app::EngineOptions& options) { options.clock = &clock_; };
  }
  std::string Refusal(std::unique_ptr<app::Extension> listener) {
    return std::string(accounts_.TryStart(std::move(listener)).message());
  }

  absl::FlagSaver flags_;
  testing::FakeClock clock_;
  Service tabs_;
  Service accounts_;
};

TEST_F(ListenTest, TheFunctionIsTestableWithoutAService) {
  const auto commands = subscriptions::CommandsOf<OnDeposits>(StreamId("account", "a"), pb::Deposited());
  ASSERT_EQ(commands.size(), 1U);
  EXPECT_EQ(commands[0].stream.text(), "tab/a");
  EXPECT_TRUE(commands[0].As<pb::Settle>().has_value());
  EXPECT_FALSE(commands[0].As<pb::Order>().has_value());
}

struct OnTabsWithoutCredit : OnTabs {
  // [expected]
  static constexpr std::string_view kExpectedRefusals[] = {"OVERDRAWN"};
  // [expected]
};

TEST_F(ListenTest, ARejectedCommandIsADeadLetterThatTakesEffectOnceWhenItIsResent) {
  StartBoth();
  for (const int cents : {5, -100}) tabs_.Order("a", cents);
  accounts_.Await("/dead-letters", "account/a rejected daybook_test.v1.Withdraw");
  StartListener();
  const std::string resend = "/dead-letters/" + accounts_.Letters().at(0) + ":resend?overtaken";
  EXPECT_THAT(accounts_.Send("POST", resend).body, HasSubstr("failed again"));
  tabs_.Order("a", 200);
  accounts_.AwaitDeposits("a", "5 200");
  const auto revision = [this] { return accounts_.engine->store().Head({"account", "a"})->revision.value(); };
  const std::uint64_t before = revision();
  EXPECT_EQ(accounts_.Send("POST", resend).status, 200);
  EXPECT_EQ(accounts_.Send("POST", resend).status, 404);
  EXPECT_EQ(revision(), before + 1);
}

TEST_F(ListenTest, CountsUnknownTypesAndExpectedRejections) {
  tabs_.Start();
  accounts_.Start(Listen<OnTabsWithoutCredit>({{tabs_.address()}}));
  ASSERT_TRUE(tabs_.engine->executor<Tab>().ExecuteAndWait("a", pb::Settle(), {}).ok());
  for (const int cents : {5, -100, 6}) tabs_.Order("a", cents);
  accounts_.AwaitDeposits("a", "5 6");
  accounts_.AwaitCount("events", "handled", 3);
  accounts_.AwaitCount("events", "skipped", 1);
  accounts_.AwaitCount("commands", "committed", 3);
  accounts_.AwaitCount("commands", "unchanged", 1);
  accounts_.AwaitCount("commands", "rejected", 1);
  EXPECT_THAT(accounts_.Letters(), ::testing::IsEmpty());
}

TEST_F(ListenTest, CommandsCarryTheContextOfTheirEvent) {
  StartBoth();
  runtime::CommandOptions options;
  options.correlation_id = "dinner";
  options.traceparent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
  tabs_.Order("a", 1, "tea", 1, options);
  accounts_.AwaitDeposits("a", "1");
  const auto first = [](const Service& service) {
    const auto events = service.engine->store().ReadAll(Position(1));
    EXPECT_TRUE(events->Next().value_or(false));
    return codec::DecodeEnvelope(events->event().envelope).value_or(EventMetadata());
  };
  EXPECT_EQ(first(accounts_).causation_id, first(tabs_).event_id.ToString());
  EXPECT_EQ(first(accounts_).correlation_id, "dinner");
  EXPECT_EQ(first(accounts_).traceparent, options.traceparent);
  EXPECT_EQ(first(accounts_).actor, "tabs");
}

TEST_F(ListenTest, KeepsOrderAcrossPartitionsFullQueuesAndRestartsOfBothSides) {
  tabs_.settings.partitions = 2;
  accounts_.settings.partitions = 3;
  StartBoth();
  std::vector<int> expected;
  for (int cents = 1; cents <= 20; ++cents) {
    expected.push_back(cents);
    for (int key = 0; key < 8; ++key) tabs_.Order(absl::StrCat(key), cents);
    if (cents == 5) accounts_.Stop();
    if (cents == 7) accounts_.configure = [](app::EngineOptions& o) { o.partition.queue_commands_max = 2; };
    if (cents == 14) accounts_.configure = [](app::EngineOptions&) {};
    if (cents == 7 || cents == 14) StartListener();
    if (cents == 10 || cents == 17) tabs_.Start();
  }
  for (int key = 0; key < 8; ++key) accounts_.AwaitDeposits(absl::StrCat(key), absl::StrJoin(expected, " "));
}

TEST_F(ListenTest, HandlesACommandThatSpansSeveralPages) {
  StartBoth();
  tabs_.Order("a", 1, std::string(1 << 20, 'x'), 5);
  accounts_.AwaitDeposits("a", "1 1 1 1 1");
}

TEST_F(ListenTest, RepeatedEventsTakeEffectOnce) {
  tabs_.Start();
  OrderAndLoseTheCheckpoint(1);
  StartListener();
  accounts_.AwaitCount("commands", "duplicate", 2);
  tabs_.Order("a", 2);
  accounts_.AwaitDeposits("a", "1 2");
}

TEST_F(ListenTest, AnInterruptedEventIsDeadLetteredOnceItsOutcomesMayHaveExpired) {
  UseFakeClock();
  tabs_.Start();
  OrderAndLoseTheCheckpoint(1);
  tabs_.Order("a", 2);
  clock_.Advance(absl::Hours(200));
  StartListener();
  accounts_.AwaitDeposits("a", "1 2");
  accounts_.Await("/dead-letters", "COMMAND_ID_EXPIRED");
  EXPECT_EQ(accounts_.Letters().size(), 1U);
}

TEST_F(ListenTest, LongDowntimeAfterACompleteBatchLosesAndRepeatsNothing) {
  UseFakeClock();
  StartBoth();
  tabs_.Order("a", 1);
  accounts_.AwaitCount("events", "handled", 1);
  accounts_.Stop();
  tabs_.Order("a", 2);
  clock_.Advance(absl::Hours(200));
  StartListener();
  accounts_.AwaitDeposits("a", "1 2");
  EXPECT_THAT(accounts_.Letters(), ::testing::IsEmpty());
}

TEST_F(ListenTest, DeadLettersSurviveRestartsAndCanBeResentOrDiscarded) {
  UseFakeClock();
  StartBoth();
  tabs_.Order("a", 1, "bug in On");
  tabs_.Order("b", 2, "bug in Decide");
  tabs_.Order("c", 3, "bug in On");
  tabs_.Order("a", 4);
  accounts_.AwaitCount("events", "handled", 1);
  clock_.Advance(absl::Hours(200));  // the outcome of b's first deposit expires
  StartListener();
  const std::vector<std::string> ids = accounts_.Letters();
  ASSERT_EQ(ids.size(), 3U);
  const auto post = [&](std::size_t i, const char* verb) {
    return accounts_.Send("POST", absl::StrCat("/dead-letters/", ids[i], verb)).body;
  };
  EXPECT_THAT(accounts_.Get("/dead-letters/" + ids[0] + "/plain"), HasSubstr(R"("item":"bug in On")"));
  EXPECT_THAT(post(1, ":resend"), HasSubstr("Decide has a bug"));
  has_bugs = false;
  EXPECT_THAT(post(0, ":resend"), HasSubstr("--overtaken"));
  EXPECT_THAT(post(0, ":resend?overtaken"), HasSubstr(R"("done":true)"));
  EXPECT_THAT(post(1, ":resend"), HasSubstr(R"("done":true)"));
  EXPECT_THAT(post(2, ":discard"), HasSubstr(R"("done":true)"));
  EXPECT_EQ(accounts_.Deposits("a"), "4 1");
  EXPECT_EQ(accounts_.Deposits("b"), "1000 2 2000");
  EXPECT_EQ(accounts_.Deposits("c"), "");
  StartListener();
  EXPECT_THAT(accounts_.Letters(), ::testing::IsEmpty());
}

TEST_F(ListenTest, PausesWhileTooManyDeadLettersArePending) {
  StartBoth();
  for (const char* const key : {"a", "b"}) tabs_.Order(key, 1, "bug in On", 500);
  accounts_.AwaitCount("events", "dead_lettered", 1000);
  tabs_.Order("a", 2);
  accounts_.Await("/readyz?verbose", "DEAD_LETTERS_FULL");
  EXPECT_EQ(accounts_.Deposits("a"), "");
  EXPECT_EQ(accounts_.Send("POST", "/dead-letters/" + accounts_.Letters().at(0) + ":discard").status, 200);
  accounts_.AwaitDeposits("a", "2");
}

TEST_F(ListenTest, StopsAtARestoredSourceAndResumesWithoutRepeats) {
  UseFakeClock();
  StartBoth();
  tabs_.Order("a", 1);
  accounts_.AwaitDeposits("a", "1");
  EXPECT_THAT(accounts_.Send("POST", "/listeners/tabs:resume").body, HasSubstr("has not refused"));
  const std::string backup = tabs_.directory.path() + "/backup";
  tabs_.Stop();
  std::filesystem::copy(tabs_.settings.data_dir, backup, std::filesystem::copy_options::recursive);
  tabs_.Start();
  tabs_.Order("a", 2);
  accounts_.AwaitCount("events", "handled", 2);
  clock_.Advance(absl::Hours(200));  // command ids no longer suppress repeats
  tabs_.settings.data_dir = backup;
  tabs_.Start();
  for (const int cents : {3, 4}) tabs_.Order("a", cents);
  accounts_.Await("/readyz?verbose", "POST /listeners/tabs:resume");
  EXPECT_EQ(accounts_.Deposits("a"), "1 2");
  EXPECT_EQ(accounts_.Send("POST", "/listeners/tabs:resume").status, 200);
  accounts_.AwaitDeposits("a", "1 2 3 4");
  accounts_.AwaitCount("events", "skipped", 1);
}

TEST_F(ListenTest, ASourceWithOtherPartitionsNeedsATimeToResume) {
  StartBoth();
  tabs_.Order("a", 1);
  accounts_.AwaitCount("events", "handled", 1);
  tabs_.settings.data_dir += "2";
  tabs_.settings.partitions = 2;
  tabs_.Start();
  tabs_.Order("a", 2);
  const std::string time = FormatTimestamp(Clock::System().Now());
  tabs_.Order("a", 3);
  accounts_.Await("/readyz?verbose", "LOG_REPLACED");
  accounts_.Await("/readyz?verbose", "and the log has 2)");  // the source's advice is left out
  EXPECT_EQ(accounts_.Send("POST", "/listeners/tabs:resume").status, 200);
  accounts_.Await("/readyz?verbose", "needs ?after=TIME");
  EXPECT_EQ(accounts_.Send("POST", "/listeners/tabs:resume?after=2999-01-01T00:00:00Z").status, 400);
  EXPECT_EQ(accounts_.Send("POST", "/listeners/tabs:resume?after=" + time).status, 200);
  accounts_.AwaitDeposits("a", "1 3");
}

TEST_F(ListenTest, TwoServicesCooperateAndThenStopWriting) {
  accounts_.Start();
  tabs_.Start(Listen<OnDeposits>({{accounts_.address()}}));
  StartListener();
  tabs_.Order("a", 1);
  accounts_.AwaitCount("events", "skipped", 1);  // the tab was settled
  tabs_.Await("/metrics", R"(result="handled"} 1)");
  const auto writes = [this] {
    return accounts_.engine->partition().stats().batches + tabs_.engine->partition().stats().batches;
  };
  const std::uint64_t before = writes();
  EXPECT_FALSE(Eventually([&] { return writes() > before + 2; }, absl::Milliseconds(300)));
}

TEST_F(ListenTest, StaysReadyWhileTheSourceIsDownAndTriesEveryAddress) {
  Service other;
  other.Start();
  StartBoth();
  tabs_.Stop();
  accounts_.Await("/readyz?verbose", "[!]listener_tabs: " + tabs_.address());
  EXPECT_EQ(accounts_.Send("GET", "/readyz").status, 200);
  accounts_.Await("/metrics", R"(listener_problem{listener="tabs"} 1)");
  other.Order("a", 1);
  accounts_.Start(Listen<OnTabs>({{tabs_.address(), other.address()}}));
  accounts_.AwaitDeposits("a", "1");
  accounts_.Await("/metrics", R"(listener_problem{listener="tabs"} 0)");
}

struct OnForeignType {
  static constexpr std::string_view kName = "tabs";
  using Input = std::variant<pb::OrderedInEuros>;
  static void On(const Recorded<pb::OrderedInEuros>&, Commands&) {}
};

TEST_F(ListenTest, DoesNotSkipThroughASourceThatHasNoneOfItsTypes) {
  tabs_.Start();
  tabs_.Order("a", 1);
  accounts_.Start(Listen<OnForeignType>({{tabs_.address()}}));
  accounts_.Await("/readyz?verbose", "does not publish daybook_test.v1.OrderedInEuros");
  EXPECT_EQ(Checkpoint(), "");
}

struct OnRenamedType : OnTabs {
  using Input = std::variant<pb::Ordered, pb::OrderedInEuros>;
  using OnTabs::On;
  static void On(const Recorded<pb::OrderedInEuros>&, Commands&) {}
};

TEST_F(ListenTest, ATypeThatTheSourceDoesNotPublishYetIsNoProblem) {
  tabs_.Start();
  accounts_.Start(Listen<OnRenamedType>({{tabs_.address()}}));
  for (const std::string id : {"a", "b"}) {  // the second shows that the first batch is complete
    tabs_.Order(id, 1);
    accounts_.AwaitDeposits(id, "1");
  }
  EXPECT_THAT(accounts_.Get("/metrics"), HasSubstr(R"(listener_problem{listener="tabs"} 0)"));
}

// An earlier release of the source has a third event.
struct OldTab : Tab {
  static constexpr std::string_view kCategory = "old_tab";
  using Command = std::variant<pb::Settle>;
  using Event = std::variant<pb::OrderedInEuros>;
  static Decision<Event> Decide(const State&, const pb::Settle&, const Context&) { return Unchanged{}; }
  static void Evolve(State&, const pb::OrderedInEuros&) {}
};

TEST_F(ListenTest, StopsWhenAnInputDisappearsUntilAnOperatorOrANewProgramAcceptsThat) {
  for (const bool is_skipped : {true, false}) {
    Service source;
    Service listener;
    source.declare = [](App& app) { app.Add<OldTab>(); };
    source.Start();
    listener.Start(Listen<OnRenamedType>({{source.address()}}));
    source.Order("a", 1);
    listener.AwaitCount("events", "handled", 1);
    source.declare = [](App&) {};
    source.settings.accept_schema_changes = {"old_tab", "daybook_test.v1.OrderedInEuros"};
    source.Start();
    source.Order("a", 2);
    const std::string skip = "/listeners/tabs:skip?removed=daybook_test.v1.OrderedInEuros";
    listener.Start(Listen<OnRenamedType>({{source.address()}}));
    listener.Await("/readyz?verbose", skip);
    EXPECT_EQ(listener.Deposits("a"), "1");
    EXPECT_THAT(listener.Send("POST", "/listeners/tabs:skip?removed=other").body, HasSubstr("Nothing was changed"));
    if (is_skipped) {
      EXPECT_EQ(listener.Send("POST", skip).status, 200);
    } else {
      listener.Start(Listen<OnTabs>({{source.address()}}));
    }
    listener.AwaitDeposits("a", "1 2");
  }
}

TEST_F(ListenTest, SettingsReachARestrictedSourceOverMutualTls) {
  testing::TestCertificates certificates;
  certificates.Issue("server");
  certificates.Issue("client");
  tabs_.settings.edges.tls = {certificates.Path("server.pem"), certificates.Path("server.key"),
                              certificates.Path("ca.pem")};
  tabs_.settings.edges.admission.read_clients_header = "X-Read";
  tabs_.settings.edges.admission.write_clients_header = "X-Write";
  tabs_.Start();
  tabs_.Order("a", 1);
  absl::SetFlag(&FLAGS_listen, {"other=off", "tabs=tls://" + tabs_.address()});
  absl::SetFlag(&FLAGS_listen_ca_file, certificates.Path("ca.pem"));
  absl::SetFlag(&FLAGS_listen_certificate_file, certificates.Path("client.pem"));
  absl::SetFlag(&FLAGS_listen_key_file, certificates.Path("client.key"));
  accounts_.Start(Listen<OnTabs>());
  accounts_.Await("/readyz?verbose", "IDENTITY_REQUIRED");
  absl::SetFlag(&FLAGS_listen_metadata, {"tabs=X-Caller-Identity:accounts", "tabs=X-Read: *"});
  accounts_.Start(Listen<OnTabs>());
  accounts_.AwaitDeposits("a", "1");
}

TEST_F(ListenTest, RefusesToStartWithoutAValidSource) {
  tabs_.Start();
  accounts_.settings.data_dir = "";
  EXPECT_THAT(Refusal(Listen<OnTabs>()), HasSubstr("listener tabs: it has no source. Set --listen=tabs="));
  absl::SetFlag(&FLAGS_listen, {tabs_.address()});
  EXPECT_THAT(Refusal(Listen<OnTabs>()), HasSubstr("must be NAME=VALUE"));
  EXPECT_THAT(Listen<OnTabs>()->ReadSettings(accounts_.settings).ToString(), HasSubstr("tabs=A,tabs=B"));
  EXPECT_THAT(Refusal(Listen<OnTabs>({{"http://" + tabs_.address()}})), HasSubstr("must be HOST:PORT"));
  EXPECT_THAT(Refusal(Listen<OnTabs>({.addresses = {tabs_.address()}, .metadata = {{"a b", "c"}}})),
              HasSubstr("KEY:VALUE"));
  App twice({.name = "test", .about = "A test.", .version = "1"});
  twice.With(Listen<OnTabs>({{tabs_.address()}})).With(Listen<OnForeignType>({{tabs_.address()}}));
  EXPECT_THAT(twice.Start(accounts_.settings).status().ToString(), HasSubstr("its own kName"));
  absl::SetFlag(&FLAGS_listen, {"tabs=off"});
  accounts_.Start(Listen<OnTabs>());
  EXPECT_THAT(accounts_.Get("/readyz?verbose"), HasSubstr("listener_tabs: turned off"));
}

}  // namespace
}  // namespace daybook::listening
