// A service whose log was restored, rolled back or lost.
#include "daybook/app/internal/history.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>

#include "daybook/app/tests/parcel.h"
#include "daybook/base/reason.h"
#include "daybook/store/internal/history.h"
#include "daybook/store/internal/history_file.h"
#include "daybook/testing/temporary_directory.h"

namespace daybook::app::history_test {
namespace {

namespace fs = std::filesystem;
using store::internal::Timelines;
using ::testing::AllOf;
using ::testing::HasSubstr;

// What a caller keeps of a change.
struct Seen {
  std::string tag;
  std::string token;
};

class HistoryTest : public ::testing::TestWithParam<std::size_t> {
 protected:
  void Start() {
    engine_.reset();
    auto opened = MakeParcelApp().Open({.data_dir = Data(""), .partitions = GetParam()});
    ASSERT_TRUE(opened.ok()) << opened.status();
    engine_ = *std::move(opened);
  }
  void Stop() { engine_.reset(); }
  Engine& engine() { return *engine_; }

  std::string Data(const std::string& name) const { return directory_.path() + "/data/" + name; }
  std::string Copy(const std::string& name) const { return directory_.path() + "/copy/" + name; }
  void KeepCopy() {
    Stop();
    fs::copy(Data(""), Copy(""), fs::copy_options::recursive);
  }
  void RollBack(const std::string& name) {
    Stop();
    fs::remove_all(Data(name));
    fs::copy(Copy(name), Data(name), fs::copy_options::recursive);
  }
  void Restore() {
    RollBack("");
    ASSERT_TRUE(store::internal::WriteHistoryFile(Data(""), {.starts_timeline = true}).ok());
  }

  absl::StatusOr<runtime::CommandOutcome> Execute(const ParcelAggregate::Command& command) {
    return engine_->executor<ParcelAggregate>().ExecuteAndWait("7", command, {});
  }
  Seen Change() {
    pb::Send send;
    send.set_to("Riga");
    absl::StatusOr<runtime::CommandOutcome> outcome = Execute(send);
    if (outcome.ok() && outcome->event_count == 0) outcome = Execute(pb::Weigh());
    if (!outcome.ok()) {
      ADD_FAILURE() << outcome.status();
      return {};
    }
    EXPECT_TRUE(engine_->models().CatchUp(LogPlaces{outcome->place()}, absl::Seconds(60)).ok());
    return {engine_->history().TagOf(outcome->stream, outcome->revision),
            engine_->history().TokenOf("parcels", outcome->place()).Encode()};
  }

  bool Matches(const Seen& seen, Revision now) {
    const Preconditions conditions = {.if_match = *EntityTags::Parse({seen.tag})};
    return engine_->history().ResolveTags(conditions, StreamId("parcel", "7")).value().AllowRevision(now);
  }
  std::string RefusalOf(const Seen& seen) {
    return ReasonOf(engine_->history().PlacesOf("parcels", GetParam(), {seen.token}).status());
  }

 private:
  testing::TemporaryDirectory directory_;
  std::unique_ptr<Engine> engine_;
};

TEST_P(HistoryTest, RestartsAndUpgradesKeepTheOriginalTimeline) {
  Start();
  EXPECT_EQ(Change().tag, "\"1\"");
  Start();
  EXPECT_EQ(Change().tag, "\"2\"");
  Stop();
  ASSERT_TRUE(fs::remove(Data("history")));  // earlier releases have no such file
  Start();
  EXPECT_EQ(Change().tag, "\"3\"");
}

TEST(LogFolderTest, ALogDirectlyInEventsIsMovedAndContinued) {
  const testing::TemporaryDirectory directory;
  const fs::path data = directory.path();
  const auto send = [&](const std::string& id) {
    const auto engine = MakeParcelApp().Open({.data_dir = data}).value();
    pb::Send command;
    command.set_to("Riga");
    return engine->executor<ParcelAggregate>().ExecuteAndWait(id, command, {}).value().position;
  };
  const Position first = send("1");
  fs::rename(data / "events/0", data / "log");
  fs::remove(data / "events");
  fs::rename(data / "log", data / "events");
  EXPECT_GT(send("2"), first);
  EXPECT_TRUE(fs::exists(data / "events/0/CURRENT"));
  EXPECT_FALSE(fs::exists(data / "events/CURRENT"));
}

TEST_P(HistoryTest, EachRestoreRefusesTheReferencesToWhatItLost) {
  Start();
  const Seen kept = Change();
  KeepCopy();
  Start();
  Seen lost = Change();
  for (int restores = 0; restores < 2; ++restores) {
    Restore();
    Start();
    EXPECT_EQ(engine().history().TagOf(StreamId("parcel", "7"), Revision(1)), kept.tag);
    const Seen later = Change();
    Start();
    EXPECT_TRUE(Matches(kept, Revision(1)));
    EXPECT_FALSE(Matches(lost, Revision(2)));
    EXPECT_TRUE(Matches(later, Revision(2)));
    EXPECT_EQ(RefusalOf(kept), "");
    EXPECT_EQ(RefusalOf(lost), "CONSISTENCY_TOKEN_LOST");
    EXPECT_EQ(RefusalOf(later), "");
    lost = later;
  }
}

TEST_P(HistoryTest, ALogBehindItsReadModelsTakesNoWritesUntilTheNewerOneIsBack) {
  Start();
  Change();
  KeepCopy();
  Start();
  Change();
  Stop();
  fs::rename(Data("events"), Copy("newer"));
  RollBack("events");
  Start();
  EXPECT_THAT(std::string(engine().conflict().message()),
              AllOf(HasSubstr("reached position 2"), HasSubstr("ends at position 1"), HasSubstr("daybook promote")));
  EXPECT_EQ(ReasonOf(Execute(pb::Weigh()).status()), "HISTORY_CONFLICT");
  Stop();
  fs::remove_all(Data("events"));
  fs::rename(Copy("newer"), Data("events"));
  Start();
  EXPECT_EQ(Change().tag, "\"3\"");
}

TEST_P(HistoryTest, AnOlderLogIsNoticedAfterACrashWithoutReadModels) {
  Start();
  Change();
  KeepCopy();
  Start();
  fs::copy(Data("history"), Copy("history at the start"));
  const Seen lost = Change();
  RollBack("events");
  fs::remove_all(Data("read-models"));
  fs::rename(Copy("history at the start"), Data("history"));  // as a crash leaves it
  Start();
  Change();
  EXPECT_FALSE(Matches(lost, Revision(2)));
  EXPECT_EQ(RefusalOf(lost), "CONSISTENCY_TOKEN_LOST");
}

TEST_P(HistoryTest, AnUnrelatedLogRefusesTheReferencesToAnother) {
  Start();
  const Seen first = Change();
  KeepCopy();
  fs::remove_all(Data(""));
  Start();
  const Seen second = Change();
  EXPECT_EQ(RefusalOf(first), "CONSISTENCY_TOKEN_LOST");
  RollBack("events");
  fs::remove_all(Data("read-models"));
  Start();
  EXPECT_FALSE(Matches(second, Revision(1)));
  EXPECT_EQ(RefusalOf(second), "CONSISTENCY_TOKEN_LOST");
}

TEST_P(HistoryTest, ADamagedHistoryFileStartsATimeline) {
  Start();
  const Seen kept = Change();
  Stop();
  std::ofstream(Data("history")) << "daybook history 1\nlog 0";
  Start();
  EXPECT_NE(engine().history().timeline(), 0U);
  EXPECT_TRUE(Matches(kept, Revision(1)));
}

INSTANTIATE_TEST_SUITE_P(Partitions, HistoryTest, ::testing::Values(1, 3));

TEST(TimelinesTest, AProcessWithoutALogWaitsForATimelineThatItHasNotSeen) {
  History history;
  ConsistencyToken token{"parcels", PartitionId(0), Position(9)};
  token.timeline = store::internal::NewTimelineAfter(0);
  EXPECT_EQ(ReasonOf(history.PlacesOf("parcels", 1, {token.Encode()}).status()), "NOT_YET_SHOWN");
  Timelines timelines;
  timelines.Fork(token.timeline, Position(5));
  history.Follow(PartitionId(0), timelines, nullptr);
  EXPECT_TRUE(history.PlacesOf("parcels", 1, {token.Encode()}).ok());
  EXPECT_EQ(TaggedRevision::Parse(history.TagOf(StreamId("parcel", "7"), Revision(1)))->timeline, token.timeline);
}

TEST(TimelinesTest, TheStoredFormsAreFixed) {
  const absl::StatusOr<Timelines> timelines = Timelines::Parse("1000000aa@5 2000000bb@5 3000000cc@9");
  ASSERT_TRUE(timelines.ok());
  EXPECT_EQ(timelines->ToString(), "1000000aa@5 2000000bb@5 3000000cc@9");
  EXPECT_EQ(timelines->At(Position(5)), 0U);
  EXPECT_EQ(timelines->At(Position(6)), 0x2000000bbU);
  EXPECT_FALSE(timelines->Contains(0x1000000aa, Position(6)));
  EXPECT_TRUE(timelines->Contains(0x3000000cc, Position(1)));
  for (const char* const damaged : {"1000000aa", "0@1", "2000000bb@5 1000000aa@6", "1000000aa@5 2000000bb@4"}) {
    EXPECT_TRUE(absl::IsDataLoss(Timelines::Parse(damaged).status())) << damaged;
  }
  EXPECT_EQ((TaggedRevision{Revision(7), 0x1000000aa}.Encode("directory.v2")), "\"7.t1000000aa.v2\"");
  EXPECT_EQ(TaggedRevision::Parse("\"7.t1000000aa.v2\"")->timeline, 0x1000000aaU);
  for (const char* const other : {"\"7.t\"", "\"7.t0\"", "\"7.t1000000AA\"", "\".t1\"", "7"}) {
    EXPECT_FALSE(TaggedRevision::Parse(other)) << other;
  }
}

}  // namespace
}  // namespace daybook::app::history_test
