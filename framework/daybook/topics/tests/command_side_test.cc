// A command service takes over a log that another program has written.
#include "daybook/topics/command_side.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <memory>
#include <string>

#include "absl/synchronization/notification.h"
#include "daybook/app/app.h"
#include "daybook/base/uuid_source.h"
#include "daybook/bus/dead_letter_topics.h"
#include "daybook/codec/envelope.h"
#include "daybook/codec/event_codec.h"
#include "daybook/runtime/noted_processes.h"
#include "daybook/runtime/partition.h"
#include "daybook/runtime/tests/named.h"
#include "daybook/store/rocks/rocks_event_store.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/forgetting_bus.h"
#include "daybook/testing/temporary_directory.h"
#include "daybook/topics/command_metrics.h"

namespace daybook::topics {
namespace {

using runtime::Named;

class CommandSideTest : public ::testing::Test {
 protected:
  std::unique_ptr<store::EventStore> OpenLog() {
    std::filesystem::create_directories(directory_.path() + "/events");
    auto log = store::OpenRocksEventStore({.path = directory_.path() + "/events/0"});
    EXPECT_TRUE(log.ok()) << log.status();
    return *std::move(log);
  }
  absl::StatusOr<std::unique_ptr<CommandSide>> Start() {
    const CommandService service = {.name = "names",
                                    .aggregates = AggregatesOf<Named>(),
                                    .command_topics = {"names.commands"},
                                    .routes = {{.category = "named", .events_topic = "names.events"}}};
    return CommandSide::Start({.service = service, .data_dir = directory_.path()}, *bus_);
  }
  void WriteOneEvent() {
    const codec::EventCodec<Named::Event> codec;
    daybook_test::v1::Opened opened;
    opened.set_owner("ada");
    store::Batch batch;
    batch.appends = {{StreamId("named", "1"), store::ExpectedRevision::NoStream(), {}}};
    batch.appends[0].events.push_back({codec.TypeOf(opened), "", codec.Encode(opened)});
    ASSERT_TRUE(OpenLog()->Append(batch).ok());
  }

  testing::TemporaryDirectory directory_;
  std::unique_ptr<bus::Bus> bus_ = testing::NewForgettingMemoryBus();
};

TEST_F(CommandSideTest, EventsFromBeforeTheAggregateHadTagsAreFound) {
  WriteOneEvent();
  const auto side = Start();
  ASSERT_TRUE(side.ok()) << side.status();
  EXPECT_EQ(*(*side)->store().FindTag(Named::TagOf("ada")), Position(1));
}

TEST_F(CommandSideTest, TheUpcastersOfTheAppApplyToTagsDecisionsAndStates) {
  daybook_test::v1::Open open;  // has the fields of Opened
  open.set_owner("ada");
  store::EventData old = {"names.v0.Registered", "", open.SerializeAsString()};
  codec::EnvelopeFields fields;
  fields.command_id = CommandId(NameBasedUuid(kUuidNamespaceDns, "old"));
  fields.event_id = codec::EventIdOf(fields.command_id, 0);
  fields.event_count = 1;
  codec::EncodeEnvelope(fields, old.envelope);
  store::Batch batch;
  batch.appends = {{StreamId("named", "1"), store::ExpectedRevision::NoStream(), {old}}};
  ASSERT_TRUE(OpenLog()->Append(batch).ok());

  AggregateOptions options;
  options.upcasters.Rename("names.v0.Registered", "daybook_test.v1.Opened");
  App app({.name = "names", .about = "", .version = ""});
  app.Add<Named>(options);
  absl::Notification folded;
  const auto states = bus::FoldStatesOf<Named>([&](const Named::State& state, const bus::StateChange& change) {
    EXPECT_TRUE(state.open());
    EXPECT_THAT(change.event_types, ::testing::ElementsAre("daybook_test.v1.Opened"));
    if (!folded.HasBeenNotified()) folded.Notify();
    return bus::StateKind{"named.created"};
  });
  const CommandService service = {
      "names", AggregatesOf<Named>(app), {"names.commands"}, {{"named", "names.events", "names.states", states}}};
  const auto side = CommandSide::Start({.service = service, .data_dir = directory_.path()}, *bus_);
  ASSERT_TRUE(side.ok()) << side.status();
  EXPECT_TRUE(folded.WaitForNotificationWithTimeout(absl::Seconds(60)));

  using Result = runtime::CommandOutcome::Result;
  for (const auto& [key, result] : {std::pair("1", Result::kUnchanged), std::pair("2", Result::kRejected)}) {
    bus::BusCommand command;
    command.stream = StreamId("named", key);
    command.type = open.GetTypeName();
    command.payload = open.SerializeAsString();
    absl::Notification answered;
    absl::StatusOr<runtime::CommandOutcome> outcome;
    const auto done = [&](absl::StatusOr<runtime::CommandOutcome> answer) {
      outcome = std::move(answer);
      answered.Notify();
    };
    ASSERT_TRUE((*side)->router().Execute(command, {}, done).ok());
    answered.WaitForNotification();
    ASSERT_TRUE(outcome.ok()) << outcome.status();
    EXPECT_EQ(outcome->result, result) << key;
  }
}

TEST_F(CommandSideTest, ItsStatusSaysWhereTheLogEnds) {
  WriteOneEvent();
  const auto side = Start();
  ASSERT_TRUE(side.ok()) << side.status();
  const auto letters = bus::DeadLetterTopics::Start({.name = "names", .topics = {"names.commands"}}, *bus_);
  ASSERT_TRUE(letters.ok()) << letters.status();
  EXPECT_TRUE(testing::Eventually([&] { return DurablePositionIn(StatusOf(**side, **letters, {})) == 1; }));
  for (const char* other : {"", "{}", R"({"stages":{"events":{"durable_position":"1"}}})"}) {
    EXPECT_EQ(DurablePositionIn(other), std::nullopt) << other;
  }
}

TEST_F(CommandSideTest, ALogOfProcessManagersIsRefusedWithTheirNames) {
  {
    const auto log = OpenLog();
    const auto partition = runtime::Partition::Start({}, *log);
    ASSERT_TRUE(partition.ok()) << partition.status();
    runtime::NoteProcesses({"screening"}, **partition);
  }
  const absl::Status refused = Start().status();
  EXPECT_EQ(refused.code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_THAT(std::string(refused.message()), ::testing::HasSubstr("(screening)"));
}

}  // namespace
}  // namespace daybook::topics
