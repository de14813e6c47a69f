// These tests cover values from spreadsheets, clipboards and other keyboards, both in commands and in captured rows.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <vector>

#include "beneficiary/domain/tests/builders.h"
#include "beneficiary/domain/validation.h"

namespace beneficiary::bank_data {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using State = Beneficiary::State;
using Codes = std::vector<std::string>;

std::string Account(const std::string& country, const std::string& currency, const std::string& rest) {
  return Quoted("bank_accounts", "currency: '" + currency + "' swift_code: 'NWBK" + country + "2L' " +
                                     "bank { country_code: '" + country + "' } " + rest);
}

std::string Coded(const std::string& kind, const std::string& code, const std::string& number = "31926819") {
  return "bank_identifier_type: '" + kind + "' bank_identifier: '" + code + "' account_number: '" + number + "' ";
}

constexpr char kAcme[] = "details { name: 'Acme' type: ENTITY_TYPE_BUSINESS } ";

State Captured(const std::string& fields) { return Make<State>("lifecycle: LIFECYCLE_REGISTERED " + (kAcme + fields)); }

Codes CodesOf(const std::vector<daybook::Violation>& violations) {
  Codes out;
  for (const daybook::Violation& violation : violations) out.push_back(violation.code);
  return out;
}

Codes Reported(const std::string& fields) { return CodesOf(Validate(Captured(fields))); }
Codes Refused(const std::string& fields) { return CodesOf(IntroducedViolations(State(), Captured(fields))); }

void ExpectWarning(const std::string& fields, const char* code) {
  EXPECT_THAT(Reported(fields), ElementsAre(code)) << fields;
  EXPECT_THAT(Refused(fields), IsEmpty()) << fields;
}

commands::v1::RegisterBeneficiary Registering(const std::string& fields) {
  return Make<commands::v1::RegisterBeneficiary>("client_id: 'EBPCLI000042' " + (kAcme + fields));
}

void ExpectRejected(const std::string& fields) {
  SCOPED_TRACE(fields);
  BeneficiarySpec().When(Registering(fields)).ThenRejected(Code::kInvalidArgument, "VALIDATION_FAILED");
}

State Stored(const std::string& fields) {
  SCOPED_TRACE(fields);
  State out;
  BeneficiarySpec().When(Registering(fields)).ThenState([&](const State& s) {
    out = s;
    return true;
  });
  if (out.bank_accounts().empty()) out.add_bank_accounts();
  return out;
}

TEST(SpreadsheetTest, ItsNumbersAreRefusedInEveryBankField) {
  for (const std::string number : {"40004.0", "4.0004E4", "1234567.0", "1,23E+11", "1e+05", "4E4", " 40004,0\\n",
                                   "1 234 567.0", "1,234,567.0", "\uFF14\uFF10004\uFF0E0", "40004\u066B0"}) {
    for (const std::string& fields :
         {Account("GB", "GBP", Coded("sort_code", number)), Account("GB", "GBP", Coded("sort_code", "601613", number)),
          Account("US", "USD", Coded("aba", "021000021", number)), Account("JP", "JPY", Coded("", number)),
          Account("JP", "JPY", "account_number: '" + number + "'"),
          Account("JP", "JPY", "account_number: '1' correspondent_account: '" + number + "'"),
          "regulatory { inn: '" + number + "' }", "regulatory { kbk: '" + number + "' }"}) {
      ExpectRejected(fields);
      EXPECT_THAT(Reported(fields), Contains("SPREADSHEET_NUMBER")) << fields;
    }
  }
}

TEST(SpreadsheetTest, OtherFractionsAreNeverJoined) {
  ExpectRejected(Account("GB", "GBP", Coded("sort_code", "4004.00")));
  ExpectRejected(Account("US", "USD", Coded("aba", "021000021", "123456.78")));
  const std::string swiss = Account("CH", "CHF", "account_number: '123456.01'");
  EXPECT_EQ(Stored(swiss).bank_accounts(0).account_number(), "123456.01");
  ExpectWarning(swiss, "DECIMAL_POINT");
  EXPECT_EQ(Stored("regulatory { inn: '77070838.50' }").regulatory().inn(), "77070838.50");
}

TEST(SpreadsheetTest, DotsBetweenGroupsAreSeparators) {
  EXPECT_EQ(Stored(Account("GB", "GBP", Coded("sort_code", "60.16.13"))).bank_accounts(0).bank_identifier(), "601613");
  EXPECT_EQ(Stored(Account("AU", "USD", Coded("bsb", "062.000"))).bank_accounts(0).bank_identifier(), "062000");
  EXPECT_THAT(Reported(Account("NO", "NOK", "account_number: '8601.11.17947'")), IsEmpty());
  EXPECT_THAT(Reported(Account("US", "USD", Coded("aba", "021000021", "12345E678"))), IsEmpty());
}

TEST(BankCodeTest, ACodeIsCheckedByItsKindInEveryCurrency) {
  EXPECT_THAT(Reported(Account("US", "EUR", Coded("aba", "021000021"))), IsEmpty());
  EXPECT_THAT(Refused(Account("US", "EUR", Coded("aba", "021000022"))), ElementsAre("ABA_CHECKSUM"));
  EXPECT_THAT(Refused(Account("GB", "USD", Coded("sort_code", "6016"))), ElementsAre("SORT_CODE_FORMAT"));
  EXPECT_THAT(Refused(Account("AU", "USD", Coded("bsb", "62000"))), ElementsAre("BSB_FORMAT"));
  EXPECT_THAT(Refused(Account("IN", "USD", Coded("ifsc", "SBIN1005943"))), ElementsAre("IFSC_FORMAT"));
}

TEST(BankCodeTest, CodesThatNobodyIssuesAreRefused) {
  for (const std::string& account :
       {Account("US", "USD", Coded("aba", "000000000")), Account("US", "EUR", Coded("aba", "999999992")),
        Account("GB", "GBP", Coded("sort_code", "000000")), Account("AU", "USD", Coded("bsb", "000000")),
        Account("CA", "USD", Coded("transit", "123450003")),
        Account("MX", "MXN", "account_number: '000000000000000000'")}) {
    EXPECT_THAT(Refused(account), ElementsAre("BANK_CODE_UNISSUED")) << account;
  }
}

TEST(BankCodeTest, WhatIsUnusualInTheBanksCountryIsAWarning) {
  ExpectWarning(Account("US", "EUR", Coded("", "021000022")), "UNUSUAL_FORMAT");
  ExpectWarning(Account("MX", "USD", "account_number: '032180000118359718'"), "UNUSUAL_FORMAT");
  ExpectWarning(Account("JP", "JPY", Coded("aba", "021000021")), "CODES_DISAGREE");
  ExpectWarning(Account("JP", "JPY", "account_number: '1' swift_code: 'BOTKJPJ0'"), "BIC_FOR_TESTS");
  EXPECT_THAT(Reported(Account("PR", "USD", Coded("aba", "021502011"))), IsEmpty());
}

TEST(BankCodeTest, AnIbanIsCheckedInTheAccountNumberToo) {
  const auto with = [](const std::string& number) { return Account("TR", "TRY", "account_number: '" + number + "'"); };
  EXPECT_THAT(Reported(with("TR33 0006 1005 1978 6457 8413 26")), IsEmpty());
  EXPECT_THAT(Refused(with("TR33 0006 1005 1978 6457 8413 27")), ElementsAre("IBAN_CHECKSUM"));
  ExpectWarning(with("TR33 0006 1005 1978 6457 8413 2"), "UNUSUAL_FORMAT");
  ExpectWarning(with("DE89370400440532013000"), "IBAN_COUNTRY");
  EXPECT_THAT(Refused(Account("JP", "JPY", "account_number: '1' correspondent_account: 'DE89370400440532013001'")),
              ElementsAre("IBAN_CHECKSUM"));
}

TEST(BankCodeTest, AnIbanIsComparedWithTheOtherCodes) {
  const std::string british = "iban: 'GB29NWBK60161331926819' ";
  const std::string german = "iban: 'DE89370400440532013000' ";
  EXPECT_THAT(Reported(Account("GB", "GBP", british + Coded("sort_code", "60-16-13"))), IsEmpty());
  EXPECT_THAT(Reported(Account("DE", "EUR", german + Coded("", "370 400 44", "532013000"))), IsEmpty());
  EXPECT_THAT(Reported(Account("CZ", "CZK", "iban: 'CZ6508000000192000145399' account_number: '19-2000145399/0800'")),
              IsEmpty());
  for (const std::string& account : {Account("GB", "GBP", british + Coded("sort_code", "202015")),
                                     Account("GB", "GBP", british + Coded("sort_code", "601613", "60161331")),
                                     Account("GB", "GBP", british + "swift_code: 'BARCGB22'"),
                                     Account("DE", "EUR", german + "account_number: '532013001'"),
                                     Account("DE", "EUR", german + "bank_identifier: '10070000'"),
                                     Account("DE", "EUR", german + "account_number: 'DE02120300000000202051'")}) {
    ExpectWarning(account, "CODES_DISAGREE");
  }
}

TEST(CharacterTest, ACommandsNumbersAreCleanedAndCapturedOnesReported) {
  for (const std::string typed : {"123\u200B4567", "\u202A1234567\u202C", "1234567\\r\\n", "\u00A01234567",
                                  "\uFF11\uFF12\uFF134567", "\u0BE7234567", "123\u20604567\uFE0F"}) {
    const std::string account = Account("JP", "JPY", "account_number: '" + typed + "'");
    EXPECT_EQ(Stored(account).bank_accounts(0).account_number(), "1234567");
    ExpectWarning(account, "UNUSUAL_CHARACTER");
  }
  ExpectRejected(Account("JP", "JPY", "account_number: '123\\n4567'"));
}

TEST(CharacterTest, TheFindingNamesTheCharacter) {
  for (const char* const fields :
       {"details { name: 'A\u200Bb' }", "details { reference_information: 'A\u200Bb' }", "aliases { alias: 'A\u200B' }",
        "emails { email: 'a@b.c\u200B' }", "address { country_code: 'ES\u200B' }", "regulatory { kpp: '1\u200B' }"}) {
    const auto found = Validate(Captured(fields));
    ASSERT_THAT(CodesOf(found), ElementsAre("UNUSUAL_CHARACTER")) << fields;
    EXPECT_THAT(found[0].detail, HasSubstr("U+200B ZERO WIDTH SPACE"));
  }
}

TEST(CharacterTest, TextWithoutAVisibleCharacterIsBlank) {
  for (const std::string blank : {"\u00A0", "\u3000", "\u200B", "\u3164", "\u2800", " \u200D\uFEFF"}) {
    ExpectRejected("details { name: '" + blank + "' }");
    ExpectRejected("aliases: '" + blank + "'");
    ExpectRejected(Account("JP", "JPY", "account_number: '" + blank + "'"));
    EXPECT_THAT(Reported("details { name: '" + blank + "' }"), Contains("REQUIRED"));
  }
}

TEST(CharacterTest, NamesLoseInvisibleCharactersButKeepTheirSpelling) {
  const auto stored = [](const std::string& name) {
    return Stored("details { name: '" + name + "' }").details().name();
  };
  EXPECT_EQ(stored("\u202B\u0634\u0631\u0643\u0629\u202C"), "\u0634\u0631\u0643\u0629");
  EXPECT_EQ(stored("Ac\u200Dme\u00A0"), "Acme");
  for (const std::string name : {"\u0645\u06CC\u200C\u0631 \u06F2", "\u5C71\u7530\u3000\u845B\U000E0100"}) {
    EXPECT_EQ(stored(name), name);
    EXPECT_THAT(Reported("details { name: '" + name + "' }"), ElementsAre("NOT_SWIFT_X"));
  }
}

TEST(CharacterTest, AliasesAndEmailAddressesAreCleanedUnlessTheyAreStoredAlready) {
  const State s = Stored("aliases: 'a\u200B' aliases: 'a' email_addresses: 'a@b.c\u00A0'");
  ASSERT_EQ(s.aliases_size(), 1);
  EXPECT_EQ(s.aliases(0).alias() + " " + s.emails(0).email(), "a a@b.c");
  const auto captured = RegisteredHere("aliases { alias: 'a' } aliases { alias: 'b\u200B' }");
  BeneficiarySpec().Given(captured).When(Make<commands::v1::AddAlias>("alias: 'a\u200B'")).ThenNothing();
  BeneficiarySpec()
      .Given(captured)
      .When(Make<commands::v1::AmendBeneficiary>("aliases { aliases: 'a\u00A0' aliases: 'b\u200B' }"))
      .ThenNothing();
  for (const std::string alias : {"a\u200B", "b\u200B"}) {
    BeneficiarySpec()
        .Given(captured)
        .When(Make<commands::v1::RemoveAlias>("alias: '" + alias + "'"))
        .ThenState([](const State& after) { return after.aliases_size() == 1; });
  }
}

TEST(CurrencyTest, OnlyCodesInUseAreAccepted) {
  for (const char* const code : {"RMB", "UKP", "EUO", "DEM", "XXX"}) {
    EXPECT_THAT(Refused(Account("HK", code, "account_number: '1'")), ElementsAre("CURRENCY_UNKNOWN")) << code;
  }
  for (const char* const code : {"CNH", "XCG", "ZWG", "AED", "ZMW"}) {
    EXPECT_THAT(Reported(Account("HK", code, "account_number: '1'")), IsEmpty()) << code;
  }
}

TEST(CurrencyTest, ALimitWithSurplusDecimalsIsAWarning) {
  ExpectWarning(Account("HK", "JPY", "account_number: '1' daily_limit: '100.5000'"), "CURRENCY_DECIMALS");
  EXPECT_THAT(Reported(Account("HK", "JPY", "account_number: '1' daily_limit: '100.0000'")), IsEmpty());
  EXPECT_THAT(Reported(Account("HK", "BHD", "account_number: '1' daily_limit: '1.2340'")), IsEmpty());
}

TEST(CapturedCodeTest, ItIsValidatedInTheFormThatACommandWouldStore) {
  const std::string printed = "iban: 'IBAN de89 3704 0044 0532 0130 0";
  EXPECT_THAT(Reported(Account("de", "eur", printed + "0' swift_code: 'coba de ff xxx'")), IsEmpty());
  EXPECT_THAT(Reported(Account("DE", "EUR", printed + "1'")), ElementsAre("IBAN_CHECKSUM"));
  EXPECT_THAT(Reported(Account("GB", "GBP", Coded("Sort Code", "60-16-13", "3192 6819"))), IsEmpty());
  EXPECT_THAT(Reported("address { country_code: 'es ' } emails { email: ' a@b.c' }"), IsEmpty());
}

TEST(CapturedCodeTest, ItIsNormalisedOnceACommandPutsItUnderOtherRules) {
  auto captured = RegisteredHere();
  captured.mutable_bank_accounts(0)->set_bank_identifier("60-16-13");
  captured.mutable_bank_accounts(0)->set_account_number("3192 6819");
  BeneficiarySpec()
      .Given(captured)
      .When(Make<commands::v1::AmendBankAccount>(
          "account_id: 'a' currency: 'GBP' iban: '' bank_country_code: 'GB' bank_identifier_type: 'sort_code'"))
      .ThenState([](const State& s) {
        return s.bank_accounts(0).bank_identifier() == "601613" && s.bank_accounts(0).account_number() == "31926819";
      });
}

}  // namespace
}  // namespace beneficiary::bank_data
