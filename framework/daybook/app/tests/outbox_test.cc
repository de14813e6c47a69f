// The outbox of docs/guides/outbox.md.
#include <gmock/gmock.h>
#include <google/protobuf/descriptor.pb.h>
#include <gtest/gtest-spi.h>
#include <gtest/gtest.h>

#include <atomic>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <sstream>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/app/app.h"
#include "daybook/app/json_calls.h"
#include "daybook/app/tests/outbox_fixture.h"
#include "daybook/host/internal/plan_upgrade.h"
#include "daybook/http/testing/client.h"
#include "daybook/runtime/internal/outbox_cursors.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/internal/seeded_bug.h"
#include "daybook/testing/outbox_spec.h"
#include "daybook/v1/stored_schemas.pb.h"

namespace recipes_test {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

TEST_F(OutboxTest, WorkThatSucceedsStoresNoEventAndIsNotRepeated) {
  Open();
  HandleMail();
  Issue("a", absl::Seconds(5));
  Next().done(v1::MailSent());
  clock_.Advance(absl::Seconds(5));
  ASSERT_TRUE(HasPending(0, 0));
  EXPECT_EQ(Events("invoice", "a"), 2U);
  EXPECT_EQ(Events("reminders", "a"), 0U);
  StopGracefully();
  Open();
  HandleMail();
  Issue("b");
  EXPECT_EQ(Next().call.process_key, "b");
}

TEST_F(OutboxTest, AnOutboxWithoutWorkFollowsABusyLogAndCatchesUpWhenItRests) {
  Open();
  HandleMail();
  const auto cursor = [this] {
    return daybook::runtime::internal::OutboxCursors::Read(engine_->store(), "reminders").value().oldest();
  };
  const auto append = [this] {
    EXPECT_TRUE(engine_->executor<Series>().ExecuteAndWait("other", v1::TakeNumber(), {}).ok());
  };
  for (int i = 0; i < 200; ++i) append();
  EXPECT_TRUE(Eventually([&] {
    append();
    clock_.Advance(absl::Seconds(1));
    return cursor().value() > 200;
  }));
  append();
  EXPECT_TRUE(Eventually([&] { return cursor() == engine_->store().DurableWatermark(); }));
  Issue("a");
  EXPECT_EQ(Next().call.process_key, "a");
}

TEST_F(OutboxTest, ItStartsAtTheEndAndSeesTheStateAfterEachEvent) {
  daybook::App without({.name = "billing"});
  Open(without.Add<Series>().Add<Invoice>());
  Issue("a");
  Open();
  Pay("a");
  Issue("b");
  Pay("b");
  Open();
  HandleMail();
  std::vector<std::pair<std::uint64_t, bool>> mails;
  for (int i = 0; i < 3; ++i) {
    const v1::Mail mail = Next().mail;
    mails.emplace_back(mail.number(), mail.is_paid());
  }
  EXPECT_THAT(mails, ElementsAre(std::pair(1, true), std::pair(2, false), std::pair(2, true)));
}

TEST_F(OutboxTest, ACallKeepsItsKeyThroughARestartAndFailures) {
  Open();
  HandleMail();
  Issue("a", absl::Hours(100'000));
  const std::string key = Next().call.key;
  Open();
  HandleMail();
  for (int i = 0; i < 3; ++i) {
    Attempt attempt = Next(absl::Milliseconds(i == 0 ? 0 : 100));
    EXPECT_EQ(attempt.call.key, key);
    EXPECT_EQ(attempt.call.process_key, "a");
    attempt.done(absl::UnavailableError("the mail server is down"));
  }
  EXPECT_TRUE(Eventually([&] { return engine_->processes().Failures("reminders").contains("a"); }));
  Next(absl::Milliseconds(100)).done(v1::MailSent());
  EXPECT_TRUE(HasPending(0, 1));
}

struct Indifferent : Reminders {
  // [expected]
  static constexpr std::string_view kExpectedRefusals[] = {"mail", "ALREADY_PAID"};
  // [expected]
};

TEST_F(OutboxTest, AnExpectedRefusalEndsItsCallAndIsCounted) {
  Open(Billing<Indifferent>());
  HandleMail();
  Issue("a");
  Next().done(process::CallRefusedError("no such address"));
  EXPECT_TRUE(HasPending(0, 1));
  EXPECT_EQ(Status().calls_refused, 1U);
  EXPECT_EQ(Events("reminders", "a"), 0U);
}

TEST_F(OutboxTest, AHangingDestinationDelaysNoOther) {
  Open();
  HandleMail();
  for (const char* const key : {"a1", "a2", "a3", "b1"}) Issue(key);
  Attempt first = Next();
  EXPECT_EQ(Next().call.process_key, "a2");
  EXPECT_EQ(Next().call.process_key, "b1");
  first.done(v1::MailSent());
  EXPECT_EQ(Next().call.process_key, "a3");
}

TEST_F(OutboxTest, ATimerCanBeCancelledAfterItsHandoverAndARestart) {
  Open();
  for (const char* const key : {"paid", "late"}) Issue(key);
  ASSERT_TRUE(HasPending(2, 2));
  clock_.Advance(absl::Minutes(1));
  ASSERT_TRUE(Eventually([&] { return engine_->processes().KeysWithDeadlines("reminders").size() == 2; }));
  Open();
  Pay("paid");
  ASSERT_TRUE(Eventually([&] { return Events("reminders", "paid") >= 3 && Status().deadlines == 1; }));
  clock_.Advance(absl::Hours(24));
  ASSERT_TRUE(Eventually([&] { return Events("invoice", "late") >= 2; }));
  ASSERT_TRUE(HasPending(3, 0));
  EXPECT_EQ(Events("invoice", "late"), 2U);
  EXPECT_EQ(Events("invoice", "paid"), 2U);
}

TEST_F(OutboxTest, AStoredTimerWaitsUntilTheOutboxHasReadItsCancellation) {
  Open();
  Issue("paid");
  Issue("late", absl::Hours(25));
  ASSERT_TRUE(HasPending(2, 2));
  clock_.Advance(absl::Minutes(1));
  ASSERT_TRUE(Eventually([&] { return engine_->processes().KeysWithDeadlines("reminders").size() == 2; }));
  ASSERT_TRUE(HasPending(2, 2));  // until the outbox learns of the handovers, it has the work too, and would replay it
  StopGracefully();
  engine_.reset();
  engine_ = Billing().OpenAggregates(options_).value();
  Pay("paid");
  clock_.Advance(absl::Hours(25));
  Open();
  ASSERT_TRUE(Eventually([&] { return Events("invoice", "late") == 2; }));
  ASSERT_TRUE(HasPending(3, 0));
  EXPECT_EQ(Events("invoice", "paid"), 2U);
}

TEST_F(OutboxTest, AnOperatorCanEndACall) {
  Open();
  Issue("a");
  ASSERT_TRUE(HasPending(1, 1));
  clock_.Advance(absl::Minutes(1));
  ASSERT_TRUE(Eventually([&] { return Events("reminders", "a") == 2; }));
  const auto end = [&](const std::string& call) {
    const auto verdict = Text<daybook::v1::ProcessResolution>("outcome: OUTCOME_FAILED step: '" + call + "'");
    auto& instances = engine_->executor<process::internal::OutboxProcess<Reminders, Invoice>>();
    return instances.ExecuteAndWait("a", process::internal::AsSagaCommand(verdict), {})->rejection.value_or(Reject());
  };
  EXPECT_EQ(end("post").reason, "NO_PENDING_STEP");
  EXPECT_EQ(end("mail").reason, "");
  EXPECT_TRUE(HasPending(0, 1));
}

TEST_F(OutboxTest, AReplayFiresNeitherACancelledTimerNorOneThatHasFired) {
  Open();
  Issue("open");  // holds the cursor back
  Issue("fired", absl::ZeroDuration());
  Issue("paid", absl::Seconds(1));
  Pay("paid");
  ASSERT_TRUE(Eventually([&] { return Events("invoice", "fired") == 2; }));
  engine_.reset();
  clock_.Advance(absl::Hours(24 * 30));  // the commands' outcomes expire
  Open();
  ASSERT_TRUE(Eventually([&] { return Events("invoice", "open") == 2; }));
  ASSERT_TRUE(HasPending(4, 0));
  EXPECT_EQ(Events("invoice", "fired"), 2U);
  EXPECT_EQ(Events("invoice", "paid"), 2U);
}

TEST_F(OutboxTest, ACursorWaitsForItsHandover) { EXPECT_TRUE(KeepsATimerWhoseHandoverFails()); }

TEST_F(OutboxTest, GoesRedIfACursorDoesNotWaitForItsHandover) {
  const daybook::testing::SeededBug bug("cursor_before_handover");
  EXPECT_FALSE(KeepsATimerWhoseHandoverFails());
}

struct Nagging : Reminders {
  static constexpr int kTimers = 100;
  using Input = std::variant<v1::Issued>;
  static void On(const v1::InvoiceState& /*invoice*/, const Recorded<v1::Issued>& issued, Outgoing& out) {
    const Timestamp due = Timestamp::FromMicros(issued.event.due_us());
    for (int i = 0; i < kTimers; ++i) out.Schedule(absl::StrCat(i), due, issued.stream, v1::MarkOverdue());
  }
};

TEST_F(OutboxTest, ManyStoredTimersOfOneAggregateKeepItsEventsSmall) {
  Open(Billing<Nagging>());
  Issue("a");
  ASSERT_TRUE(HasPending(0, Nagging::kTimers));
  clock_.Advance(absl::Minutes(1));
  ASSERT_TRUE(Eventually([&] { return Events("reminders", "a") == Nagging::kTimers; }));
  clock_.Advance(absl::Hours(24));
  ASSERT_TRUE(Eventually([&] { return Events("invoice", "a") > Nagging::kTimers; }));
  ASSERT_TRUE(HasPending(0, 0));
  EXPECT_EQ(Events("invoice", "a"), 1U + Nagging::kTimers);
  for (const auto log = engine_->store().ReadAll({}); log->Next().value();) ASSERT_LT(log->event().data.size(), 500U);
}

struct Throwing : Reminders {
  static inline std::atomic<std::uint64_t> bad_revision = 0;  // of the invoice "bad"

  template <class E>
  static void On(const v1::InvoiceState& invoice, const Recorded<E>& recorded, Outgoing& out) {
    if (recorded.stream.key() == "bad" && recorded.revision.value() == bad_revision)
      throw std::runtime_error("no template");
    Reminders::On(invoice, recorded, out);
  }
};

TEST_F(OutboxTest, AnExceptionHoldsBackOnlyItsAggregateUntilTheProgramIsCorrected) {
  Throwing::bad_revision = 1;
  Open(Billing<Throwing>());
  HandleMail();
  Issue("bad", absl::ZeroDuration());
  Pay("bad");
  Issue("other", absl::ZeroDuration());
  Attempt other = Next();
  EXPECT_EQ(other.call.process_key, "other");
  other.done(v1::MailSent());
  ASSERT_TRUE(HasPending(0, 0));
  EXPECT_EQ(Events("invoice", "other"), 2U);
  StopGracefully();

  Open(Billing<Throwing>());
  ASSERT_TRUE(Eventually([&] { return Status().held == 1; }));
  EXPECT_THAT(engine_->processes().Failures("reminders")["bad"], HasSubstr("no template"));
  // Release 0.4 reads only the first two numbers, so they stop before the held event.
  EXPECT_THAT(engine_->store().FindInputPosition("daybook.outbox/reminders")->value_or(""),
              ::testing::StartsWith("1 1 "));
  Open();
  ASSERT_TRUE(HasPending(2, 0));
  StopGracefully();  // the resumed calls are still open

  Open();
  HandleMail();
  for (const bool is_paid : {false, true}) {
    Attempt resumed = Next();
    EXPECT_EQ(resumed.call.process_key, "bad");
    EXPECT_EQ(resumed.mail.is_paid(), is_paid);
    resumed.done(v1::MailSent());
  }
  ASSERT_TRUE(HasPending(0, 0));
  EXPECT_EQ(Events("invoice", "bad"), 2U);
  StopGracefully();
  Open();
  HandleMail();
  Issue("next");
  EXPECT_EQ(Next().call.process_key, "next");
}

TEST_F(OutboxTest, AStoredTimerWaitsWhileItsCancellationIsHeld) {
  Throwing::bad_revision = 2;
  Open(Billing<Throwing>());
  Issue("bad");
  Issue("late", absl::Hours(25));
  AwaitHandovers("late", 2);
  Pay("bad");
  clock_.Advance(absl::Hours(25));
  ASSERT_TRUE(Eventually([&] { return Events("invoice", "late") == 2; }));
  Throwing::bad_revision = 0;
  ASSERT_TRUE(HasPending(3, 0));
  EXPECT_EQ(Events("invoice", "bad"), 2U);
}

// Its first timer goes to another aggregate.
struct Numbering : Reminders {
  static inline std::atomic<bool> is_broken = false;

  static void On(const v1::InvoiceState& /*invoice*/, const Recorded<v1::Issued>& issued, Outgoing& out) {
    const Timestamp due = Timestamp::FromMicros(issued.event.due_us());
    out.Schedule("number", due, {Series::kCategory, "late"}, v1::TakeNumber());
    out.Schedule("overdue", due, issued.stream, v1::MarkOverdue());
  }
  static void On(const v1::InvoiceState& /*invoice*/, const Recorded<v1::Paid>& /*paid*/, Outgoing& /*out*/) {
    if (is_broken) throw std::runtime_error("a bug");
  }
};

TEST_F(OutboxTest, TheDueTimersOfAHeldAggregateFireWhenItResumes) {
  Numbering::is_broken = true;
  Open(Billing<Numbering>());
  Issue("a", absl::Seconds(5));
  Pay("a");
  ASSERT_TRUE(Eventually([&] { return Status().held == 1; }));
  Issue("b");
  AwaitHandovers("b", 2);
  clock_.Advance(absl::Hours(24));
  ASSERT_TRUE(Eventually([&] { return Events("invoice", "b") == 2; }));
  EXPECT_EQ(Events("invoice", "a"), 2U);
  Numbering::is_broken = false;
  EXPECT_TRUE(Eventually([&] { return Events("invoice", "a") == 3 && Status().held == 0; }));
}

// A later release, whose command has another name.
struct RenamedSeries : Series {
  using Command = std::variant<v1::Pay>;
  static inline std::atomic<bool> is_broken = false;

  static Decision Decide(const State& /*series*/, const v1::Pay& /*command*/, const Context& /*context*/) {
    if (is_broken) throw std::runtime_error("a bug");
    return Emit(v1::NumberTaken());
  }
};

daybook::App RenamedBilling() {
  daybook::App app({.name = "billing"});
  app.Add<RenamedSeries>().Add<Invoice>().Outbox<Numbering, Invoice>();
  return app;
}

class SilentHandler final : public daybook::app::Extension {
 public:
  explicit SilentHandler(std::string name) : name_(std::move(name)) {}
  absl::Status Start(daybook::app::Engine& engine, daybook::app::Host& /*host*/) override {
    engine.processes().CarryOut(name_, {}, [](const auto& /*call*/, auto /*done*/) {});
    return absl::OkStatus();
  }

 private:
  const std::string name_;
};

class WaitingWorkTest : public OutboxTest {
 protected:
  static constexpr std::string_view kRecordKey{"\0Wc", 3};

  void StoreTimers() {
    Open(Billing<Numbering>());
    Issue("a");
    AwaitHandovers("a", 2);
  }
  // Lets the stored record describe another program.
  void EditRecord(const std::function<void(daybook::v1::StoredSchemas&)>& edit, std::string_view key = kRecordKey) {
    daybook::store::KeyValue& tables = engine_->read_models();
    const daybook::store::TableId list = tables.OpenTable("todo.reminders").value();
    daybook::v1::StoredSchemas record;
    ASSERT_TRUE(record.ParseFromString(tables.Get(list, key)->value_or("missing")));
    edit(record);
    daybook::store::WriteBatch batch;
    batch.Put(list, key, record.SerializeAsString());
    ASSERT_TRUE(tables.Write(batch, daybook::store::Durability::kSynced).ok());
  }
  // Starts the app with listeners, on the real clock.
  absl::Status Serve(daybook::App app, const std::string& handler = "") {
    engine_.reset();
    running_.reset();
    if (!handler.empty()) app.With(std::make_unique<SilentHandler>(handler));
    auto settings = daybook::app::Settings::ForTests(directory_.path());
    settings.accept_schema_changes = options_.accept_schema_changes;
    DAYBOOK_ASSIGN_OR_RETURN(running_, app.Start(settings));
    return absl::OkStatus();
  }
  std::string Plan(std::shared_ptr<daybook::app::Extension> calls) {
    engine_.reset();
    running_.reset();
    daybook::app::Settings settings;
    settings.plan_upgrade = directory_.path();
    std::ostringstream out;
    const absl::Status planned = PrintUpgradePlan(daybook::app::internal::PartsOf(Billing()), {calls}, settings, out);
    return out.str() + planned.ToString();
  }
  daybook::http::testing::Client Admin() const { return daybook::http::testing::Client(running_->admin_port()); }
  bool Shows(const std::string& target, const std::string& text) const {
    return Admin().Get(target).value().body.find(text) != std::string::npos;
  }

 private:
  std::unique_ptr<daybook::RunningApp> running_;
};

TEST_F(WaitingWorkTest, ARenamedCommandIsRefusedUntilItsTimersHaveFired) {
  StoreTimers();
  for (int start = 0; start < 2; ++start) {
    EXPECT_THAT(TryOpen(RenamedBilling()).ToString(),
                AllOf(HasSubstr("1 waiting, such as in reminders/a"),
                      HasSubstr("--accept_schema_changes=recipes_test.v1.TakeNumber")));
  }
  clock_.Advance(absl::Hours(24));
  Open(Billing<Numbering>());
  ASSERT_TRUE(Eventually([&] { return Events("invoice", "a") == 2; }));
  ASSERT_TRUE(HasPending(0, 0));
  EXPECT_TRUE(TryOpen(RenamedBilling()).ok());
}

TEST_F(WaitingWorkTest, AnOrphanedTimerIsRefusedOnceAndThenHoldsBackNoOther) {
  StoreTimers();
  EditRecord([](auto& record) { record.Clear(); });  // as in the data of an earlier release
  EXPECT_THAT(TryOpen(RenamedBilling()).ToString(), HasSubstr("--accept_schema_changes=recipes_test.v1.TakeNumber"));
  options_.accept_schema_changes = {"recipes_test.v1.TakeNumber"};
  Open(RenamedBilling());
  options_.accept_schema_changes.clear();
  clock_.Advance(absl::Hours(24));
  ASSERT_TRUE(Eventually([&] { return Events("invoice", "a") == 2 && Status().held == 1; }));
  EXPECT_THAT(engine_->processes().Failures("reminders")["a"], HasSubstr("recipes_test.v1.TakeNumber"));
  Open(RenamedBilling());
  Open(Billing<Numbering>());
  ASSERT_TRUE(HasPending(0, 0));
  EXPECT_TRUE(Eventually([&] { return Events("series", "late") == 1; }));
}

TEST_F(WaitingWorkTest, AnOperatorSeesAndEndsAKeptCommand) {
  StoreTimers();
  options_.accept_schema_changes = {"recipes_test.v1.TakeNumber"};
  clock_.Advance(absl::Hours(24));
  Open(RenamedBilling());
  ASSERT_TRUE(Eventually(
      [&] { return Status().commands_misrouted > 0 && Events("reminders", "a") >= 3 && Status().held == 1; }));
  options_.accept_schema_changes.clear();
  ASSERT_EQ(Serve(RenamedBilling()), absl::OkStatus());
  ASSERT_TRUE(Eventually([&] { return Shows("/readyz?verbose", "commands that no aggregate accepts (1)"); }));
  EXPECT_TRUE(Shows("/console/processes?name=reminders&failing", "reminders/a"));
  const auto ended =
      Admin().Post("/console/processes:resolve?stream=reminders/a&step=recipes_test.v1.TakeNumber&outcome=failed",
                   R"({"note":"obsolete"})");
  EXPECT_EQ(ended->status, 200) << ended->body;
  EXPECT_TRUE(Eventually([&] { return !Shows("/readyz?verbose", "no aggregate accepts"); }));
}

struct Counting {
  static constexpr std::string_view kCategory = "counting";
  using State = v1::SeriesState;
  using Input = std::variant<v1::Paid>;

  static daybook::Route RouteOf(const Recorded<v1::Paid>& paid) { return daybook::Route::Start(paid.stream.key()); }
  static void React(State& /*state*/, const Recorded<v1::Paid>& /*paid*/, daybook::Reaction& out) {
    out.Send({Series::kCategory, "paid"}, v1::Pay());
  }
  static void React(State& /*state*/, const daybook::DeadlineReached& /*deadline*/, daybook::Reaction& /*out*/) {}
  static void React(State& /*state*/, const daybook::CommandRefused& /*refused*/, daybook::Reaction& /*out*/) {}
};

TEST_F(WaitingWorkTest, TheCommandOfAProcessManagerIsCheckedAndKept) {
  const auto counting = [](daybook::App app) {
    return std::move(app.Process<Counting, process::From::kBeginning, Invoice>());
  };
  const auto fails_with = [&](const std::string& text) {
    return Eventually([&] { return engine_->processes().Failures("counting")["a"].find(text) != std::string::npos; });
  };
  RenamedSeries::is_broken = true;
  Open(counting(RenamedBilling()));
  Pay("a");
  ASSERT_TRUE(fails_with("a bug"));
  EXPECT_THAT(TryOpen(RenamedBilling()).ToString(), HasSubstr("--accept_schema_changes=counting"));
  EXPECT_THAT(TryOpen(counting(Billing())).ToString(), HasSubstr("such as in counting/a"));
  options_.accept_schema_changes = {"recipes_test.v1.Pay"};
  Open(counting(Billing<Numbering>()));
  ASSERT_TRUE(fails_with("is kept"));
  RenamedSeries::is_broken = false;
  Open(counting(RenamedBilling()));
  ASSERT_TRUE(Eventually([&] { return Events("series", "paid") == 1 && Events("counting", "a") == 2; }));
  EXPECT_THAT(TryOpen(RenamedBilling()).ToString(),
              AllOf(HasSubstr("would stay unfinished"), HasSubstr("--accept_schema_changes=counting")));
  options_.accept_schema_changes = {"counting"};
  EXPECT_EQ(TryOpen(RenamedBilling()), absl::OkStatus());
}

TEST_F(WaitingWorkTest, AProcessManagerThatTheSettingsDisableIsRefusedOnceEachTime) {
  const auto counting = [](std::optional<process::From> from) {
    return std::move(RenamedBilling().ProcessIf<Counting, Invoice>([from] { return from; }));
  };
  Open(counting(std::nullopt));
  for (int round = 0; round < 2; ++round) {
    Open(counting(process::From::kNow));
    EXPECT_THAT(TryOpen(counting(std::nullopt)).ToString(),
                AllOf(HasSubstr("the settings disable"), HasSubstr("--accept_schema_changes=counting")));
    options_.accept_schema_changes = {"counting"};
    Open(counting(std::nullopt));
    options_.accept_schema_changes.clear();
    Open(counting(std::nullopt));
  }
}

TEST_F(WaitingWorkTest, ADisabledProcessManagerIsRefusedAlsoWithoutReadModels) {
  const auto counting = [](std::optional<process::From> from) {
    return std::move(Billing().ProcessIf<Counting, Invoice>([from] { return from; }));
  };
  for (const process::From from : {process::From::kBeginning, process::From::kNow}) {
    engine_.reset();
    std::filesystem::remove_all(directory_.path());
    Open(counting(from));
    Issue("a");
    engine_.reset();
    std::filesystem::remove_all(directory_.path() + "/read-models");
    for (int start = 0; start < 2; ++start) {
      EXPECT_THAT(TryOpen(counting(std::nullopt)).ToString(),
                  AllOf(HasSubstr("the settings disable"), HasSubstr("--accept_schema_changes=counting")));
    }
    options_.accept_schema_changes = {"counting"};
    Open(counting(std::nullopt));
    options_.accept_schema_changes.clear();
    Open(counting(std::nullopt));
    Open(counting(from));
    EXPECT_THAT(TryOpen(counting(std::nullopt)).ToString(), HasSubstr("the settings disable"));
  }
}

TEST_F(WaitingWorkTest, WorkThatCannotBeComparedIsRefused) {
  StoreTimers();
  EditRecord([](daybook::v1::StoredSchemas& record) { record.mutable_versions(0)->set_schemas("\xff"); });
  EXPECT_THAT(TryOpen(RenamedBilling()).ToString(),
              AllOf(HasSubstr("todo.reminders cannot be compared"), HasSubstr("--accept_schema_changes=unchecked")));
  options_.accept_schema_changes = {"unchecked"};
  EXPECT_EQ(TryOpen(RenamedBilling()), absl::OkStatus());
}

TEST_F(WaitingWorkTest, AFieldThatWouldBeMisreadIsRefused) {
  Open();
  Issue("a");
  AwaitHandovers("a", 2);
  EditRecord([](daybook::v1::StoredSchemas& record) {
    google::protobuf::FileDescriptorSet files;
    files.ParseFromString(record.versions(0).schemas());
    for (auto& file : *files.mutable_file()) {
      for (auto& message : *file.mutable_message_type()) {
        if (message.name() == "Mail")
          message.mutable_field(0)->set_type(google::protobuf::FieldDescriptorProto::TYPE_SINT64);
      }
    }
    record.mutable_versions(0)->set_schemas(files.SerializeAsString());
  });
  EXPECT_THAT(TryOpen(Billing()).ToString(), HasSubstr("would misread recipes_test.v1.Mail.number"));
  options_.accept_schema_changes = {"recipes_test.v1.Mail.number"};
  EXPECT_TRUE(TryOpen(Billing()).ok());
}

TEST_F(WaitingWorkTest, ARemovedOutboxWithWorkIsRefused) {
  daybook::App without({.name = "billing"});
  without.Add<Series>().Add<Invoice>();
  Open();
  Issue("a");  // its work is only in memory
  EXPECT_THAT(TryOpen(without).ToString(), HasSubstr("--accept_schema_changes=reminders"));
  options_.accept_schema_changes = {"reminders"};
  Open(without);
  options_.accept_schema_changes.clear();
  Open(without);
  Open();
  AwaitHandovers("a", 2);
  StopGracefully();
  EXPECT_THAT(TryOpen(without).ToString(), HasSubstr("such as in reminders/a"));
}

TEST_F(WaitingWorkTest, AMisspeltCallIsReportedAtOnceAndARenamedOneIsRefused) {
  Open();
  Issue("a");
  ASSERT_EQ(Serve(Billing(), "post"), absl::OkStatus());
  ASSERT_TRUE(Eventually([&] { return Shows("/readyz?verbose", "calls to 'mail', which has no handler"); }));
  EXPECT_FALSE(Shows("/console/processes?name=reminders", "overdue"));  // the timer's 30 seconds have not passed
  ASSERT_EQ(Serve(Billing(), "mail"), absl::OkStatus());
  EXPECT_THAT(Serve(Billing(), "post").ToString(), HasSubstr("--accept_schema_changes=mail"));
  options_.accept_schema_changes = {"mail"};
  EXPECT_EQ(Serve(Billing(), "post"), absl::OkStatus());
}

TEST_F(WaitingWorkTest, ThePlanNamesARenamedJsonCall) {
  Open();
  Issue("a");
  ASSERT_EQ(Serve(Billing(), "post"), absl::OkStatus());
  ASSERT_TRUE(Eventually([&] { return Shows("/readyz?verbose", "calls to 'mail', which has no handler"); }));
  const auto calls = [](const std::string& name) {
    return daybook::app::JsonCalls<v1::Mail, v1::Mail>(name, [] { return daybook::app::Partner(); }, "/mail");
  };
  EXPECT_THAT(Plan(calls("mail")), HasSubstr("'post' still has its custom handler"));
  Open();
  EditRecord(
      [](daybook::v1::StoredSchemas& record) {
        auto& handler = *record.mutable_versions()->rbegin()->mutable_types(0);
        handler.set_category("mail");
        handler.set_type("recipes_test.v1.Mail");
      },
      {"\0Wh", 3});
  EXPECT_THAT(Plan(calls("mail")), HasSubstr("would start"));
  EXPECT_THAT(Plan(calls("post")), HasSubstr("refuse: this program has no handler for the stored call 'mail'"));
}

// [spec]
using RemindersSpec = daybook::testing::OutboxSpec<Reminders, Invoice>;

TEST(RemindersTest, APaymentCancelsTheTimer) {
  RemindersSpec()
      .When(Text<v1::Issued>("number: 7 due_us: 5000"))
      .ThenCalls("mail", Text<v1::Mail>("number: 7"))
      .ThenSchedules("overdue", Timestamp::FromMicros(5000), "invoice/1", v1::MarkOverdue())
      .When(v1::Paid())
      .ThenCancels("overdue");
  RemindersSpec().Given(v1::Issued()).When(v1::MarkedOverdue()).ThenNothing();
}
// [spec]

TEST(RemindersTest, TheKitReportsWhatDiffers) {
  EXPECT_NONFATAL_FAILURE(RemindersSpec().When(v1::Paid()).ThenCalls("mail", v1::Mail()), "is_paid: true");
  EXPECT_NONFATAL_FAILURE(RemindersSpec().On("7").When(v1::Issued()).ThenSchedules(), "at 0 us to invoice/7");
  EXPECT_NONFATAL_FAILURE(RemindersSpec().When(v1::Paid()).ThenCancels("late"), "timer overdue cancelled");
  EXPECT_NONFATAL_FAILURE(RemindersSpec().At(1).When(v1::Paid()).ThenNothing(), "did something");
  Throwing::bad_revision = 1;
  using ThrowingSpec = daybook::testing::OutboxSpec<Throwing, Invoice>;
  EXPECT_NONFATAL_FAILURE(ThrowingSpec().On("bad").When(v1::Paid()), "On threw: no template");
}

TEST_F(OutboxTest, AnAggregateThatWasNotAddedIsNamed) {
  daybook::App app({.name = "billing"});
  // [declare]
  app.Outbox<Reminders, Invoice>();
  // [declare]
  EXPECT_THAT(app.Open({}).status().ToString(), ::testing::HasSubstr("follows the aggregate invoice"));
}

}  // namespace
}  // namespace recipes_test
