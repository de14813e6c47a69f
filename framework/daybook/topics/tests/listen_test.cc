#include "daybook/topics/listen.h"

#include <array>

#include "absl/flags/reflection.h"
#include "absl/strings/str_replace.h"
#include "daybook/base/config.h"
#include "daybook/bus/internal/event_publisher.h"
#include "daybook/bus/internal/event_record.h"
#include "daybook/bus/internal/publisher_role.h"
#include "daybook/bus/internal/send_and_wait.h"
#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/subscriptions/tests/listening.h"
#include "daybook/testing/fake_clock.h"
#include "daybook/testing/forwarding_bus.h"
#include "daybook/topics/internal/cluster/cluster_log.h"
#include "daybook/topics/internal/cluster/journal_start.h"

DAYBOOK_DECLARE_FLAG(std::vector<std::string>, listen);
DAYBOOK_DECLARE_FLAG(std::vector<std::string>, listen_topics);

namespace daybook::listening {
namespace {

using ::testing::HasSubstr;

constexpr char kTabsTopic[] = "tabs.events.v1";
constexpr char kCopiesTopic[] = "copies";
constexpr absl::Duration kBusTimeout = absl::Minutes(1);

class TopicListenTest : public ::testing::Test {
 protected:
  void SetUp() override {
    has_bugs = true;
    tabs_.Start();
  }
  void Publish() { Publish(tabs_); }
  void Publish(const Service& source, bus::internal::PublisherRole role = {}) {
    ASSERT_EQ(bus_->admin().CreateTopic({.topic = kTabsTopic}, kBusTimeout), absl::OkStatus());
    bus::EventPublisherOptions options;
    options.routes.push_back({.category = "tab", .events_topic = kTabsTopic});
    auto started = bus::EventPublisher::StartAs(std::move(role), options, *bus_, source.engine->store());
    ASSERT_EQ(started.status(), absl::OkStatus());
    publisher_ = *std::move(started);
  }
  std::unique_ptr<app::Extension> FromTopic() { return topics::Listen<OnTabs>(*bus_, {kTabsTopic}); }
  std::unique_ptr<app::Extension> FromSubscription() { return subscriptions::Listen<OnTabs>({{tabs_.address()}}); }
  void Send(const bus::OutgoingRecord& record) {
    ASSERT_EQ(bus::SendAndWait(*bus_, "test", {&record, 1}, kBusTimeout), absl::OkStatus());
  }
  // Waits until the publisher has sent so many records, and returns them.
  bus::RecordBatch Published(std::size_t count) {
    absl::StatusOr<bus::RecordBatch> tail;
    EXPECT_TRUE(Eventually([&] {
      tail = bus::ReadTail(*bus_, {kTabsTopic, bus::BusPartition(0)}, count, kBusTimeout);
      return tail.ok() && tail->records().size() == count;
    }));
    return *std::move(tail);
  }
  // Starts the listener on an empty topic, at a time when the published events are older than the outcome retention.
  void ListenToCopies() {
    accounts_.configure = [this](app::EngineOptions& options) { options.clock = &clock_; };
    clock_.Advance(absl::Hours(200));
    ASSERT_EQ(bus_->admin().CreateTopic({.topic = kCopiesTopic}, kBusTimeout), absl::OkStatus());
    accounts_.Start(topics::Listen<OnTabs>(*bus_, {kCopiesTopic}));
  }
  void Copy(const bus::Record& record, std::vector<bus::Header> headers = {}) {
    headers.insert(headers.end(), record.headers.begin(), record.headers.end());
    Send({.topic = kCopiesTopic, .key = record.key, .value = record.value, .headers = headers});
  }
  void MakeInstance(Service& service) {
    service.configure = [this](app::EngineOptions& engine) {
      const topics::internal::JournalRequest request = {"journal", engine.data_dir, 2, 1};
      const absl::StatusOr<topics::internal::JournalPlan> plan = topics::internal::PlanJournal(request, *bus_);
      ASSERT_EQ(plan.status(), absl::OkStatus());
      ASSERT_EQ(topics::internal::CreateJournal(request, *plan, *bus_), absl::OkStatus());
      cluster::InstanceOptions options;
      options.journal = request.topic;
      options.replication = 1;
      options.session_timeout = absl::Seconds(2);
      options.drain_timeout = absl::ZeroDuration();
      engine.shared_log = std::make_shared<topics::internal::ClusterLog>(*bus_, options, plan->partitions);
    };
  }

  absl::FlagSaver flags_;
  const std::unique_ptr<bus::Bus> bus_ = bus::NewMemoryBus();
  testing::FakeClock clock_{Clock::System().Now()};
  Service tabs_;
  Service accounts_{2};
  std::unique_ptr<bus::EventPublisher> publisher_;
};

TEST_F(TopicListenTest, HandlesPublishedEventsOnceAcrossRestartsAndRepeatedRecords) {
  accounts_.Start(FromTopic());
  accounts_.Await("/readyz?verbose", "the topic tabs.events.v1 does not exist");
  Publish();
  accounts_.Start(FromTopic());
  ASSERT_TRUE(tabs_.engine->executor<Tab>().ExecuteAndWait("a", pb::Settle(), {}).ok());
  tabs_.Order("a", 1);
  accounts_.AwaitCount("events", "handled", 1);
  accounts_.AwaitCount("events", "skipped", 1);
  accounts_.Stop();
  const auto tail = bus::ReadTail(*bus_, {kTabsTopic, bus::BusPartition(0)}, 1, kBusTimeout);
  ASSERT_EQ(tail.status(), absl::OkStatus());
  const bus::Record& last = tail->records().back();
  Send({.topic = kTabsTopic, .key = last.key, .value = last.value, .headers = last.headers});
  tabs_.Order("a", 2);
  accounts_.Start(FromTopic());
  accounts_.AwaitDeposits("a", "1 2");
  accounts_.AwaitCount("commands", "duplicate", 2);
  accounts_.AwaitCount("events", "skipped", 0);
  const std::uint64_t writes = accounts_.engine->partition().stats().batches + 1;  // with the last checkpoint
  EXPECT_FALSE(Eventually([&] { return accounts_.engine->partition().stats().batches > writes; },
                          absl::Milliseconds(400)));  // several empty polls
}

TEST_F(TopicListenTest, ARecordThatIsRepeatedAfterTheOutcomeRetentionIsSkipped) {
  accounts_.configure = [this](app::EngineOptions& options) { options.clock = &clock_; };
  Publish();
  tabs_.Order("a", 1);
  accounts_.Start(FromTopic());
  accounts_.AwaitCount("events", "handled", 1);
  accounts_.Stop();
  clock_.Advance(absl::Hours(200));
  const auto tail = bus::ReadTail(*bus_, {kTabsTopic, bus::BusPartition(0)}, 1, kBusTimeout);
  ASSERT_EQ(tail.status(), absl::OkStatus());
  const bus::Record& last = tail->records().back();
  Send({.topic = kTabsTopic, .key = last.key, .value = last.value, .headers = last.headers});
  tabs_.Order("a", 2);
  accounts_.Start(FromTopic());
  accounts_.AwaitDeposits("a", "1 2");
}

TEST_F(TopicListenTest, TheOldEventsOfAnotherSourcesTopicAreNoRepeats) {
  constexpr char kOtherTopic[] = "other.events.v1";
  accounts_.configure = [this](app::EngineOptions& options) { options.clock = &clock_; };
  Service other;
  other.Start();
  other.Order("b", 1);
  tabs_.Order("a", 2);
  Publish();
  clock_.Advance(absl::Hours(200));
  ASSERT_EQ(bus_->admin().CreateTopic({.topic = kOtherTopic}, kBusTimeout), absl::OkStatus());
  accounts_.Start(topics::Listen<OnTabs>(*bus_, {kTabsTopic, kOtherTopic}));
  accounts_.AwaitCount("events", "handled", 1);
  bus::EventPublisherOptions options;
  options.routes.push_back({.category = "tab", .events_topic = kOtherTopic});
  const auto publisher = bus::EventPublisher::Start(options, *bus_, other.engine->store());
  accounts_.AwaitDeposits("b", "1");
}

TEST_F(TopicListenTest, AnArchivesReplayOfEarlierEventsIsNoRepeat) {
  tabs_.Order("a", 1);
  tabs_.Order("b", 2);
  Publish();
  const bus::RecordBatch published = Published(2);
  ListenToCopies();
  Copy(published.records()[1], {{"ce_replay", "refill"}});
  accounts_.AwaitCount("events", "handled", 1);
  Copy(published.records()[0], {{"ce_replay", "refill"}});
  accounts_.AwaitDeposits("a", "1");
}

TEST_F(TopicListenTest, AnOldEventThatTheListenerMayHaveMissedBecomesADeadLetter) {
  for (int cents = 1; cents <= 4; ++cents) tabs_.Order("a", cents);
  Publish();
  const bus::RecordBatch published = Published(4);
  ListenToCopies();
  for (const std::size_t i : {0U, 2U, 3U}) Copy(published.records()[i]);
  accounts_.Await("/readyz?verbose", "EVENTS_MISSING");
  EXPECT_EQ(accounts_.Send("POST", "/listeners/tabs:skip?gap=copies/0@1").status, 200);
  accounts_.AwaitCount("events", "handled", 3);
  for (const bus::Record& record : published.records()) Copy(record);
  accounts_.AwaitCount("events", "skipped", 3);
  accounts_.Await("/dead-letters", "COMMAND_ID_EXPIRED");
  ASSERT_EQ(accounts_.Letters().size(), 1U);
  EXPECT_EQ(accounts_.Send("POST", "/dead-letters/" + accounts_.Letters()[0] + ":resend?overtaken").status, 200);
  accounts_.AwaitDeposits("a", "1 3 4 2");
  for (const bus::Record& record : published.records()) Copy(record);
  accounts_.AwaitCount("events", "skipped", 7);
}

TEST_F(TopicListenTest, StopsAtAGapAndLosesNothingIfItThenReadsASubscription) {
  for (int cents = 1; cents <= 3; ++cents) tabs_.Order("a", cents);
  Publish();
  const bus::RecordBatch published = Published(3);
  ListenToCopies();
  Copy(published.records()[0]);
  accounts_.AwaitCount("events", "handled", 1);
  Copy(published.records()[2]);
  accounts_.Start(topics::Listen<OnTabs>(*bus_, {kCopiesTopic}));
  accounts_.Await("/readyz?verbose", "lacks events before copies/0@1");
  EXPECT_EQ(accounts_.Deposits("a"), "1");
  EXPECT_THAT(accounts_.Send("POST", "/listeners/tabs:resume").body, HasSubstr("Nothing was changed"));
  accounts_.Start(FromSubscription());
  accounts_.Await("/readyz?verbose", "LOG_REPLACED");
  EXPECT_EQ(accounts_.Send("POST", "/listeners/tabs:resume").status, 200);
  accounts_.AwaitDeposits("a", "1 2 3");
}

TEST_F(TopicListenTest, StopsAtATypeThatTheProgramLacksUntilAnOperatorSkipsIt) {
  for (int cents = 1; cents <= 4; ++cents) tabs_.Order("a", cents);
  Publish();
  const bus::RecordBatch published = Published(4);
  ListenToCopies();
  const auto copy_renamed = [&](const bus::Record& record) {
    bus::HeaderList headers;
    for (const bus::Header& header : record.headers) {
      headers.Add(header.name, absl::StrReplaceAll(std::string(header.value.value_or("")), {{".v1.Or", ".v2.Or"}}));
    }
    Send({.topic = kCopiesTopic, .key = record.key, .value = record.value, .headers = headers.view()});
  };
  copy_renamed(published.records()[0]);
  Copy(published.records()[1]);
  const std::string skip = "/listeners/tabs:skip?type=daybook_test.v2.Ordered";
  accounts_.Await("/readyz?verbose", skip);
  EXPECT_EQ(accounts_.Deposits("a"), "");
  EXPECT_EQ(accounts_.Send("POST", skip).status, 200);
  accounts_.AwaitDeposits("a", "2");
  accounts_.Start(topics::Listen<OnTabs>(*bus_, {kCopiesTopic}));
  copy_renamed(published.records()[2]);
  Copy(published.records()[3]);
  accounts_.AwaitDeposits("a", "2 4");
}

// Its records have 17 MiB, as a compressed one can.
class InflatingBus final : public testing::ForwardingBus {
 public:
  using ForwardingBus::ForwardingBus;

  absl::StatusOr<std::unique_ptr<bus::Consumer>> NewConsumer(const bus::ConsumerOptions& options) override {
    return std::make_unique<Inflating>(*ForwardingBus::NewConsumer(options));
  }

 private:
  struct Inflating final : testing::ForwardingConsumer {
    using ForwardingConsumer::ForwardingConsumer;
    absl::StatusOr<bus::RecordBatch> Poll(const bus::PollOptions& options) override {
      DAYBOOK_ASSIGN_OR_RETURN(bus::RecordBatch polled, ForwardingConsumer::Poll(options));
      std::vector<bus::Record> records(polled.records().begin(), polled.records().end());
      for (bus::Record& record : records) record.value = huge;
      return bus::RecordBatch(std::move(records), std::make_shared<bus::RecordBatch>(std::move(polled)));
    }
    const std::string huge = std::string(std::size_t{17} << 20U, 'x');
  };
};

TEST_F(TopicListenTest, AHugeRecordBecomesADeadLetterWithoutItsContent) {
  Publish();
  Send({.topic = kTabsTopic, .key = "a", .value = "no event"});
  InflatingBus inflating(*bus_);
  accounts_.Start(topics::Listen<OnTabs>(inflating, {kTabsTopic}));
  accounts_.Await("/dead-letters", "The letter lacks the event");
  EXPECT_THAT(accounts_.Send("POST", "/dead-letters/" + accounts_.Letters().at(0) + ":resend").body,
              HasSubstr("The original is tabs.events.v1/0@0"));
  accounts_.Stop();
}

TEST_F(TopicListenTest, TheOldEventsOfAnotherLogBecomeDeadLetters) {
  Service other;
  other.Start();
  other.Order("b", 1);
  tabs_.Order("a", 2);
  for (const int cents : {6, 7, 8}) other.Order("b", cents);  // between two events that the listener sees
  for (const int cents : {4, 5}) tabs_.Order("a", cents);
  Publish(other);
  const bus::RecordBatch of_other = Published(4);
  publisher_.reset();
  ASSERT_EQ(bus_->admin().DeleteTopic(kTabsTopic, kBusTimeout), absl::OkStatus());
  Publish();
  const bus::RecordBatch published = Published(3);
  publisher_.reset();
  ListenToCopies();
  for (const bus::Record& record : published.records()) Copy(record);
  accounts_.AwaitCount("events", "handled", 3);
  for (const bus::Record& record : of_other.records()) Copy(record);
  accounts_.AwaitCount("events", "dead_lettered", 4);
  accounts_.Await("/dead-letters", "COMMAND_ID_EXPIRED");
}

TEST_F(TopicListenTest, ARepeatOfARecordThatHasExpiredBecomesADeadLetter) {
  for (const int cents : {1, 2}) tabs_.Order("a", cents);
  Publish();
  const bus::RecordBatch published = Published(2);
  ListenToCopies();
  for (const bus::Record& record : published.records()) Copy(record);
  accounts_.AwaitCount("events", "handled", 2);
  ASSERT_TRUE(bus_->admin().DeleteRecords({kCopiesTopic, bus::BusPartition(0)}, bus::Offset(1), kBusTimeout).ok());
  for (const bus::Record& record : published.records()) Copy(record);
  accounts_.AwaitCount("events", "dead_lettered", 1);
  accounts_.AwaitCount("events", "skipped", 1);
  EXPECT_EQ(accounts_.Deposits("a"), "1 2");
}

TEST_F(TopicListenTest, OldRepeatsAreSkippedInAnyOrder) {
  for (const int cents : {1, 2, 3}) tabs_.Order("a", cents);
  Publish();
  const bus::RecordBatch published = Published(3);
  ListenToCopies();
  for (const bus::Record& record : published.records()) Copy(record);
  accounts_.AwaitCount("events", "handled", 3);
  int skipped = 0;
  for (const std::size_t i : {1U, 2U, 0U, 0U}) {
    Copy(published.records()[i]);
    accounts_.AwaitCount("events", "skipped", ++skipped);
  }
  EXPECT_EQ(accounts_.Deposits("a"), "1 2 3");
}

// The marks of an earlier release have no lanes, and neither have those of a replay.
TEST_F(TopicListenTest, OldRepeatsAreSkippedWithoutTheMarkOfTheirLane) {
  for (const int cents : {1, 2}) tabs_.Order("a", cents);
  Publish();
  const bus::RecordBatch published = Published(2);
  ListenToCopies();
  for (const bus::Record& record : published.records()) Copy(record, {{"ce_replay", "refill"}});
  accounts_.AwaitCount("events", "handled", 2);
  int skipped = 0;
  for (const bus::Record& record : published.records()) {
    Copy(record);
    accounts_.AwaitCount("events", "skipped", ++skipped);
  }
}

TEST_F(TopicListenTest, TheOldEventsOfAnotherTimelineAreNoRepeats) {
  tabs_.Order("a", 1);
  tabs_.Order("b", 2);
  Publish();
  const bus::RecordBatch published = Published(2);
  ListenToCopies();
  Copy(published.records()[1], {{bus::kTimelinesHeader, "7@0"}});
  accounts_.AwaitCount("events", "handled", 1);
  Copy(published.records()[0]);
  accounts_.AwaitDeposits("a", "1");
}

TEST_F(TopicListenTest, RepeatsAreSkippedAcrossPlaceholdersAndRestarts) {
  tabs_.Order("a", 1);
  tabs_.Order("private", 9);
  tabs_.Order("a", 2);
  bus::internal::PublisherRole role;
  role.public_categories = {"tab"};
  role.to_public = [](const store::EventView& event, std::string& type, std::string& data) {
    type = event.stream == "tab/private" ? "" : event.type;
    data = event.data;
    return absl::OkStatus();
  };
  Publish(tabs_, role);
  const bus::RecordBatch published = Published(3);
  ListenToCopies();
  Copy(published.records()[0]);
  Copy(published.records()[1]);
  accounts_.AwaitCount("events", "handled", 1);
  accounts_.Start(topics::Listen<OnTabs>(*bus_, {kCopiesTopic}));
  Copy(published.records()[2]);
  accounts_.AwaitCount("events", "handled", 1);
  for (const bus::Record& record : published.records()) Copy(record);
  accounts_.AwaitCount("events", "skipped", 2);
  EXPECT_EQ(accounts_.Deposits("a"), "1 2");
}

TEST_F(TopicListenTest, StopsOnAShiftedCopyOfItsTopicWithTheSameTimestamps) {
  for (int order = 0; order < 3; ++order) tabs_.Order("a", 1);
  Publish();
  const bus::RecordBatch published = Published(3);
  const auto mirror = [&](std::size_t index) {
    const bus::Record& record = published.records()[index];
    Send({.topic = kCopiesTopic,
          .key = record.key,
          .value = record.value,
          .headers = record.headers,
          .timestamp = Timestamp::FromMillis(1000)});
  };
  ListenToCopies();
  mirror(0);
  accounts_.AwaitCount("events", "handled", 1);
  accounts_.Stop();
  ASSERT_EQ(bus_->admin().DeleteTopic(kCopiesTopic, kBusTimeout), absl::OkStatus());
  ASSERT_EQ(bus_->admin().CreateTopic({.topic = kCopiesTopic}, kBusTimeout), absl::OkStatus());
  mirror(1);
  mirror(2);
  accounts_.Start(topics::Listen<OnTabs>(*bus_, {kCopiesTopic}));
  accounts_.Await("/readyz?verbose", "LOG_REPLACED");
  EXPECT_EQ(accounts_.Send("POST", "/listeners/tabs:resume").status, 200);
  accounts_.AwaitDeposits("a", "1 1 1");
}

TEST_F(TopicListenTest, TheLogNamesATypeThatTheListenerSkips) {
  Publish();
  ASSERT_TRUE(tabs_.engine->executor<Tab>().ExecuteAndWait("a", pb::Settle(), {}).ok());
  ::testing::internal::CaptureStderr();
  accounts_.Start(FromTopic());
  accounts_.AwaitCount("events", "skipped", 1);
  EXPECT_THAT(::testing::internal::GetCapturedStderr(), HasSubstr(R"("type":"daybook_test.v1.Settled")"));
}

TEST_F(TopicListenTest, UndecodableRecordsBecomeDeadLetters) {
  Publish();
  tabs_.Order("a", 1);
  accounts_.Start(FromTopic());
  accounts_.AwaitDeposits("a", "1");
  const auto tail = bus::ReadTail(*bus_, {kTabsTopic, bus::BusPartition(0)}, 1, kBusTimeout);
  ASSERT_EQ(tail.status(), absl::OkStatus());
  Send({.topic = kTabsTopic, .key = "a", .value = "no event"});
  Send({.topic = kTabsTopic, .key = "a", .value = "\xff\xff", .headers = tail->records().back().headers});
  tabs_.Order("b", 2);
  accounts_.AwaitDeposits("b", "2");
  accounts_.Await("/dead-letters", "NOT_AN_EVENT");
  accounts_.Await("/dead-letters", "UNREADABLE_EVENT");
  for (const std::string& id : accounts_.Letters()) {
    EXPECT_THAT(accounts_.Send("POST", "/dead-letters/" + id + ":resend?overtaken").body, HasSubstr("failed again"));
    EXPECT_EQ(accounts_.Send("POST", "/dead-letters/" + id + ":discard").status, 200);
  }
}

TEST_F(TopicListenTest, StopsWhenRetentionHasRemovedUnreadRecords) {
  Publish();
  tabs_.Order("a", 1);
  accounts_.Start(FromTopic());
  accounts_.AwaitCount("events", "handled", 1);
  accounts_.Stop();
  for (const int cents : {2, 3}) tabs_.Order("a", cents);
  publisher_->Stop(kBusTimeout);
  ASSERT_EQ(bus_->admin().DeleteRecords({kTabsTopic, bus::BusPartition(0)}, bus::Offset(2), kBusTimeout),
            absl::OkStatus());
  accounts_.Start(FromTopic());
  accounts_.Await("/readyz?verbose", "LOG_REPLACED");
  EXPECT_EQ(accounts_.Send("POST", "/listeners/tabs:resume").status, 200);
  accounts_.AwaitDeposits("a", "1 3");
}

TEST_F(TopicListenTest, ANewListenerStopsIfTheFirstRecordsHaveExpired) {
  Publish();
  for (const int cents : {1, 2}) tabs_.Order("a", cents);
  publisher_->Stop(kBusTimeout);
  ASSERT_TRUE(bus_->admin().DeleteRecords({kTabsTopic, bus::BusPartition(0)}, bus::Offset(1), kBusTimeout).ok());
  accounts_.Start(FromTopic());
  accounts_.Await("/readyz?verbose", "expired before they were read");
  EXPECT_EQ(accounts_.Send("POST", "/listeners/tabs:resume").status, 200);
  accounts_.AwaitDeposits("a", "2");
}

TEST_F(TopicListenTest, AnExpiredTransactionMarkerIsNoLoss) {
  ASSERT_EQ(bus_->admin().CreateTopic({.topic = kTabsTopic}, kBusTimeout), absl::OkStatus());
  bus::EventPublisherOptions options;
  options.routes.push_back({.category = "tab", .events_topic = kTabsTopic});
  publisher_ =
      bus::EventPublisher::StartAs({.transactional_id = "leader"}, options, *bus_, tabs_.engine->store()).value();
  tabs_.Order("a", 1);
  ASSERT_TRUE(Eventually([&] { return publisher_->stats().published == Position(1); }));
  accounts_.Start(FromTopic());
  accounts_.AwaitCount("events", "handled", 1);
  accounts_.Stop();
  ASSERT_TRUE(bus_->admin().DeleteRecords({kTabsTopic, bus::BusPartition(0)}, bus::Offset(2), kBusTimeout).ok());
  tabs_.Order("a", 2);
  accounts_.Start(FromTopic());
  accounts_.AwaitDeposits("a", "1 2");
}

TEST_F(TopicListenTest, MovesBetweenASubscriptionAndATopicWithoutRepeats) {
  Publish();
  for (int cents = 1; cents <= 3; ++cents) {
    accounts_.Stop();
    tabs_.Order("a", cents);
    accounts_.Start(cents == 2 ? FromTopic() : FromSubscription());
    if (cents > 1) {
      accounts_.Await("/readyz?verbose", "LOG_REPLACED");
      EXPECT_EQ(accounts_.Send("POST", "/listeners/tabs:resume").status, 200);
    }
    accounts_.AwaitCount("events", "handled", 1);
    accounts_.AwaitCount("events", "skipped", cents - 1);
  }
  EXPECT_EQ(accounts_.Deposits("a"), "1 2 3");
}

TEST_F(TopicListenTest, SettingsChooseOneSource) {
  const auto refusal = [this] { return accounts_.TryStart(topics::Listen<OnTabs>()).ToString(); };
  accounts_.settings.data_dir = "";
  EXPECT_THAT(refusal(), HasSubstr("it has no source. Set --listen_topics=tabs=TOPIC"));
  absl::SetFlag(&FLAGS_listen_topics, {"tabs=tabs.events.v1"});
  EXPECT_THAT(refusal(), HasSubstr("needs --kafka_brokers"));
  absl::SetFlag(&FLAGS_listen, {"tabs=" + tabs_.address()});
  EXPECT_THAT(refusal(), HasSubstr("Choose one"));
  absl::SetFlag(&FLAGS_listen_topics, {});
  accounts_.Start(topics::Listen<OnTabs>());
  tabs_.Order("a", 1);
  accounts_.AwaitDeposits("a", "1");
}

TEST_F(TopicListenTest, TheNextLeaderOfAClusterContinuesWithTheCursorAndTheDeadLetters) {
  std::array<Service, 2> instances;
  for (Service& instance : instances) {
    MakeInstance(instance);
    instance.Start(FromSubscription());
  }
  const auto leads = [&](std::size_t i, std::size_t number) {
    return instances.at(i).engine->partitions()[number]->term() != 0;
  };
  const auto leads_only = [&](std::size_t i, std::size_t number) { return leads(i, number) && !leads(i, 1 - number); };
  ASSERT_TRUE(
      Eventually([&] { return (leads_only(0, 0) && leads_only(1, 1)) || (leads_only(1, 0) && leads_only(0, 1)); }));
  Service& leader = instances.at(leads(0, 0) ? 0 : 1);
  const Service& follower = instances.at(leads(0, 0) ? 1 : 0);
  tabs_.Order("x", 7, "bug in On");
  follower.Await("/dead-letters", "On has a bug");
  const std::string resend = "/dead-letters/" + follower.Letters().at(0) + ":resend";
  EXPECT_THAT(follower.Send("POST", resend).body, HasSubstr("leads partition 0"));
  std::vector<int> expected;
  for (int cents = 1; cents <= 20; ++cents) {
    expected.push_back(cents);
    for (int key = 0; key < 6; ++key) tabs_.Order(absl::StrCat(key), cents);
    if (cents == 5) {
      for (int key = 0; key < 6; ++key) follower.AwaitDeposits(absl::StrCat(key), "1 2 3 4 5");  // some are forwarded
    }
    if (cents == 10) leader.Stop();
  }
  for (int key = 0; key < 6; ++key) follower.AwaitDeposits(absl::StrCat(key), absl::StrJoin(expected, " "));
  has_bugs = false;
  EXPECT_EQ(follower.Send("POST", resend).status, 200);
  follower.AwaitDeposits("x", "7");
}

TEST_F(TopicListenTest, AClusterMovesTheListenerToTheInstanceThatHasItsSource) {
  Service stopped;
  stopped.Start();
  stopped.Stop();
  int round = 0;
  for (const std::string& unusable : {std::string("off"), stopped.address()}) {
    std::array<Service, 3> instances;  // two partitions, so the last one is not needed for an even spread
    for (Service& instance : instances) {
      absl::SetFlag(&FLAGS_listen, {"tabs=" + (&instance == &instances.back() ? tabs_.address() : unusable)});
      MakeInstance(instance);
      instance.Start(topics::Listen<OnTabs>());
    }
    const std::string key = absl::StrCat(++round);
    tabs_.Order(key, 1);
    instances.front().AwaitDeposits(key, "1");
  }
}

}  // namespace
}  // namespace daybook::listening
