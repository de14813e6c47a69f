// The History route.
#include <string>
#include <utility>

#include "daybook/app/tests/owned_accounts.h"
#include "daybook/base/clock.h"
#include "daybook/base/reason.h"
#include "daybook/v1/history.pb.h"

namespace daybook::app::owned {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

App HistoryApp() {
  App app = BasicApp();
  app.OwnedBy("tenant");
  // [history]
  app.History<Account>("/accounts/{id}/history").Needs("support");
  // [history]
  return app;
}

using EventHistoryTest = OwnedTest;

TEST_F(EventHistoryTest, PagesHaveTheEventsWithTheirMetadata) {
  settings_.partitions = 3;
  Start(HistoryApp());
  Open("a", "acme", "x");
  Open("b", "acme");
  Enable("a");
  const std::string token(Write("DELETE", "/accounts/a").Header("Consistency-Token"));
  const Reply first = Get("/accounts/a/history?limit=2", As("acme", "support", {{"Consistency-Token", token}}));
  EXPECT_THAT(FieldOfItems(first, "revision"), ElementsAre("1", "2"));
  EXPECT_THAT(FieldOfItems(first, "type"), ElementsAre("access_test.v1.Opened", "access_test.v1.Enabled"));
  EXPECT_THAT(FieldOfItems(first, "caller"), ElementsAre("ann", "ann"));
  EXPECT_THAT(FieldOfItems(first, "event"), ElementsAre(R"({"tenant":"acme","name":"x"})", "{}"));
  EXPECT_TRUE(ParseTimestamp(FieldOfItems(first, "time").at(0)).ok());
  const Reply last = Get("/accounts/a/history?limit=1&cursor=" + CursorOf(first));
  EXPECT_THAT(FieldOfItems(last, "revision"), ElementsAre("3"));
  EXPECT_EQ(CursorOf(last), "");
  for (const std::string& query : {"cursor=" + CursorOf(first), std::string("limit=201"), std::string("name=x")}) {
    EXPECT_EQ(Get("/accounts/b/history?" + query).status, 400) << query;
  }
}

TEST_F(EventHistoryTest, OpenApiTellsTheItemsApartByTheirType) {
  Start(HistoryApp());
  const boost::json::value api = boost::json::parse(Get("/openapi.json").body);
  const boost::json::value& items = api.at("paths")
                                        .at("/accounts/{id}/history")
                                        .at_pointer("/get/responses/200/content/application~1json/schema")
                                        .at_pointer("/properties/items/items");
  EXPECT_EQ(items.at("oneOf").as_array().size(), 3U);
  EXPECT_EQ(items.at_pointer("/discriminator/propertyName"), "type");
  const std::string reference(items.at_pointer("/discriminator/mapping/access_test.v1.Enabled").as_string());
  const boost::json::value& enabled = api.at_pointer(reference.substr(1));
  EXPECT_EQ(boost::json::serialize(enabled.at_pointer("/properties/type/enum")), R"(["access_test.v1.Enabled"])");
  EXPECT_EQ(enabled.at_pointer("/properties/event/$ref"), "#/components/schemas/access_test.v1.Enabled");
  EXPECT_EQ(enabled.at("required").as_array().size(), enabled.at("properties").as_object().size());
}

TEST_F(EventHistoryTest, AnEventFromAnotherSystemHasTwoTimes) {
  const std::string source = "2012-03-01T12:00:00.000000Z";
  Start(HistoryApp());
  Open("a", "acme");
  running_.reset();
  {
    const auto engine = HistoryApp().Open({.data_dir = settings_.data_dir}).value();
    const runtime::CommandOptions options = {.source_time = ParseTimestamp(source).value()};
    ASSERT_EQ(engine->executor<Account>().ExecuteAndWait("a", v1::Enable(), options)->event_count, 1U);
  }
  Start(HistoryApp());
  const Reply page = Get("/accounts/a/history");
  const std::vector<std::string> recorded = FieldOfItems(page, "recorded_time");
  EXPECT_THAT(FieldOfItems(page, "time"), ElementsAre(recorded.at(0), source));
  EXPECT_GT(recorded.at(1), recorded.at(0));
  EXPECT_THAT(http::testing::Client(running_->admin_port()).Get("/state?stream=account/a&at=" + recorded.at(0))->body,
              HasSubstr("ambiguous. Revision 2 happened at its source at 2012"));
}

TEST_F(EventHistoryTest, RolesAndOwnersApplyAndAnUnknownKeyIsNotFound) {
  Start(HistoryApp().History<Account>("/v2/accounts/{id}/history"));
  Open("a", "acme");
  EXPECT_THAT(Get("/v2/accounts/a/history", As("acme")).body, HasSubstr("needs the role support"));
  for (const std::string& id : {std::string("none"), std::string(300, 'x')}) {
    EXPECT_EQ(Get("/accounts/" + id + "/history").status, 404);
    EXPECT_THAT(Get("/accounts/" + id + "/history", As("other", "support")).body, HasSubstr("client-not-allowed"));
  }
  EXPECT_THAT(Get("/accounts/a/history", As("other", "support")).body, HasSubstr("client-not-allowed"));
}

TEST_F(EventHistoryTest, LargeEventsEndAPageEarly) {
  Start(HistoryApp());
  for (int i = 0; i < 3; ++i) Open("a", "acme", std::string(400'000, 'x'));
  const Reply first = Get("/accounts/a/history");
  EXPECT_THAT(FieldOfItems(first, "revision"), ElementsAre("1", "2"));
  EXPECT_THAT(FieldOfItems(Get("/accounts/a/history?cursor=" + CursorOf(first)), "revision"), ElementsAre("3"));
}

TEST_F(EventHistoryTest, OldEventsAppearAsTodaysTypes) {
  Start(HistoryApp());
  Open("a", "acme");
  Enable("a");
  using Renamed = AccountWith<v1::Activated>;
  AggregateOptions options;
  options.upcasters.Rename("access_test.v1.Enabled", "access_test.v1.Activated");
  Start(NewApp().Add<Renamed>(options).History<Renamed>("/accounts/{id}/history"));
  EXPECT_THAT(FieldOfItems(Get("/accounts/a/history"), "type"),
              ElementsAre("access_test.v1.Opened", "access_test.v1.Activated"));
}

TEST_F(EventHistoryTest, ASplitEventAppearsAsItsPartsAndADroppedOneNotAtAll) {
  using Changed = AccountWith<v1::Activated>;
  const auto revisions_with = [&](AggregateOptions options) {
    Start(NewApp().Add<Changed>(std::move(options)).History<Changed>("/accounts/{id}/history"));
    return FieldOfItems(Get("/accounts/a/history"), "revision");
  };
  Start(HistoryApp());
  Open("a", "acme");
  Enable("a");
  AggregateOptions split;
  split.upcasters.Split<v1::Enabled>([](const v1::Enabled&) { return Emit(v1::Activated(), v1::Closed()); });
  EXPECT_THAT(revisions_with(split), ElementsAre("1", "2", "2"));
  AggregateOptions dropped;
  dropped.upcasters.Drop<v1::Enabled>();
  EXPECT_THAT(revisions_with(dropped), ElementsAre("1"));
}

TEST_F(EventHistoryTest, GrpcServesTheSamePages) {
  Start(HistoryApp());
  Open("a", "acme", "x");
  Enable("a");
  const std::string read = "/daybook.v1.Histories/Read";
  daybook::v1::HistoryRequest request;
  request.set_id("a");
  request.set_limit(1);
  daybook::v1::HistoryPage page;
  EXPECT_EQ(ReasonOf(Call(read, request, page, As("acme", "support"))), "BAD_PARAMETER");
  request.set_category("account");
  EXPECT_EQ(ReasonOf(Call(read, request, page, As("acme"))), "ROLE_REQUIRED");
  EXPECT_EQ(ReasonOf(Call(read, request, page, As("other", "support"))), "CLIENT_NOT_ALLOWED");
  ASSERT_TRUE(Call(read, request, page, As("acme", "support")).ok());
  ASSERT_EQ(page.items_size(), 1);
  v1::Opened opened;
  EXPECT_TRUE(page.items(0).event().UnpackTo(&opened));
  EXPECT_EQ(opened.name(), "x");
  EXPECT_EQ(page.items(0).caller(), "ann");
  EXPECT_GT(page.items(0).time().seconds(), 0);
  EXPECT_EQ(page.next_cursor(), CursorOf(Get("/accounts/a/history?limit=1")));
}

TEST_F(EventHistoryTest, ARouteThatCannotWorkIsRefused) {
  EXPECT_THAT(Refusal(BasicApp().History<Account>("/history")), HasSubstr("its path needs {id}"));
  EXPECT_THAT(Refusal(NewApp().History<Account>("/accounts/{id}/history")), HasSubstr("add its aggregate first"));
}

}  // namespace
}  // namespace daybook::app::owned
