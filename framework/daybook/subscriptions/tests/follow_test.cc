#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "daybook/base/reason.h"
#include "daybook/subscriptions/tests/tabs.h"
#include "daybook/testing/eventually.h"

namespace daybook::subscriptions {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class FollowTest : public TabsTest {
 protected:
  void SetUp() override { Start(TabApp()); }
  std::string ReasonFor(const v1::FollowRequest& request) { return ReasonOf(Follower(channel_, request).Error()); }
};

TEST_F(FollowTest, HistoryIsFollowedByNewEventsAndACursorSurvivesARestart) {
  Order("a", 250, 2);
  auto follower = std::make_unique<Follower>(channel_, After(""));
  const v1::Page history = follower->CatchUp();
  EXPECT_THAT(history.types(), ElementsAre("daybook_test.v1.Ordered", "daybook_test.v1.Settled"));
  ASSERT_EQ(RevisionsIn(history), "tab/a@1 tab/a@2 ");
  const v1::Event& second = history.events(1);
  pb::Ordered data;
  ASSERT_TRUE(data.ParseFromString(second.data()));
  EXPECT_EQ(data.cents(), 250);
  EXPECT_EQ(second.source(), "/daybook/tab/0");
  EXPECT_EQ(second.event_index(), 1);
  EXPECT_EQ(second.command_id(), history.events(0).command_id());
  EXPECT_NE(second.id(), history.events(0).id());
  Settle("a");
  const v1::Page live = follower->CatchUp(1);
  EXPECT_EQ(RevisionsIn(live), "tab/a@3 ");
  EXPECT_TRUE(live.schemas().empty());
  running_->Stop();
  EXPECT_EQ(ReasonOf(follower->Error()), "STOPPING");
  Start(TabApp());
  Order("b");
  EXPECT_EQ(RevisionsIn(Follower(channel_, After(live.cursor() + "\n")).CatchUp()), "tab/b@1 ");
}

TEST_F(FollowTest, EndSkipsTheHistory) {
  Order("a");
  Follower follower(channel_, After("end"));
  EXPECT_EQ(RevisionsIn(follower.CatchUp()), "");
  Order("b");
  EXPECT_EQ(RevisionsIn(follower.CatchUp(1)), "tab/b@1 ");
}

TEST_F(FollowTest, TheCursorAndTheLagMovePastFilteredEvents) {
  Order("a");
  v1::FollowRequest request = After("", "daybook_test.v1.Set*", "tab/b*");
  request.set_name("billing");
  auto follower = std::make_unique<Follower>(channel_, request);
  EXPECT_THAT(follower->CatchUp().cursor(), ::testing::StartsWith("0:1:"));
  Order("b");
  Settle("a");
  const auto lags = [&](int events) {
    const std::string line = absl::StrCat(R"(subscriber_lag_events{name="billing",slice="1/1"} )", events, "\n");
    return testing::Eventually([&] { return Metrics().find(line) != std::string::npos; });
  };
  EXPECT_TRUE(lags(0)) << Metrics();
  Settle("b");
  EXPECT_EQ(RevisionsIn(follower->CatchUp(1)), "tab/b@2 ");
  follower.reset();
  ASSERT_TRUE(testing::Eventually([&] { return Metrics().find("\nsubscribers 0\n") != std::string::npos; }));
  Order("c", 1, 3);
  EXPECT_TRUE(lags(3)) << Metrics();
}

TEST_F(FollowTest, SlicesOfSeveralPartitionsGetEachEventOnceAndInOrderUnderLoad) {
  settings_.data_dir += "-partitioned";
  settings_.partitions = 4;
  Start(TabApp());
  constexpr int kCommands = 200;
  std::map<std::string, int> revisions;  // the last one of each subject
  std::vector<std::unique_ptr<Follower>> slices;
  std::jthread writer([this] {
    for (int i = 0; i < kCommands; ++i) Order(std::to_string(i % 20), 1, 30);
  });
  for (const char* const slice : {"1/3", "2/3", "3/3"}) {
    v1::FollowRequest request;
    request.set_slice(slice);
    slices.push_back(std::make_unique<Follower>(channel_, request));
  }
  writer.join();
  for (int i = 0; i < 20; ++i) Settle(std::to_string(i));
  const std::string end = Follower(channel_, After("end")).CatchUp().cursor();
  for (const auto& slice : slices) {
    for (v1::Page page; page.cursor() != end;) {
      page = slice->CatchUp();
      ASSERT_FALSE(HasFailure());
      for (const v1::Event& event : page.events()) ASSERT_EQ(event.revision(), ++revisions[event.subject()]);
    }
  }
  EXPECT_EQ(revisions.size(), 20);
  EXPECT_THAT(revisions, ::testing::Each(::testing::Pair(::testing::_, kCommands / 20 * 30 + 1)));
}

TEST_F(FollowTest, ALargeCommandIsSplitIntoPagesThatAnyClientAccepts) {
  Order("a", 1, 8, std::string(900'000, 'x'));
  Follower follower(channel_, After(""));
  const absl::StatusOr<v1::Page> first = follower.Next();
  ASSERT_TRUE(first.ok()) << first.status();
  EXPECT_EQ(first->cursor(), "");
  EXPECT_FALSE(first->caught_up());
  const v1::Page rest = follower.CatchUp();
  EXPECT_EQ(first->events_size() + rest.events_size(), 8);
  EXPECT_THAT(rest.cursor(), ::testing::StartsWith("0:8:"));
}

TEST_F(FollowTest, AnEventAboveTheDefaultLimitIsSentToAClientThatAcceptsIt) {
  AggregateOptions options;
  options.upcasters.Reshape<pb::Ordered>([](pb::Ordered& event) { event.set_item(std::string(16 << 20, 'x')); });
  Start(TabApp(options));
  Order("a");
  ::grpc::ChannelArguments arguments;
  arguments.SetMaxReceiveMessageSize(64 << 20);
  const auto channel = ::grpc::CreateCustomChannel(address(), ::grpc::InsecureChannelCredentials(), arguments);
  EXPECT_GT(Follower(channel, After("")).CatchUp().ByteSizeLong(), 16 << 20);
}

TEST_F(FollowTest, AClientThatStopsReadingIsKeptAndDoesNotDelayTheShutdown) {
  settings_.edges.drain_timeout = absl::Hours(1);
  Start(TabApp());
  ::grpc::ChannelArguments arguments;
  arguments.SetInt(GRPC_ARG_HTTP2_BDP_PROBE, 0);  // a fixed window, which the events exceed
  const auto channel = ::grpc::CreateCustomChannel(address(), ::grpc::InsecureChannelCredentials(), arguments);
  Follower slow(channel, After(""));
  const Follower stalled(channel, After(""));
  for (int i = 0; i < 12; ++i) Order("a", 1, 1, std::string(900'000, 'x'));
  EXPECT_EQ(slow.CatchUp(12).events_size(), 12);
  running_->Stop();
}

TEST_F(FollowTest, ACursorOfAnotherHistoryIsRefused) {
  Order("a");
  running_.reset();
  const std::string backup = directory_.path() + "/backup";
  std::filesystem::copy(settings_.data_dir, backup, std::filesystem::copy_options::recursive);
  Start(TabApp());
  const std::string kept = Follower(channel_, After("")).CatchUp().cursor();
  Order("lost");
  const std::string lost = Follower(channel_, After("")).CatchUp().cursor();
  settings_.data_dir = backup;
  Start(TabApp());
  EXPECT_EQ(ReasonFor(After(lost)), "LOG_REPLACED");  // beyond the end
  Order("b", 1, 2);
  EXPECT_EQ(ReasonFor(After(lost)), "LOG_REPLACED");  // another event is at its position
  EXPECT_EQ(ReasonFor(After(kept + ",1" + kept.substr(1))), "LOG_REPLACED");
  EXPECT_EQ(ReasonFor(After("0:18446744073709551615" + kept.substr(3))), "LOG_REPLACED");
  EXPECT_EQ(RevisionsIn(Follower(channel_, After(kept)).CatchUp()), "tab/b@1 tab/b@2 ");
}

TEST_F(FollowTest, ARequestThatCannotMatchIsRefused) {
  EXPECT_THAT(std::string(Follower(channel_, After("", "Ordered")).Error().message()),
              HasSubstr("Ordered matches no event type. The service has: daybook_test.v1.Ordered, "));
  for (const char* const subject : {"tab", "tab/", "tabs/*", "*/1"}) {
    EXPECT_EQ(ReasonFor(After("", "", subject)), "BAD_PARAMETER") << subject;
  }
  for (const char* const cursor : {"7", "0:7", "0:7:beef", ","}) {
    EXPECT_EQ(ReasonFor(After(cursor)), "BAD_PARAMETER") << cursor;
  }
  for (const char* const slice : {"0/2", "3/2", "2", "1/0", "1/2000"}) {
    v1::FollowRequest request;
    request.set_slice(slice);
    EXPECT_EQ(ReasonFor(request), "BAD_PARAMETER") << slice;
  }
}

TEST_F(FollowTest, OnlyACallerWhoMayReadAllClientsSubscribes) {
  settings_.edges.admission.read_clients_header = "X-Read";
  settings_.edges.admission.write_clients_header = "X-Write";
  Start(TabApp());
  const auto follow = [&](const char* clients) {
    return Follower(channel_, After(""), {{"x-caller-identity", "c"}, {"x-read", clients}}).Next().status();
  };
  EXPECT_EQ(ReasonOf(follow("ACME")), "CLIENT_NOT_ALLOWED");
  EXPECT_EQ(follow("*"), absl::OkStatus());
  EXPECT_EQ(client_->Get("/events", {{"X-Caller-Identity", "c"}, {"X-Read", "ACME"}})->status, 403);
}

TEST_F(FollowTest, SubscriptionsCanNeedARole) {
  App app({.name = "tabs", .about = "Tabs.", .version = "1"});
  app.Add<Tab>().With(ServeWith({.roles = {"audit"}}));
  settings_.edges.open_access = false;
  EXPECT_THAT(app.Start(settings_).status().ToString(), ::testing::HasSubstr("--roles_header"));
  settings_.edges.admission.roles_header = "X-Roles";
  Start(app);
  for (const std::string role : {"support", "audit"}) {
    const http::testing::Headers caller = {{"x-caller-identity", "c"}, {"x-roles", role}};
    EXPECT_EQ(ReasonOf(Follower(channel_, After(""), caller).Next().status()), role == "audit" ? "" : "ROLE_REQUIRED");
    EXPECT_EQ(client_->Get("/events?wait=0", caller)->status, role == "audit" ? 200 : 403);
  }
}

// Settles each tab as soon as something is ordered.
struct Waiter {
  static constexpr std::string_view kCategory = "waiter";
  using State = google::protobuf::Empty;
  using Input = std::variant<pb::Ordered>;

  static Route RouteOf(const Recorded<pb::Ordered>& recorded) { return Route::Start(recorded.stream.key()); }
  static void React(State&, const Recorded<pb::Ordered>& recorded, Reaction& out) {
    out.Send(recorded.stream, pb::Settle());
  }
  static void React(State&, const CommandRefused&, Reaction&) {}
  static void React(State&, const DeadlineReached&, Reaction&) {}
};

TEST_F(FollowTest, TheEventsOfProcessManagersAreLeftOut) {
  App app = TabApp();
  app.Process<Waiter, process::From::kBeginning, Tab>();
  Start(app);
  Order("a");
  ASSERT_EQ(RevisionsIn(Follower(channel_, After("")).CatchUp(2)), "tab/a@1 tab/a@2 ");
  Order("b");
  const v1::Page page = Follower(channel_, After("")).CatchUp(4);
  ASSERT_EQ(RevisionsIn(page), "tab/a@1 tab/a@2 tab/b@1 tab/b@2 ");
  EXPECT_GT(page.events(2).sequence(), 3);
  EXPECT_EQ(page.types_size(), 2);
}

}  // namespace
}  // namespace daybook::subscriptions
