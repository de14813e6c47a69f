// Tests App::Totals. ListModelTest compares random totals with a naive model.
#include <sstream>
#include <string>
#include <vector>

#include "daybook/app/tests/courses.h"
#include "daybook/host/internal/plan_upgrade.h"

namespace daybook::app::owned {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using totals::Month;

App ReportApp() {
  App app = CourseApp();
  // [totals]
  app.Totals<Courses>("/reports").By(Month("starts_at"), "campus").Sum("seats", "price");
  // [totals]
  return app;
}

class TotalsTest : public CoursesTest {
 protected:
  void PutThreeCourses() {
    Put("1", R"("starts_at":"2026-10-31T23:59:59Z","seats":10,"price":0.1)");
    Put("2", R"("starts_at":"2026-10-01T00:00:00Z","seats":5,"price":0.25,"tenant":"globex")");
    Put("3", R"("starts_at":"2026-11-01T00:00:00Z","seats":7)");
  }
  std::string Plan(const App& app) {
    running_.reset();
    Settings settings = settings_;
    settings.plan_upgrade = directory_.path();
    std::ostringstream out;
    EXPECT_EQ(internal::PrintUpgradePlan(internal::PartsOf(app), {}, settings, out), absl::OkStatus());
    return out.str();
  }
  std::vector<std::string> Seats(const std::string& target, const Headers& headers = As("*")) {
    return FieldOfItems(Get(target, headers), "seats");
  }
};

TEST_F(TotalsTest, FollowChangedAndDeletedRows) {
  Start(ReportApp());
  PutThreeCourses();
  EXPECT_EQ(Get("/reports?limit=5&starts_at.lt=2026-11-01T00:00:00Z").body,
            R"({"items":[{"starts_at":"2026-10-01T00:00:00Z","campus":"north","count":2,"seats":15,"price":0.35}],)"
            R"("next_cursor":null})");
  Put("1", R"("starts_at":"2026-11-30T00:00:00Z","seats":1)");
  EXPECT_THAT(FieldOfItems(Get("/reports"), "price"), ElementsAre("2.5E-1", "0"));
  Put("2", R"("cancelled":true)");
  EXPECT_THAT(Seats("/reports"), ElementsAre("8"));
}

TEST_F(TotalsTest, AreBuiltForExistingRowsAndAfterTheirDeclarationChanges) {
  Start(CourseApp());
  PutThreeCourses();
  EXPECT_THAT(Plan(ReportApp()), HasSubstr("rebuild: the indexes and totals of courses.v1"));
  Start(ReportApp());
  EXPECT_THAT(Seats("/reports"), ElementsAre("15", "7"));
  EXPECT_THAT(Plan(ReportApp()), HasSubstr("found no rebuild"));
  App app = CourseApp();
  Start(app.Totals<Courses>("/reports").By(totals::Year("starts_at")).Sum("seats").Totals<Courses>("/count"));
  EXPECT_THAT(Seats("/reports"), ElementsAre("22"));
  EXPECT_EQ(Get("/count").body, R"({"items":[{"count":3}],"next_cursor":null})");
}

TEST_F(TotalsTest, ARestrictedCallerGetsTheSumOfItsClients) {
  App app = ReportApp();
  Start(app.Totals<Courses>("/tenants/{tenant}/seats").Sum("seats"));
  PutThreeCourses();
  EXPECT_THAT(Seats("/reports", As("acme")), ElementsAre("10", "7"));
  EXPECT_THAT(Seats("/reports", As("acme,globex")), ElementsAre("15", "7"));
  EXPECT_THAT(Seats("/reports?tenant=globex", As("acme")), IsEmpty());
  EXPECT_THAT(Seats("/tenants/globex/seats"), ElementsAre("5"));
  EXPECT_THAT(Seats("/tenants/globex/seats", As("acme")), IsEmpty());
  EXPECT_EQ(Get("/tenants/globex/seats?tenant=acme").status, 400);
}

TEST_F(TotalsTest, NeedTheRolesOfTheList) {
  App app = ReportApp();
  Start(app.List<Courses, v1::Course>("/courses").Needs("planner"));
  EXPECT_EQ(Get("/reports", As("acme")).status, 403);
  EXPECT_EQ(Get("/reports", As("acme", "planner")).status, 200);
}

TEST_F(TotalsTest, OfRowsWithARuleByCallerAreRefusedUnlessARoleGetsAll) {
  App app = ReportApp();
  app.Protect<Course>(rules::CallerIs("title"));
  EXPECT_THAT(Refusal(app), HasSubstr("/reports would include rows that are only for the caller in title"));

  App open = CourseApp();
  open.Protect<Course>(rules::CallerIs("title"));
  Start(open.Totals<Courses>("/reports").Sum("seats").Unprotected().Needs("finance"));
  PutThreeCourses();
  EXPECT_EQ(Get("/reports", As("acme")).status, 403);
  EXPECT_THAT(Seats("/reports", As("acme", "finance")), ElementsAre("17"));
}

TEST_F(TotalsTest, FiltersThatWouldSplitAGroupAreRefused) {
  Start(ReportApp());
  EXPECT_THAT(Get("/reports?starts_at.gte=2026-10-15T00:00:00Z").body, HasSubstr("such as 2026-10-01T00:00:00Z"));
  for (const char* const filter : {"seats=5", "title=Art", "tenant.ne=acme", "q=art", "sort=campus"}) {
    EXPECT_EQ(Get(std::string("/reports?") + filter).status, 400) << filter;
  }
}

TEST_F(TotalsTest, WrongDeclarationsAreRefused) {
  const auto refusal = [&](const auto& declare) {
    App app = CourseApp();
    return Refusal(declare(app.Totals<Courses>("/reports")));
  };
  EXPECT_THAT(refusal([](App& app) -> App& { return app.By("starts_at"); }), HasSubstr("Day, Month or Year"));
  EXPECT_THAT(refusal([](App& app) -> App& { return app.By(Month("title")); }), HasSubstr("only a Timestamp"));
  EXPECT_THAT(refusal([](App& app) -> App& { return app.By("topics"); }), HasSubstr("grouped by topics"));
  EXPECT_THAT(refusal([](App& app) -> App& { return app.Sum("title"); }), HasSubstr("cannot sum title"));
  EXPECT_THAT(refusal([](App& app) -> App& { return app.By("seats").Sum("seats"); }), HasSubstr("two results"));
  EXPECT_THAT(refusal([](App& app) -> App& { return app.SortedBy("title"); }), HasSubstr("must follow a List"));
  EXPECT_THAT(refusal([](App& app) -> App& { return app.Totals<Courses>("/{title}"); }), HasSubstr("{title}"));
}

TEST_F(TotalsTest, ADamagedRowFailsThem) {
  App app = BasicApp();
  Start(app.Totals<Accounts>("/totals").By("status"));
  Open("1", "acme");
  Open("2", "acme", "damaged");
  EXPECT_EQ(Get("/totals").status, 500);
  Write("DELETE", "/accounts/2");
  EXPECT_THAT(FieldOfItems(Get("/totals"), "count"), ElementsAre("1"));
}

TEST_F(TotalsTest, AreServedOverGrpc) {
  Start(ReportApp());
  PutThreeCourses();
  Put("4", R"("seats":2147483647,"tenant":"large")");
  Put("5", R"("seats":1,"tenant":"large")");
  v1::ReportPage page;
  const auto request = FromJson<v1::ReportRequest>(R"("starts_at_gte":"2026-10-01T00:00:00Z")");
  ASSERT_TRUE(Call("/access_test.v1.Courses/Report", request, page, As("globex")).ok());
  EXPECT_EQ(page.SerializeAsString(),
            FromJson<v1::ReportPage>(
                R"("items":[{"starts_at":"2026-10-01T00:00:00Z","campus":"north","count":1,"seats":5,"price":0.25}])")
                .SerializeAsString());
  EXPECT_THAT(Call("/access_test.v1.Courses/Report", v1::ReportRequest(), page, As("large")).ToString(),
              HasSubstr("Item.seats cannot hold its total"));
}

}  // namespace
}  // namespace daybook::app::owned
