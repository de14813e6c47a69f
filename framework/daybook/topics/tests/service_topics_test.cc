// A service consumes and publishes on a log that an earlier version of its program has written.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <memory>
#include <string>

#include "absl/synchronization/notification.h"
#include "daybook/base/uuid_source.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/runtime/tests/named.h"
#include "daybook/store/rocks/rocks_event_store.h"
#include "daybook/testing/internal/forgetting_bus.h"
#include "daybook/testing/temporary_directory.h"
#include "daybook/topics/internal/publish/stage_status.h"
#include "daybook/topics/tests/topic_service.h"

namespace daybook::topics::service_topics_test {
namespace {

using runtime::Named;

// Stores one event without tags, under a type that the aggregate does not have.
void StoreRegistration(const std::string& data_dir, const daybook_test::v1::Open& fields_of_opened) {
  store::EventData old = {"names.v0.Registered", "", fields_of_opened.SerializeAsString()};
  codec::EnvelopeFields fields;
  fields.command_id = CommandId(NameBasedUuid(kUuidNamespaceDns, "old"));
  fields.event_id = codec::EventIdOf(fields.command_id, 0);
  fields.event_count = 1;
  codec::EncodeEnvelope(fields, old.envelope);
  store::Batch batch;
  batch.appends = {{StreamId("named", "1"), store::ExpectedRevision::NoStream(), {old}}};
  std::filesystem::create_directories(data_dir + "/events");
  ASSERT_TRUE(store::OpenRocksEventStore({.path = data_dir + "/events/0"}).value()->Append(batch).ok());
}

TEST(ServiceTopicsTest, TheUpcastersOfTheAppApplyToTagsDecisionsAndStates) {
  const testing::TemporaryDirectory directory;
  daybook_test::v1::Open open;
  open.set_owner("ada");
  ASSERT_NO_FATAL_FAILURE(StoreRegistration(directory.path(), open));

  AggregateOptions options;
  options.upcasters.Rename("names.v0.Registered", "daybook_test.v1.Opened");
  App app({.name = "names"});
  app.Add<Named>(options);
  absl::Notification folded;
  const auto states = bus::FoldStatesOf<Named>([&](const Named::State& state, const bus::StateChange& change) {
    EXPECT_TRUE(state.open());
    EXPECT_THAT(change.event_types, ::testing::ElementsAre("daybook_test.v1.Opened"));
    if (!folded.HasBeenNotified()) folded.Notify();
    return bus::StateKind{"named.created"};
  });
  const auto brokers = testing::NewForgettingMemoryBus();
  const TopicService service(app, {.routes = {{"named", "names.events", "names.states", states}}}, *brokers,
                             directory.path());
  EXPECT_TRUE(folded.WaitForNotificationWithTimeout(absl::Seconds(60)));

  EXPECT_EQ(service.engine().store().FindTag(Named::TagOf("ada")).value(), Position(1));
  using Result = runtime::CommandOutcome::Result;
  EXPECT_EQ(service.engine().executor<Named>().ExecuteAndWait("1", open, {}).value().result, Result::kUnchanged);
  EXPECT_EQ(service.engine().executor<Named>().ExecuteAndWait("2", open, {}).value().result, Result::kRejected);
}

TEST(ServiceTopicsTest, OnlyThePublishersStatusSaysWhereTheLogEnds) {
  EXPECT_EQ(internal::DurablePositionIn(R"({"stages":{"events":{"durable_position":1}}})"), 1U);
  for (const char* other : {"", "{}", R"({"stages":{"events":{"durable_position":"1"}}})"}) {
    EXPECT_EQ(internal::DurablePositionIn(other), std::nullopt) << other;
  }
}

}  // namespace
}  // namespace daybook::topics::service_topics_test
