// Declared queries, in both forms and over every edge.
#include <future>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <thread>
#include <type_traits>
#include <utility>
#include <variant>

#include "daybook/app/embedded.h"
#include "daybook/app/tests/courses.h"

namespace daybook::app::owned {
namespace {

using ::testing::HasSubstr;

// [handler]
absl::StatusOr<v1::SeatCount> CountSeats(const v1::CountSeats& request, const daybook::QueryRows& rows) {
  v1::SeatCount count;
  const auto add = [&](std::string_view /*key*/, const v1::Course& course) {
    if (course.starts_at().seconds() >= request.from().seconds()) count.set_seats(count.seats() + course.seats());
    return true;  // false would end the scan
  };
  DAYBOOK_RETURN_IF_ERROR(rows.ScanPrefix<v1::Course>(daybook::KeyPrefix(request.campus()), add));
  return count;
}
// [handler]

App CountingApp() {
  App app = CourseApp();
  // [query]
  app.Query<Courses, v1::CountSeats, v1::SeatCount>("/campuses/{campus}/seats", &CountSeats);
  // [query]
  return app;
}

template <class Handler>
App AppWithQuery(Handler handler) {
  App app = CourseApp();
  app.Query<Courses, v1::CountSeats, v1::CoursePage>("/query", handler);
  return app;
}

class QueryTest : public CoursesTest {
 protected:
  void StartWithSeats(const App& app) {
    Start(app);
    Put("a", R"("seats":1)");
    Put("b", R"("seats":20,"starts_at":"2026-11-01T00:00:00Z")");
    Put("c", R"("seats":300,"tenant":"other")");
    Put("d", R"("seats":4000,"campus":"south")");
  }
};

TEST_F(QueryTest, AHandlerSeesOnlyTheRowsThatTheCallerMayRead) {
  StartWithSeats(CountingApp());
  EXPECT_EQ(Get("/campuses/north/seats").body, R"({"seats":321})");
  EXPECT_EQ(Get("/campuses/north/seats", As("acme")).body, R"({"seats":21})");
  EXPECT_EQ(Get("/campuses/north/seats?from=2026-01-01T00:00:00Z").body, R"({"seats":20})");
  EXPECT_EQ(Get("/campuses/north/seats?tenant=other", As("acme")).status, 403);
  for (const std::string query : {"from=x", "colour=red", "campus=south", "tenant=a&tenant=b"}) {
    EXPECT_EQ(Get("/campuses/north/seats?" + query).status, 400) << query;
  }
  Start(CountingApp().Shared());
  EXPECT_EQ(Get("/campuses/north/seats", As("acme")).body, R"({"seats":321})");
}

TEST_F(QueryTest, RolesApplyOverRestAndGrpcAndAreInOpenApi) {
  StartWithSeats(CountingApp().Needs("staff"));
  EXPECT_EQ(Get("/campuses/north/seats", As("*")).status, 403);
  v1::SeatCount count;
  const auto call = [&](const std::string& fields, const Headers& headers) {
    return Call("/access_test.v1.Courses/Count", FromJson<v1::CountSeats>(fields), count, headers).code();
  };
  EXPECT_EQ(call(R"("campus":"north")", As("acme")), absl::StatusCode::kPermissionDenied);
  EXPECT_EQ(call("", As("acme", "staff")), absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(call(R"("campus":"north")", As("acme", "staff", {{"consistency-token", "x"}})),
            absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(call(R"("campus":"north")", As("acme", "staff")), absl::StatusCode::kOk);
  EXPECT_EQ(count.seats(), 21);
  for (const char* const text : {"getCampusesCampusSeats", R"("name":"from")", "v1.SeatCount", "roles: staff"}) {
    EXPECT_THAT(Get("/openapi.json").body, HasSubstr(text));
  }
  settings_.edges.admission.roles_header.clear();
  EXPECT_THAT(Refusal(CountingApp().Needs("staff")), HasSubstr("--roles_header"));
}

TEST_F(QueryTest, ATokenGivesReadYourWritesAndParkedEventsAreReported) {
  settings_.partitions = 3;
  Start(CountingApp());
  for (int i = 1; i <= 10; ++i) {
    const Reply written = Send("PUT", absl::StrCat("/courses/", i), As("*"), R"({"campus":"north","seats":1})");
    const Headers fresh = As("*", "", {{"consistency-token", std::string(written.Header("Consistency-Token"))}});
    Reply read;
    ASSERT_TRUE(testing::Eventually([&] { return (read = Get("/campuses/north/seats", fresh)).status != 503; }));
    EXPECT_EQ(read.body, absl::StrCat(R"({"seats":)", i, "}"));
  }
  Write("PUT", "/courses/parked", R"({"seats":1})");
  EXPECT_EQ(Get("/campuses/north/seats").status, 503);
  EXPECT_EQ(Get("/campuses/north/seats", As("*", "*", {{"Prefer", "handling=lenient"}})).Header("Missing-Changes"),
            "1");
}

// Stores each course under its campus and id, and a summary of the campus under the campus alone.
template <class Rows>
struct Campuses {
  static constexpr std::string_view kName = "courses.v1";
  using RowMessage = Rows;

  static void On(const Recorded<v1::Course>& recorded, ViewWriter& out) {
    const v1::Course& course = recorded.event;
    out.Put(Key(course.campus(), course.id()), course);
    if constexpr (!std::is_same_v<Rows, v1::Course>) {
      v1::ListCoursesRequest other;  // a Course with these field numbers cannot be parsed
      other.set_sort(course.campus());
      other.set_q("acme");
      other.add_rooms(1);
      out.Put(Key(course.campus()), other);
      out.Put(Key(course.campus(), "summary"), other);
    }
  }
};

template <class Rows>
App CampusApp() {
  using P = Campuses<Rows>;
  App app = NewApp();
  app.Add<Course>().Project<P, Course>().template Command<Course, v1::Course>(Method::kPut, "/courses/{id}");
  app.List<P, v1::Course>("/courses").IndexedBy("tenant").SortedBy("starts_at").WithTotal();
  app.List<P, v1::Course>("/campuses/{campus}/courses").SortedBy("seats");
  app.View<P, v1::Course>("/campuses/{campus}/courses/{code}");
  app.Query<P, v1::CountSeats, v1::SeatCount>("/campuses/{campus}/seats", &CountSeats);
  if constexpr (!std::is_same_v<Rows, v1::Course>) app.View<P, v1::ListCoursesRequest>("/campuses/{campus}");
  return app;
}

TEST_F(QueryTest, EachRouteShowsOnlyItsOwnTypeAndKeys) {
  Start(CampusApp<v1::Course>());
  Put("a", R"("campus":"Biel","seats":1)");
  Put("b", R"("campus":"Biel/Bienne","seats":2)");
  Start(CampusApp<std::variant<v1::Course, v1::ListCoursesRequest>>());  // the stored rows have no type yet
  Put("c", R"("campus":"Biel","seats":4)");
  for (const std::string query : {"", "&tenant=acme", "&sort=starts_at", "&sort=-starts_at&tenant=acme"}) {
    EXPECT_THAT(Ids("/courses?limit=9" + query), ::testing::UnorderedElementsAre("a", "b", "c")) << query;
    EXPECT_THAT(Get("/courses?limit=1" + query).body, HasSubstr(R"("total":3,"total_is_exact":true)")) << query;
  }
  EXPECT_THAT(Ids("/campuses/Biel/courses"), ::testing::ElementsAre("a", "c"));
  EXPECT_THAT(Ids("/campuses/Biel%2FBienne/courses?sort=seats"), ::testing::ElementsAre("b"));
  EXPECT_EQ(Get("/campuses/Biel/seats").body, R"({"seats":5})");
  EXPECT_EQ(Get("/campuses/Biel%2FBienne/seats").body, R"({"seats":2})");
  EXPECT_EQ(Get("/campuses/Biel%2FBienne/courses/b").status, 200);
  EXPECT_EQ(Get("/campuses/Biel/courses/Bienne%2Fb").status, 404);
  EXPECT_EQ(Get("/campuses/Biel/courses/summary").status, 404);
  EXPECT_THAT(Get("/campuses/Biel%2FBienne").body, HasSubstr("Biel/Bienne"));
  EXPECT_EQ(Get("/campuses/Biel%2Fa").status, 404);
}

TEST_F(QueryTest, AKeyThatWasJoinedByHandTakesNoSlash) {
  StartWithSeats(AppWithQuery([](const v1::CountSeats& request, const QueryRows& rows) {
    rows.Get<v1::Course>(request.campus() + "/a").IgnoreError();
    return absl::StatusOr<v1::CoursePage>(v1::CoursePage());
  }));
  EXPECT_EQ(Get("/query?campus=north").status, 200);
  EXPECT_THAT(Get("/query?campus=north%2Feast").body, HasSubstr("bad-parameter"));
}

absl::StatusOr<v1::CoursePage> ReadCarelessly(const v1::CountSeats& request, const QueryRows& rows) {
  if (request.campus() == "throw") throw std::runtime_error("a mistake");
  if (request.campus() == "unowned") rows.Get<v1::PlanState>("north/a").IgnoreError();
  while (request.campus() == "endless") {
    if (!rows.Get<v1::Course>("north/a").ok()) return v1::CoursePage();
  }
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<v1::Course> course, rows.Get<v1::Course>("north/c"));
  if (!course) return absl::NotFoundError("There is no such course.");
  return v1::CoursePage();
}

TEST_F(QueryTest, AFailedReadFailsTheRequestEvenIfTheHandlerIgnoresIt) {
  StartWithSeats(AppWithQuery(&ReadCarelessly));
  EXPECT_EQ(Get("/query?campus=throw").status, 500);
  EXPECT_THAT(Get("/query?campus=endless").body, HasSubstr("query-too-large"));
  EXPECT_THAT(Get("/query?campus=unowned", As("other")).body, HasSubstr("has no field tenant"));
  EXPECT_EQ(Get("/query?campus=unowned").status, 500) << "it is not the RowMessage";
  EXPECT_EQ(Get("/query", As("acme")).status, 404);
  EXPECT_EQ(Get("/query", As("other")).status, 200);
}

TEST_F(QueryTest, AnAsynchronousHandlerRespondsLaterFromAnotherThread) {
  std::promise<QueryReply<v1::CoursePage>> started;
  Start(AppWithQuery([&](const v1::CountSeats&, const Caller&, QueryReply<v1::CoursePage> reply) {
    started.set_value(std::move(reply));
  }));
  const std::jthread client([&] { EXPECT_THAT(Get("/query").body, HasSubstr("late")); });
  QueryReply<v1::CoursePage> reply = started.get_future().get();
  Put("a", "");
  reply(FromJson<v1::CoursePage>(R"("next_cursor":"late")"));
}

TEST_F(QueryTest, AnAsynchronousHandlerIsHeldToTheRequestedClient) {
  Start(AppWithQuery([](const v1::CountSeats& request, const Caller&, QueryReply<v1::CoursePage> reply) {
    if (request.campus() != "drop") reply(FromJson<v1::CoursePage>(R"("items":[{"tenant":"acme"}])"));
  }));
  EXPECT_EQ(Get("/query?tenant=acme", As("acme")).status, 200);
  EXPECT_THAT(Get("/query", As("acme")).body, HasSubstr("clients in tenant"));
  EXPECT_EQ(Get("/query?tenant=acme", As("other")).status, 403);
  EXPECT_EQ(Get("/query?tenant=other", As("other")).status, 500);
  EXPECT_EQ(Get("/query?campus=drop").status, 500);
}

TEST_F(QueryTest, ADeclarationThatCannotWorkIsRefused) {
  EXPECT_THAT(Refusal(CourseApp().Query<Accounts, v1::CountSeats, v1::SeatCount>("/x", &CountSeats)),
              HasSubstr("add its read model"));
  EXPECT_THAT(Refusal(CourseApp().Query<Courses, v1::CountSeats, v1::SeatCount>("/{x}", &CountSeats)),
              HasSubstr("field for {x}"));
  const auto echo = [](const v1::CoursePage& page, const QueryRows&) { return page; };
  EXPECT_THAT(Refusal(CourseApp().Query<Courses, v1::CoursePage, v1::CoursePage>("/x", echo)),
              HasSubstr("the field items"));
}

TEST_F(QueryTest, AnEmbeddedAppRunsQueriesAndSortedLists) {
  App app = CountingApp();
  StartWithSeats(app.List<Courses, v1::Course>("/courses").SortedBy("seats"));
  running_.reset();
  const auto embedded = app.Embed({.data_dir = directory_.path()}).value();
  const ViewOptions options = {.wait = absl::Minutes(1), .caller = {"ann", ClientSet::Of({"other"}), {}}};
  const auto request = FromJson<v1::CountSeats>(R"("campus":"north")");
  EXPECT_EQ(embedded->Query<v1::SeatCount>(request, options).value().value.seats(), 300);
  EXPECT_FALSE(embedded->Query<v1::Course>(request).ok());
  const auto page = embedded->List<Courses, v1::Course>({.filters = {{"sort", "-seats"}}}).value();
  EXPECT_EQ(page.items.at(0).id(), "d");
}

}  // namespace
}  // namespace daybook::app::owned
