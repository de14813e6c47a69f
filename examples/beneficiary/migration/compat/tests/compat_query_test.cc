// What BOS's list promises beyond the recordings: its order, moves, IBANs, and the cache of its pages.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "beneficiary/read_models/tests/samples.h"
#include "beneficiary/read_models/tests/view_log.h"
#include "daybook/base/reason.h"

namespace beneficiary {
namespace {

using daybook::ReasonOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// The values of every `field` of a JSON array, in order.
Ids ValuesOf(const std::string& field, const std::string& json) {
  Ids out;
  const std::string start = "{\"" + field + "\":\"";
  for (std::size_t at = 0; (at = json.find(start, at)) != std::string::npos;) {
    at += start.size();
    out.push_back(json.substr(at, json.find('"', at) - at));
  }
  return out;
}

class CompatQueryTest : public ::testing::Test {
 protected:
  // Beneficiary ids of a page; "404" alone for an unknown client.
  Ids Compat(CompatRequest request, std::uint64_t* total = nullptr) {
    log_.WaitUntilShown();
    std::string out;
    const absl::StatusOr<std::uint64_t> result = compat_.AppendTo(request, out);
    if (!result.ok()) {
      EXPECT_EQ(ReasonOf(result.status()), "CLIENT_NOT_FOUND");
      return {"404"};
    }
    if (total != nullptr) *total = *result;
    return ValuesOf("beneficiary_id", out);
  }

  std::unique_ptr<daybook::store::KeyValue> models_ = daybook::store::NewMemoryKeyValue();
  ViewLog log_{*models_};
  CompatQuery compat_ = log_.compat();
};

TEST_F(CompatQueryTest, ItOrdersLegacyKeysAsNumbersAndThenWhatWasCreatedHere) {
  log_.ListClient("uk", "C1");
  log_.Append(IdOf(100), {CreatedHere(100, "C1")});
  log_.Append(IdOf(10), {Legacy(10, "C1")});
  log_.Append(IdOf(9), {Legacy(9, "C1")});
  log_.Append(IdOf(99), {CreatedHere(99, "C1")});
  std::uint64_t total = 0;
  EXPECT_THAT(Compat({.instance = "uk", .client_id = "C1"}, &total), ElementsAre("9", "10", IdOf(100), IdOf(99)));
  EXPECT_EQ(total, 4u);
  EXPECT_THAT(Compat({.instance = "uk", .client_id = "C1", .page = 2, .page_size = 3}, &total), ElementsAre(IdOf(99)));
  EXPECT_THAT(Compat({.instance = "uk", .client_id = "C1", .page = 1, .page_size = 3}),
              ElementsAre("9", "10", IdOf(100)));
  EXPECT_THAT(Compat({.instance = "uk", .client_id = "C1", .page = ~std::uint64_t{0}, .page_size = 500}, &total),
              IsEmpty());
  EXPECT_EQ(total, 4u);
  // Removed and restored, it keeps its place.
  log_.Append(IdOf(100), {events::v1::BeneficiaryRemoved()});
  EXPECT_THAT(Compat({.instance = "uk", .client_id = "C1"}), ElementsAre("9", "10", IdOf(99)));
  log_.Append(IdOf(100), {events::v1::BeneficiaryRestored()});
  EXPECT_THAT(Compat({.instance = "uk", .client_id = "C1"}), ElementsAre("9", "10", IdOf(100), IdOf(99)));
}

TEST_F(CompatQueryTest, ItKnowsClientsWithoutBeneficiariesAndForgetsThem) {
  EXPECT_EQ(Compat({.instance = "uk", .client_id = "C1"}), Ids{"404"});
  log_.ListClient("uk", "C1");
  EXPECT_THAT(Compat({.instance = "uk", .client_id = "C1"}), IsEmpty());
  EXPECT_EQ(Compat({.instance = "eu", .client_id = "C1"}), Ids{"404"}) << "equal refs of two instances are two clients";
  EXPECT_THAT(*compat_.Instances(), ElementsAre("uk"));

  events::v1::ClientChanged renamed;
  renamed.set_client_id("C2");
  log_.AppendClient("uk-C1", renamed);
  EXPECT_EQ(Compat({.instance = "uk", .client_id = "C1"}), Ids{"404"});
  EXPECT_THAT(Compat({.instance = "uk", .client_id = "C2"}), IsEmpty());
  log_.AppendClient("uk-C1", events::v1::ClientRemoved());
  EXPECT_EQ(Compat({.instance = "uk", .client_id = "C2"}), Ids{"404"});
  EXPECT_THAT(*compat_.Instances(), IsEmpty());
}

TEST_F(CompatQueryTest, ItFollowsAMoveToAnotherClient) {
  log_.ListClient("uk", "C1");
  log_.ListClient("uk", "C2");
  events::v1::BeneficiaryRegistered e = Legacy(5, "C1");
  *e.add_bank_accounts() = Account("7", "ES91");
  log_.Append(IdOf(5), {e});
  EXPECT_THAT(Compat({.instance = "uk", .client_id = "C1"}), ElementsAre("5"));
  events::v1::MovedToClient moved;
  moved.set_client_id("C2");
  log_.Append(IdOf(5), {moved});
  std::uint64_t total = 9;
  EXPECT_THAT(Compat({.instance = "uk", .client_id = "C1"}, &total), IsEmpty());
  EXPECT_EQ(total, 0u);
  EXPECT_THAT(Compat({.instance = "uk", .client_id = "C1", .iban = "ES91"}), IsEmpty());
  EXPECT_THAT(Compat({.instance = "uk", .client_id = "C2", .iban = "ES91"}), ElementsAre("5"));
}

TEST_F(CompatQueryTest, ItFindsIbansOfActiveAccountsOnly) {
  log_.ListClient("uk", "C1");
  events::v1::BeneficiaryRegistered e = Legacy(5, "C1");
  *e.add_bank_accounts() = Account("7", "ES91");
  *e.add_bank_accounts() = Account("8", "GB12");
  *e.add_bank_accounts() = Account("9", "ES91");
  e.mutable_bank_accounts(1)->set_active(false);
  log_.Append(IdOf(5), {e});
  std::uint64_t total = 0;
  EXPECT_THAT(Compat({.instance = "uk", .client_id = "C1", .iban = " es 91 "}, &total), ElementsAre("5"));
  EXPECT_EQ(total, 1u) << "once, though two accounts have it";
  EXPECT_THAT(Compat({.instance = "uk", .client_id = "C1", .iban = "GB12"}, &total), IsEmpty());
  EXPECT_EQ(total, 0u);

  events::v1::BankAccountAmended amended;
  *amended.mutable_bank_account() = Account("8", "GB12");
  log_.Append(IdOf(5), {amended});
  events::v1::BankAccountRemoved gone;
  gone.set_account_id("7");
  log_.Append(IdOf(5), {gone});
  EXPECT_THAT(Compat({.instance = "uk", .client_id = "C1", .iban = "gb12"}), ElementsAre("5"));
  EXPECT_THAT(Compat({.instance = "uk", .client_id = "C1", .iban = "ES91"}), ElementsAre("5"));
  log_.Append(IdOf(5), {events::v1::BeneficiaryRemoved()});
  EXPECT_THAT(Compat({.instance = "uk", .client_id = "C1", .iban = "ES91"}), IsEmpty());
}

TEST_F(CompatQueryTest, ACachedPageIsNotServedAfterAChange) {
  log_.ListClient("uk", "C1");
  log_.Append(IdOf(1), {Legacy(1, "C1", "Before")});
  log_.WaitUntilShown();
  const auto body = [this] {
    std::string out;
    EXPECT_TRUE(compat_.AppendTo({.instance = "uk", .client_id = "C1"}, out).ok());
    return out;
  };
  EXPECT_THAT(body(), HasSubstr("Before"));
  EXPECT_THAT(body(), HasSubstr("Before"));
  events::v1::DetailsAmended amended;
  amended.mutable_details()->set_name("After");
  log_.Append(IdOf(1), {amended});
  log_.WaitUntilShown();
  EXPECT_THAT(body(), HasSubstr("After"));
}

TEST_F(CompatQueryTest, ACachedPageIsSharedAndOutlivesChangesOfOtherClients) {
  log_.ListClient("uk", "C1");
  log_.Append(IdOf(1), {Legacy(1, "C1")});
  log_.WaitUntilShown();
  const CompatRequest request{.instance = "uk", .client_id = "C1"};
  const CompatPage page = *compat_.Page(request);
  EXPECT_EQ(page.total, 1u);
  EXPECT_EQ(compat_.Page(request)->body, page.body);
  log_.ListClient("uk", "C2");
  log_.WaitUntilShown();
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(compat_.Page(request)->body, page.body);
    EXPECT_EQ(compat_.Page(request)->total, 1u);
  }
  log_.Append(IdOf(2), {Legacy(2, "C1")});
  log_.WaitUntilShown();
  EXPECT_NE(compat_.Page(request)->body, page.body);
  EXPECT_EQ(compat_.Page(request)->total, 2u);
}

// Readers that fill and confirm the cache at any moment must not keep an older page alive.
TEST_F(CompatQueryTest, WhatAReadModelHasReachedIsOnThePageWhoeverElseAsks) {
  log_.ListClient("uk", "C1");
  log_.Append(IdOf(1), {Legacy(1, "C1", "Name 0.")});
  log_.WaitUntilShown();
  const CompatRequest request{.instance = "uk", .client_id = "C1"};
  std::vector<std::jthread> readers;
  for (int i = 0; i < 3; ++i) {
    readers.emplace_back([&](const std::stop_token& stop) {
      while (!stop.stop_requested()) EXPECT_TRUE(compat_.Page(request).ok());
    });
  }
  for (int i = 1; i <= 200; ++i) {
    events::v1::DetailsAmended amended;
    amended.mutable_details()->set_name("Name " + std::to_string(i) + ".");
    log_.Append(IdOf(1), {amended});
    log_.WaitUntilShown();
    ASSERT_THAT(*compat_.Page(request)->body, HasSubstr("Name " + std::to_string(i) + "."));
  }
}

TEST_F(CompatQueryTest, AnIbanLosesItsSpacesAndIsUpperCasedAsAtBos) {
  log_.ListClient("uk", "C1");
  events::v1::BeneficiaryRegistered e = Legacy(5, "C1");
  for (const char* iban : {"ES912100", "ES\u00C9", "A\tB"}) *e.add_bank_accounts() = Account("7", iban);
  log_.Append(IdOf(5), {e});
  log_.Append(IdOf(6), {Legacy(6, "C1")});
  const auto with = [this](const char* iban) { return Compat({.instance = "uk", .client_id = "C1", .iban = iban}); };
  for (const char* iban : {" es91 2100 ", "es\u00E9", "a\tb"}) EXPECT_THAT(with(iban), ElementsAre("5")) << iban;
  EXPECT_THAT(with("es91\t2100"), IsEmpty()) << "only U+0020 is removed";
  EXPECT_THAT(with("  "), ElementsAre("5", "6"));
}

}  // namespace
}  // namespace beneficiary
