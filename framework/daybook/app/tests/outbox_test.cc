// The outbox of docs/guides/outbox.md, on a clock that the tests move.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "daybook/app/app.h"
#include "daybook/app/tests/recipes.h"
#include "daybook/testing/data_fault.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/fake_clock.h"
#include "daybook/testing/seeded_bug.h"
#include "daybook/testing/temporary_directory.h"

namespace recipes_test {
namespace {

namespace process = daybook::process;
using daybook::testing::Eventually;
using ::testing::ElementsAre;

template <class Outbox = Reminders>
daybook::App Billing() {
  daybook::App app({.name = "billing"});
  app.Add<Series>().Add<Invoice>().Outbox<Outbox, Invoice>();
  return app;
}

class OutboxTest : public ::testing::Test {
 protected:
  struct Attempt {
    process::OutsideCall call;
    v1::Mail mail;
    process::AnswerOf<v1::MailSent> done;
  };

  void Open(const daybook::App& app = Billing()) {
    engine_.reset();
    options_.data_dir = directory_.path();
    options_.clock = &clock_;
    engine_ = app.Open(options_).value();
  }
  // An invoice's first letter is its destination.
  void HandleMail() {
    const process::CallOptions options = {
        .in_flight_max = 2, .time_limit = absl::Hours(1000), .destination_of = [](const process::OutsideCall& call) {
          return call.process_key.substr(0, 1);
        }};
    engine_->processes().AnswerCalls<v1::Mail, v1::MailSent>("mail", options,
                                                             [this](const auto& call, const auto& mail, auto done) {
                                                               const absl::MutexLock lock(&mu_);
                                                               attempts_.push_back({call, mail, std::move(done)});
                                                             });
  }
  // Waits for the next attempt, while the clock moves in these steps.
  Attempt Next(absl::Duration step = absl::ZeroDuration()) {
    const bool is_called = Eventually([&] {
      clock_.Advance(step);
      const absl::MutexLock lock(&mu_);
      return taken_ < attempts_.size();
    });
    if (!is_called) throw std::runtime_error(daybook::testing::DataFault("a call was lost"));
    const absl::MutexLock lock(&mu_);
    return std::move(attempts_[taken_++]);
  }
  void Issue(const std::string& key, absl::Duration due_in = absl::Hours(24)) {
    const auto issue =
        Text<v1::Issue>(absl::StrCat("amount: 1 due_us: ", clock_.Now().micros() + absl::ToInt64Microseconds(due_in)));
    ASSERT_TRUE(engine_->executor<Invoice>().ExecuteAndWait(key, issue, {}).ok());
  }
  void Pay(const std::string& key) {
    ASSERT_TRUE(engine_->executor<Invoice>().ExecuteAndWait(key, v1::Pay(), {}).ok());
  }
  std::uint64_t Events(std::string_view category, const std::string& key) {
    return engine_->store().Head({category, key})->revision.value();
  }
  process::ProcessStatus Status() { return engine_->processes().Status().front(); }
  bool HasPending(std::uint64_t calls, std::uint64_t timers) {
    return Eventually([&] {
      const process::ProcessStatus status = Status();
      return status.calls == calls && status.deadlines == timers && status.commands == 0;
    });
  }
  // Returns whether a timer survives a restart, while the process manager cannot store it.
  bool KeepsATimerWhoseHandoverFails() {
    options_.partition.queue_bytes_max = 64;  // enough for an invoice's commands, but not for a handover
    Open();
    Issue("a");
    EXPECT_TRUE(HasPending(1, 1));
    clock_.Advance(absl::Minutes(1));
    EXPECT_TRUE(Eventually([&] { return Status().held == 1; }));
    StopGracefully();
    options_ = {};
    Open();
    Issue("b", absl::Hours(25));
    clock_.Advance(absl::Hours(25));
    EXPECT_TRUE(Eventually([&] { return Events("invoice", "b") == 2; }));
    EXPECT_TRUE(Eventually([&] { return Status().deadlines + Status().commands == 0; }));
    return Events("invoice", "a") == 2;
  }
  void StopGracefully() { engine_->Stop(absl::Minutes(1)); }

  daybook::testing::TemporaryDirectory directory_;
  daybook::testing::FakeClock clock_{daybook::Clock::System().Now()};
  daybook::app::EngineOptions options_;
  absl::Mutex mu_;
  std::vector<Attempt> attempts_ ABSL_GUARDED_BY(mu_);
  std::size_t taken_ = 0;
  std::unique_ptr<daybook::app::Engine> engine_;
};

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

TEST_F(OutboxTest, ARefusedCallEndsAndIsCounted) {
  Open();
  HandleMail();
  Issue("a");
  Next().done(process::CallRefusedError("no such address"));
  EXPECT_TRUE(HasPending(0, 1));
  EXPECT_EQ(Status().calls_refused, 1U);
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
  using Input = std::variant<v1::Issued>;
  static void On(const v1::InvoiceState& /*invoice*/, const Recorded<v1::Issued>& /*issued*/, Outgoing& /*out*/) {
    throw std::runtime_error("no template");
  }
};

TEST_F(OutboxTest, AnExceptionIsShownAndLosesNothing) {
  Open(Billing<Throwing>());
  Issue("a");
  ASSERT_TRUE(Eventually([&] { return Status().held == 1; }));
  EXPECT_THAT(engine_->processes().Failures("reminders")["a"], ::testing::HasSubstr("no template"));
  StopGracefully();
  Open();
  HandleMail();
  EXPECT_EQ(Next().call.process_key, "a");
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
