#include "daybook/tool/events_command.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/codec/message_codec.h"
#include "daybook/codec/schema_compatibility.h"
#include "daybook/store/rocks/rocks_event_store.h"
#include "daybook/store/rocks/rocks_key_value.h"
#include "daybook/testing/temporary_directory.h"
#include "daybook/tool/inspect_command.h"
#include "google/protobuf/descriptor.pb.h"
#include "google/protobuf/wrappers.pb.h"

namespace daybook::tool {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

// Two partitions with three events each, recorded in turn: a second apart, from 2026-03-01T12:00:00Z on.
class EventsCommandTest : public ::testing::Test {
 protected:
  EventsCommandTest() {
    for (std::uint32_t partition = 0; partition < 2; ++partition) {
      auto log = store::OpenRocksEventStore(
          {.path = absl::StrCat(data_, "/events/", partition, "-of-2"), .partition = PartitionId(partition)});
      EXPECT_TRUE(log.ok()) << log.status();
      for (int n = 0; n < 3; ++n) {
        EventMetadata metadata;
        metadata.actor = "Anna";
        metadata.recorded_at = Timestamp::FromMillis(1'772'366'400'000 + 1000 * (2 * n + partition));
        google::protobuf::StringValue message;
        message.set_value(absl::StrCat("name ", partition, " ", n));
        store::EventData event = {n == 1 ? "payee.v1.Unknown" : "google.protobuf.StringValue", "",
                                  message.SerializeAsString()};
        codec::EncodeEnvelope(metadata, event.envelope);
        store::Batch batch;
        batch.appends.push_back({StreamId(n == 2 ? "bank" : "payee", absl::StrCat(partition)),
                                 store::ExpectedRevision::Any(),
                                 {std::move(event)}});
        EXPECT_TRUE((*log)->Append(batch).ok());
      }
    }
    std::ofstream(data_ + "/" + codec::kSchemasFile, std::ios::binary) << codec::SerializeDeterministically(
        codec::DescribeSchemas({google::protobuf::StringValue::descriptor()->file()}));
  }
  std::string Events(std::vector<std::string> options) {
    options.push_back(data_);
    std::ostringstream out;
    const absl::Status shown = EventsCommand().run(options, out);
    return shown.ok() ? out.str() : std::string(shown.message());
  }

  const testing::TemporaryDirectory directory_;
  const std::string data_ = directory_.path();
};

TEST_F(EventsCommandTest, ShowsAllInTheOrderInWhichTheyWereRecorded) {
  EXPECT_EQ(
      Events({}),
      "2026-03-01T12:00:00.000000Z  0:1  payee/0 #1  google.protobuf.StringValue  \"name 0 0\"\n"
      "2026-03-01T12:00:01.000000Z  1:1  payee/1 #1  google.protobuf.StringValue  \"name 1 0\"\n"
      "2026-03-01T12:00:02.000000Z  0:2  payee/0 #2  payee.v1.Unknown  (10 bytes of a type that is not known here)\n"
      "2026-03-01T12:00:03.000000Z  1:2  payee/1 #2  payee.v1.Unknown  (10 bytes of a type that is not known here)\n"
      "2026-03-01T12:00:04.000000Z  0:3  bank/0 #1  google.protobuf.StringValue  \"name 0 2\"\n"
      "2026-03-01T12:00:05.000000Z  1:3  bank/1 #1  google.protobuf.StringValue  \"name 1 2\"\n");
}

TEST_F(EventsCommandTest, ShowsThoseThatAreAskedFor) {
  const std::string payee = Events({"--stream=payee/1", "--json"});
  EXPECT_THAT(payee, AllOf(HasSubstr(R"("position":1,"stream":"payee/1","revision":1)"), HasSubstr(R"("actor":"Anna")"),
                           HasSubstr(R"("event":"name 1 0")"), HasSubstr(R"("data":"CghuYW1lIDEgMQ==","event":null)"),
                           Not(HasSubstr("payee/0"))));
  EXPECT_EQ(Events({"--stream=bank", "--last=1"}),
            "2026-03-01T12:00:05.000000Z  1:3  bank/1 #1  google.protobuf.StringValue  \"name 1 2\"\n");
  EXPECT_EQ(Events({"--from=2026-03-01T12:00:01Z", "--to=2", "--type=StringValue"}),
            "2026-03-01T12:00:01.000000Z  1:1  payee/1 #1  google.protobuf.StringValue  \"name 1 0\"\n");
  EXPECT_EQ(Events({"--first=1"}),
            "2026-03-01T12:00:00.000000Z  0:1  payee/0 #1  google.protobuf.StringValue  \"name 0 0\"\n");
  EXPECT_EQ(Events({"--stream=client/7"}), "");
  EXPECT_THAT(Events({"--from=yesterday"}), HasSubstr("give a position"));
  EXPECT_THAT(Events({"--first=1", "--last=1"}), HasSubstr("either --first or --last"));
}

TEST_F(EventsCommandTest, AnEmptyValueIsNotTakenForAll) {
  EXPECT_THAT(Events({"--stream="}), HasSubstr("--stream needs a value"));
}

TEST_F(EventsCommandTest, NobodyIsToldToRemoveAFileThatWasNamedByMistake) {
  std::ofstream(data_ + "/notes") << "no schemas";
  EXPECT_THAT(Events({"--schemas=" + data_ + "/notes"}), AllOf(HasSubstr("schemas.binpb"), Not(HasSubstr("Remove"))));
}

TEST_F(EventsCommandTest, InspectCountsWhatIsThere) {
  std::ostringstream out;
  EXPECT_EQ(InspectCommand().run({data_}, out), absl::OkStatus());
  EXPECT_THAT(out.str(),
              AllOf(HasSubstr("events/1-of-2"), HasSubstr("event log of partition 1, format 2"),
                    HasSubstr("3 events, recorded from 2026-03-01T12:00:01.000000Z to 2026-03-01T12:00:05.000000Z"),
                    HasSubstr("payee: 2 events in 1 streams"), HasSubstr("bank: 1 events in 1 streams")));
}

TEST_F(EventsCommandTest, InspectHidesTheDeadLettersOfListeners) {
  const std::string data = directory_.path() + "/listening";
  std::filesystem::create_directories(data + "/events");
  store::Batch batch;
  batch.inputs.push_back({"daybook.listener/deposits/letters/0", "ann@example.com"});
  ASSERT_TRUE(store::OpenRocksEventStore({.path = data + "/events/0"}).value()->Append(batch).ok());
  std::ostringstream out;
  EXPECT_EQ(InspectCommand().run({data}, out), absl::OkStatus());
  EXPECT_THAT(out.str(), HasSubstr("daybook.listener/deposits/letters/0 at (15 bytes)"));
}

TEST_F(EventsCommandTest, TheLastOnesAreFoundHoweverFarBackTheyAre) {
  const std::string data = directory_.path() + "/large";
  {
    auto log = store::OpenRocksEventStore({.path = data + "/events/0"});
    ASSERT_TRUE(log.ok()) << log.status();
    store::Batch batch;
    for (int n = 0; n < 30'000; ++n) {
      const bool is_rare = n == 100 || n == 19'000 || n == 29'990;
      batch.appends.push_back({StreamId("payee", absl::StrCat(n)),
                               store::ExpectedRevision::Any(),
                               {{is_rare ? "t.Rare" : "t.Often", "", ""}}});
    }
    ASSERT_TRUE((*log)->Append(batch).ok());
  }
  const auto last = [&](const std::string& amount, const std::string& type) {
    std::ostringstream out;
    EXPECT_EQ(EventsCommand().run({data, "--last=" + amount, "--type=" + type}, out), absl::OkStatus());
    return out.str();
  };
  EXPECT_THAT(last("1", "Rare"), AllOf(HasSubstr("payee/29990 "), Not(HasSubstr("payee/19000 "))));
  EXPECT_THAT(last("2", "Rare"), AllOf(HasSubstr("payee/19000 "), Not(HasSubstr("payee/100 "))));
  EXPECT_THAT(last("9", "Rare"), HasSubstr("payee/100 "));
  EXPECT_THAT(last("2", "Often"), AllOf(HasSubstr("payee/29998 "), HasSubstr("payee/29999 ")));
}

TEST_F(EventsCommandTest, WhatIsLeftOfADamagedLogIsShown) {
  // The last command of partition 1 is gone: recorded at 12:00:05.
  for (const auto& entry : std::filesystem::directory_iterator(data_ + "/events/1-of-2")) {
    if (entry.path().extension() != ".log") continue;
    std::filesystem::resize_file(entry.path(), std::filesystem::file_size(entry.path()) - 10);
  }
  std::ostringstream out;
  const absl::Status shown = EventsCommand().run({data_}, out);
  EXPECT_THAT(std::string(shown.message()), AllOf(HasSubstr("not all events can be read"), HasSubstr("events/1-of-2")));
  EXPECT_THAT(out.str(), AllOf(HasSubstr("12:00:03"), HasSubstr("12:00:04"), Not(HasSubstr("12:00:05"))));
  out.str("");
  EXPECT_TRUE(absl::IsDataLoss(InspectCommand().run({data_}, out)));
  EXPECT_THAT(out.str(), AllOf(HasSubstr("\n  3 events"), HasSubstr("\n  2 events"), HasSubstr("\n  DAMAGED: ")));
}

TEST(EventsOfAQueryServiceTest, AreElsewhere) {
  const testing::TemporaryDirectory directory;
  ASSERT_TRUE(store::OpenRocksKeyValue({.path = directory.path() + "/read-models"}).ok());
  std::ostringstream out;
  const absl::Status shown = EventsCommand().run({directory.path()}, out);
  EXPECT_THAT(std::string(shown.message()), HasSubstr("has no event log. Use the service that executes the commands"));
}

}  // namespace
}  // namespace daybook::tool
