#include <gmock/gmock.h>
#include <google/protobuf/descriptor.pb.h>
#include <gtest/gtest.h>

#include <optional>
#include <stdexcept>
#include <string>
#include <variant>

#include "daybook/base/reason.h"
#include "daybook/subscriptions/tests/tabs.h"
#include "daybook_test/v1/tab_public.pb.h"

namespace daybook::subscriptions {
namespace {

namespace api = daybook_test::v1;

struct PublicTab : Tab {
  // [public]
  using PublicEvent = std::variant<api::LargeOrder, api::TabClosed>;

  static std::optional<PublicEvent> PublicEventOf(const pb::Ordered& event) {
    if (event.cents() < 10'000) return std::nullopt;  // stays private
    api::LargeOrder order;
    order.set_cents(event.cents());
    return order;
  }
  static std::optional<PublicEvent> PublicEventOf(const State& after, const pb::Settled&) {
    api::TabClosed closed;
    closed.set_total_cents(after.cents());
    return closed;
  }
  // [public]
};

// An earlier release.
struct TabInEuros {
  static constexpr std::string_view kCategory = Tab::kCategory;
  using State = Tab::State;
  using Command = Tab::Command;
  using Event = std::variant<pb::OrderedInEuros>;

  static Decision<Event> Decide(const State&, const pb::Order& order, const Context&) {
    pb::OrderedInEuros ordered;
    ordered.set_euros(order.cents() / 100);
    return Emit(ordered);
  }
  static Decision<Event> Decide(const State&, const pb::Settle&, const Context&) { return Unchanged{}; }
  static void Evolve(State&, const pb::OrderedInEuros&) {}
};

AggregateOptions FromEuros() {
  AggregateOptions options;
  options.upcasters.Add<pb::OrderedInEuros, pb::Ordered>([](const pb::OrderedInEuros& old) {
    if (old.euros() == 13) throw std::runtime_error("13 euros");
    pb::Ordered ordered;
    ordered.set_cents(old.euros() * 100);
    return ordered;
  });
  return options;
}

// Returns "1:TabClosed=5 ", with the revision. Both public types have their amount in field 1.
std::string AmountsIn(const v1::Page& page) {
  std::string text;
  for (const v1::Event& event : page.events()) {
    api::LargeOrder amount;
    EXPECT_TRUE(amount.ParseFromString(event.data()));
    absl::StrAppend(&text, event.revision(), ":", event.type().substr(16), "=", amount.cents(), " ");
  }
  return text;
}

using PublicEventsTest = TabsTest;

TEST_F(PublicEventsTest, OldEventsAreUpcastBeforeTheFilter) {
  Start(TabApp<TabInEuros>());
  Order("a", 300);
  Start(TabApp(FromEuros()));
  const v1::Page page = Follower(channel_, After("", "daybook_test.v1.Ordered")).CatchUp();
  ASSERT_EQ(page.events_size(), 1);
  EXPECT_EQ(page.events(0).type(), "daybook_test.v1.Ordered");
  pb::Ordered ordered;
  ASSERT_TRUE(ordered.ParseFromString(page.events(0).data()));
  EXPECT_EQ(ordered.cents(), 300);
}

TEST_F(PublicEventsTest, AnEventThatCannotBeReadIsNeverSkipped) {
  Start(TabApp<TabInEuros>());
  Order("a", 1300);
  settings_.accept_schema_changes = {"daybook_test.v1.OrderedInEuros"};
  Start(TabApp());
  EXPECT_EQ(ReasonOf(Follower(channel_, After("", "daybook_test.v1.Settled")).Error()), "UNKNOWN_EVENT_TYPE");
  Start(TabApp(FromEuros()));
  EXPECT_TRUE(absl::IsInternal(Follower(channel_, After("")).Error()));
}

TEST_F(PublicEventsTest, SubscribersGetOnlyPublicEventsAndTheirSchemas) {
  Start(TabApp<TabInEuros>());
  Order("a", 200);
  Start(TabApp<PublicTab>(FromEuros()));
  Order("a", 10'000);
  Settle("a");
  const v1::Page first = Follower(channel_, After("")).CatchUp();
  EXPECT_EQ(AmountsIn(first), "2:LargeOrder=10000 3:TabClosed=10200 ");
  EXPECT_THAT(first.types(), ::testing::ElementsAre("daybook_test.v1.LargeOrder", "daybook_test.v1.TabClosed"));
  google::protobuf::FileDescriptorSet schemas;
  ASSERT_TRUE(schemas.ParseFromString(first.schemas()));
  ASSERT_EQ(schemas.file_size(), 1);
  EXPECT_EQ(schemas.file(0).name(), "daybook_test/v1/tab_public.proto");
  EXPECT_EQ(ReasonOf(Follower(channel_, After("", "daybook_test.v1.Ordered")).Error()), "BAD_PARAMETER");
}

TEST_F(PublicEventsTest, TheStateIsTheOneAfterTheEventWhereverASubscriberStarts) {
  Start(TabApp<PublicTab>());
  Order("a", 5);
  Settle("a");
  const std::string middle = Follower(channel_, After("end")).CatchUp().cursor();
  Order("a", 10'000, 2);
  Settle("a");
  Settle("a");
  Order("a", 1);
  const char* const closed = "daybook_test.v1.TabClosed";
  EXPECT_EQ(AmountsIn(Follower(channel_, After(middle, closed)).CatchUp()), "5:TabClosed=20005 6:TabClosed=20005 ");
  EXPECT_EQ(AmountsIn(Follower(channel_, After("", closed)).CatchUp()),
            "2:TabClosed=5 5:TabClosed=20005 6:TabClosed=20005 ");
}

}  // namespace
}  // namespace daybook::subscriptions
