// Tests views and lists of a part of a row, queries over several read models, and lists that repeat their rows.
#include <optional>
#include <string>
#include <string_view>

#include "daybook/app/tests/courses.h"

namespace daybook::app::owned {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class RowPartsTest : public CoursesTest {};

App PartsApp() {
  App app = CourseApp();
  // [parts]
  app.View<Courses, v1::Course>("/campuses/{campus}/courses/{id}/teacher").Showing("teacher");
  app.View<Courses, v1::Course>("/campuses/{campus}/courses/{id}/students/{student_id}").Showing("students");
  app.List<Courses, v1::Course>("/campuses/{campus}/teachers").Showing("teacher");
  // [parts]
  return app;
}

TEST_F(RowPartsTest, AViewShowsOneFieldOrElement) {
  Start(PartsApp());
  Put("1", R"("teacher":{"id":"t","name":"Tom"},"students":[{"id":"a","name":"Ann"},{"id":"b","name":"Bob"}])");
  EXPECT_EQ(Get("/campuses/north/courses/1/teacher").body, R"({"id":"t","name":"Tom"})");
  EXPECT_EQ(Get("/campuses/north/courses/1/students/b", As("acme")).body, R"({"id":"b","name":"Bob"})");
  EXPECT_EQ(Get("/campuses/north/courses/1/students/c", As("acme")).status, 404);
  EXPECT_EQ(Get("/campuses/north/courses/1/students/c", As("globex")).status, 403);
}

TEST_F(RowPartsTest, AListFiltersByTheWholeRow) {
  Start(PartsApp());
  Put("1", R"("teacher":{"name":"Tom"},"topics":["art"])");
  Put("2", R"("teacher":{"name":"Una"})");
  Put("3", "\"seats\":1");
  // From its third request on, a row comes from the cache.
  for (int i = 0; i < 3; ++i) {
    EXPECT_THAT(FieldOfItems(Get("/campuses/north/teachers?topics.ne=art&teacher.empty=false"), "name"),
                ElementsAre("Una"));
    EXPECT_THAT(FieldOfItems(Get("/campuses/north/teachers", As("globex")), "name"), IsEmpty());
    v1::TeacherPage page;
    const auto request = FromJson<v1::ListTeachersRequest>(R"("campus":"north")");
    ASSERT_TRUE(Call("/access_test.v1.Courses/ListTeachers", request, page, As("acme")).ok());
    ASSERT_EQ(page.items_size(), 3);
    EXPECT_EQ(page.items(1).name(), "Una");
  }
}

TEST_F(RowPartsTest, APartNeedsTheRolesOfItsRow) {
  App app = CourseApp();
  app.View<Courses, v1::Course>("/campuses/{campus}/courses/{id}/students/{student_id}").Showing("students");
  app.View<Courses, v1::Course>("/campuses/{campus}/courses/{id}").Needs("planner");
  Start(app);
  EXPECT_THAT(Get("/campuses/north/courses/1/students/a", As("acme")).body, HasSubstr("role planner"));
}

TEST_F(RowPartsTest, OnlyMessageFieldsCanBeShown) {
  App scalar = CourseApp();
  EXPECT_THAT(Refusal(scalar.View<Courses, v1::Course>("/{id}").Showing("title")), HasSubstr("name a message field"));
  App repeated = CourseApp();
  EXPECT_THAT(Refusal(repeated.List<Courses, v1::Course>("/all").Showing("students")), HasSubstr("needs a View"));
}

TEST_F(RowPartsTest, GrpcHasTheFiltersNeAndEmpty) {
  Start(SortedCourseApp());
  Put("1", R"("title":"Art","price":0)");
  Put("2", R"("title":"Law","price":1)");
  Put("3", R"("title":"Zoo")");
  v1::CoursePage page;
  const auto request = FromJson<v1::ListCoursesRequest>(R"("title_ne":["Law"],"price_empty":false)");
  ASSERT_TRUE(Call("/access_test.v1.Courses/List", request, page, As("acme")).ok());
  ASSERT_EQ(page.items_size(), 1);
  EXPECT_EQ(page.items(0).id(), "1");
}

struct CampusPlans {
  static constexpr std::string_view kName = "campuses.v1";
  using RowMessage = v1::Campus;

  static void On(const Recorded<v1::Course>& recorded, ViewWriter& out) {
    v1::Campus campus = out.Get<v1::Campus>(Key(recorded.event.campus())).value_or(v1::Campus());
    campus.set_courses_planned(campus.courses_planned() + 1);
    out.Put(Key(recorded.event.campus()), campus);
  }
};

// [handler]
absl::StatusOr<v1::Campus> ReadCampus(const v1::CountSeats& request, const QueryRows& rows) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto campus, rows.Get<v1::Campus>(Key(request.campus())));
  DAYBOOK_ASSIGN_OR_RETURN(const auto course, rows.Get<v1::Course>(Key(request.campus(), "1")));
  v1::Campus result = campus.value_or(v1::Campus());
  if (course) result.set_name(course->title());
  return result;
}
// [handler]

App CampusApp() {
  App app = CourseApp();
  app.Project<CampusPlans, Course>();
  return app;
}

TEST_F(RowPartsTest, AQueryReadsSeveralModelsEachUnderItsOwnRules) {
  App app = CampusApp();
  app.View<CampusPlans, v1::Campus>("/campuses/{campus}").Shared();
  // [also]
  app.Query<Courses, v1::CountSeats, v1::Campus>("/overviews/{campus}", &ReadCampus).AlsoReads<CampusPlans>();
  // [also]
  Start(app);
  const Reply written = Send("PUT", "/courses/1", As("*"), R"({"tenant":"acme","campus":"north","title":"Art"})");
  const Headers token = {{"consistency-token", std::string(written.Header("Consistency-Token"))}};
  EXPECT_EQ(Get("/overviews/north", As("acme", "", token)).body, R"({"name":"Art","courses_planned":1})");
  EXPECT_EQ(Get("/overviews/north", As("globex")).body, R"({"name":"","courses_planned":1})");
}

TEST_F(RowPartsTest, AQueryCannotBypassTheRulesOfAnotherModel) {
  App app = CampusApp();
  app.View<CampusPlans, v1::Campus>("/campuses/{campus}").Shared().Needs("planner");
  Start(app.Query<Courses, v1::CountSeats, v1::Campus>("/overviews/{campus}", &ReadCampus)
            .AlsoReads<CampusPlans>()
            .Needs("staff"));
  EXPECT_THAT(Get("/overviews/north", As("acme", "staff")).body, HasSubstr("role planner"));
  EXPECT_EQ(Get("/overviews/north", As("acme", "staff,planner")).status, 200);

  App shared = CampusApp();
  shared.Query<CampusPlans, v1::CountSeats, v1::Campus>("/overviews/{campus}", &ReadCampus)
      .AlsoReads<Courses>()
      .Shared();
  EXPECT_THAT(Refusal(shared), HasSubstr("is Shared, but also reads access_test.v1.Course"));
  App twice = CampusApp();
  twice.Query<Courses, v1::CountSeats, v1::Campus>("/overviews/{campus}", &ReadCampus).AlsoReads<Courses>();
  EXPECT_THAT(Refusal(twice), HasSubstr("two of its read models have rows of access_test.v1.Course"));
}

}  // namespace
}  // namespace daybook::app::owned
