#include "transfers/clearing.h"

#include <gtest/gtest.h>

#include <chrono>

#include "daybook/testing/process_spec.h"
#include "transfers/tests/messages.h"

namespace transfers {
namespace {

using tests::Abort;
using tests::Aborted;
using tests::Committed;
using tests::Prepared;
using v1::Error;

using ClearingSpec = daybook::testing::ProcessSpec<Clearing>;

constexpr std::int64_t kAmount = 11'100;

v1::Reserve Reserve() { return tests::EntryOf<v1::Reserve>(kAmount); }
v1::Release Release() { return tests::EntryOf<v1::Release>(kAmount); }
v1::Notice Notice(const char* participant, bool is_request) {
  v1::Notice notice;
  notice.set_participant(participant);
  notice.set_is_request(is_request);
  return notice;
}
v1::Told Unknown() {
  v1::Told told;
  told.set_is_unknown(true);
  return told;
}
const daybook::Reject kNoAnswer = {daybook::Code::kFailedPrecondition, "NO_ANSWER", "", {}};

// Up to the question to the payee.
ClearingSpec Asked() {
  return ClearingSpec()
      .Given("transfer/t", Prepared())
      .WhenDone("account/alpha.USD", Reserve())
      .WhenDone("account/beta.USD", v1::CheckPayee())
      .WhenDone("transfer/t", v1::ConfirmReservation());
}

TEST(ClearingSpec, MoneyMovesFromThePayerToThePayee) {
  ClearingSpec()
      .When("transfer/t", Prepared())
      .ThenSends("account/alpha.USD", Reserve())
      .ThenWaits("expiry", std::chrono::minutes(1))
      .WhenDone("account/alpha.USD", Reserve())
      .ThenSends("account/beta.USD", v1::CheckPayee())
      .WhenDone("account/beta.USD", v1::CheckPayee())
      .ThenSends("transfer/t", v1::ConfirmReservation())
      .WhenDone("transfer/t", v1::ConfirmReservation())
      .ThenCalls("payee", Notice("beta", true))
      .WhenAnswered("payee", v1::Told())
      .ThenNothing()
      .When("transfer/t", Committed(7))
      .ThenSends("account/beta.USD", tests::EntryOf<v1::Credit>(kAmount))
      .ThenCalls("payer", Notice("alpha", false))
      .WhenAnswered("payer", v1::Told())
      .ThenEnds();
}

TEST(ClearingSpec, APayeeThatAsksForANotificationIsCalledUntilItHasIt) {
  Asked()
      .When("transfer/t", tests::Notifying(Committed(7)))
      .ThenSends("account/beta.USD", tests::EntryOf<v1::Credit>(kAmount))
      .ThenCalls("payer", Notice("alpha", false), "payee", Notice("beta", false))
      .WhenAnswered("payer", v1::Told())
      .WhenCallFails("payee", kNoAnswer)
      .WhenDeadline("payee")
      .ThenCalls("payee", Notice("beta", false))
      .WhenAnswered("payee", v1::Told())
      .ThenEnds();
}

TEST(ClearingSpec, ARefusedReservationAbortsTheTransfer) {
  const daybook::Reject refusal = {daybook::Code::kFailedPrecondition, "PAYER_LIMIT", "", {}};
  ClearingSpec()
      .Given("transfer/t", Prepared())
      .WhenRefused("account/alpha.USD", Reserve(), refusal)
      .ThenSends("transfer/t", Abort(v1::Abort::CAUSE_REFUSED, Error::PAYER_LIMIT))
      .When("transfer/t", Aborted(v1::Abort::CAUSE_REFUSED, Error::PAYER_LIMIT))
      .ThenSends()
      .ThenCalls("payer", Notice("alpha", false))
      .WhenAnswered("payer", v1::Told())
      .ThenEnds();
}

TEST(ClearingSpec, ExpiryReleasesTheMoneyAndTellsBoth) {
  Asked()
      .WhenDeadline("expiry")
      .ThenSends("transfer/t", Abort(v1::Abort::CAUSE_EXPIRY, Error::TRANSFER_EXPIRED))
      .When("transfer/t", Aborted(v1::Abort::CAUSE_EXPIRY, Error::TRANSFER_EXPIRED))
      .ThenSends("account/alpha.USD", Release())
      .ThenCalls("payer", Notice("alpha", false), "payee", Notice("beta", false))
      .WhenAnswered("payer", v1::Told())
      .WhenAnswered("payee", v1::Told())
      .ThenEnds();
}

TEST(ClearingSpec, AReservationThatComesAfterTheExpiryIsReleased) {
  const daybook::Reject aborted = {daybook::Code::kFailedPrecondition, "TRANSFER_EXPIRED", "", {}};
  ClearingSpec()
      .Given("transfer/t", Prepared())
      .WhenDeadline("expiry")
      .WhenDone("account/alpha.USD", Reserve())
      .WhenDone("account/beta.USD", v1::CheckPayee())
      .When("transfer/t", Aborted(v1::Abort::CAUSE_EXPIRY, Error::TRANSFER_EXPIRED))
      .ThenSends("account/alpha.USD", Release())
      .ThenCalls("payer", Notice("alpha", false))
      .WhenRefused("transfer/t", v1::ConfirmReservation(), aborted)
      .ThenNothing()
      .WhenAnswered("payer", v1::Told())
      .ThenEnds();
}

TEST(ClearingSpec, ARejectionReleasesTheMoneyAndTellsThePayer) {
  Asked()
      .WhenAnswered("payee", v1::Told())
      .When("transfer/t", Aborted(v1::Abort::CAUSE_REJECTED))
      .ThenSends("account/alpha.USD", Release())
      .ThenCalls("payer", Notice("alpha", false));
}

TEST(ClearingSpec, AnUnknownPayeeAbortsTheTransfer) {
  Asked()
      .WhenAnswered("payee", Unknown())
      .ThenSends("transfer/t", Abort(v1::Abort::CAUSE_REFUSED, Error::PAYEE_UNKNOWN));
}

TEST(ClearingSpec, ATransferToASuspendedPayeeNeverBecomesFulfillable) {
  ClearingSpec()
      .Given("transfer/t", Prepared())
      .WhenDone("account/alpha.USD", Reserve())
      .WhenRefused("account/beta.USD", v1::CheckPayee(), {daybook::Code::kNotFound, "PAYEE_UNKNOWN", "", {}})
      .ThenSends("transfer/t", Abort(v1::Abort::CAUSE_REFUSED, Error::PAYEE_UNKNOWN))
      .When("transfer/t", Aborted(v1::Abort::CAUSE_REFUSED, Error::PAYEE_UNKNOWN))
      .ThenSends("account/alpha.USD", Release());
}

TEST(ClearingSpec, ACallbackIsNeverAbandoned) {
  ClearingSpec spec = Asked();
  spec.When("transfer/t", Committed(7));
  for (int i = 0; i < 100; ++i) spec.WhenCallFails("payer", kNoAnswer).WhenDeadline("payer");
  spec.ThenCalls("payer", Notice("alpha", false));
}

TEST(ClearingSpec, WhoCannotBeReachedIsCalledAgain) {
  Asked()
      .WhenCallFails("payee", kNoAnswer)
      .ThenWaits("payee", std::chrono::milliseconds(100))
      .WhenDeadline("payee")
      .ThenCalls("payee", Notice("beta", true))
      .WhenCallFails("payee", kNoAnswer)
      .ThenWaits("payee", std::chrono::milliseconds(200));
}

TEST(ClearingSpec, APayeeThatCannotBeReachedCostsThePayerNoCall) {
  ClearingSpec spec = Asked();
  for (int i = 0; i < 42; ++i) spec.WhenCallFails("payee", kNoAnswer).WhenDeadline("payee");
  spec.When("transfer/t", Aborted(v1::Abort::CAUSE_EXPIRY, Error::TRANSFER_EXPIRED))
      .WhenCallFails("payer", kNoAnswer)
      .ThenWaits("payer", std::chrono::milliseconds(100))
      .WhenCallFails("payee", kNoAnswer)
      .ThenWaits("payee", std::chrono::milliseconds(100));
}

}  // namespace
}  // namespace transfers
