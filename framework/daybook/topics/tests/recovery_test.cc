// A command service whose log and topics do not have the same events.
#include "daybook/topics/internal/publish/recovery.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <cstdint>
#include <filesystem>
#include <future>
#include <iostream>
#include <memory>
#include <random>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/reason.h"
#include "daybook/base/uuid_source.h"
#include "daybook/bus/internal/event_record.h"
#include "daybook/bus/internal/topic_event_source.h"
#include "daybook/engine/internal/command_gate.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/runtime/tests/named.h"
#include "daybook/store/internal/history.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/internal/forgetting_bus.h"
#include "daybook/testing/temporary_directory.h"
#include "daybook/topics/internal/query/followed_history.h"
#include "daybook/topics/tests/topic_service.h"

namespace daybook::topics::recovery_test {
namespace {

namespace fs = std::filesystem;
namespace pb = daybook_test::v1;
using runtime::Named;
using testing::Eventually;
using ::testing::HasSubstr;

constexpr absl::Duration kLimit = absl::Seconds(60);

// A Deposit sets the level, as a command from a captured table does: executed late, it undoes later changes.
struct Level {
  static constexpr std::string_view kCategory = "level";
  using State = pb::AccountState;
  using Command = std::variant<pb::Deposit>;
  using Event = std::variant<pb::Deposited>;

  static Decision<Event> Decide(const State& state, const pb::Deposit& command, const Context& context) {
    if (state.balance() == command.amount()) return Unchanged{};
    if (!command.note().empty()) {  // frees that name in the same commit
      if (const auto refusal = context.Try<Named>("1", command)) return *refusal;
    }
    pb::Deposited event;
    event.set_amount(command.amount());
    if (command.amount() % 2 == 0) return Emit(event, event);
    return Emit(event);
  }
  static void Evolve(State& state, const pb::Deposited& event) { state.set_balance(event.amount()); }
};

// Its consumers fail once they have polled a number of times, one record at a time.
class FailingBus final : public testing::ForwardingBus {
 public:
  using ForwardingBus::ForwardingBus;
  absl::StatusOr<std::unique_ptr<bus::Consumer>> NewConsumer(const bus::ConsumerOptions& options) override {
    if (polls_left <= 0) return absl::UnavailableError("no broker responds");
    DAYBOOK_ASSIGN_OR_RETURN(auto consumer, ForwardingBus::NewConsumer(options));
    return std::make_unique<Failing>(std::move(consumer), polls_left);
  }

  std::atomic<std::int64_t> polls_left = 0;

 private:
  class Failing final : public testing::ForwardingConsumer {
   public:
    Failing(std::unique_ptr<bus::Consumer> inner, std::atomic<std::int64_t>& left)
        : ForwardingConsumer(std::move(inner)), left_(left) {}
    absl::StatusOr<bus::RecordBatch> Poll(const bus::PollOptions& /*options*/) override {
      if (--left_ < 0) return absl::UnavailableError("no broker responds");
      return ForwardingConsumer::Poll({.records_max = 1});
    }

   private:
    std::atomic<std::int64_t>& left_;
  };
};

bus::BusCommand CommandOf(const StreamId& stream, const google::protobuf::Message& message) {
  bus::BusCommand command;
  command.id = CommandId(UuidSource::System().New(Clock::System().Now()));
  command.stream = stream;
  command.type = message.GetDescriptor()->full_name();
  command.payload = message.SerializeAsString();
  command.source = "/test";
  command.actor = "ada";
  command.source_time = Timestamp::FromMillis(1'700'000'000'123);
  return command;
}

bus::BusCommand SetLevel(const std::string& key, std::int64_t level) {
  pb::Deposit deposit;
  deposit.set_amount(level);
  return CommandOf(StreamId("level", key), deposit);
}

bus::BusCommand TakeName(const std::string& key, const std::string& name) {
  pb::Open open;
  open.set_owner(name);
  return CommandOf(StreamId("named", key), open);
}

bus::BusCommand FreeName(const std::string& key, const std::string& name) {
  pb::Deposit deposit;
  deposit.set_note(name);
  return CommandOf(StreamId("named", key), deposit);
}

// As a query service's write.
absl::StatusOr<runtime::CommandOutcome> Write(TopicService& side, const bus::BusCommand& command) {
  const auto answer = std::make_shared<std::promise<absl::StatusOr<runtime::CommandOutcome>>>();
  runtime::CommandOptions options;
  options.id = command.id;
  options.fingerprint = "of the request";
  DAYBOOK_RETURN_IF_ERROR(side.engine().router().Execute(
      command, options, [answer](auto outcome) { answer->set_value(std::move(outcome)); }));
  return answer->get_future().get();
}

std::string ReasonOnceStopped(const TopicService& side) {
  EXPECT_TRUE(Eventually([&] { return absl::IsFailedPrecondition(side.engine().CommandsReadiness()); }));
  return ReasonOf(side.engine().CommandsReadiness());
}

App LevelsAndNames() {
  App app({.name = "test"});
  app.Add<Level>().Add<Named>();
  return app;
}

KafkaTopics Topics() {
  return {.command_topics = {"level.commands", "named.commands"},
          .routes = {{.category = "level", .events_topic = "level.events"},
                     {.category = "named", .events_topic = "named.events"}}};
}

class RecoveryTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(bus::EnsureTopics(bus_->admin(), TopicsOf(app_, Topics()), kLimit).ok());
    Start();
  }

  std::string Path(const std::string& directory) const { return absl::StrCat(root_.path(), "/", directory); }

  void Start(bus::Bus* bus = nullptr) {
    side_.reset();
    side_ = std::make_unique<TopicService>(app_, Topics(), bus == nullptr ? *bus_ : *bus, Path("data"));
  }
  absl::Status Recover(bus::Bus& bus, const std::string& directory = "data") const {
    return internal::RecoverFromTopics(app_, Topics(), app::Settings::ForTests(Path(directory)), bus).status();
  }

  // Waits until every command on the topics is decided, and every event published.
  void Settle() {
    ASSERT_TRUE(Eventually([&] {
      const bus::CommandConsumerStats commands = side_->consumer().stats();
      if (commands.answered + commands.dead_letters < sent_since_start_ || commands.in_flight > 0) return false;
      if (!side_->consumer().Readiness().ok() || side_->consumer().stats().in_flight > 0) return false;
      const bus::EventPublisherStats events = side_->publisher().stats();
      return side_->publisher().Readiness().ok() && events.published == events.durable;
    })) << side_->engine().CommandsReadiness()
        << side_->consumer().Readiness() << side_->publisher().Readiness();
  }
  void Stop() {
    side_.reset();
    sent_since_start_ = 0;
  }

  void Send(const bus::BusCommand& command) {
    const std::string topic = absl::StrCat(std::string(command.stream.category()), ".commands");
    bus::HeaderList headers;
    const auto producer = bus_->NewProducer({.name = "test", .topics = {topic}});
    ASSERT_TRUE((*producer)->Send(*bus::EncodeCommand(topic, command, headers), [](const auto&) {}).ok());
    ASSERT_TRUE((*producer)->Flush(kLimit).ok());
  }
  void SendAndSettle(const bus::BusCommand& command) {
    sent_since_start_ = side_->consumer().stats().commands + 1;
    Send(command);
    Settle();
  }
  void WriteAndSettle(const bus::BusCommand& command) {
    ASSERT_TRUE(Write(*side_, command).ok());
    Settle();
  }

  // A copy of the whole directory, as a snapshot of its volume: its history file knows of no loss.
  void Snapshot() {
    Settle();
    Stop();
    fs::copy(Path("data"), Path("snapshot"), fs::copy_options::recursive);
    Start();
    Settle();
  }
  void LoseDirectory() {
    Stop();
    fs::remove_all(Path("data"));
  }
  void RollBack() {
    LoseDirectory();
    fs::copy(Path("snapshot"), Path("data"), fs::copy_options::recursive);
  }
  void RecoverAndStart() {
    ASSERT_EQ(Recover(*bus_), absl::OkStatus());
    Start();
    Settle();
  }

  std::vector<std::string> Events() {
    std::vector<std::string> events;
    for (const auto cursor = side_->engine().store().ReadAll(Position(1)); cursor->Next().value_or(false);) {
      const store::EventView& event = cursor->event();
      events.push_back(absl::StrCat(store::internal::LogMark{event.position, store::internal::TipOf(event)}.ToString(),
                                    " ", std::string(event.type), " ", std::string(event.data)));
    }
    return events;
  }
  bus::RecordBatch Records(const std::string& topic) {
    return *bus::ReadTail(*bus_, {topic, bus::BusPartition(0)}, 1000, kLimit);
  }
  void ExpireRecords(const std::string& topic, std::int64_t count) {
    ASSERT_TRUE(bus_->admin().DeleteRecords({topic, bus::BusPartition(0)}, bus::Offset(count), kLimit).ok());
  }
  void Recreate(const std::string& topic) {
    ASSERT_TRUE(bus_->admin().DeleteTopic(topic, kLimit).ok());
    ASSERT_TRUE(bus::EnsureTopics(bus_->admin(), TopicsOf(app_, Topics()), kLimit).ok());
  }

  const App app_ = LevelsAndNames();
  testing::TemporaryDirectory root_;
  std::unique_ptr<bus::Bus> bus_ = testing::NewForgettingMemoryBus();
  FailingBus failing_ = FailingBus(*bus_);
  std::unique_ptr<TopicService> side_;
  std::uint64_t sent_since_start_ = 0;
};

TEST_F(RecoveryTest, ALogBehindItsTopicsExecutesNoCommands) {
  WriteAndSettle(SetLevel("a", 1));
  Snapshot();
  WriteAndSettle(SetLevel("a", 3));
  RollBack();
  Send(TakeName("1", "ada"));
  Start();
  EXPECT_EQ(ReasonOf(Write(*side_, SetLevel("b", 1)).status()), "COMMAND_SERVICE_AWAY");
  EXPECT_EQ(ReasonOnceStopped(*side_), "TOPIC_AHEAD_OF_LOG");
  EXPECT_THAT(side_->engine().CommandsReadiness().ToString(), HasSubstr("holds position 2, and the log ends at 1"));
  EXPECT_THAT(side_->engine().CommandsReadiness().ToString(), HasSubstr("--recover_from_topics"));
  side_->Stop(kLimit);
  EXPECT_EQ(side_->consumer().stats().commands, 0U);
  EXPECT_EQ(side_->engine().store().DurableWatermark(), Position(1));
  Start(&failing_);  // the conflict is not forgotten while the brokers are away
  EXPECT_EQ(ReasonOf(Write(*side_, SetLevel("b", 1)).status()), "COMMAND_SERVICE_AWAY");
}

TEST_F(RecoveryTest, OnlyTheLogOfTheLastRunTakesWritesWhileTheBrokersAreAway) {
  WriteAndSettle(SetLevel("a", 1));
  Snapshot();
  Stop();
  Start(&failing_);
  EXPECT_TRUE(Write(*side_, SetLevel("a", 3)).ok());
  EXPECT_EQ(app::internal::EngineCore::Of(side_->engine()).gate()->timelines(), "");
  Stop();
  fs::remove_all(Path("data/events"));
  fs::copy(Path("snapshot/events"), Path("data/events"), fs::copy_options::recursive);
  for (int start = 0; start < 3; ++start) {
    Start(&failing_);
    EXPECT_EQ(ReasonOf(Write(*side_, SetLevel("a", 5)).status()), "COMMAND_SERVICE_AWAY");
    EXPECT_EQ(ReasonOf(side_->engine().CommandsReadiness()), "TOPICS_NOT_COMPARED");
  }
  failing_.polls_left = 1'000'000'000;
  ASSERT_TRUE(Eventually([&] { return side_->engine().CommandsReadiness().ok(); }));
  EXPECT_THAT(app::internal::EngineCore::Of(side_->engine()).gate()->timelines().value_or(""),
              ::testing::EndsWith("@1"))
      << "the unpublished write is lost";
}

TEST_F(RecoveryTest, ARetriedWriteMeetsItsRebuiltOutcomeAndTags) {
  const bus::BusCommand first = SetLevel("a", 2);
  WriteAndSettle(first);
  WriteAndSettle(SetLevel("a", 3));
  WriteAndSettle(TakeName("1", "ada"));
  const std::vector<std::string> before = Events();
  LoseDirectory();
  RecoverAndStart();
  const auto retried = Write(*side_, first);
  ASSERT_TRUE(retried.ok()) << retried.status();
  EXPECT_TRUE(retried->duplicate);
  EXPECT_EQ(retried->position, Position(2));
  EXPECT_EQ(retried->event_count, 2U);
  bus::BusCommand elsewhere = first;
  elsewhere.stream = StreamId("level", "b");
  EXPECT_EQ(ReasonOf(Write(*side_, elsewhere).status()), "COMMAND_ID_REUSED");
  EXPECT_EQ(Write(*side_, TakeName("2", "ada"))->result, runtime::CommandOutcome::Result::kRejected);
  EXPECT_EQ(Events(), before);
}

TEST_F(RecoveryTest, CommandsWithoutEventsChangeNothingTheSecondTime) {
  SendAndSettle(TakeName("1", "ada"));
  Snapshot();
  // Each would lead to an event in the final state. The last two follow their topics' last commands with events.
  const std::vector<bus::BusCommand> without_events = {SetLevel("a", 0), TakeName("2", "ada"), SetLevel("b", 1)};
  SendAndSettle(without_events[0]);
  SendAndSettle(SetLevel("b", 1));
  SendAndSettle(without_events[1]);
  SendAndSettle(without_events[2]);
  WriteAndSettle(SetLevel("a", 5));
  WriteAndSettle(SetLevel("b", 5));
  WriteAndSettle(FreeName("1", "ada"));
  const std::vector<std::string> before = Events();
  RollBack();
  RecoverAndStart();
  for (const bus::BusCommand& command : without_events) SendAndSettle(command);
  EXPECT_EQ(Events(), before);
}

TEST_F(RecoveryTest, ACommandThatWasNeverDecidedIsDecidedAlthoughLaterWritesWereRecovered) {
  WriteAndSettle(SetLevel("a", 1));
  Stop();
  Send(SetLevel("a", 7));
  Send(SetLevel("a", 1));
  KafkaTopics lagging = Topics();
  lagging.command_topics = {"named.commands"};
  side_ = std::make_unique<TopicService>(app_, lagging, *bus_, Path("data"));
  WriteAndSettle(SetLevel("a", 3));
  LoseDirectory();
  RecoverAndStart();
  EXPECT_EQ(side_->engine().store().DurableWatermark(), Position(4));
}

TEST_F(RecoveryTest, ADeadLetterCanStillBeSentBack) {
  const bus::BusCommand command = SetLevel("a", 1);
  bus::BusCommand unknown = command;
  unknown.type = "daybook_test.v1.OfALaterRelease";
  SendAndSettle(unknown);
  SendAndSettle(SetLevel("b", 1));
  LoseDirectory();
  RecoverAndStart();
  SendAndSettle(command);
  EXPECT_EQ(side_->engine().store().DurableWatermark(), Position(2));
  EXPECT_EQ(Records("level.commands.dlq").size(), 1U);
}

TEST_F(RecoveryTest, AnInterruptedRecoveryOfRandomCommandsEndsWithTheSameLog) {
  const std::uint64_t seed = std::random_device()();
  std::cout << "seed " << seed << "\n";
  std::mt19937_64 random(seed);
  std::vector<bus::BusCommand> sent;
  for (int i = 0; i < 60; ++i) {
    if (i == 10) Snapshot();
    const std::string key = absl::StrCat(random() % 2);
    const std::vector<bus::BusCommand> choices = {SetLevel(key, static_cast<std::int64_t>(random() % 3)),
                                                  SetLevel(key, 1), TakeName(absl::StrCat(i), key), FreeName("0", key)};
    bus::BusCommand command = choices[random() % choices.size()];
    if (random() % 3 == 0) {
      WriteAndSettle(command);
      continue;
    }
    if (!sent.empty() && random() % 8 == 0) command = sent[random() % sent.size()];
    SendAndSettle(sent.emplace_back(command));
  }
  WriteAndSettle(SetLevel("last", 1));
  const std::vector<std::string> before = Events();
  random() % 2 == 0 ? RollBack() : LoseDirectory();
  for (std::int64_t polls = 100;; polls += static_cast<std::int64_t>(random() % 40)) {
    failing_.polls_left = polls;
    const absl::Status recovered = Recover(failing_);
    if (recovered.ok()) break;
    ASSERT_TRUE(absl::IsUnavailable(recovered)) << recovered;
  }
  RecoverAndStart();
  for (const bus::BusCommand& command : sent) SendAndSettle(command);
  EXPECT_EQ(Events(), before);
}

TEST_F(RecoveryTest, ADivergedLogIsKeptAndTheTopicsAreRecoveredIntoAnotherDirectory) {
  WriteAndSettle(SetLevel("a", 1));
  Snapshot();
  WriteAndSettle(SetLevel("a", 3));
  WriteAndSettle(SetLevel("a", 5));
  const std::vector<std::string> published = Events();
  RollBack();
  Start(&failing_);
  ASSERT_TRUE(Write(*side_, TakeName("1", "ada")).ok());
  const std::vector<std::string> diverged = Events();
  failing_.polls_left = 1'000'000'000;
  EXPECT_EQ(ReasonOnceStopped(*side_), "TOPIC_OF_ANOTHER_LOG");
  EXPECT_FALSE(Write(*side_, SetLevel("b", 1)).ok());
  Stop();
  EXPECT_EQ(ReasonOf(Recover(*bus_)), "TOPIC_OF_ANOTHER_LOG");
  Start();
  EXPECT_EQ(Events(), diverged);
  Stop();
  fs::rename(Path("data"), Path("aside"));
  RecoverAndStart();
  EXPECT_EQ(Events(), published);
}

TEST_F(RecoveryTest, ARecoveryStopsAtAGapAndKeepsWhatIsBeforeIt) {
  WriteAndSettle(SetLevel("a", 1));
  WriteAndSettle(TakeName("1", "ada"));
  SendAndSettle(SetLevel("a", 3));
  LoseDirectory();
  Recreate("named.events");
  const absl::Status stopped = Recover(*bus_);
  EXPECT_EQ(ReasonOf(stopped), "EVENTS_MISSING");
  EXPECT_THAT(stopped.ToString(), HasSubstr("up to position 1. Position 2 is on none"));
  Start();
  EXPECT_EQ(ReasonOnceStopped(*side_), "TOPIC_AHEAD_OF_LOG");
  Stop();
  Recreate("level.events");
  Start();
  Settle();
  EXPECT_EQ(side_->engine().store().Head(StreamId("level", "a"))->revision, Revision(2))
      << "the command is decided again";
}

TEST_F(RecoveryTest, AnAtomicCommandIsRecoveredWholeOrNotAtAll) {
  WriteAndSettle(TakeName("1", "ada"));
  pb::Deposit both;
  both.set_amount(2);
  both.set_note("ada");
  SendAndSettle(CommandOf(StreamId("level", "a"), both));
  const std::vector<std::string> events = Events();
  ASSERT_EQ(events.size(), 4U);
  LoseDirectory();
  RecoverAndStart();
  EXPECT_EQ(Events(), events);
  LoseDirectory();
  Recreate("level.events");  // the part at position 2 is still on its topic
  EXPECT_THAT(Recover(*bus_).ToString(), HasSubstr("up to position 1."));
}

TEST_F(RecoveryTest, AnExpiredTopicThatIsAheadIsNotToBeRecreatedButRecovered) {
  WriteAndSettle(SetLevel("a", 1));
  Snapshot();
  WriteAndSettle(SetLevel("a", 3));
  const std::vector<std::string> before = Events();
  RollBack();
  ExpireRecords("level.events", 1);
  Start();
  EXPECT_EQ(ReasonOnceStopped(*side_), "TOPIC_AHEAD_OF_LOG");
  Stop();
  ASSERT_TRUE(Recover(*bus_).ok());
  Start();
  EXPECT_TRUE(Eventually([&] { return ReasonOf(side_->publisher().Readiness()) == "EVENTS_MISSING"; }));
  EXPECT_EQ(Events(), before);
}

TEST_F(RecoveryTest, TwoServicesOnOneTopicBothStop) {
  const auto other = std::make_unique<TopicService>(app_, Topics(), *bus_, Path("other"));
  Settle();
  ASSERT_TRUE(Eventually([&] { return other->publisher().Readiness().ok(); }));
  ASSERT_TRUE(Write(*other, SetLevel("a", 1)).ok());
  EXPECT_EQ(ReasonOnceStopped(*side_), "TOPIC_AHEAD_OF_LOG") << "although it is idle";
  EXPECT_FALSE(Write(*side_, SetLevel("b", 1)).ok());

  // The record that the first service would have published if it had been faster.
  std::string envelope;
  const bus::RecordBatch records = Records("level.events");
  bus::EventRecord event = *bus::DecodeEvent(records.records().front());
  event.metadata.event_id = UuidSource::System().New(Clock::System().Now());
  const store::EventView view = bus::ViewOf(event, envelope);
  bus::HeaderList headers;
  const auto producer = bus_->NewProducer({.name = "test", .topics = {"level.events"}});
  ASSERT_TRUE((*producer)->Send(*bus::EncodeEvent("level.events", {.event = &view}, headers), [](const auto&) {}).ok());
  ASSERT_TRUE((*producer)->Flush(kLimit).ok());
  Write(*other, SetLevel("a", 3)).IgnoreError();  // its record hides the other one from a look at the topic's end
  EXPECT_EQ(ReasonOnceStopped(*other), "TOPIC_OF_ANOTHER_LOG");
  EXPECT_THAT(Recover(*bus_, "third").ToString(), HasSubstr("two services"));
}

TEST_F(RecoveryTest, AnIdleServiceNoticesExpiryAndFillsARecreatedTopic) {
  WriteAndSettle(SetLevel("a", 2));
  ExpireRecords("level.events", 1);
  EXPECT_TRUE(Eventually([&] { return ReasonOf(side_->publisher().Readiness()) == "EVENTS_MISSING"; }));
  ASSERT_TRUE(Write(*side_, SetLevel("a", 3)).ok()) << "the log has everything";
  EXPECT_EQ(Records("level.events").size(), 1U);
  Recreate("level.events");
  Settle();
  EXPECT_EQ(Records("level.events").size(), 3U);
}

TEST_F(RecoveryTest, TimelinesReachQueryServicesAndSurviveTheNextRecovery) {
  WriteAndSettle(SetLevel("a", 1));
  LoseDirectory();
  RecoverAndStart();
  const std::string timelines = app::internal::EngineCore::Of(side_->engine()).gate()->timelines().value_or("");
  EXPECT_THAT(timelines, ::testing::EndsWith("@1"));
  WriteAndSettle(SetLevel("a", 3));
  const bus::RecordBatch records = Records("level.events");
  EXPECT_EQ(cloudevents::FindHeader(records.records()[0].headers, bus::kTimelinesHeader), std::nullopt);
  EXPECT_EQ(cloudevents::FindHeader(records.records()[1].headers, bus::kTimelinesHeader), timelines);

  app::History of_engine;
  internal::FollowedHistory followed(1);
  followed.Mirror(&of_engine);
  bus::TopicEventSourceOptions reading;
  reading.topics = {"level.events", "named.events"};
  reading.on_timelines = [&](std::string_view text) { return followed.FromTopics(PartitionId(0), text); };
  bus::TopicEventSource source(*bus_, reading);
  const auto feed = source.Open({});
  ASSERT_TRUE(feed.ok()) << feed.status();
  const std::uint64_t first_fork = of_engine.timeline();
  EXPECT_NE(first_fork, 0U) << "it is known before any event is read";

  LoseDirectory();
  RecoverAndStart();
  EXPECT_THAT(app::internal::EngineCore::Of(side_->engine()).gate()->timelines().value_or(""),
              ::testing::StartsWith(timelines + " "));
  WriteAndSettle(SetLevel("a", 5));
  EXPECT_TRUE(Eventually(
      [&] { return (*feed)->NextBatch({}, absl::Milliseconds(1)).ok() && of_engine.timeline() > first_fork; }));
}

TEST(FollowedHistoryTest, TheCommandServiceIsBelievedUnlessTheTopicsContradictIt) {
  internal::FollowedHistory followed(1);
  app::History of_engine;
  followed.Mirror(&of_engine);
  const std::string lost = of_engine.TokenOf("level", {PartitionId(0), Position(6)}).Encode();
  ASSERT_TRUE(followed.FromCommandService(PartitionId(0), "100000001@5", {}).ok());
  EXPECT_EQ(ReasonOf(of_engine.PlacesOf("level", 1, {lost}).status()), "CONSISTENCY_TOKEN_LOST");
  ASSERT_TRUE(followed.FromTopics(PartitionId(0), "100000002@5").ok());
  EXPECT_EQ(of_engine.timeline(), 0x100000002U);
  ASSERT_TRUE(followed.FromCommandService(PartitionId(0), "100000002@5 200000001@9", {}).ok());
  EXPECT_EQ(of_engine.timeline(), 0x200000001U);
  EXPECT_TRUE(absl::IsDataLoss(followed.FromTopics(PartitionId(0), "nonsense")));
}

}  // namespace
}  // namespace daybook::topics::recovery_test
