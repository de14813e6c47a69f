// Sorting, ranges and search, where they meet other features. list_model_test.cc covers their combinations.
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "daybook/api/internal/lists/search_text.h"
#include "daybook/api/internal/lists/text_folding.h"
#include "daybook/app/tests/courses.h"
#include "daybook/host/internal/verify.h"
#include "daybook/http/query.h"

namespace daybook::app::owned {
namespace {

using ::testing::ElementsAre;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::UnorderedElementsAre;

class SortedListTest : public CoursesTest {
 protected:
  void StartWithCourses(const App& app) {
    Start(app);
    Put("a", R"("title":"Zola, Émile","seats":3,"topics":["art"],"starts_at":"2026-11-02T00:00:00Z")");
    Put("b", R"("title":"emilia","seats":-1,"topics":["a,\"b"],"rooms":[4,7])");
    Put("c", R"("title":"Øre","topics":["art","money"],"starts_at":"2026-11-01T00:00:00Z")");
  }
};

TEST(TextFoldingTest, IgnoresCaseAccentsAndPresentationButNotLetters) {
  EXPECT_EQ(internal::FoldText("Hawaiʻi Əli \u0645\u0640\u062d"), "hawaii eli \u0645\u062d");
  EXPECT_EQ(internal::FoldText("Émile E\u0301mile STRAẞE Łódź İı ﬁ Ａ co\u00adop"),
            "emile emile strasse lodz ii fi a coop");
  EXPECT_EQ(internal::FoldText("ΟΔΌΣ"), internal::FoldText("οδος"));
  EXPECT_NE(internal::FoldText("कुल"), internal::FoldText("कल"));
}

TEST(SearchTextTest, ASearchStartsAtEachPartAndAtEachCharacterOfAScriptWithoutSpaces) {
  internal::SearchText text;
  text.Append(" 'O’Neil´s'-Ünal@x2.org\xff東京2020");
  text.Append("aが");
  EXPECT_THAT(text.Beginnings(16, 100), UnorderedElementsAre("oneils", "neils", "s", "unal", "x2", "org", "東京2020",
                                                             "京2020", "2020", "aか\u3099", "か\u3099"));
}

TEST_F(SortedListTest, ASearchFindsWhatPeopleType) {
  Start(SortedCourseApp());
  std::string pasted;
  for (int i = 0; i < 200; ++i) absl::StrAppend(&pasted, "Word", i, ", ");
  const std::vector<std::string> titles = {
      "Gulliver’s Travels", "Dont look", "吾輩は猫である", "ภาษาไทย", pasted, "?!"};
  for (std::size_t i = 0; i < titles.size(); ++i) Put(absl::StrCat(i), R"("title":")" + titles[i] + "\"");
  const auto search = [&](const std::string& q) {
    return absl::StrJoin(Ids("/courses?q=" + http::PercentEncode(q)), "");
  };
  for (std::size_t i = 0; i < titles.size(); ++i) EXPECT_EQ(search(titles[i]), absl::StrCat(i));
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"gullivers", "0"}, {"GULLIVER'S", "0"}, {"s gulliver", "0"},    {"travel'gull", "0"},
      {"don`t", "1"},     {"猫で", "2"},       {"猫は", ""},           {"ไทย", "3"},
      {" ! ", "5"},       {"ulliver", ""},     {" \u3000\t", "012345"}};
  for (const auto& [q, ids] : cases) EXPECT_EQ(search(q), ids) << q;
  EXPECT_THAT(Get("/courses?q=" + http::PercentEncode(pasted + pasted)).body, HasSubstr("at most 256 words"));
}

TEST_F(SortedListTest, TheCursorsOfEarlierReleasesStayValid) {
  StartWithCourses(SortedCourseApp());
  EXPECT_EQ(CursorOf(Get("/courses?sort=title&q=e'mil&limit=1")), "22add6b9464367a8~AWVtaWxpYQAAbm9ydGgvYg");
}

TEST_F(SortedListTest, ATotalHasTheRowsOfAllPagesThatTheCallerMayRead) {
  App app = CourseApp();
  // [total]
  app.List<Courses, v1::Course>("/courses").SortedBy("campus,-starts_at").WithTotal(3);
  // [total]
  StartWithCourses(app);
  Put("d", R"("tenant":"other")");
  EXPECT_THAT(Ids("/courses?sort=campus,+-starts_at"), ElementsAre("a", "c", "b", "d"));
  EXPECT_THAT(Get("/courses?sort=campus").body, HasSubstr(R"(one of \"campus,-starts_at\", \"-campus,starts_at\".)"));
  EXPECT_THAT(Get("/courses?limit=1", As("acme")).body, EndsWith(R"("total":3,"total_is_exact":true})"));
  EXPECT_THAT(Get("/courses?limit=1").body, EndsWith(R"("total":3,"total_is_exact":false})"));
  EXPECT_THAT(Get("/openapi.json").body, HasSubstr("total_is_exact"));
  const auto request = FromJson<v1::ListCoursesRequest>(R"("limit":1,"topics":["art"])");
  v1::CoursePage page;
  ASSERT_EQ(Call("/access_test.v1.Courses/List", request, page, As("acme")), absl::OkStatus());
  EXPECT_EQ(page.total(), 2);
  EXPECT_TRUE(page.total_is_exact());
  EXPECT_TRUE(absl::IsUnimplemented(Call("/access_test.v1.Courses/ListWithBareTotal", request, page, As("acme"))));
}

TEST_F(SortedListTest, StoredRowsAreIndexedBeforeANewDeclarationIsServed) {
  StartWithCourses(CourseApp().List<Courses, v1::Course>("/courses"));
  EXPECT_THAT(Get("/courses?sort=title").body, HasSubstr("no sort fields"));
  EXPECT_THAT(Get("/courses?q=emil").body, HasSubstr("no search fields"));
  EXPECT_THAT(Ids("/courses?seats.gte=0&topics=art"), ElementsAre("a", "c"));
  running_.reset();
  running_ = SortedCourseApp().Start(settings_).value();
  Reply first;
  ASSERT_TRUE(testing::Eventually([&] { return (first = Get("/courses?sort=title&q=emil")).status != 503; }));
  EXPECT_THAT(FieldOfItems(first, "id"), ElementsAre("b", "a"));
  Start(CourseApp().List<Courses, v1::Course>("/courses").SearchedBy("campus"));
  Put("a", R"("title":"Aa")");
  Start(SortedCourseApp());
  EXPECT_THAT(Ids("/courses?sort=title"), ElementsAre("a", "b", "c"));
  running_.reset();
  EXPECT_THAT(Verify(SortedCourseApp(), directory_.path()).value().findings, IsEmpty());
}

TEST_F(SortedListTest, ACursorIsValidOnlyWithTheSameParameters) {
  StartWithCourses(SortedCourseApp());
  const std::string cursor = "&cursor=" + CursorOf(Get("/courses?sort=title&q=emil&limit=1"));
  Start(SortedCourseApp());
  EXPECT_THAT(Ids("/courses?q=EMIL&limit=9&sort=title" + cursor), ElementsAre("a"));
  EXPECT_THAT(Ids("/courses?sort=title&q=emil" + cursor, "other"), IsEmpty());
  for (const std::string other : {"", "sort=title", "sort=-title&q=emil", "q=emil", "sort=title&q=emil&seats=3"}) {
    EXPECT_THAT(Get(absl::StrCat("/courses?", other, cursor)).body, HasSubstr("Repeat the parameters")) << other;
  }
  EXPECT_EQ(Get("/courses?sort=title&cursor=" + CursorOf(Get("/courses?limit=1"))).status, 400);
}

TEST_F(SortedListTest, ABadParameterIsExplained) {
  Start(SortedCourseApp());
  std::string many;
  for (int i = 0; i <= 100; ++i) absl::StrAppend(&many, "&seats=", i);
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"sort=campus", "expected one of title, -title, starts_at, -starts_at"},
      {"sort=title&sort=seats", "more than once"},
      {"seats.ge=1", ".gte"},
      {"seats.lt=x", "cannot have this value"},
      {"price.lt=nan", "expected a number"},
      {"cancelled.lt=true", "only numbers, text and times"},
      {"starts_at.gt=today", "such as 2026"},
      {"title.gt=" + std::string(128, 'x'), "fewer than 128 bytes"},
      {"colour.gt=1", "no such parameter"},
      {many, "at most 100 values"}};
  for (const auto& [query, why] : cases) {
    const Reply reply = Get("/courses?" + query);
    EXPECT_EQ(reply.status, 400) << query;
    EXPECT_THAT(reply.body, HasSubstr(why));
  }
}

TEST_F(SortedListTest, ADeclarationThatCannotWorkIsRefused) {
  EXPECT_THAT(Refusal(SortedCourseApp().SortedBy("topics")), HasSubstr("cannot be sorted by topics"));
  EXPECT_THAT(Refusal(SortedCourseApp().SearchedBy("seats")), HasSubstr("cannot be searched by seats"));
  EXPECT_THAT(Refusal(CourseApp().SortedBy("title")), HasSubstr("must follow a List"));
  for (const char* const order : {"title,topics", "title,-title", "title,", ""}) {
    EXPECT_THAT(Refusal(SortedCourseApp().SortedBy(order)), HasSubstr("cannot be sorted by")) << order;
  }
  EXPECT_THAT(Refusal(CourseApp().WithTotal()), HasSubstr("must follow a List"));
  EXPECT_THAT(Refusal(SortedCourseApp().WithTotal(10'001)), HasSubstr("from 1 to 10000"));
}

struct RenamedCourses {
  static constexpr std::string_view kName = Courses::kName;
  using RowMessage = v1::RenamedCourse;
};

TEST_F(SortedListTest, AFieldNamedSortOrQStaysAFilter) {
  StartWithCourses(CourseApp().List<RenamedCourses, v1::RenamedCourse>("/courses").SortedBy("sort").SearchedBy("q"));
  EXPECT_THAT(Ids("/courses?sort=3"), ElementsAre("a"));
  EXPECT_THAT(Ids("/courses?q=emil"), IsEmpty());
  EXPECT_THAT(Ids("/courses?sort_=sort&q_=emil"), ElementsAre("b", "a"));
}

TEST_F(SortedListTest, GrpcAndOpenApiHaveTheParameters) {
  StartWithCourses(SortedCourseApp());
  const auto list = [&](const std::string& fields) {
    v1::CoursePage page;
    EXPECT_EQ(Call("/access_test.v1.Courses/List", FromJson<v1::ListCoursesRequest>(fields), page, As("acme")),
              absl::OkStatus());
    std::string ids;
    for (const v1::Course& course : page.items()) ids += course.id();
    return ids;
  };
  EXPECT_EQ(list(R"("sort":"title","q":"ÉMIL")"), "ba");
  EXPECT_EQ(list(R"("seats_gte":0)"), "ca");
  EXPECT_EQ(list(R"("starts_at_lt":"2026-11-02T00:00:00Z")"), "c");
  EXPECT_EQ(list(R"("topics":["money","a,\"b"])"), "bc");
  EXPECT_EQ(list(R"("rooms":[1,7])"), "b");
  EXPECT_EQ(list(R"("sort":"-seats","cursor":")" + CursorOf(Get("/courses?sort=-seats&limit=1")) + "\""), "cb");
  for (const char* const text : {R"("name":"starts_at.gte")", R"("name":"topics")", R"("name":"q")", R"("-title")"}) {
    EXPECT_THAT(Get("/openapi.json").body, HasSubstr(text));
  }
}

TEST_F(SortedListTest, AnIndexedFilterFillsAPageBehindMoreRowsThanAWalkReads) {
  Start(SortedCourseApp().SortedBy("code,seats"));
  std::vector<v1::Course> courses;
  for (int i = 0; i < 2400; ++i) {
    courses.push_back(CourseOf(
        absl::StrCat(i), absl::StrCat(R"("seats":)", i, i < 2100 ? "" : R"(,"title":"late","rooms":[1],"code":7)")));
  }
  PutAll(courses);
  EXPECT_THAT(Ids("/courses?sort=seats&q=late&limit=2"), ElementsAre("2100", "2101"));
  EXPECT_THAT(Ids("/courses?sort=seats&title.gte=l&limit=2"), ElementsAre("2100", "2101"));
  EXPECT_THAT(Ids("/courses?sort=code,seats&code=7&seats.gt=2200&limit=2"), ElementsAre("2201", "2202"));
  const Reply bounded = Get("/courses?sort=seats&rooms=1");
  EXPECT_THAT(FieldOfItems(bounded, "id"), IsEmpty());
  EXPECT_THAT(Ids("/courses?sort=seats&rooms=1&limit=1&cursor=" + CursorOf(bounded)), ElementsAre("2100"));
}

TEST_F(SortedListTest, ATextWithTooManyWordsToIndexIsStillFound) {
  StartWithCourses(SortedCourseApp());
  std::string words;
  for (int i = 0; i < 11'000; ++i) absl::StrAppend(&words, " w", i);
  Put("long", R"("title":")" + words + "\"");
  EXPECT_THAT(Ids("/courses?q=w10999"), ElementsAre("long"));
  EXPECT_THAT(Ids("/courses?q=zola"), ElementsAre("a"));
}

TEST_F(SortedListTest, ADamagedRowIsNotLeftOutInSilence) {
  Start(BasicApp().List<Accounts, v1::AccountState>("/accounts").SortedBy("name").SearchedBy("name"));
  Open("a", "acme", "damaged");
  EXPECT_EQ(Get("/accounts?name.gte=x").status, 500);
  EXPECT_EQ(Get("/accounts?q=x").status, 500);
}

TEST_F(SortedListTest, RowsWithoutAnOwnerAreHiddenFromRestrictedCallersUnlessShared) {
  App app = BasicApp();
  Start(app.List<Accounts, v1::AccountState>("/accounts").SortedBy("name").SearchedBy("name"));
  Open("a", "acme", "x");
  EXPECT_THAT(Ids("/accounts?sort=name", "acme"), IsEmpty());
  EXPECT_THAT(Ids("/accounts?q=x", "acme"), IsEmpty());
  Start(app.Shared());
  EXPECT_THAT(Ids("/accounts?sort=name", "other"), ElementsAre("a"));
  EXPECT_THAT(Ids("/accounts?q=x", "other"), ElementsAre("a"));
}

}  // namespace
}  // namespace daybook::app::owned
