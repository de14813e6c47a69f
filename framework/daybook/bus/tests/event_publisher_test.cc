#include "daybook/bus/internal/event_publisher.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <random>
#include <span>
#include <utility>
#include <vector>

#include "daybook/base/internal/trace.h"
#include "daybook/base/reason.h"
#include "daybook/base/uuid_source.h"
#include "daybook/bus/internal/send_and_wait.h"
#include "daybook/bus/internal/state_record.h"
#include "daybook/bus/tests/crashing_bus.h"
#include "daybook/bus/tests/published_log.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/testing/forwarding_bus.h"
#include "daybook/testing/internal/data_fault.h"

namespace daybook::bus {
namespace {

using ::testing::HasSubstr;

// Its producers learn that a record is in the topic, but not where. Brokers may answer so if it was sent twice.
class BusWithoutPlaces final : public testing::ForwardingBus {
 public:
  using ForwardingBus::ForwardingBus;
  absl::StatusOr<std::unique_ptr<Producer>> NewProducer(const ProducerOptions& options) override {
    absl::StatusOr<std::unique_ptr<Producer>> producer = ForwardingBus::NewProducer(options);
    if (!producer.ok()) return producer;
    return std::make_unique<WithoutPlaces>(*std::move(producer));
  }

 private:
  class WithoutPlaces final : public testing::ForwardingProducer {
   public:
    using ForwardingProducer::ForwardingProducer;
    std::size_t SendTogether(std::span<ToSend> records, absl::Status& error) override {
      for (ToSend& one : records) {
        one.done = [done = std::move(one.done)](absl::StatusOr<Delivery> delivery) mutable {
          if (delivery.ok()) delivery->offset = Offset(-1);
          done(std::move(delivery));
        };
      }
      return ForwardingProducer::SendTogether(records, error);
    }
  };
};

class EventPublisherTest : public ::testing::Test {
 protected:
  std::unique_ptr<EventPublisher> Start() { return Start(Publishing()); }
  std::unique_ptr<EventPublisher> Start(EventPublisherOptions options) {
    auto started = EventPublisher::Start(std::move(options), *bus_, log_.store());
    EXPECT_TRUE(started.ok()) << started.status();
    return started.ok() ? *std::move(started) : nullptr;
  }
  bool WaitUntilPublished(const EventPublisher& publisher) {
    return Eventually([&] { return publisher.stats().published == log_.end(); });
  }

  std::unique_ptr<Bus> bus_ = BusWithTopics();
  AccountLog log_;
};

TEST_F(EventPublisherTest, WhatIsInTheLogAndWhatComesIsOnItsTopicOnce) {
  Fill(log_, 10);
  const auto publisher = Start();
  EXPECT_TRUE(WaitUntilPublished(*publisher));
  EXPECT_EQ(Differences(*bus_, log_.store()), "");
  Fill(log_, 30);
  EXPECT_TRUE(WaitUntilPublished(*publisher));
  EXPECT_EQ(Differences(*bus_, log_.store()), "");
  EXPECT_TRUE(publisher->Readiness().ok()) << publisher->Readiness();
  EXPECT_EQ(publisher->stats().events, log_.end().value());
  EXPECT_EQ(publisher->stats().in_flight, 0u);
}

TEST_F(EventPublisherTest, TheWayOfAnEventOntoItsTopicIsRecordedInItsTrace) {
  constexpr char kCommand[] = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";
  StartTracing({});
  codec::EnvelopeFields fields;
  fields.command_id = CommandId(NameBasedUuid(Uuid(), "command"));
  fields.event_id = codec::EventIdOf(fields.command_id, 0);
  fields.traceparent = kCommand;
  fields.recorded_at = Clock::System().Now();
  fields.event_count = 1;
  store::EventData event{std::string(pb::Tagged::descriptor()->full_name()), "", pb::Tagged().SerializeAsString()};
  codec::EncodeEnvelope(fields, event.envelope);
  store::Batch batch;
  batch.epoch = *log_.store().ClaimEpoch();
  batch.appends.push_back({StreamId("tagging", "a"), store::ExpectedRevision::Any(), {event}});
  ASSERT_TRUE(log_.store().Append(batch).ok());
  Start()->Stop(kLimit);
  const std::vector<Span> steps = TakeSpans();
  StopTracing();
  ASSERT_EQ(steps.size(), 2u);
  EXPECT_EQ(steps[0].name, "event log");
  EXPECT_EQ(steps[1].name, std::string("send ") + kTags);
  EXPECT_EQ(steps[1].start, steps[0].end);
  for (const Span& step : steps) EXPECT_EQ(step.parent, "00f067aa0ba902b7");
}

TEST(PartitionPublishersTest, EachLogIsInItsOwnPartitionOfTheTopics) {
  const std::unique_ptr<Bus> bus = BusWithTopics(2);
  AccountLog logs[2];
  logs[1].StartIdsAt(1'000);
  std::vector<std::unique_ptr<EventPublisher>> publishers;
  for (std::uint32_t i = 0; i < 2; ++i) {
    Fill(logs[i], 20 + static_cast<int>(i));
    EventPublisherOptions options = Publishing();
    options.partition = PartitionId(i);
    publishers.push_back(*EventPublisher::Start(std::move(options), *bus, logs[i].store()));
  }
  for (std::int32_t i = 0; i < 2; ++i) {
    publishers[i]->Stop(kLimit);
    EXPECT_EQ(Differences(*bus, logs[i].store(), BusPartition(i)), "");
  }
}

TEST_F(EventPublisherTest, StopPublishesWhatIsDurableFirst) {
  Fill(log_, 500);
  Start()->Stop(kLimit);
  EXPECT_EQ(Differences(*bus_, log_.store()), "");
}

TEST_F(EventPublisherTest, ALaterOneGoesOnBehindTheTopicsEnds) {
  for (int i = 0; i < 5; ++i) {
    Fill(log_, 7);
    Start()->Stop(kLimit);
  }
  EXPECT_EQ(Differences(*bus_, log_.store()), "");
}

TEST_F(EventPublisherTest, ADeletedAggregatesStateIsATombstone) {
  log_.Append("1", {Opened("ada")});
  log_.Append("1", {Withdrawn(5)});
  Start()->Stop(kLimit);
  EXPECT_EQ(Differences(*bus_, log_.store()), "");
  const RecordBatch states = ReadTopic(*bus_, kAccountStates);
  ASSERT_EQ(states.size(), 2u);
  EXPECT_EQ(states.records()[1].key, "1");
  EXPECT_FALSE(states.records()[1].value.has_value());
}

TEST_F(EventPublisherTest, ATopicThatIsNotThereIsWaitedFor) {
  bus_ = NewMemoryBus();
  Fill(log_, 5);
  const auto publisher = Start();
  EXPECT_TRUE(Eventually([&] { return absl::IsNotFound(publisher->Readiness()); })) << publisher->Readiness();
  for (const char* const topic : {kAccounts, kAccountStates, kTags}) {
    ASSERT_TRUE(
        bus_->admin().CreateTopic({.topic = topic, .partitions = 1, .replication = 1, .config = {}}, kLimit).ok());
  }
  EXPECT_TRUE(WaitUntilPublished(*publisher));
  EXPECT_EQ(Differences(*bus_, log_.store()), "");
  EXPECT_TRUE(publisher->Readiness().ok()) << publisher->Readiness();
}

TEST_F(EventPublisherTest, AnEventWithoutATopicStopsItAndNothingIsSkipped) {
  Fill(log_, 3);
  const Position before = log_.end();
  log_.AppendRaw(StreamId("stranger", "1"), {{"daybook_test.v1.Tagged", "", ""}});
  Fill(log_, 3);
  const auto publisher = Start();
  EXPECT_TRUE(Eventually([&] { return ReasonOf(publisher->Readiness()) == "NO_ROUTE"; })) << publisher->Readiness();
  EXPECT_THAT(publisher->Readiness().ToString(), HasSubstr("stranger/1"));
  // And nothing before it waits for it.
  EXPECT_EQ(publisher->stats().events, before.value());
  EXPECT_LE(publisher->stats().published, before);
}

TEST_F(EventPublisherTest, ATopicOfAnotherLogIsNotWrittenTo) {
  AccountLog other;
  other.StartIdsAt(1'000'000);
  Fill(other, 5);
  (*EventPublisher::Start(Publishing(), *bus_, other.store()))->Stop(kLimit);
  Fill(log_, 10);
  const auto publisher = Start();
  EXPECT_TRUE(Eventually([&] { return ReasonOf(publisher->Readiness()) == "TOPIC_OF_ANOTHER_LOG"; }));
  EXPECT_EQ(Differences(*bus_, other.store()), "");
}

TEST_F(EventPublisherTest, ATopicThatIsAheadOfTheLogIsNotWrittenTo) {
  AccountLog longer;
  Fill(longer, 20);
  (*EventPublisher::Start(Publishing(), *bus_, longer.store()))->Stop(kLimit);
  Fill(log_, 10);
  const auto publisher = Start();
  EXPECT_TRUE(Eventually([&] { return ReasonOf(publisher->Readiness()) == "TOPIC_AHEAD_OF_LOG"; }));
  EXPECT_EQ(Differences(*bus_, longer.store()), "");
}

TEST_F(EventPublisherTest, ATopicThatHasLostItsRecordsToRetentionStopsIt) {
  Fill(log_, 5);
  Start()->Stop(kLimit);
  const RecordBatch records = ReadTopic(*bus_, kAccounts);
  const Offset end = records.records().back().offset.Next();
  ASSERT_TRUE(bus_->admin().DeleteRecords({kAccounts, BusPartition(0)}, end, kLimit).ok());
  const auto publisher = Start();
  EXPECT_TRUE(Eventually([&] { return ReasonOf(publisher->Readiness()) == "TOPIC_EXPIRED"; }))
      << publisher->Readiness();
}

TEST_F(EventPublisherTest, ATopicMadeAnewIsFilledAgainWithoutTouchingTheOthers) {
  Fill(log_, 12);
  Start()->Stop(kLimit);
  ASSERT_TRUE(bus_->admin().DeleteTopic(kTags, kLimit).ok());
  ASSERT_TRUE(
      bus_->admin().CreateTopic({.topic = kTags, .partitions = 1, .replication = 1, .config = {}}, kLimit).ok());
  Fill(log_, 3);
  Start()->Stop(kLimit);
  EXPECT_EQ(Differences(*bus_, log_.store()), "");
}

TEST_F(EventPublisherTest, ATopicMadeAnewUnderARunningPublisherStopsItAndTheNextOneToo) {
  for (const char* const topic : {kAccounts, kAccountStates, kTags}) {
    bus_ = BusWithTopics();
    const auto publisher = Start();
    log_.Append("idle", {Deposited(1, "a")});
    Fill(log_, 12);
    EXPECT_TRUE(WaitUntilPublished(*publisher));
    ASSERT_TRUE(bus_->admin().DeleteTopic(topic, kLimit).ok());
    ASSERT_TRUE(
        bus_->admin().CreateTopic({.topic = topic, .partitions = 1, .replication = 1, .config = {}}, kLimit).ok());
    Fill(log_, 8);
    EXPECT_TRUE(Eventually([&] { return ReasonOf(publisher->Readiness()) == "TOPIC_RECREATED"; }))
        << topic << ": " << publisher->Readiness();
    EXPECT_THAT(publisher->Readiness().ToString(), HasSubstr(topic));
    publisher->Stop(absl::ZeroDuration());
    const auto next = Start();
    EXPECT_TRUE(Eventually([&] { return ReasonOf(next->Readiness()) == "EVENTS_MISSING"; }))
        << topic << ": " << next->Readiness();
  }
}

TEST_F(EventPublisherTest, ACopyOfACompactedStateTopicIsAcceptedIfItHasEveryState) {
  log_.Append("gone", {Deposited(1, "a")});
  log_.Append("gone", {Withdrawn(2)});
  for (const char* const key : {"a", "a", "b", "last"}) log_.Append(key, {Deposited(1, "a")});
  log_.Append("b", {Withdrawn(2)});
  Start()->Stop(kLimit);
  const RecordBatch states = ReadTopic(*bus_, kAccountStates);
  log_.Append("new", {Deposited(5, "a")});
  // The indexes of the copied states, and the aggregate that is then wrong. Compaction also removes tombstones.
  const std::vector<std::pair<std::vector<std::size_t>, std::string>> copies = {
      {{5, 6}, "a"}, {{2, 5, 6}, "a"}, {{0, 3, 5, 6}, "gone"}, {{1, 3, 5, 6}, ""}, {{3, 5}, ""}};
  for (const auto& [copied, wrong] : copies) {
    ASSERT_TRUE(bus_->admin().DeleteTopic(kAccountStates, kLimit).ok());
    ASSERT_TRUE(bus_->admin().CreateTopic({.topic = kAccountStates}, kLimit).ok());
    for (const std::size_t index : copied) {
      const Record& state = states.records()[index];
      const OutgoingRecord copy{
          .topic = kAccountStates, .key = state.key, .value = state.value, .headers = state.headers};
      ASSERT_EQ(SendAndWait(*bus_, "test", {&copy, 1}, kLimit), absl::OkStatus());
    }
    const auto publisher = Start();
    if (!wrong.empty()) {
      EXPECT_TRUE(Eventually([&] { return ReasonOf(publisher->Readiness()) == "EVENTS_MISSING"; }));
      EXPECT_THAT(publisher->Readiness().ToString(), HasSubstr("state of account/" + wrong + ":"));
      publisher->Stop(absl::InfiniteDuration());  // it does not wait for an operator
      continue;
    }
    ASSERT_TRUE(WaitUntilPublished(*publisher)) << publisher->Readiness();
    const RecordBatch continued = ReadTopic(*bus_, kAccountStates);
    EXPECT_EQ(continued.records().back().key, "new");
    EXPECT_EQ(internal::EarlierStatesOf(continued.records().back()), continued.records().back().offset.value());
  }
}

// Replaces a topic with one that has this limit and these records.
void ReplaceTopic(Bus& bus, const char* topic, const char* limit, std::span<const Record> records = {}) {
  ASSERT_EQ(bus.admin().DeleteTopic(topic, kLimit), absl::OkStatus());
  ASSERT_EQ(bus.admin().CreateTopic({.topic = topic, .config = {{"max.message.bytes", limit}}}, kLimit),
            absl::OkStatus());
  for (const Record& record : records) {
    const OutgoingRecord copy{.topic = topic, .key = record.key, .value = record.value, .headers = record.headers};
    ASSERT_EQ(SendAndWait(bus, "test", {&copy, 1}, kLimit), absl::OkStatus());
  }
}

TEST_F(EventPublisherTest, NothingOvertakesAnOversizedEventWhichGoesOutOnceItsTopicTakesIt) {
  ReplaceTopic(*bus_, kAccounts, "1048588");
  log_.Append("a", {Deposited(1, "a")});
  log_.Append("large", {Deposited(1, std::string(3'000'000, 'x'))});
  for (int i = 0; i < 5; ++i) log_.Append("b", {Deposited(1, "a")});
  for (int start = 0; start < 2; ++start) {
    const auto publisher = Start();
    ASSERT_TRUE(Eventually([&] { return publisher->stats().restarts > 2; }));
    EXPECT_EQ(ReasonOf(publisher->Readiness()), "RECORD_REFUSED");
    EXPECT_THAT(publisher->Readiness().ToString(),
                ::testing::AllOf(HasSubstr("position 2 has about 300"), HasSubstr("config max.message.bytes=3145728")));
    ASSERT_EQ(ReadTopic(*bus_, kAccounts).size(), 1U) << testing::DataFault("an event has overtaken a refused one");
  }
  ReplaceTopic(*bus_, kAccounts, "3145728", ReadTopic(*bus_, kAccounts).records());
  Start()->Stop(kLimit);
  EXPECT_EQ(Differences(*bus_, log_.store()), "");
}

TEST_F(EventPublisherTest, NoStateOvertakesARefusedOne) {
  ReplaceTopic(*bus_, kAccountStates, "2000");
  log_.Append("large", {Opened(std::string(3000, 'x'))});
  log_.Append("b", {Deposited(1, "a")});
  const auto publisher = Start();
  ASSERT_TRUE(Eventually([&] { return publisher->stats().restarts > 2; }));
  EXPECT_THAT(publisher->Readiness().ToString(), HasSubstr("test.account.state.v1 has max.message.bytes=2000"));
  EXPECT_EQ(ReadTopic(*bus_, kAccountStates).size(), 0U) << testing::DataFault("a state has overtaken a refused one");
}

TEST_F(EventPublisherTest, AGapThatAnEarlierReleaseLeftStopsIt) {
  for (int i = 0; i < 200; ++i) log_.Append("a", {Deposited(1, "a")});
  Start()->Stop(kLimit);
  const RecordBatch all = ReadTopic(*bus_, kAccounts);
  std::vector<Record> with_gap(all.records().begin(), all.records().end());
  with_gap.erase(with_gap.begin() + 9);
  ReplaceTopic(*bus_, kAccounts, "1048588", with_gap);
  EventPublisherOptions options = Publishing();
  options.watch_interval = absl::Milliseconds(5);
  const auto publisher = Start(options);
  EXPECT_TRUE(Eventually([&] { return ReasonOf(publisher->Readiness()) == "EVENTS_MISSING"; }));
  EXPECT_THAT(publisher->Readiness().ToString(), HasSubstr("lacks position 10, but has position 11"));
}

TEST_F(EventPublisherTest, AnIdlePublisherRefillsARecreatedStateTopic) {
  EventPublisherOptions options = Publishing();
  options.watch_interval = absl::Milliseconds(5);
  Fill(log_, 12);
  const auto publisher = Start(options);
  EXPECT_TRUE(WaitUntilPublished(*publisher));
  const std::uint64_t states = publisher->stats().states;
  ASSERT_TRUE(bus_->admin().DeleteTopic(kAccountStates, kLimit).ok());
  ASSERT_TRUE(bus_->admin().CreateTopic({.topic = kAccountStates}, kLimit).ok());
  EXPECT_TRUE(Eventually([&] { return publisher->stats().states == 2 * states; }));
  EXPECT_EQ(Differences(*bus_, log_.store()), "");
}

TEST_F(EventPublisherTest, ARecordWithoutAPlaceDoesNotMeanThatItsTopicWasRecreated) {
  BusWithoutPlaces bus(*bus_);
  const auto publisher = *EventPublisher::Start(Publishing(), bus, log_.store());
  Fill(log_, 12);
  EXPECT_TRUE(WaitUntilPublished(*publisher)) << publisher->Readiness();
  EXPECT_EQ(Differences(*bus_, log_.store()), "");
}

TEST_F(EventPublisherTest, ATopicThatHasLostItsFirstRecordsToRetentionStopsIt) {
  Fill(log_, 5);
  Start()->Stop(kLimit);
  ASSERT_TRUE(bus_->admin().DeleteRecords({kAccounts, BusPartition(0)}, Offset(2), kLimit).ok());
  Fill(log_, 5);
  const auto publisher = Start();
  EXPECT_TRUE(Eventually([&] { return ReasonOf(publisher->Readiness()) == "EVENTS_MISSING"; }))
      << publisher->Readiness();
}

TEST_F(EventPublisherTest, StrangersRecordsAtTheBeginningAndTheEndArePassedOver) {
  const auto producer = bus_->NewProducer({.name = "stranger", .topics = {kAccounts}});
  const auto intrude = [&] {
    for (int i = 0; i < 100; ++i) {
      ASSERT_TRUE((*producer)->Send({.topic = kAccounts, .key = "k", .value = "v"}, [](const auto&) {}).ok());
      ASSERT_TRUE((*producer)->Send({.topic = kAccountStates, .key = "k", .value = "v"}, [](const auto&) {}).ok());
    }
    ASSERT_TRUE((*producer)->Flush(kLimit).ok());
  };
  intrude();
  Fill(log_, 5);
  Start()->Stop(kLimit);
  intrude();
  Fill(log_, 5);
  Start()->Stop(kLimit);
  std::vector<std::uint64_t> positions;
  const RecordBatch accounts = ReadTopic(*bus_, kAccounts);
  for (const Record& record : accounts.records()) {
    if (const auto event = DecodeEvent(record); event.ok()) positions.push_back(event->position.value());
  }
  EXPECT_EQ(accounts.size(), 200 + positions.size());
  EXPECT_GE(positions.size(), 10u);
  EXPECT_TRUE(std::is_sorted(positions.begin(), positions.end()));
  EXPECT_EQ(std::adjacent_find(positions.begin(), positions.end()), positions.end());
}

TEST_F(EventPublisherTest, RoutesThatContradictEachOtherAreRefused) {
  const auto refused = [&](std::vector<EventRoute> routes) {
    EventPublisherOptions options;
    options.routes = std::move(routes);
    return EventPublisher::Start(options, *bus_, log_.store()).status().code();
  };
  EXPECT_EQ(refused({}), absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(refused({{.category = "a", .events_topic = ""}}), absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(refused({{.category = "a", .events_topic = "t"}, {.category = "b", .events_topic = "t"}}),
            absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(refused({{.category = "a", .events_topic = "t", .state_topic = "s"}}), absl::StatusCode::kInvalidArgument);
}

TEST_F(EventPublisherTest, RandomFailuresUnderLoadLeaveEachEventOnceInOrder) {
  const std::uint64_t seed = std::random_device()();
  std::cout << "seed " << seed << "\n";
  std::mt19937_64 random(seed);
  CrashingBus crashing(*bus_);
  for (int round = 0; round < 20; ++round) {
    const auto how = random() % 2 == 0 ? CrashingBus::Crash::kBeforeWriting : CrashingBus::Crash::kAfterWriting;
    const auto afterwards = random() % 2 == 0 ? CrashingBus::Afterwards::kDead : CrashingBus::Afterwards::kHeals;
    crashing.CrashAt(static_cast<int>(random() % 60) + 1, how, afterwards);
    auto publisher = EventPublisher::Start(Publishing(), crashing, log_.store());
    ASSERT_TRUE(publisher.ok()) << publisher.status();
    for (int i = 0; i < 5; ++i) Fill(log_, static_cast<int>(random() % 10));
    if (random() % 2 == 0) (*publisher)->Stop(absl::Milliseconds(random() % 20));
  }
  Start()->Stop(kLimit);
  EXPECT_EQ(Differences(*bus_, log_.store()), "") << testing::DataFault("a topic is not the log, each event once");
}

}  // namespace
}  // namespace daybook::bus
