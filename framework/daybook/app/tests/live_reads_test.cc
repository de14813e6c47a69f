// Tests reads with If-None-Match and Prefer: wait.
#include <cstddef>
#include <future>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "daybook/app/tests/courses.h"
#include "daybook/base/internal/budget.h"

namespace daybook::app::owned {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::StartsWith;

class LiveReadsTest : public CoursesTest {
 protected:
  void SetUp() override {
    App app = SortedCourseApp();
    app.List<Courses, v1::Course>("/campuses/{campus}/courses");
    app.View<Courses, v1::Course>("/campuses/{campus}/courses/{id}");
    Start(app.Totals<Courses>("/reports").Sum("seats"));
    Put("1", R"("title":"Art","seats":3)");
  }

  static daybook::internal::Allowance& Connections() {
    return daybook::internal::Budget::OfProcess().http_subscriptions();
  }
  static bool AreWaiting(std::size_t count) {
    return testing::Eventually([&] { return Connections().used() == count; });
  }

  std::string TagOf(const std::string& target, const std::string& tenants) {
    return std::string(Get(target, As(tenants)).Header("ETag"));
  }
  Headers LiveHeaders(const std::string& target, const std::string& tenants, const std::string& seconds = "60") {
    return As(tenants, "", {{"if-none-match", TagOf(target, tenants)}, {"prefer", "wait=" + seconds}});
  }

  template <class Work>
  auto InBackground(Work work) -> std::future<decltype(work())> {
    std::packaged_task<decltype(work())()> task(std::move(work));
    auto result = task.get_future();
    threads_.emplace_back(std::move(task));
    return result;
  }

  // Returns once the request waits.
  std::future<Reply> Watch(const std::string& target, const std::string& tenants) {
    const std::size_t before = Connections().used();
    auto reply = InBackground([port = running_->http_port(), target, headers = LiveHeaders(target, tenants)] {
      return http::testing::Client(port, absl::Seconds(30)).Send("GET", target, headers, "").value();
    });
    EXPECT_TRUE(AreWaiting(before + 1));
    return reply;
  }

 private:
  std::vector<std::jthread> threads_;
};

TEST_F(LiveReadsTest, EveryReadHasATagThatChangesWithItsResponse) {
  for (const char* const target : {"/courses", "/campuses/north/courses/1", "/reports"}) {
    const std::string tag = TagOf(target, "acme");
    EXPECT_THAT(tag, StartsWith("W/\""));
    Put("2", R"("tenant":"globex","seats":1)");
    EXPECT_EQ(Get(target, As("acme", "", {{"if-none-match", tag}})).status, 304) << target;
    Put("1", absl::StrCat(R"("seats":)", std::string_view(target).size()));
    EXPECT_EQ(Get(target, As("acme", "", {{"if-none-match", tag}, {"prefer", "wait=60"}})).status, 200) << target;
  }
}

TEST_F(LiveReadsTest, AWaitWithoutAChangeEndsWith304) {
  const Reply reply = Get("/courses", LiveHeaders("/courses", "acme", "1"));
  EXPECT_EQ(reply.status, 304);
  EXPECT_EQ(reply.Header("Preference-Applied"), "wait=1");
  EXPECT_TRUE(AreWaiting(0));
}

TEST_F(LiveReadsTest, AChangeEndsTheWaitsThatShowIt) {
  std::future<Reply> own = Watch("/courses", "acme");
  std::future<Reply> all = Watch("/courses", "*");
  std::future<Reply> campus = Watch("/campuses/north/courses", "*");
  std::future<Reply> view = Watch("/campuses/north/courses/1", "acme");
  std::future<Reply> totals = Watch("/reports", "acme");
  std::future<Reply> filtered = Watch("/courses?seats.gte=100", "acme");

  Put("2", R"("tenant":"globex","campus":"south")");
  EXPECT_THAT(FieldOfItems(all.get(), "id"), ElementsAre("1", "2"));
  Put("1", R"("seats":4)");
  EXPECT_THAT(FieldOfItems(own.get(), "seats"), ElementsAre("4"));
  EXPECT_THAT(FieldOfItems(campus.get(), "seats"), ElementsAre("4"));
  EXPECT_THAT(FieldOfItems(totals.get(), "seats"), ElementsAre("4"));
  EXPECT_THAT(view.get().body, HasSubstr(R"("seats":4)"));
  Put("3", R"("seats":100)");
  EXPECT_THAT(FieldOfItems(filtered.get(), "id"), ElementsAre("3"));
}

TEST_F(LiveReadsTest, ARowThatMovesToAnotherClientLeavesTheOldClientsReads) {
  std::future<Reply> list = Watch("/courses", "acme");
  std::future<Reply> totals = Watch("/reports", "acme");
  std::future<Reply> view = Watch("/campuses/north/courses/1", "acme");
  // This wait outlasts the first refreshes of the others, so only the change itself can wake them.
  EXPECT_EQ(Get("/courses", LiveHeaders("/courses", "acme", "2")).status, 304);
  Put("1", R"("tenant":"globex")");
  EXPECT_THAT(FieldOfItems(list.get(), "id"), IsEmpty());
  EXPECT_THAT(FieldOfItems(totals.get(), "seats"), IsEmpty());
  EXPECT_EQ(view.get().status, 403);
}

TEST_F(LiveReadsTest, ParkedEventsEndTheWait) {
  std::future<Reply> list = Watch("/courses", "acme");
  EXPECT_EQ(Send("PUT", "/courses/2", As("*"), R"({"tenant":"acme"})").status, 202);
  EXPECT_THAT(list.get().body, HasSubstr("changes-parked"));
}

TEST_F(LiveReadsTest, AClientThatLeavesFreesItsConnection) {
  const Headers headers = LiveHeaders("/courses", "acme");
  EXPECT_FALSE(
      http::testing::Client(running_->http_port(), absl::Seconds(1)).Send("GET", "/courses", headers, "").ok());
  EXPECT_TRUE(AreWaiting(0));
}

TEST_F(LiveReadsTest, AConnectionServesFurtherRequestsAfterAWait) {
  http::testing::Client client(running_->http_port());
  EXPECT_EQ(client.Send("GET", "/courses", LiveHeaders("/courses", "acme", "1"), "").value().status, 304);
  EXPECT_EQ(client.Send("GET", "/courses", As("acme"), "").value().status, 200);
}

TEST_F(LiveReadsTest, WaitsAreRefusedBeforeOrdinaryReads) {
  const daybook::internal::Lease others(Connections(), Connections().limit());
  EXPECT_THAT(Get("/courses", LiveHeaders("/courses", "acme")).body, HasSubstr("overloaded"));
  EXPECT_EQ(Get("/courses", As("acme")).status, 200);
}

TEST_F(LiveReadsTest, AStopEndsTheWait) {
  std::future<Reply> list = Watch("/courses", "acme");
  running_->Stop();
  EXPECT_EQ(list.get().status, 304);
}

TEST_F(LiveReadsTest, GrpcReturnsThePageOnceItDiffers) {
  const auto channel =
      ::grpc::CreateChannel(absl::StrCat("127.0.0.1:", running_->grpc_port()), ::grpc::InsecureChannelCredentials());
  const auto list = [channel](const Headers& more, absl::Duration timeout) {
    ::grpc::ClientContext context;
    context.set_deadline(absl::ToChronoTime(absl::Now() + timeout));
    for (const auto& [name, value] : As("acme", "", more)) context.AddMetadata(name, value);
    const ::grpc::internal::RpcMethod method("/access_test.v1.Courses/List", ::grpc::internal::RpcMethod::NORMAL_RPC);
    v1::CoursePage page;
    EXPECT_TRUE(
        ::grpc::internal::BlockingUnaryCall(channel.get(), method, &context, v1::ListCoursesRequest(), &page).ok());
    const auto tag = context.GetServerTrailingMetadata().find("etag");
    if (tag == context.GetServerTrailingMetadata().end()) return std::pair(-1, std::string());
    return std::pair(page.items_size(), std::string(tag->second.data(), tag->second.size()));
  };
  const auto first = list({}, absl::Seconds(30));
  const Headers live = {{"if-none-match", first.second}, {"prefer", "wait=60"}};
  auto changed = InBackground([=] { return list(live, absl::Seconds(60)); });
  EXPECT_EQ(list({{"if-none-match", first.second}, {"prefer", "wait=1"}}, absl::Seconds(30)), first);
  Put("2", R"("title":"Law")");
  EXPECT_EQ(changed.get().first, 2);
}

}  // namespace
}  // namespace daybook::app::owned
