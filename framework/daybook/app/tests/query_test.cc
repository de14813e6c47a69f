// Declared queries, in both forms and over every edge.
#include <future>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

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
  DAYBOOK_RETURN_IF_ERROR(rows.ScanPrefix<v1::Course>(request.campus() + "/", add));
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
  EXPECT_EQ(Get("/campuses/north/seats").Header("Missing-Changes"), "1");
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
