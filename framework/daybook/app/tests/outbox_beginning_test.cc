// An outbox whose timers cover the events from before its first run.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <stdexcept>
#include <string>

#include "daybook/app/tests/outbox_fixture.h"
#include "daybook/runtime/internal/noted_processes.h"

namespace recipes_test {
namespace {

using ::testing::HasSubstr;

template <class Outbox = Reminders>
daybook::App BillingFromTheBeginning() {
  daybook::App app({.name = "billing"});
  app.Add<Series>().Add<Invoice>().Outbox<Outbox, Invoice>(process::From::kBeginning);
  return app;
}

class OutboxBeginningTest : public OutboxTest {
 protected:
  static daybook::App WithoutOutbox() {
    daybook::App app({.name = "billing"});
    app.Add<Series>().Add<Invoice>();
    return app;
  }
  // Old events come first, so a call for one of them would precede this one.
  void ExpectFirstCallToBeNew() {
    HandleMail();
    Issue("new", absl::Hours(100'000));
    Attempt attempt = Next();
    EXPECT_EQ(attempt.call.process_key, "new");
    attempt.done(v1::MailSent());
  }
};

TEST_F(OutboxBeginningTest, OldEventsSetTimersButMakeNoCalls) {
  Open(WithoutOutbox());
  Issue("a");
  Issue("b", absl::Hours(72));
  clock_.Advance(absl::Hours(48));
  Open(BillingFromTheBeginning());
  ASSERT_TRUE(Eventually([&] { return Events("invoice", "a") == 2; }));
  EXPECT_EQ(Events("invoice", "b"), 1U);
  Open(BillingFromTheBeginning());
  ExpectFirstCallToBeNew();
  clock_.Advance(absl::Hours(24));
  EXPECT_TRUE(Eventually([&] { return Events("invoice", "b") == 2; }));
  EXPECT_TRUE(HasPending(0, 1));
  EXPECT_EQ(Events("invoice", "a"), 2U);
}

// Stops the outbox's reader at the payment of the invoice "gate".
struct GatedReminders : Reminders {
  static inline std::atomic<bool> is_open = true;
  static inline std::atomic<bool> is_reached = false;

  using Reminders::On;
  static void On(const v1::InvoiceState& invoice, const Recorded<v1::Paid>& paid, Outgoing& out) {
    if (paid.stream.key() == "gate") {
      is_reached = true;
      EXPECT_TRUE(Eventually([] { return is_open.load(); }));
    }
    Reminders::On(invoice, paid, out);
  }
};

TEST_F(OutboxBeginningTest, ATimerThatALaterOldEventCancelsNeverFires) {
  Open(WithoutOutbox());
  Issue("paid");
  Issue("paid before 1970", -absl::Hours(1'000'000));
  Issue("unpaid");
  clock_.Advance(absl::Hours(48));
  for (int i = 0; i < 1100; ++i) {  // more than a batch of the reader
    engine_->executor<Series>().Execute("other", v1::TakeNumber(), {}, [](const auto& /*outcome*/) {});
  }
  for (const char* const key : {"gate", "paid", "paid before 1970"}) Pay(key);
  GatedReminders::is_open = GatedReminders::is_reached = false;
  Open(BillingFromTheBeginning<GatedReminders>());
  EXPECT_TRUE(Eventually([&] { return GatedReminders::is_reached && Status().deadlines == 3; }));
  GatedReminders::is_open = true;
  ASSERT_TRUE(Eventually([&] { return Events("invoice", "unpaid") == 2; }));
  EXPECT_TRUE(HasPending(0, 0));
  EXPECT_EQ(Events("invoice", "paid"), 2U);
  EXPECT_EQ(Events("invoice", "paid before 1970"), 2U);
}

struct BrokenReminders : Reminders {
  using Reminders::On;
  static void On(const v1::InvoiceState& /*invoice*/, const Recorded<v1::Issued>& /*issued*/, Outgoing& /*out*/) {
    throw std::runtime_error("a bug");
  }
};

TEST_F(OutboxBeginningTest, AnOldEventThatWasHeldMakesNoCallEither) {
  Open(WithoutOutbox());
  Issue("a");
  clock_.Advance(absl::Hours(48));
  Open(BillingFromTheBeginning<BrokenReminders>());
  ASSERT_TRUE(Eventually([&] { return Status().held == 1; }));
  StopGracefully();
  Open(BillingFromTheBeginning());
  ASSERT_TRUE(Eventually([&] { return Events("invoice", "a") == 2; }));
  ExpectFirstCallToBeNew();
}

TEST_F(OutboxBeginningTest, AnOutboxThatHasStartedAtTheEndCannotCoverOldEvents) {
  Open();
  EXPECT_THAT(TryOpen(BillingFromTheBeginning()).ToString(), HasSubstr("an outbox with a new kCategory"));
  EXPECT_EQ(TryOpen(Billing()), absl::OkStatus());
}

TEST_F(OutboxBeginningTest, OpenAggregatesWarnsOnlyOfAnOutboxThatTheProgramLacks) {
  Open();
  ASSERT_TRUE(Eventually([&] { return !daybook::runtime::NotedProcesses(engine_->store())->empty(); }));
  engine_.reset();
  const auto log_of = [this](const daybook::App& app) {
    ::testing::internal::CaptureStderr();
    EXPECT_TRUE(app.OpenAggregates(options_).ok());
    return ::testing::internal::GetCapturedStderr();
  };
  EXPECT_THAT(log_of(Billing()), ::testing::Not(::testing::ContainsRegex("warn|WARN")));
  EXPECT_THAT(log_of(WithoutOutbox()), HasSubstr("is not in the program"));
}

}  // namespace
}  // namespace recipes_test
