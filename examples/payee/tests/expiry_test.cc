#include "payee/expiry.h"

#include <gtest/gtest.h>

#include <chrono>

#include "daybook/testing/eventually.h"
#include "daybook/testing/fake_clock.h"
#include "daybook/testing/process_spec.h"
#include "payee/payee.h"
#include "payee/service.h"

namespace payee {
namespace {

v1::Suspend SuspendAs(const char* reason) {
  v1::Suspend command;
  command.set_reason(reason);
  return command;
}

using ExpirySpec = daybook::testing::ProcessSpec<Expiry>;

TEST(ExpirySpec, ARegistrationLastsAYear) {
  const v1::Registered registered;
  ExpirySpec().When("payee/7", registered).ThenWaits("expired", std::chrono::days(365));
  ExpirySpec().Given("payee/7", registered).WhenDeadline("expired").ThenSends("payee/7", SuspendAs("expired"));
  ExpirySpec().Given("payee/7", registered).When("payee/7", v1::Suspended()).ThenEnds();
}

TEST(ExpirySpec, ThePayeeThatIsNotThereEndsIt) {
  const daybook::Reject refusal{daybook::Code::kNotFound, "NOT_REGISTERED", "", {}};
  ExpirySpec().Given("payee/7", v1::Registered()).WhenRefused("payee/7", SuspendAs("expired"), refusal).ThenEnds();
}

TEST(ExpiryTest, TheServiceSuspendsAfterAYear) {
  daybook::testing::FakeClock clock(daybook::Timestamp::FromMillis(1'700'000'000'000));
  daybook::app::EngineOptions options;  // in memory
  options.clock = &clock;
  const auto engine = *MakeService().Open(options);
  v1::Register command;
  command.set_name("Alice");
  ASSERT_TRUE(engine->executor<Payee>().ExecuteAndWait("7", command, {}).ok());

  const auto status = [&] { return engine->executor<Payee>().Load("7")->state.status(); };
  EXPECT_TRUE(daybook::testing::Eventually([&] { return engine->processes().Status()[0].deadlines == 1; }));
  EXPECT_EQ(status(), v1::State::STATUS_ACTIVE);
  clock.Advance(absl::Hours(365 * 24));
  EXPECT_TRUE(daybook::testing::Eventually([&] { return status() == v1::State::STATUS_SUSPENDED; }));
  EXPECT_TRUE(daybook::testing::Eventually([&] { return engine->processes().Status()[0].deadlines == 0; }));
}

}  // namespace
}  // namespace payee
