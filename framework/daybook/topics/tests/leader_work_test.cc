// What the stages and listeners report to a cluster, and what subscribers get without its evidence.
#include <map>
#include <set>

#include "absl/strings/match.h"
#include "daybook/app/internal/shared_log.h"
#include "daybook/base/reason.h"
#include "daybook/bus/internal/send_and_wait.h"
#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/engine/internal/peer_channel.h"
#include "daybook/subscriptions/tests/listening.h"
#include "daybook/testing/forwarding_bus.h"
#include "daybook/topics/internal/publish/stage_work.h"
#include "daybook/topics/listen.h"

namespace daybook::listening::leader_work {
namespace {

using runtime::internal::LeaderWork;
using ::testing::AllOf;
using ::testing::HasSubstr;

constexpr char kTopic[] = "tabs";
constexpr absl::Duration kLimit = absl::Minutes(1);

// A cluster of one, whose evidence the test sets.
struct FakeCluster final : app::SharedLog, app::internal::PeerChannel {
  std::size_t partitions() const override { return 1; }
  absl::StatusOr<runtime::Partition*> Open(const runtime::PartitionOptions& each,
                                           const std::vector<store::EventStore*>& stores) override {
    DAYBOOK_ASSIGN_OR_RETURN(partition, runtime::Partition::Start(each, *stores.front()));
    return partition.get();
  }
  absl::Status Start(const bus::CommandRouter&) override { return absl::OkStatus(); }
  void Leave() override {}
  void Stop(absl::Duration grace) override { partition->Stop(grace); }

  std::string address() const override { return "here"; }
  std::set<std::string> Peers() const override { return {}; }
  std::vector<std::string> Leaders() const override { return {address()}; }
  absl::StatusOr<std::string> Call(const std::string& address, const std::string&, const std::string& request,
                                   absl::Duration, const std::stop_token&) const override {
    if (address == "gone") return absl::UnavailableError("it is gone");
    return request;
  }
  void Serve(const std::string&, Handler) override {}
  std::shared_ptr<void> Watch(LeaderWork given) override {
    work[given.name] = given;
    return nullptr;
  }
  absl::Status CheckCurrent(PartitionId) const override {
    if (is_isolated) return WithReason(absl::UnavailableError("cut off"), "INSTANCE_ISOLATED");
    return is_current ? absl::OkStatus() : absl::UnavailableError("no evidence");
  }

  std::unique_ptr<runtime::Partition> partition;
  std::map<std::string, LeaderWork> work;
  std::atomic<bool> is_current = true;
  std::atomic<bool> is_isolated = false;
};

struct Member : Service {
  Member() {
    configure = [this](app::EngineOptions& options) {
      const auto made = std::make_shared<FakeCluster>();
      cluster = made.get();
      options.shared_log = made;
    };
  }
  FakeCluster* cluster = nullptr;
};

struct CutBus final : testing::ForwardingBus {
  using ForwardingBus::ForwardingBus;
  absl::StatusOr<std::unique_ptr<bus::Consumer>> NewConsumer(const bus::ConsumerOptions& options) override {
    if (is_cut) return absl::UnavailableError("no broker");
    return ForwardingBus::NewConsumer(options);
  }
  std::atomic<bool> is_cut = true;
};

bool IsPending(const LeaderWork& work) { return work.progress(PartitionId(0)).is_pending; }

class StageWorkTest : public ::testing::Test {
 protected:
  StageWorkTest() {
    EXPECT_TRUE(bus::EnsureTopics(bus_.admin(), topics::internal::ConsumedTopics({kTopic}, 1), kLimit).ok());
  }

  void ExpectStallUntilRepair(const LeaderWork& work) {
    ASSERT_TRUE(Eventually([&] { return IsPending(work); }));
    const std::uint64_t done = work.progress(PartitionId(0)).done;
    EXPECT_FALSE(work.probe().ok());
    bus_.is_cut = false;
    EXPECT_TRUE(Eventually(
        [&] { return work.probe().ok() && !IsPending(work) && work.progress(PartitionId(0)).done != done; }));
  }

  const std::unique_ptr<bus::Bus> brokers_ = bus::NewMemoryBus();
  CutBus bus_{*brokers_};
  Member member_;
};

TEST_F(StageWorkTest, PublishingIsPendingOnlyWhileEventsWaitForTheBrokers) {
  member_.Start();
  topics::internal::PublishingOptions options;
  options.routes = {{"tab", kTopic, "", nullptr}};
  const auto stage = topics::internal::Publishing::Start(options, bus_, member_.engine->partitions()).value();
  const LeaderWork work = PublishingWork(*stage, options.routes, bus_);
  EXPECT_FALSE(IsPending(work));
  member_.Order("a", 1);
  ExpectStallUntilRepair(work);
  ASSERT_TRUE(member_.engine->executor<Account>().ExecuteAndWait("a", runtime::Open(), {}).ok());
  EXPECT_TRUE(Eventually([&] { return ReasonOf(stage->Readiness()) == "NO_ROUTE" && !IsPending(work); }));
}

TEST_F(StageWorkTest, ConsumingIsPendingWhileItsTopicsAreUnreachable) {
  member_.Start();
  const bus::OutgoingRecord record = {.topic = kTopic, .key = "a", .value = "no command"};
  ASSERT_TRUE(bus::SendAndWait(*brokers_, "test", {&record, 1}, kLimit).ok());
  bus::CommandConsumerOptions options;
  options.topics = {kTopic};
  const auto stage =
      topics::internal::Consuming::Start(options, bus_, member_.engine->partition(), member_.engine->router()).value();
  ExpectStallUntilRepair(ConsumingWork(*stage, options.topics, bus_));
}

TEST_F(StageWorkTest, AListenerIsPendingInPartitionZeroWhileItsTopicsAreUnreachable) {
  member_.Start(topics::Listen<OnTabs>(bus_, {kTopic}));
  const LeaderWork& work = member_.cluster->work.at("the listener tabs");
  ASSERT_TRUE(Eventually([&] { return IsPending(work); }));
  EXPECT_FALSE(work.progress(PartitionId(1)).is_pending);
  ExpectStallUntilRepair(work);
}

TEST(EvidenceTest, WithoutItSubscribersGetEventsButHaveNotCaughtUp) {
  Member source;
  source.Start();
  source.cluster->is_current = false;
  source.Order("a", 1);
  http::testing::Client client(source.http_port(), kLimit);
  for (const char* const type : {"application/json", "text/event-stream"}) {
    EXPECT_THAT(client.Send("GET", "/events?wait=0", {{"Accept", type}}, "")->body,
                AllOf(HasSubstr("tab/a"), HasSubstr(R"("caught_up":false)")));
  }
  const absl::Duration before = MonotonicNow();
  EXPECT_THAT(client.Get("/events?wait=0&subject=tab/b")->body, HasSubstr(R"("caught_up":false)"));
  EXPECT_GE(MonotonicNow() - before, absl::Seconds(1));

  Member listener;
  listener.Start(subscriptions::Listen<OnTabs>({{source.address()}}));
  listener.AwaitDeposits("a", "1");
  source.Order("a", 2);
  listener.AwaitCount("events", "handled", 2);
  const std::string no_lag = "listener_lag_seconds{listener=\"tabs\"} 0\n";
  EXPECT_FALSE(absl::StrContains(listener.Get("/metrics"), no_lag));
  source.cluster->is_current = true;
  listener.Await("/metrics", no_lag);
  EXPECT_THAT(client.Get("/events?wait=0")->body, HasSubstr(R"("caught_up":true)"));
}

TEST(EvidenceTest, AListenerAndItsProbeLeaveAnIsolatedInstance) {
  Member first;
  Member second;
  Member listener;
  first.Start();
  second.Start();
  second.Order("a", 1);
  listener.Start(subscriptions::Listen<OnTabs>({{first.address(), second.address()}}));
  first.Await("/metrics", "subscribers 1\n");
  first.cluster->is_isolated = true;
  listener.AwaitDeposits("a", "1");
  EXPECT_EQ(http::testing::Client(first.http_port()).Get("/events")->status, 503);
  const LeaderWork& work = listener.cluster->work.at("the listener tabs");
  EXPECT_TRUE(Eventually([&] { return work.probe().ok() && work.probe().ok(); }));
}

TEST(AskAllTest, NamesTheAbsentPeers) {
  const auto all = AskAll(FakeCluster(), "subject", {{"a", "1"}, {"b", "2"}, {"gone", "3"}}, kLimit, {});
  EXPECT_EQ(all.replies, (std::map<std::string, std::string>{{"a", "1"}, {"b", "2"}}));
  EXPECT_EQ(all.absent.at("gone").message(), "it is gone");
}

}  // namespace
}  // namespace daybook::listening::leader_work
