// Decisions across aggregates, as a service and its tests use them.
#include "daybook/app/tests/recipes.h"

#include <gmock/gmock.h>
#include <gtest/gtest-spi.h>
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/app/app.h"
#include "daybook/http/testing/client.h"
#include "daybook/projection/internal/event_source.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/fake_clock.h"
#include "daybook/testing/internal/data_fault.h"
#include "daybook/testing/spec.h"
#include "daybook/testing/temporary_directory.h"

namespace recipes_test {
namespace {

using daybook::http::Method;
using daybook::http::testing::Client;
using daybook::http::testing::Reply;
using daybook::testing::DataFault;
using daybook::testing::Spec;
using ::testing::HasSubstr;

daybook::App RecipesApp() {
  daybook::App app({.name = "recipes"});
  app.Add<Course>().Add<Student>().Add<Series>().Add<Invoice>().Add<User>().Add<Product>().Add<Cart>();
  app.Command<Course, v1::Offer>(Method::kPut, "/courses/{id}");
  app.Command<Student, v1::Enrol>(Method::kPut, "/students/{id}/courses/{course}");
  app.Command<Invoice, v1::Issue>(Method::kPut, "/invoices/{id}");
  app.Command<Product, v1::SetPrice>(Method::kPut, "/products/{id}");
  app.Command<Cart, v1::CheckOut>(Method::kPut, "/carts/{id}");
  return app;
}

TEST(RecipeSpecTest, ShowsWhatOtherAggregatesGet) {
  // [spec]
  Spec<Student>()
      .On("ada")
      .GivenOther<Course>("algebra", Text<v1::Offered>("seats: 1"))
      .When(Text<v1::Enrol>("course: 'algebra'"))
      .Then(Text<v1::Enrolled>("course: 'algebra'"))
      .ThenOther<Course>("algebra", Text<v1::SeatTaken>("student: 'ada'"));
  // [spec]
  Spec<Student> full;
  full.GivenOther<Course>("algebra", v1::Offered()).When(Text<v1::Enrol>("course: 'algebra'"));
  full.ThenRejected(Code::kFailedPrecondition, "COURSE_FULL").ThenOther<Course>("algebra");
  EXPECT_NONFATAL_FAILURE(full.ThenOther<Course>("algebra", v1::SeatTaken()), "the events of course/algebra differ");
  full.WithSeveralPartitions()
      .When(Text<v1::Enrol>("course: 'algebra'"))
      .ThenRejected(Code::kFailedPrecondition, "ACROSS_PARTITIONS");
}

TEST(RecipeSpecTest, ARejectedLeadDiscardsItsParts) {
  Spec<Invoice> invoice;
  invoice.When(v1::Issue()).ThenRejected(Code::kInvalidArgument, "NO_AMOUNT").ThenOther<Series>("main");
  invoice.When(Text<v1::Issue>("amount: 5")).Then(Text<v1::Issued>("number: 1"));
}

TEST(RecipeSpecTest, ATaggedEventHasItsPayloadAndTime) {
  Spec<User> user;
  user.GivenTagged("other", Text<v1::Released>("name: 'ada' reserved_days: 1"), Timestamp::FromMicros(5));
  user.At(Timestamp::FromMicros(kDayUs + 4))
      .When(Text<v1::Claim>("name: 'ada'"))
      .ThenRejected(Code::kAlreadyExists, "NAME_RESERVED");
  user.At(Timestamp::FromMicros(kDayUs + 5))
      .When(Text<v1::Claim>("name: 'ada'"))
      .Then(Text<v1::Claimed>("name: 'ada'"));
}

class RecipesTest : public ::testing::Test {
 protected:
  void Start(std::size_t partitions = 1, const daybook::App& app = RecipesApp()) {
    running_.reset();
    daybook::app::Settings settings = daybook::app::Settings::ForTests(directory_.path());
    settings.partitions = partitions;
    settings.edges.admission.read_clients_header = "x-read";
    settings.edges.admission.write_clients_header = "x-write";
    running_ = app.Start(settings).value();
  }
  // Stops the service, and opens its data.
  std::unique_ptr<daybook::app::Engine> Reopen() {
    running_.reset();
    return RecipesApp().Open({.data_dir = directory_.path(), .clock = &clock_}).value();
  }
  Reply Send(std::string_view method, const std::string& path, const std::string& body, const std::string& clients) {
    return Client(running_->http_port(), absl::Minutes(1))
        .Send(method, path, {{"x-caller-identity", "test"}, {"x-read", clients}, {"x-write", clients}}, body)
        .value();
  }
  Reply Put(const std::string& path, const std::string& body = "{}", const std::string& clients = "*") {
    return Send("PUT", path, body, clients);
  }
  template <class Request>
  static std::vector<Reply> Race(std::size_t count, const Request& request) {
    std::vector<Reply> replies(count);
    std::vector<std::jthread> callers;
    for (std::size_t i = 0; i < count; ++i) callers.emplace_back([&, i] { replies[i] = request(i); });
    callers.clear();
    return replies;
  }

  daybook::testing::TemporaryDirectory directory_;
  daybook::testing::FakeClock clock_{daybook::Clock::System().Now()};
  std::unique_ptr<daybook::RunningApp> running_;
};

TEST_F(RecipesTest, RacingEnrolmentsKeepBothLimitsAndEachRefusalIsInItsResponse) {
  Start();
  // Student 0 wants 20 courses with free seats, and 180 others want course 0, which has 30.
  for (int course = 0; course <= 20; ++course) Put(absl::StrCat("/courses/", course), R"({"seats":30})");
  std::map<std::string, int> results;
  const auto enrol = [&](std::size_t i) {
    return Put(absl::StrCat("/students/", i < 20 ? 0 : i, "/courses/", i < 20 ? i + 1 : 0));
  };
  for (const Reply& reply : Race(200, enrol)) {
    for (const char* const result : {"succeeded", "course-full", "too-many-courses"}) {
      if (reply.body.find(result) != std::string::npos) ++results[absl::StrCat(reply.status, " ", result)];
    }
  }
  SCOPED_TRACE(DataFault("a limit was exceeded, or a seat was lost"));
  EXPECT_EQ(results, (std::map<std::string, int>{
                         {"202 succeeded", 40}, {"409 course-full", 150}, {"409 too-many-courses", 10}}));
  const auto engine = Reopen();
  EXPECT_EQ(engine->executor<Course>().Load("0")->state.free_seats(), 0U);
  EXPECT_EQ(engine->executor<Student>().Load("0")->state.courses_size(), 10);
  EXPECT_EQ(engine->store().DurableWatermark().value(), 21U + 2 * 40);
}

TEST_F(RecipesTest, InvoiceNumbersHaveNoGapsDespiteRefusalsAndRepeats) {
  Start();
  Race(80, [&](std::size_t i) {
    return Put(absl::StrCat("/invoices/", i % 40), absl::StrCat(R"({"amount":)", i % 2, "}"));
  });
  const auto engine = Reopen();
  std::set<std::uint64_t> numbers;
  for (int i = 0; i < 40; ++i) numbers.insert(engine->executor<Invoice>().Load(absl::StrCat(i))->state.number());
  EXPECT_EQ(numbers.size(), 21U) << DataFault("a number was given twice");
  EXPECT_EQ(*numbers.rbegin(), 20U) << DataFault("a number was skipped");
}

TEST_F(RecipesTest, AReleasedNameIsReservedForItsDays) {
  const auto claim = [&](const char* user) {
    return Reopen()
        ->executor<User>()
        .ExecuteAndWait(user, Text<v1::Claim>("name: 'ada'"), {})
        ->rejection.value_or(Reject())
        .reason;
  };
  EXPECT_EQ(claim("1"), "");
  EXPECT_EQ(claim("2"), "NAME_TAKEN");
  ASSERT_TRUE(Reopen()->executor<User>().ExecuteAndWait("1", v1::Release(), {}).ok());
  clock_.Advance(absl::Hours(71));
  EXPECT_EQ(claim("2"), "NAME_RESERVED");
  clock_.Advance(absl::Hours(1));
  EXPECT_EQ(claim("2"), "");
}

TEST_F(RecipesTest, ARenameFreesTheOldNameAndTakesTheNewOne) {
  const auto engine = Reopen();
  const auto refusal = [&](const char* user, const User::Command& command) {
    return engine->executor<User>().ExecuteAndWait(user, command, {})->rejection.value_or(Reject()).reason;
  };
  EXPECT_EQ(refusal("1", Text<v1::Claim>("name: 'ada'")), "");
  EXPECT_EQ(refusal("1", Text<v1::Rename>("name: 'eve'")), "");
  EXPECT_EQ(refusal("2", Text<v1::Claim>("name: 'ada'")), "");
  EXPECT_EQ(refusal("2", Text<v1::Rename>("name: 'eve'")), "NAME_TAKEN");
}

TEST(RecipeDeclarationTest, AClientIdWithoutOwnedByLeavesNoDefaultForTimers) {
  EXPECT_THAT((RecipesApp().Outbox<Withdrawals, Course>().Open({}).status().ToString()),
              HasSubstr("Add OwnedBy(\"client_id\") to hold them to one client, or AcrossOwners()"));
}

TEST_F(RecipesTest, ACancellationReachesEveryStudent) {
  constexpr int kStudents = 1500;  // more than an outbox sends at once
  const auto engine = RecipesApp().Outbox<Withdrawals, Course>().AcrossOwners().Open({.partitions = 3}).value();
  auto& students = engine->executor<Student>();
  ASSERT_TRUE(engine->executor<Course>().ExecuteAndWait("north.art", Text<v1::Offer>("seats: 2000"), {}).ok());
  for (int i = 0; i < kStudents; ++i) {
    students.Execute(absl::StrCat("north.", i), Text<v1::Enrol>("course: 'north.art'"), {},
                     [](const auto& /*outcome*/) {});
  }
  ASSERT_TRUE(engine->executor<Course>().ExecuteAndWait("north.art", v1::CancelCourse(), {}).ok());
  for (int i = 0; i < kStudents; ++i) {
    ASSERT_TRUE(
        daybook::testing::Eventually([&] { return students.Load(absl::StrCat("north.", i))->revision.value() == 2; }));
  }
}

TEST_F(RecipesTest, ACartIsCheckedAgainstCurrentPrices) {
  Start();
  const std::string cart = R"({"lines":[{"product":"tea","price":3},{"product":"tea","price":3}]})";
  EXPECT_EQ(Put("/carts/1", cart).status, 404);
  Put("/products/tea", R"({"price":3})");
  EXPECT_EQ(Put("/carts/1", cart).status, 202);
  Put("/products/tea", R"({"price":4})");
  EXPECT_THAT(Put("/carts/2", cart).body, HasSubstr("price-changed"));
  EXPECT_EQ(Put("/carts/2", R"({"lines":[{}]})").status, 400);
}

TEST_F(RecipesTest, ARestrictedCallerUsesOnlyItsOwnAndSharedAggregates) {
  Start();
  Put("/courses/algebra", R"({"seats":9,"client_id":"a"})");
  Put("/products/tea", R"({"price":3,"client_id":"a"})");
  const auto cart = [](const std::string& client) {
    return R"({"lines":[{"product":"tea","price":3}],"client_id":")" + client + "\"}";
  };
  EXPECT_EQ(Put("/students/1/courses/algebra", R"({"client_id":"a"})", "a").status, 202);
  EXPECT_EQ(Put("/students/2/courses/algebra", R"({"client_id":"b"})", "b").status, 403);
  EXPECT_EQ(Put("/students/2/courses/missing", R"({"client_id":"b"})", "b").status, 403);
  EXPECT_EQ(Put("/carts/1", cart("a"), "a").status, 202);
  EXPECT_EQ(Put("/carts/2", cart("b"), "b").status, 403);
  const std::string batch = R"({"requests":[{"method":"PUT","path":"/carts/2","body":)" + cart("b") + "}]}";
  EXPECT_THAT(Send("POST", "/operations:batch", batch, "b").body, HasSubstr("client-not-allowed"));
  EXPECT_EQ(Put("/invoices/1", R"({"amount":1,"client_id":"b"})", "b").status, 202) << "it acts as the service";
  Start(1, RecipesApp().Shared<Product>());
  EXPECT_EQ(Put("/carts/2", cart("b"), "b").status, 202);
}

TEST_F(RecipesTest, DifferentPlacementsNeverSucceedByLuck) {
  Start(2);
  Put("/courses/north.algebra", R"({"seats":30})");
  EXPECT_EQ(Put("/students/north.ada/courses/north.algebra").status, 202);
  for (int campus = 0; campus < 16; ++campus) {
    EXPECT_THAT(Put(absl::StrCat("/students/", campus, ".ada/courses/north.algebra")).body,
                HasSubstr("across-partitions"));
  }
}

TEST_F(RecipesTest, AReadModelsBatchNeverEndsInsideACommand) {
  const auto engine = Reopen();
  for (const char* const key : {"1", "2"})
    ASSERT_TRUE(engine->executor<Invoice>().ExecuteAndWait(key, Text<v1::Issue>("amount: 1"), {}).ok());
  daybook::projection::StoreEventSource source(engine->store());
  const auto feed = source.Open({}).value();
  for (const char* const lead : {"invoice/1", "invoice/2"}) {
    EXPECT_EQ(feed->NextBatch({.events_max = 1}, absl::ZeroDuration())->back().stream, lead);
  }
}

TEST_F(RecipesTest, TheConsoleShowsAllPartsFromEitherEvent) {
  Start();
  Put("/invoices/1", R"({"amount":1})");
  for (const std::string event : {"0:1", "0:2"}) {
    EXPECT_THAT(Client(running_->admin_port()).Get("/console/causes?event=" + event)->body,
                ::testing::AllOf(HasSubstr("series/main"), HasSubstr("invoice/1"), HasSubstr(R"("parent":"0:2")")));
  }
}

}  // namespace
}  // namespace recipes_test
