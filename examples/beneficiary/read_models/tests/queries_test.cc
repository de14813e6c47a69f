// What /v1 promises beyond the recordings: filters, cursors, order, moves, and unusual values.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include "beneficiary/read_models/tests/samples.h"
#include "beneficiary/read_models/tests/served_app.h"

namespace beneficiary {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;

Ids Sorted(Ids ids) {
  std::sort(ids.begin(), ids.end());
  return ids;
}

class QueriesTest : public ::testing::Test {
 protected:
  using Filters = std::vector<std::pair<std::string, std::string>>;

  static std::string ListOf(const std::string& client_id, int limit, const Filters& filters = {}) {
    std::string list = "/v1/clients/" + client_id + "/beneficiaries?limit=" + std::to_string(limit);
    for (const auto& [name, value] : filters) list += "&" + name + "=" + daybook::http::PercentEncode(value);
    return list;
  }
  Ids List(const std::string& client_id, const Filters& filters = {}) {
    return TextsOf(log_.Shown().AllPages(ListOf(client_id, 200, filters)), "id");
  }
  ServedApp::Reply Get(const std::string& below) { return log_.Shown().Get("/v1/beneficiaries/" + below); }
  boost::json::value Detail(int n) { return boost::json::parse(Get(IdOf(n)).body); }

  void ExpectRefused(const std::string& target, int status, const std::string& problem) {
    const ServedApp::Reply reply = log_.Shown().Get(target);
    EXPECT_EQ(reply.status, status) << target;
    EXPECT_THAT(reply.body, HasSubstr("\"urn:daybook:problem:" + problem + '"')) << target;
  }

  ServedLog log_;
};

TEST_F(QueriesTest, APageOfLargeBeneficiariesEndsEarly) {
  constexpr std::size_t kPageBytesMax = 4 << 20;
  Ids all;
  for (int n = 1; n <= 5; ++n) {
    log_.Append(IdOf(n), {Legacy(n, "C1", std::string(kPageBytesMax / 2, 'x'))});
    all.push_back(IdOf(n));
  }
  for (const Filters& filters : {Filters(), Filters{{"status", "active"}}}) {
    Ids found;
    ServedPage page;
    do {
      page = log_.Shown().Page(ListOf("C1", 50, filters), page.next_cursor);
      EXPECT_LT(page.items_json.size(), 2 * kPageBytesMax);
      for (const std::string& id : TextsOf(page, "id")) found.push_back(id);
    } while (!page.next_cursor.empty());
    EXPECT_EQ(found, Sorted(all));
  }
}

TEST_F(QueriesTest, ALargeClientsRareMatchesAreOnTheFirstPageAndPagingReturnsEachOnce) {
  const std::vector<Filters> searches = {{{"currency", "JPY"}},    {{"iban", "GB29NWBK60161331926819"}},
                                         {{"status", "deleted"}},  {{"q", "zeb"}},
                                         {{"q", "Acme Iberia Z"}}, {{"status", "deleted"}, {"currency", "EUR"}}};
  std::vector<Ids> matches(searches.size());
  Ids listed;
  for (int n = 0; n < 5'000; ++n) {
    const int rare = n % 1'000;
    events::v1::BeneficiaryRegistered e = Legacy(n, "C1", rare == 3 ? "Zebra Ltd" : "Acme Iberia SL");
    *e.add_bank_accounts() = Account("1", rare == 1 ? "GB29NWBK60161331926819" : "ES" + std::to_string(n));
    if (rare == 0) e.mutable_bank_accounts(0)->set_currency("JPY");
    if (rare == 4) e.add_aliases()->set_alias("Acme Iberia Zaragoza");
    e.set_removed(rare == 2);
    log_.Append(IdOf(n), {e});
    if (rare < 5) matches[rare].push_back(IdOf(n));
    (e.removed() ? matches[5] : listed).push_back(IdOf(n));
  }
  ServedApp& app = log_.Shown();
  for (const char* const readable : {"*", "C1"}) {
    for (std::size_t i = 0; i < searches.size(); ++i) {
      SCOPED_TRACE(ListOf("C1", 50, searches[i]) + " for " + readable);
      EXPECT_EQ(TextsOf(app.Page(ListOf("C1", 50, searches[i]), "", readable), "id"), Sorted(matches[i]));
      EXPECT_EQ(TextsOf(app.AllPages(ListOf("C1", 2, searches[i]), readable), "id"), Sorted(matches[i]));
    }
  }
  EXPECT_EQ(List("C1"), Sorted(listed));
  EXPECT_EQ(List("C1", {{"instance", "uk"}}), Sorted(listed));
}

TEST_F(QueriesTest, DetailFollowsTheStreamUntilItIsPurged) {
  log_.Append(IdOf(1), {Legacy(1, "C1", "Acme")});
  log_.Append(IdOf(1), {events::v1::BeneficiaryRemoved()});
  EXPECT_THAT(Get(IdOf(1)).body, HasSubstr(R"("version":2,"status":"deleted")"));
  std::string upper = IdOf(1);
  for (char& c : upper) c = static_cast<char>(std::toupper(c));
  EXPECT_EQ(Get(upper).status, 200);

  log_.Append(IdOf(1), {events::v1::BeneficiaryPurged()});
  for (const std::string& below : {IdOf(1), IdOf(1) + "/validation", std::string("no-uuid")}) {
    ExpectRefused("/v1/beneficiaries/" + below, 404, "beneficiary-not-found");
  }
}

TEST_F(QueriesTest, ValidationShowsWhatIsViolatedNow) {
  events::v1::BeneficiaryRegistered e = Legacy(1, "C1");
  *e.add_bank_accounts() = Account("7", "ES0000");
  log_.Append(IdOf(1), {e});
  const std::string warnings = Get(IdOf(1) + "/validation").body;
  EXPECT_THAT(warnings, ::testing::StartsWith(R"({"warnings":[{"pointer":")"));
  EXPECT_THAT(warnings, HasSubstr(R"("pointer":"/bank_accounts/0/iban","code":"IBAN_)"));
  EXPECT_EQ(log_.Shown().Get("/v1/beneficiaries/" + IdOf(1) + "/validation", "C1").body, warnings);
  EXPECT_EQ(log_.Shown().Get("/v1/beneficiaries/" + IdOf(1) + "/validation", "C2").status, 403);

  events::v1::BankAccountAmended good;
  *good.mutable_bank_account() = Account("7", "ES9121000418450200051332");
  good.mutable_bank_account()->set_account_holder("Acme");
  log_.Append(IdOf(1), {good});
  EXPECT_EQ(Get(IdOf(1) + "/validation").body, R"({"warnings":[]})");
}

TEST_F(QueriesTest, AbsentValuesAreNullAndACorrespondentIsShownIfEitherPartIsThere) {
  events::v1::BeneficiaryRegistered e = Legacy(1, "C1", "");
  e.add_bank_accounts()->set_correspondent_account("12");
  log_.Append(IdOf(1), {e});
  const boost::json::value shown = Detail(1);
  EXPECT_EQ(shown.at("address"), nullptr);
  EXPECT_EQ(shown.at("name"), "");
  EXPECT_EQ(shown.at_pointer("/bank_accounts/0/correspondent/account_number"), "12");
  EXPECT_EQ(shown.at_pointer("/bank_accounts/0/correspondent/swift_code"), nullptr);
}

TEST_F(QueriesTest, OnlyWhatJsonRequiresIsEscaped) {
  log_.Append(IdOf(1), {Legacy(1, "C1", "a\"b\\c/<d>\b\f\n\r\t\x01\x1f\x7f\u2028\u20AC")});
  EXPECT_THAT(Get(IdOf(1)).body, HasSubstr(R"("name":"a\"b\\c/<d>\b\f\n\r\t\u0001\u001f)"
                                           "\x7f\u2028\u20AC\""));
}

TEST_F(QueriesTest, ATimeThatRfc3339CannotWriteIsShownAsItsFirstOrLast) {
  constexpr std::int64_t kYear10000 = 253'402'300'800'000'000;
  const std::pair<std::int64_t, const char*> kTimes[] = {
      {std::numeric_limits<std::int64_t>::min(), "0001-01-01T00:00:00.000000Z"},
      {-1, "1969-12-31T23:59:59.999999Z"},
      {0, "1970-01-01T00:00:00.000000Z"},
      {kYear10000 - 1, "9999-12-31T23:59:59.999999Z"},
      {kYear10000, "9999-12-31T23:59:59.999999Z"},
      {std::numeric_limits<std::int64_t>::max(), "9999-12-31T23:59:59.999999Z"}};
  int n = 0;
  for (const auto& [micros, shown] : kTimes) {
    events::v1::BeneficiaryRegistered e = Legacy(++n, "C1");
    e.set_created_at_us(micros);
    log_.Append(IdOf(n), {e});
    EXPECT_EQ(Detail(n).at("created_at"), shown) << micros;
  }
}

TEST_F(QueriesTest, ListsLeaveOutRemovedOnesUnlessAskedFor) {
  events::v1::BeneficiaryRegistered inactive = Legacy(2, "C1");
  inactive.set_active(false);
  log_.Append(IdOf(1), {Legacy(1, "C1")});
  log_.Append(IdOf(2), {inactive});
  log_.Append(IdOf(3), {Legacy(3, "C1"), events::v1::BeneficiaryRemoved()});
  log_.Append(IdOf(4), {Legacy(4, "C1"), events::v1::BeneficiaryPurged()});
  log_.Append(IdOf(5), {Legacy(5, "C11")});
  EXPECT_EQ(List("C1"), Sorted({IdOf(1), IdOf(2)}));
  EXPECT_EQ(List("C1", {{"status", "active"}}), Ids{IdOf(1)});
  EXPECT_EQ(List("C1", {{"status", "inactive"}}), Ids{IdOf(2)});
  EXPECT_EQ(List("C1", {{"status", "deleted"}}), Ids{IdOf(3)});
  EXPECT_THAT(List("nobody"), IsEmpty());
  log_.Append(IdOf(3), {events::v1::BeneficiaryRestored()});
  EXPECT_EQ(List("C1"), Sorted({IdOf(1), IdOf(2), IdOf(3)}));
}

TEST_F(QueriesTest, ListFiltersLookAtAccountsAndInstance) {
  events::v1::BeneficiaryRegistered a = Legacy(1, "C1");
  *a.add_bank_accounts() = Account("7", "ES91");
  events::v1::BeneficiaryRegistered b = Legacy(2, "C1");
  *b.add_bank_accounts() = Account("8", "GB12");
  b.mutable_bank_accounts(0)->set_currency("GBP");
  b.mutable_bank_accounts(0)->mutable_bank()->set_country_code("GB");
  b.mutable_bank_accounts(0)->set_active(false);
  log_.Append(IdOf(1), {a});
  log_.Append(IdOf(2), {b});
  log_.Append(IdOf(3), {CreatedHere(3, "C1")});
  for (const char* const currency : {"EUR", "eur", " EUR "}) {
    EXPECT_EQ(List("C1", {{"currency", currency}}), Ids{IdOf(1)}) << currency;
  }
  for (const char* const country : {"GB", "gb ", "UK"}) {
    EXPECT_EQ(List("C1", {{"bank_country", country}}), Ids{IdOf(2)}) << country;
  }
  EXPECT_EQ(List("C1", {{"iban", "es 91"}}), Ids{IdOf(1)});
  EXPECT_THAT(List("C1", {{"currency", "EUR"}, {"bank_country", "GB"}}), IsEmpty());
  EXPECT_EQ(List("C1", {{"instance", "uk"}}), Sorted({IdOf(1), IdOf(2)}));
  EXPECT_EQ(List("C1", {{"instance", "daybook"}}), Ids{IdOf(3)});
  EXPECT_THAT(List("C1", {{"instance", "eu"}}), IsEmpty());
}

TEST_F(QueriesTest, BlanksAroundANameDoNotHideIt) {
  events::v1::BeneficiaryRegistered e = Legacy(1, "C1");
  e.mutable_details()->set_name(" Acme Iberia ");
  log_.Append(IdOf(1), {e});
  for (const char* const q : {"acme", " acme", "Acme Iberia ", "\tacme\n", "\u00A0acme\u00A0"}) {
    EXPECT_EQ(List("C1", {{"q", q}}), Ids{IdOf(1)}) << q;
  }
  EXPECT_THAT(List("C1", {{"q", "iberia"}}), IsEmpty());
}

TEST_F(QueriesTest, AnIbanIsFoundHoweverItIsStoredOrAskedFor) {
  const Ids spellings = {"ES9121000418450200051332",
                         "ES91 2100 0418 4502 0005 1332",
                         "es9121000418450200051332",
                         " es91-2100-0418-4502-0005-1332\t",
                         "IBAN ES91 2100 0418 4502 0005 1332",
                         "ES91\xc2\xa0"
                         "2100\xe2\x80\xaf"
                         "0418 4502 0005 1332"};
  Ids all;
  for (int n = 0; n < static_cast<int>(spellings.size()); ++n) {
    events::v1::BeneficiaryRegistered e = Legacy(n, "C1");
    *e.add_bank_accounts() = Account("1", "GB29NWBK60161331926819");
    *e.add_bank_accounts() = Account("2", spellings[n]);
    log_.Append(IdOf(n), {e});
    all.push_back(IdOf(n));
  }
  for (const std::string& asked : spellings) EXPECT_EQ(List("C1", {{"iban", asked}}), Sorted(all)) << asked;
  EXPECT_THAT(List("C1", {{"iban", "ES912100041845020005133"}}), IsEmpty());
  EXPECT_THAT(List("C1", {{"iban", "ES91210004184502000513322"}}), IsEmpty());
  EXPECT_EQ(List("C1", {{"iban", " "}}), Sorted(all)) << "blank = no filter";
}

TEST_F(QueriesTest, AnIbanIsFoundOnActiveAccountsOnly) {
  events::v1::BeneficiaryRegistered e = Legacy(1, "C1", R"("bank_accounts":[{"status":"active"}])");
  for (const char* iban : {"ES91", "GB12", "ES 91", "DE89"}) *e.add_bank_accounts() = Account("7", iban);
  e.mutable_bank_accounts(0)->set_active(false);
  e.mutable_bank_accounts(3)->set_active(false);
  log_.Append(IdOf(1), {e});
  EXPECT_EQ(List("C1", {{"iban", "ES91"}}), Ids{IdOf(1)}) << "the second one is active";
  EXPECT_EQ(List("C1", {{"iban", "GB12"}}), Ids{IdOf(1)});
  EXPECT_THAT(List("C1", {{"iban", "DE89"}}), IsEmpty());
  log_.Append(IdOf(1), {events::v1::BeneficiaryRemoved()});
  EXPECT_EQ(List("C1", {{"status", "deleted"}, {"iban", "ES91"}}), Ids{IdOf(1)});
}

TEST_F(QueriesTest, QIsAPrefixOfTheNameOrAnAliasWithoutRegardToCase) {
  const std::string decomposed = "Cafe\xcc\x81 Noir";
  events::v1::BeneficiaryRegistered aliased = Legacy(1, "C1", "Acme Iberia");
  aliased.add_aliases()->set_alias("\xc4\xb0stanbul office");  // begins with a dotted capital I
  log_.Append(IdOf(1), {aliased});
  log_.Append(IdOf(2), {Legacy(2, "C1",
                               "Stra\xc3\x9f"
                               "e GmbH")});
  log_.Append(IdOf(3), {Legacy(3, "C1", decomposed)});
  const auto q = [this](const std::string& text) { return List("C1", {{"q", text}}); };
  EXPECT_EQ(q("ACME"), Ids{IdOf(1)});
  EXPECT_EQ(q("acme iberia"), Ids{IdOf(1)});
  EXPECT_THAT(q("iberia"), IsEmpty()) << "a prefix of the whole text, not of its words";
  EXPECT_EQ(q("i\xcc\x87stan"), Ids{IdOf(1)});
  EXPECT_EQ(q("STRASSE g"), Ids{IdOf(2)});
  EXPECT_EQ(q(decomposed), Ids{IdOf(3)});
  EXPECT_EQ(q("CAF\xc3\x89"), Ids{IdOf(3)}) << "composed finds decomposed";
  EXPECT_EQ(q("cafe"), Ids{IdOf(3)}) << "accents do not matter";
  EXPECT_EQ(q("").size(), 3u) << "empty = no filter";
}

TEST_F(QueriesTest, QIgnoresAccentsWidthAndTheKindOfApostrophe) {
  log_.Append(IdOf(1), {Legacy(1, "C1", "L\u2019Or\u00E9al")});
  for (const char* const q : {"l'oreal", "\uFF2C'\uFF2F", "L\u2019\u00D6r"}) {
    EXPECT_EQ(List("C1", {{"q", q}}), Ids{IdOf(1)}) << q;
  }
  log_.Append(IdOf(2), {Legacy(2, "C1", "\u2019t Hooft")});
  EXPECT_EQ(List("C1", {{"q", "'"}}), Ids{IdOf(2)}) << "a search without a word";
}

TEST_F(QueriesTest, EveryPrefixOfAnUnusualNameFindsIt) {
  const Ids names = {"A&B (UK) Ltd.",
                     "*****",
                     "& Co",
                     "O'Neil-Smith",
                     "3M 1.5",
                     "\u5317\u4EAC\u516C\u53F8",
                     "\U0001F3E6 Bank",
                     "a b c d e f g h i j k l m n o p q r s t",
                     "Two  spaces",
                     std::string(300, 'w')};
  for (int n = 0; n < std::ssize(names); ++n) log_.Append(IdOf(n), {Legacy(n, "C1", names[n])});
  for (int n = 0; n < std::ssize(names); ++n) {
    for (std::size_t size = 1; size <= names[n].size(); ++size) {
      if ((names[n][size] & 0xc0) == 0x80) continue;  // inside a character
      const std::string q = names[n].substr(0, size);
      const Ids found = List("C1", {{"q", q}});
      EXPECT_THAT(found, ::testing::Contains(IdOf(n))) << q;
      if (size > 2) {
        EXPECT_EQ(found.size(), 1U) << q;
      }
      if (!std::ranges::contains(found, IdOf(n))) break;
    }
  }
  EXPECT_EQ(List("C1", {{"q", "*"}}), Ids{IdOf(1)});
  EXPECT_EQ(List("C1", {{"q", " "}}).size(), names.size()) << "blank = no filter";
}

TEST_F(QueriesTest, TheLastOfManyAliasesAndAccountsIsFound) {
  events::v1::BeneficiaryRegistered e = Legacy(1, "C1");
  for (int i = 0; i < 1'200; ++i) {
    e.add_aliases()->set_alias("alias" + std::to_string(i) + "x office");
    *e.add_bank_accounts() = Account(std::to_string(i), "ES" + std::to_string(i));
  }
  log_.Append(IdOf(1), {e});
  for (const std::string last : {"999", "1199"}) {
    EXPECT_EQ(List("C1", {{"q", "alias" + last + "x"}}), Ids{IdOf(1)}) << last;
    EXPECT_EQ(List("C1", {{"iban", "ES" + last}}), Ids{IdOf(1)}) << last;
  }
}

TEST_F(QueriesTest, ListsFollowAMoveToAnotherClient) {
  log_.Append(IdOf(5), {Legacy(5, "C1")});
  EXPECT_EQ(List("C1"), Ids{IdOf(5)});
  events::v1::MovedToClient moved;
  moved.set_client_id("C2");
  log_.Append(IdOf(5), {moved});
  EXPECT_EQ(List("C2"), Ids{IdOf(5)});
  EXPECT_THAT(List("C1"), IsEmpty());
}

TEST_F(QueriesTest, ACursorGoesOnBehindTheLastItemWhateverWasWrittenSince) {
  Ids all;
  for (int n = 0; n < 20; ++n) log_.Append(all.emplace_back(IdOf(n)), {Legacy(n, "C1")});
  ServedPage page = log_.Shown().Page(ListOf("C1", 7));
  Ids seen = TextsOf(page, "id");
  EXPECT_EQ(seen.size(), 7U);
  // The items that were already shown disappear. No later item may be skipped or shown twice.
  for (const std::string& id : seen) log_.Append(id, {events::v1::BeneficiaryPurged()});
  while (!page.next_cursor.empty()) {
    page = log_.Shown().Page(ListOf("C1", 7), page.next_cursor);
    for (const std::string& id : TextsOf(page, "id")) seen.push_back(id);
  }
  EXPECT_EQ(seen, Sorted(all));
}

TEST_F(QueriesTest, ThePageThatEndsTheListExactlyHasNoCursor) {
  for (int n = 0; n < 4; ++n) log_.Append(IdOf(n), {Legacy(n, "C1")});
  EXPECT_EQ(log_.Shown().Page(ListOf("C1", 4)).next_cursor, "");
  EXPECT_EQ(log_.Shown().Get(ListOf("C1", 4, {{"currency", "EUR"}})).body, R"({"items":[],"next_cursor":null})");
}

TEST_F(QueriesTest, ABadCursorOrLimitIsRefused) {
  for (int n = 0; n < 3; ++n) log_.Append(IdOf(n), {Legacy(n, "C1")});
  const std::string cursor = log_.Shown().Page(ListOf("C1", 1)).next_cursor;
  ASSERT_NE(cursor, "");
  ExpectRefused(ListOf("C1", 1, {{"cursor", cursor}, {"currency", "EUR"}}), 400, "cursor-of-other-filters");
  ExpectRefused(ListOf("C2", 1, {{"cursor", cursor}}), 400, "cursor-of-other-filters");
  for (const std::string& bad : Ids{"x", "!!!!", cursor.substr(0, 8), cursor + "=", std::string(2000, 'A'), "\u00FF"}) {
    ExpectRefused(ListOf("C1", 1, {{"cursor", bad}}), 400, "cursor-malformed");
  }
  for (const int limit : {0, 201}) ExpectRefused(ListOf("C1", limit), 400, "bad-parameter");
}

}  // namespace
}  // namespace beneficiary
