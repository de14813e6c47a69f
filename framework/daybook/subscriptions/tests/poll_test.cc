#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/json.hpp>
#include <string>

#include "daybook/erasure/sweep.h"
#include "daybook/subscriptions/tests/forgetful_tab.h"
#include "daybook/subscriptions/tests/tabs.h"
#include "daybook/testing/eventually.h"

namespace daybook::subscriptions {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

class PollTest : public TabsTest {
 protected:
  void SetUp() override { Start(TabApp()); }

  static boost::json::object PageIn(const absl::StatusOr<http::testing::Reply>& reply) {
    EXPECT_TRUE(reply.ok() && reply->status == 200) << (reply.ok() ? reply->body : reply.status().ToString());
    return boost::json::parse(reply.value().body).as_object();
  }
  boost::json::object Poll(const std::string& query) { return PageIn(client_->Get("/events?" + query)); }
  static std::string CursorOf(const boost::json::object& page) { return std::string(page.at("cursor").as_string()); }
  // Sends a request, and returns once the service has it.
  void BeginPoll(http::testing::Client& client, const std::string& query, const std::string& headers = "") {
    ASSERT_TRUE(client.SendRaw("GET /events?" + query + " HTTP/1.1\r\nHost: localhost\r\n" + headers + "\r\n").ok());
    ASSERT_TRUE(testing::Eventually([&] { return Metrics().find("\nsubscribers 1\n") != std::string::npos; }));
  }
};

TEST_F(PollTest, APageHasCloudEventsWithJsonData) {
  Order("a", 250, 1, R"(t\"ea\n)");
  const boost::json::object page = Poll("");
  EXPECT_EQ(page.at("caught_up"), true);
  EXPECT_EQ(page.at("types").as_array().size(), 2);
  const boost::json::value& event = page.at("events").at(0);
  EXPECT_EQ(event.at("specversion"), "1.0");
  EXPECT_EQ(event.at("type"), "daybook_test.v1.Ordered");
  EXPECT_EQ(event.at("subject"), "tab/a");
  const v1::Event over_grpc = Follower(channel_, After("")).CatchUp().events(0);
  EXPECT_EQ(event.at("id").as_string(), over_grpc.id());
  EXPECT_EQ(event.at("commandid").as_string(), over_grpc.command_id());
  EXPECT_EQ(event.at("datacontenttype"), "application/json");
  EXPECT_EQ(boost::json::serialize(event.at("data")), R"({"item":"t\"ea\n","cents":250})");
  const boost::json::object next = Poll("wait=0&after=" + CursorOf(page));
  EXPECT_TRUE(next.at("events").as_array().empty());
  EXPECT_EQ(CursorOf(next), CursorOf(page));
}

TEST_F(PollTest, OnlyAnErasingEventHasTheAttributeErases) {
  settings_.data_dir += "-forgetful";
  Start(TabApp<pb::ForgetfulTab>().With(erasure::Sweep({})));
  Order("a");
  Settle("a");
  for (const char* const type : {"daybook_test.v1.TabForgotten", "daybook_test.v1.TabClosed"}) {
    const boost::json::array events = Poll("").at("events").as_array();
    EXPECT_FALSE(events.at(0).as_object().contains("erases"));
    EXPECT_EQ(events.at(1).at("type"), type);
    EXPECT_EQ(events.at(1).at("erases"), "true");
    const v1::Page page = Follower(channel_, After("")).CatchUp();
    EXPECT_FALSE(page.events(0).erases());
    EXPECT_TRUE(page.events(1).erases());
    Start(TabApp<pb::PublicForgetfulTab>().With(erasure::Sweep({})));
  }
}

TEST_F(PollTest, ARequestWaitsForAMatchingEvent) {
  Order("a");
  const std::string end = CursorOf(Poll("after=end&wait=60"));
  ASSERT_TRUE(testing::Eventually([&] { return Metrics().find("\nsubscribers 0\n") != std::string::npos; }));
  http::testing::Client waiting(running_->http_port(), absl::Minutes(1));
  BeginPoll(waiting, "wait=60&subject=tab/b&after=" + end);
  Order("a");
  Order("b");
  const boost::json::object page = PageIn(waiting.ReadReply());
  ASSERT_EQ(page.at("events").as_array().size(), 1);
  EXPECT_EQ(page.at("events").at(0).at("subject"), "tab/b");
}

TEST_F(PollTest, AWaitingRequestIsWokenByAPrefixOrAnyOfItsSubjects) {
  for (const std::string filter : {"subject=tab/b*", "subject=tab/b&subject=tab/c*&subject=tab/b2"}) {
    const std::string end = CursorOf(Poll("after=end"));
    ASSERT_TRUE(testing::Eventually([&] { return Metrics().find("\nsubscribers 0\n") != std::string::npos; }));
    http::testing::Client waiting(running_->http_port(), absl::Seconds(30));
    BeginPoll(waiting, absl::StrCat("wait=60&", filter, "&after=", end));
    Order("a");
    Order("b2");
    EXPECT_EQ(PageIn(waiting.ReadReply()).at("events").at(0).at("subject"), "tab/b2") << filter;
  }
}

TEST_F(PollTest, APageEndsWithAWholeCommand) {
  Order("a", 1, 5, std::string(900'000, 'x'));
  Order("b");
  const boost::json::object page = Poll("");
  EXPECT_EQ(page.at("events").as_array().size(), 5);
  EXPECT_EQ(page.at("caught_up"), false);
  EXPECT_EQ(Poll("after=" + CursorOf(page)).at("events").at(0).at("subject"), "tab/b");
}

TEST_F(PollTest, AnEventStreamResumesAtItsLastEventId) {
  Order("a");
  const std::string cursor = CursorOf(Poll(""));
  Order("b");
  const auto reply =
      client_->Get("/events?after=end&wait=0", {{"Accept", "text/event-stream"}, {"Last-Event-ID", cursor}});
  ASSERT_TRUE(reply.ok()) << reply.status();
  EXPECT_EQ(reply->Header("Content-Type"), "text/event-stream");
  EXPECT_THAT(reply->body, StartsWith("retry: 1000\nid: " + cursor + "\n\ndata: {\"specversion\""));
  EXPECT_THAT(reply->body, HasSubstr(R"("subject":"tab/b")"));
  EXPECT_THAT(reply->body, HasSubstr("}\n\nevent: cursor\nid: 0:2:"));
}

TEST_F(PollTest, AnEventStreamGetsATemporaryErrorWithStatus200) {
  http::testing::Client waiting(running_->http_port(), absl::Minutes(1));
  BeginPoll(waiting, "wait=60", "Accept: text/event-stream\r\n");
  running_->Stop();
  const auto reply = waiting.ReadReply();
  ASSERT_TRUE(reply.ok()) << reply.status();
  EXPECT_EQ(reply->status, 200);
  EXPECT_THAT(reply->body, StartsWith("retry: 1000\n\n"));
  EXPECT_THAT(reply->body, HasSubstr("\n\nevent: unavailable\ndata: {"));
}

TEST_F(PollTest, SinceLeavesOutEarlierEvents) {
  Order("a");
  Order("b");
  const boost::json::array all = Poll("since=2000-01-01").at("events").as_array();
  ASSERT_EQ(all.size(), 2);
  const boost::json::array later = Poll("since=" + std::string(all[1].at("time").as_string())).at("events").as_array();
  ASSERT_EQ(later.size(), 1);
  EXPECT_EQ(later[0], all[1]);
}

TEST_F(PollTest, APermanentErrorIsAProblem) {
  for (const char* const query : {"types=x", "wait=61", "wait=soon", "after=&after=", "name=a%20b", "type=%",
                                  "since=", "since=today", "source=/a"}) {
    const auto reply = client_->Get(absl::StrCat("/events?", query), {{"Accept", "text/event-stream"}});
    ASSERT_TRUE(reply.ok()) << reply.status();
    EXPECT_EQ(reply->status, 400) << query;
  }
  const auto reply = client_->Get("/events?after=0:1:" + std::string(32, '0'), {{"Accept", "text/event-stream"}});
  ASSERT_TRUE(reply.ok()) << reply.status();
  EXPECT_EQ(reply->status, 409);
  EXPECT_THAT(reply->body, HasSubstr("urn:daybook:problem:log-replaced"));
}

}  // namespace
}  // namespace daybook::subscriptions
