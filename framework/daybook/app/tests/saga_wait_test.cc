#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "daybook/app/tests/account_sagas.h"
#include "daybook/app/tests/order_saga.h"
#include "daybook/testing/process_spec.h"

namespace saga_test {
namespace {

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

}  // namespace
}  // namespace saga_test
