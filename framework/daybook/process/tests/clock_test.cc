// Deadlines when the wall clock is set, and with durations at the ends of the range.
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <variant>

#include "absl/time/time.h"
#include "daybook/base/internal/rising_clock.h"
#include "daybook/process/tests/bank.h"
#include "daybook/store/memory/memory_event_store.h"
#include "daybook/store/memory/memory_key_value.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/fake_clock.h"

namespace daybook::process::clock_test {
namespace {

using testing::Eventually;
namespace pb = daybook_test::v1;

// Waits as long as the name of the account says, and then deposits 1.
struct Alarm {
  static constexpr std::string_view kCategory = "alarm";
  using State = pb::AccountState;
  using Input = std::variant<pb::Opened>;

  static Route RouteOf(const Recorded<pb::Opened>& r) { return Route::Start(r.stream.key()); }
  static void React(State&, const Recorded<pb::Opened>&, Reaction& out) {
    const std::string& name = out.process_key();
    if (name.starts_with("minute")) out.SetDeadline("ring", std::chrono::minutes(1));
    if (name == "week") out.SetDeadline("ring", std::chrono::weeks(1));
    if (name == "hours-max") out.SetDeadline("ring", std::chrono::hours::max());
    if (name == "micros-max") out.SetDeadline("ring", std::chrono::microseconds::max());
    if (name == "million-years") out.SetDeadline("ring", std::chrono::years(1'000'000));
    if (name.starts_with("negative")) out.SetDeadline("ring", std::chrono::seconds(-1));
    if (name == "before-1970") out.SetDeadline("ring", std::chrono::years(-100));
    if (name == "seconds-min") out.SetDeadline("ring", std::chrono::seconds::min());
  }
  static void React(State&, const DeadlineReached&, Reaction& out) {
    out.Send(StreamId("account", out.process_key()), runtime::Deposit(1, "ring"));
  }
  static void React(State&, const CommandRefused&, Reaction&) {}
};

class DeadlineClockTest : public ::testing::Test {
 protected:
  using Bank = BankWith<Alarm, From::kBeginning>;

  // Returns once a later deadline has been reached, so the runner knows this one and has looked at the clock.
  void Set(Bank& bank, const std::string& name) {
    bank.Do(name, runtime::Open());
    ASSERT_TRUE(Eventually([&] { return bank.Process(name).revision != Revision() && bank.IsQuiet(); }));
    const std::string probe = "negative-" + std::to_string(++probes_);
    bank.Do(probe, runtime::Open());
    ASSERT_TRUE(Rings(bank, probe));
  }
  static bool Rings(Bank& bank, const std::string& name) {
    return Eventually([&] { return bank.Balance(name) == 1; }, absl::Seconds(20));
  }

  const std::unique_ptr<store::EventStore> events_ = store::NewMemoryEventStore();
  const std::unique_ptr<store::KeyValue> models_ = store::NewMemoryKeyValue();
  testing::FakeClock clock_{Timestamp::FromMillis(1'700'000'000'000)};
  int probes_ = 0;
};

TEST_F(DeadlineClockTest, ADeadlineKeepsItsDurationWhenTheClockIsSetBack) {
  Bank bank(*events_, *models_, clock_);
  Set(bank, "minute");
  clock_.StepWall(-absl::Hours(1));
  EXPECT_TRUE(Eventually([&] { return bank.Status().clock_behind_seconds == 3'600; }, absl::Seconds(20)));
  clock_.Advance(absl::Seconds(30));
  Set(bank, "minute-later");
  EXPECT_EQ(bank.Balance("minute"), 0);
  clock_.Advance(absl::Seconds(31));
  EXPECT_TRUE(Rings(bank, "minute"));
  EXPECT_EQ(bank.Balance("minute-later"), 0);
  clock_.Advance(absl::Seconds(29));
  EXPECT_TRUE(Rings(bank, "minute-later"));
}

// With several partitions, and in a cluster, the times of events never go back.
TEST_F(DeadlineClockTest, EventsFromTheFutureDelayNoNewDeadline) {
  const RisingClock rising(clock_, FromAbslTime(ToAbslTime(clock_.Now()) + absl::Hours(24 * 365)));
  Bank bank(*events_, *models_, clock_, nullptr, &rising);
  Set(bank, "week");
  clock_.Advance(absl::Hours(24 * 7));
  EXPECT_TRUE(Rings(bank, "week"));
}

TEST_F(DeadlineClockTest, AClockThatIsSetForwardAndBackAgainReachesOnlyWhatItHasPassed) {
  Bank bank(*events_, *models_, clock_);
  Set(bank, "minute");
  Set(bank, "week");
  clock_.StepWall(absl::Hours(24 * 6));
  EXPECT_TRUE(Rings(bank, "minute"));
  Set(bank, "minute-ahead");
  clock_.StepWall(-absl::Hours(24 * 6));
  clock_.Advance(absl::Hours(24 * 2));
  EXPECT_TRUE(Rings(bank, "minute-ahead"));
  EXPECT_EQ(bank.Balance("week"), 0);
}

TEST_F(DeadlineClockTest, AClockThatWasSetBackBetweenTwoRunsIsReported) {
  {
    Bank bank(*events_, *models_, clock_);
    Set(bank, "minute");
  }
  clock_.StepWall(-absl::Hours(1));
  Bank bank(*events_, *models_, clock_);
  EXPECT_TRUE(Eventually([&] { return bank.Status().clock_behind_seconds == 3'600; }, absl::Seconds(20)));
  clock_.Advance(absl::Minutes(61));
  EXPECT_TRUE(Rings(bank, "minute"));
  EXPECT_EQ(bank.Status().clock_behind_seconds, 0U);
}

TEST_F(DeadlineClockTest, ExtremeDurationsAreReachedAtOnceOrNever) {
  Bank bank(*events_, *models_, clock_);
  for (const char* const name : {"hours-max", "micros-max", "million-years"}) {
    Set(bank, name);
    const v1::ProcessState process = bank.Process(name).state;
    ASSERT_EQ(process.deadlines_size(), 1) << name;
    EXPECT_EQ(process.deadlines(0).due_us(), INT64_MAX) << name;
  }
  for (const char* const name : {"before-1970", "seconds-min"}) {
    bank.Do(name, runtime::Open());
    EXPECT_TRUE(Rings(bank, name)) << name;
  }
}

}  // namespace
}  // namespace daybook::process::clock_test
