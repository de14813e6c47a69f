#include <gtest/gtest.h>

#include <map>
#include <optional>
#include <string>

#include "daybook/testing/spec.h"
#include "transfers/account.h"
#include "transfers/currency.h"
#include "transfers/money.h"
#include "transfers/tests/messages.h"
#include "transfers/transfer.h"

namespace transfers {
namespace {

using daybook::Code;
using tests::Abort;
using tests::Aborted;
using tests::Committed;
using tests::Fulfil;
using tests::kExpiryMs;
using tests::Notifying;
using tests::Prepare;
using tests::Prepared;
using tests::Report;
using v1::Error;
using v1::TransferState;

using TransferSpec = daybook::testing::Spec<Transfer>;
using AccountSpec = daybook::testing::Spec<Account>;

TEST(MoneyTest, AmountsAreWrittenInOneWay) {
  EXPECT_EQ(ParseAmount("1.11"), 11'100);
  EXPECT_EQ(ParseAmount("0.0001"), 1);
  EXPECT_EQ(ParseAmount("9999999999.9999"), 99'999'999'999'999);
  for (const char* const text :
       {"", ".", "1.", ".5", "01", "-1", "+1", "1e3", "1.00001", "10000000000", "1,00", " 1"}) {
    EXPECT_EQ(ParseAmount(text), std::nullopt) << text;
  }
}

TEST(MoneyTest, CurrenciesHaveTheDecimalsOfIso4217) {
  const std::map<std::string, int> wanted = {{"USD", 2}, {"JPY", 0}, {"XOF", 0}, {"BHD", 3}, {"CLF", 4}, {"CNH", 2},
                                             {"IQD", 3}, {"RSD", 2}, {"IDR", 2}, {"XCD", 2}, {"ZWG", 2}, {"XAU", 4}};
  for (const auto& [code, decimals] : wanted) EXPECT_EQ(DecimalsOf(code), decimals) << code;
  for (const char* const code : {"EUO", "RMB", "DEM", "HRK", "BGN", "usd", ""})
    EXPECT_EQ(DecimalsOf(code), std::nullopt) << code;
  EXPECT_EQ(DecimalsOf("SVC"), 2);
}

TEST(TransferSpec, OnlyANewTransferMustFitItsCurrencyAndHaveTheCanonicalId) {
  TransferSpec().At(1).When(Prepare(100'050)).ThenRejected(Code::kInvalidArgument, "MALFORMED");
  TransferSpec().Given(Prepared(100'050)).When(Prepare(100'050)).ThenNothing();
  for (const char* const id : {"7C1FA3DE-5B0E-4C2D-A681-9D54F7FA8EDD", "7c1fa3de5b0e4c2da6819d54f7fa8edd",
                               "7c1fa3de-5b0e4c2d-a681-9d54f7fa8edd", "T1"}) {
    TransferSpec().On(id).At(1).When(Prepare()).ThenRejected(Code::kInvalidArgument, "MALFORMED");
    TransferSpec().On(id).When(Fulfil()).ThenRejected(Code::kInvalidArgument, "MALFORMED");
    TransferSpec().On(id).Given(Prepared()).When(Prepare()).ThenNothing();
    TransferSpec().On(id).Given(Prepared(), v1::FundsReserved()).At(7).When(Fulfil()).Then(Committed(7));
  }
}

TEST(TransferSpec, IsCommittedWithTheFulfilment) {
  TransferSpec().At(1).When(Prepare()).Then(Prepared()).ThenRetryIsUnchanged();
  TransferSpec().Given(Prepared()).When(v1::ConfirmReservation()).Then(v1::FundsReserved()).ThenRetryIsUnchanged();
  TransferSpec().Given(Prepared(), v1::FundsReserved()).At(7).When(Fulfil()).Then(Committed(7)).ThenRetryIsUnchanged();
}

TEST(TransferSpec, OnlyThePayeeCallsBack) {
  v1::PayeeCommand callback;
  *callback.mutable_fulfil() = Fulfil();
  callback.set_source(Prepared().terms().payer());
  TransferSpec()
      .Given(Prepared(), v1::FundsReserved())
      .When(callback)
      .ThenRejected(Code::kPermissionDenied, "NOT_VALID");
  callback.set_source(Prepared().terms().payee());
  TransferSpec().Given(Prepared(), v1::FundsReserved()).At(7).When(callback).Then(Committed(7));
  callback.set_signed_destination("another");
  TransferSpec()
      .Given(Prepared(), v1::FundsReserved())
      .When(callback)
      .ThenRejected(Code::kInvalidArgument, "NOT_VALID");
}

TEST(TransferSpec, AnIdHasOneContent) {
  TransferSpec().Given(Prepared()).When(Prepare(5)).ThenRejected(Code::kAlreadyExists, "MODIFIED_REQUEST");
}

TEST(TransferSpec, ExpiredTermsAreRefused) {
  TransferSpec().At(kExpiryMs).When(Prepare()).ThenRejected(Code::kInvalidArgument, "NOT_VALID");
}

TEST(TransferSpec, AnswersAreRefusedUnlessItWaitsForThem) {
  TransferSpec().When(Fulfil()).ThenRejected(Code::kNotFound, "TRANSFER_UNKNOWN");
  TransferSpec().Given(Prepared()).When(Fulfil()).ThenRejected(Code::kFailedPrecondition, "NOT_VALID");
  TransferSpec()
      .Given(Prepared())
      .When(Abort(v1::Abort::CAUSE_REJECTED))
      .ThenRejected(Code::kFailedPrecondition, "NOT_VALID");
}

TEST(TransferSpec, ALateFulfilmentIsRefusedEvenIfTheTimerIsLate) {
  TransferSpec()
      .Given(Prepared(), v1::FundsReserved())
      .At(kExpiryMs)
      .When(Fulfil())
      .ThenRejected(Code::kFailedPrecondition, "TRANSFER_EXPIRED");
  TransferSpec()
      .Given(Prepared(), Aborted(v1::Abort::CAUSE_EXPIRY, Error::TRANSFER_EXPIRED))
      .When(Fulfil())
      .ThenRejected(Code::kFailedPrecondition, "TRANSFER_EXPIRED");
}

TEST(TransferSpec, AReservationIsNotConfirmedOnceItIsAborted) {
  TransferSpec()
      .Given(Prepared(), Aborted(v1::Abort::CAUSE_EXPIRY, Error::TRANSFER_EXPIRED))
      .When(v1::ConfirmReservation())
      .ThenRejected(Code::kFailedPrecondition, "TRANSFER_EXPIRED");
}

TEST(TransferSpec, AWrongFulfilmentAbortsIt) {
  TransferSpec()
      .Given(Prepared(), v1::FundsReserved())
      .When(Fulfil(tests::kCondition))
      .Then(Aborted(v1::Abort::CAUSE_REFUSED, Error::NOT_VALID));
}

TEST(TransferSpec, AFulfilmentIsFinal) {
  const v1::Committed committed = Committed(7);
  const v1::Abort expired = Abort(v1::Abort::CAUSE_EXPIRY, Error::TRANSFER_EXPIRED);
  TransferSpec().Given(Prepared(), v1::FundsReserved(), committed).When(expired).ThenNothing();
  TransferSpec()
      .Given(Prepared(), v1::FundsReserved(), committed)
      .When(Abort(v1::Abort::CAUSE_REJECTED))
      .ThenRejected(Code::kFailedPrecondition, "NOT_VALID");
}

TEST(TransferSpec, ThePayeeCanReject) {
  TransferSpec()
      .Given(Prepared(), v1::FundsReserved())
      .When(Abort(v1::Abort::CAUSE_REJECTED))
      .Then(Aborted(v1::Abort::CAUSE_REJECTED))
      .ThenRetryIsUnchanged();
}

TEST(TransferSpec, TheStateAbortedIsRefusedEvenWithAValidFulfilment) {
  const v1::Fulfil aborted = Report(TransferState::ABORTED);
  TransferSpec().Given(Prepared(), v1::FundsReserved()).When(aborted).ThenRejected(Code::kInvalidArgument, "NOT_VALID");
  TransferSpec()
      .Given(Prepared(), v1::FundsReserved(), Committed(7))
      .When(aborted)
      .ThenRejected(Code::kInvalidArgument, "NOT_VALID");
}

TEST(TransferSpec, TheStateReceivedChangesNothing) {
  TransferSpec().Given(Prepared(), v1::FundsReserved()).When(Report(TransferState::RECEIVED)).ThenNothing();
  TransferSpec().When(Report(TransferState::RECEIVED)).ThenRejected(Code::kNotFound, "TRANSFER_UNKNOWN");
}

TEST(TransferSpec, TheStateReservedAsksForANotificationOfEitherResult) {
  const auto reserved_at = [](std::int64_t ms) { return TransferSpec().Given(Prepared(), v1::FundsReserved()).At(ms); };
  reserved_at(7).When(Report(TransferState::COMMITTED)).Then(Committed(7));
  reserved_at(7).When(Report(TransferState::RESERVED)).Then(Notifying(Committed(7))).ThenRetryIsUnchanged();
  reserved_at(0)
      .When(Report(TransferState::RESERVED, tests::kCondition))
      .Then(Notifying(Aborted(v1::Abort::CAUSE_REFUSED, Error::NOT_VALID)))
      .ThenRetryIsUnchanged();
  v1::Aborted expired = Notifying(Aborted(v1::Abort::CAUSE_EXPIRY, Error::TRANSFER_EXPIRED));
  expired.set_aborted_at_us(kExpiryMs * 1000);
  reserved_at(kExpiryMs).When(Report(TransferState::RESERVED)).Then(expired).ThenRetryIsUnchanged();
}

TEST(TransferSpec, ARepeatMayDifferInLayoutButNotInItsPacketOrExtensions) {
  v1::Prepared first = Prepared();
  first.set_request(R"({"ilpPacket":"AYI"})");
  const auto repeat = [&first](const char* request) {
    v1::Prepare command = Prepare();
    command.set_request(request);
    command.set_headers("Date: later\n");
    return TransferSpec().Given(first).When(command);
  };
  repeat(R"({ "ilpPacket": "AYI" })").ThenNothing();
  repeat(R"({"ilpPacket":"AYJ"})").ThenRejected(Code::kAlreadyExists, "MODIFIED_REQUEST");
  repeat(R"({"ilpPacket":"AYI","extensionList":{"extension":[{"key":"a","value":"b"}]}})")
      .ThenRejected(Code::kAlreadyExists, "MODIFIED_REQUEST");
}

v1::Opened Opened(std::int64_t cap) {
  v1::Opened event;
  event.set_net_debit_cap(cap);
  event.set_endpoint("127.0.0.1:9001");
  return event;
}
v1::Reserve Reserve(std::int64_t amount) { return tests::EntryOf<v1::Reserve>(amount); }
v1::Reserved Reserved(std::int64_t amount) { return tests::EntryOf<v1::Reserved>(amount); }

TEST(AccountSpec, ItsPositionStaysWithinItsCap) {
  AccountSpec().When(Reserve(1)).ThenRejected(Code::kNotFound, "PAYER_UNKNOWN");
  AccountSpec().Given(Opened(100), Reserved(60)).When(Reserve(40)).Then(Reserved(40));
  AccountSpec()
      .Given(Opened(100), Reserved(60))
      .When(Reserve(41))
      .ThenRejected(Code::kFailedPrecondition, "PAYER_LIMIT");
}

TEST(AccountSpec, WhatItReceivesLetsItPayMore) {
  const auto credited = tests::EntryOf<v1::Credited>(50);
  const auto released = tests::EntryOf<v1::Released>(60);
  AccountSpec().Given(Opened(100), Reserved(60), credited).When(Reserve(90)).Then(Reserved(90));
  AccountSpec().Given(Opened(100), Reserved(60), released).When(Reserve(100)).Then(Reserved(100));
}

TEST(AccountSpec, OpensWithAnAmountAndAnAddress) {
  v1::Open open;
  open.set_net_debit_cap("1000.50");
  open.set_endpoint("127.0.0.1:9001");
  AccountSpec().On("alpha.USD").When(open).Then(Opened(10'005'000)).ThenRetryIsUnchanged();
  for (const char* const key : {"alpha.EUO", "alpha.usd", "USD"})
    AccountSpec().On(key).When(open).ThenRejected(Code::kInvalidArgument, "ACCOUNT_NOT_VALID");
  AccountSpec().On("alpha.JPY").When(open).ThenRejected(Code::kInvalidArgument, "ACCOUNT_NOT_VALID");
  AccountSpec().On("alpha.EUO").Given(Opened(1)).When(open).Then(Opened(10'005'000));
  AccountSpec()
      .When(v1::Open())
      .ThenRejected(Code::kInvalidArgument, "ACCOUNT_NOT_VALID", {"/net_debit_cap", "/endpoint"});
}

TEST(AccountSpec, EveryCapMustFitTheCurrency) {
  v1::Open open;
  open.set_endpoint("127.0.0.1:9001");
  for (const char* const cap : {"1000.5", "1000.50", "1000.00001"}) {
    open.set_net_debit_cap(cap);
    AccountSpec()
        .On("alpha.JPY")
        .Given(Opened(10'005'000))
        .When(open)
        .ThenRejected(Code::kInvalidArgument, "ACCOUNT_NOT_VALID", {"/net_debit_cap"});
  }
  open.set_net_debit_cap("1000.00");
  AccountSpec().On("alpha.JPY").Given(Opened(10'005'000)).When(open).Then(Opened(10'000'000));
}

TEST(AccountSpec, ASuspendedOneCannotPay) {
  v1::Opened suspended = Opened(100);
  suspended.set_suspended(true);
  AccountSpec().Given(suspended).When(Reserve(1)).ThenRejected(Code::kNotFound, "PAYER_UNKNOWN");
}

}  // namespace
}  // namespace transfers
