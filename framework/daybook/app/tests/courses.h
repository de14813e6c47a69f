#ifndef DAYBOOK_APP_TESTS_COURSES_H_
#define DAYBOOK_APP_TESTS_COURSES_H_

#include <cstddef>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "absl/strings/str_replace.h"
#include "access_test/v1/courses.pb.h"
#include "daybook/app/message_json.h"
#include "daybook/app/tests/owned_accounts.h"

// A service whose rows have fields of every kind, and a fixture that writes them.
namespace daybook::app::owned {

struct Course {
  static constexpr std::string_view kCategory = "course";
  using State = v1::Course;
  using Command = std::variant<v1::Course>;
  using Event = std::variant<v1::Course>;

  static Decision<Event> Decide(const State& /*state*/, const v1::Course& command, const Context& /*context*/) {
    return Emit(command);
  }
  static void Evolve(State& state, const v1::Course& event) { state = event; }
};

struct Courses {
  static constexpr std::string_view kName = "courses.v1";
  using RowMessage = v1::Course;

  static void On(const Recorded<v1::Course>& recorded, ViewWriter& out) {
    const v1::Course& course = recorded.event;
    if (course.campus().empty()) return out.Fail("no campus");
    const Key key(course.campus(), course.id());
    if (course.cancelled()) return out.Delete(key);
    out.Put(key, course);
  }
};

inline App CourseApp() {
  App app = NewApp();
  app.OwnedBy("tenant").Add<Course>().Project<Courses, Course>();
  app.Command<Course, v1::Course>(Method::kPut, "/courses/{id}");
  return app;
}

inline App SortedCourseApp() {
  App app = CourseApp();
  // [list]
  app.List<Courses, v1::Course>("/courses").SortedBy("title", "starts_at", "seats").SearchedBy("title", "topics");
  // [list]
  app.IndexedBy("topics");
  return app;
}

// Reads the members of a JSON object over the defaults in `message`.
template <class M>
M FromJson(const std::string& members, M message = {}) {
  std::vector<Violation> malformed;
  EXPECT_TRUE(ReadJson("{" + members + "}", message, malformed)) << members;
  return message;
}

inline v1::Course CourseOf(const std::string& id, const std::string& members) {
  return FromJson(members, FromJson<v1::Course>(R"("tenant":"acme","campus":"north","id":")" + id + "\""));
}

class CoursesTest : public OwnedTest {
 protected:
  void Put(const std::string& id, const std::string& members) { PutAll({CourseOf(id, members)}); }

  void PutAll(const std::vector<v1::Course>& courses) {
    std::string requests;
    for (std::size_t i = 0; i < courses.size(); ++i) {
      absl::StrAppend(&requests, requests.empty() ? "" : ",", R"({"method":"PUT","path":"/courses/)", courses[i].id(),
                      R"(","body":)");
      std::string body;
      AppendJson(courses[i], body);
      // As a JSON integer, a negative zero would lose its sign.
      absl::StrAppend(&requests, absl::StrReplaceAll(body, {{":-0,", R"(:"-0",)"}}), "}");
      if (i % 500 != 499 && i + 1 != courses.size()) continue;
      const Reply reply = Write("POST", "/operations:batch", R"({"requests":[)" + requests + "]}");
      EXPECT_EQ(reply.body.find(R"("status":4)"), std::string::npos) << reply.body.substr(0, 1000);
      requests.clear();
    }
  }

  std::vector<std::string> Ids(const std::string& target, const std::string& tenants = "*") {
    return FieldOfItems(Get(target, As(tenants)), "id");
  }
};

}  // namespace daybook::app::owned

#endif  // DAYBOOK_APP_TESTS_COURSES_H_
