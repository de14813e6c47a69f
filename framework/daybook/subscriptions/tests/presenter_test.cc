#include <gmock/gmock.h>

#include <optional>
#include <string>

#include "daybook/subscriptions/tests/tabs.h"

namespace daybook::subscriptions {
namespace {

class PresenterTest : public TabsTest {
 protected:
  static std::optional<PresentedEvent> Present(const store::EventView& event) {
    pb::Ordered ordered;
    if (event.type != ordered.GetTypeName() || !ordered.ParseFromString(std::string(event.data))) return std::nullopt;
    return PresentedEvent{.attributes = {{"specversion", "1.0"},
                                         {"id", "7"},
                                         {"source", "/bar"},
                                         {"type", "sold"},
                                         {"subject", ordered.item()}},
                          .data = "[1,\r\n2]",
                          .is_json = ordered.cents() == 1};
  }

  void SetUp() override {
    app_.Add<Tab>().With(Serve(Present));
    app_.Command<Tab, pb::Order>(http::Method::kPut, "/tabs/{id}");
    app_.Command<Tab, pb::Settle>(http::Method::kDelete, "/tabs/{id}");
    Start(app_);
  }

  App app_{{.name = "tabs", .about = "Tabs.", .version = "1"}};
};

TEST_F(PresenterTest, AWaitingSubscriberIsFilteredByThePresentedAttributes) {
  Follower follower(channel_, After("", "sol*", "cake"));
  EXPECT_EQ(follower.CatchUp().types_size(), 0);
  Order("a", 1, 1, "tea");
  Settle("a");
  Order("a", 1, 1, "cake");
  const v1::Page page = follower.CatchUp(1);
  ASSERT_EQ(RevisionsIn(page), "cake@3 ");
  EXPECT_EQ(page.events(0).id(), "7");
  EXPECT_EQ(page.events(0).data(), "[1,\r\n2]");
  EXPECT_EQ(page.events(0).attributes_size(), 5);
  EXPECT_EQ(Follower(channel_, After("", "bought")).CatchUp().events_size(), 0);
}

TEST_F(PresenterTest, SourceAndSinceApplyToThePresentedEvent) {
  Order("a");
  const auto matches = [&](const std::string& query) {
    const http::testing::Reply reply = client_->Get("/events?wait=0&" + query).value();
    EXPECT_EQ(reply.status, 200) << reply.body;
    return reply.body.find("sold") != std::string::npos;
  };
  EXPECT_TRUE(matches("source=/shop&source=/b*&since=1970-01-01"));
  EXPECT_FALSE(matches("source=/b"));
  EXPECT_FALSE(matches("since=1970-01-02"));
}

TEST_F(PresenterTest, JsonDataStaysOnOneLineAndOtherDataIsEncoded) {
  Order("a", 1);
  Order("a", 2);
  const std::string body = client_->Get("/events").value_or(http::testing::Reply()).body;
  EXPECT_THAT(body, ::testing::HasSubstr(R"("subject":"tea","type":"sold","data":[1,2]})"));
  EXPECT_THAT(body, ::testing::HasSubstr(R"("data_base64":"WzEsDQoyXQ=="})"));
}

}  // namespace
}  // namespace daybook::subscriptions
