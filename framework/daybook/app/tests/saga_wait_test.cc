#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <type_traits>
#include <variant>

#include "daybook/app/tests/account_sagas.h"
#include "daybook/app/tests/order_saga.h"
#include "daybook/testing/process_spec.h"

namespace saga_test {
namespace {

using daybook::process::Saga;

class SagaWaitTest : public ::testing::Test {
 protected:
  SagaWaitTest() { spec_.When("order/7", v1::Placed()); }

  static v1::Purchase PurchaseWith(const std::string& receipt) {
    auto purchase = With<v1::Purchase>("7");
    purchase.add_parcels();
    purchase.set_receipt(receipt);
    return purchase;
  }
  static v1::Paid PaidWith(const std::string& receipt) {
    auto paid = With<v1::Paid>("7");
    paid.set_receipt(receipt);
    return paid;
  }
  daybook::testing::ProcessSpec<Saga<Checkout>>& spec() { return spec_; }

 private:
  daybook::testing::ProcessSpec<Saga<Checkout>> spec_;
};

TEST_F(SagaWaitTest, TheEventEndsTheWait) {
  spec().WhenAnswered("request payment", v1::Done()).ThenWaits("daybook.saga.timeout", std::chrono::hours(24));
  spec().When("payment/p", PaidWith("r1")).ThenCalls("ship", PurchaseWith("r1"));
  EXPECT_THAT(spec().reaction().cancelled(), ::testing::Contains("daybook.saga.timeout"));
}

TEST_F(SagaWaitTest, AnEarlyEventIsKeptAndARepeatedOneIsIgnored) {
  spec().When("payment/p", PaidWith("r1")).ThenNothing();
  spec().When("payment/p", PaidWith("r2")).ThenNothing();
  spec().WhenAnswered("request payment", v1::Done()).ThenCalls("ship", PurchaseWith("r1"));
  EXPECT_THAT(spec().reaction().deadlines(), ::testing::IsEmpty());
}

TEST_F(SagaWaitTest, ARunThatFollowsACompensationKeepsOnlyItsOwnEvent) {
  spec().When("payment/p", PaidWith("r1"));
  spec().When("order/7", v1::Withdrawn()).When("order/7", v1::Placed());
  spec().When("payment/p", PaidWith("r2")).ThenNothing();
  spec().WhenAnswered("request payment", v1::Done()).ThenCalls("void payment", PurchaseWith("r1"));
  spec().WhenAnswered("void payment", v1::Done());
  spec().WhenAnswered("request payment", v1::Done()).ThenCalls("ship", PurchaseWith("r2"));
}

TEST_F(SagaWaitTest, ARejectedEventFailsTheStep) {
  spec().WhenAnswered("request payment", v1::Done());
  spec().When("payment/p", With<v1::Declined>("7")).ThenCalls("void payment", PurchaseWith(""));
  EXPECT_EQ(spec().state().failure(), "payment: DECLINED: The payment was declined.");
}

TEST_F(SagaWaitTest, ATimeoutCompensatesAndALateEventIsIgnored) {
  spec().WhenAnswered("request payment", v1::Done());
  spec().WhenDeadline("daybook.saga.timeout").ThenCalls("void payment", PurchaseWith(""));
  spec().When("payment/p", PaidWith("r1")).ThenNothing();
}

TEST_F(SagaWaitTest, ACancellationDoesNotWaitForTheEvent) {
  spec().WhenAnswered("request payment", v1::Done());
  spec().When("order/7", v1::Withdrawn()).ThenCalls("void payment", PurchaseWith(""));
}

// The promise test cannot evaluate Input, so these assertions pin its meaning for sagas of release 0.3.0.
template <class Cancels>
struct SagaWithoutWaits {
  using Data = v1::Purchase;
  using StartsOn = std::variant<v1::Placed>;
  using CancelsOn = Cancels;
};
static_assert(std::is_same_v<Saga<SagaWithoutWaits<void>>::Input, std::variant<v1::Placed>>);
static_assert(std::is_same_v<Saga<SagaWithoutWaits<std::variant<v1::Withdrawn>>>::Input,
                             std::variant<v1::Placed, v1::Withdrawn>>);

struct CheckoutWithoutDeclined : Checkout {
  using WaitsFor = std::variant<v1::Paid>;
};

TEST(SagaWaitMistakeTest, AnEventThatWaitsForLacksMakesTheSagaStuckBeforeItsFirstStep) {
  daybook::testing::ProcessSpec<Saga<CheckoutWithoutDeclined>> spec;
  spec.When("order/7", v1::Placed());
  EXPECT_THAT(spec.reaction().calls(), ::testing::IsEmpty());
  EXPECT_EQ(spec.state().stuck(), "the step 'payment' waits for saga_test.v1.Declined; add that event to WaitsFor");
}

}  // namespace
}  // namespace saga_test
