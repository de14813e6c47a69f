// Projections over the logs of several partitions.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <iostream>
#include <random>

#include "absl/strings/str_cat.h"
#include "daybook/base/reason.h"
#include "daybook/projection/internal/checkpoint.h"
#include "daybook/projection/internal/keys.h"
#include "daybook/projection/tests/account_log.h"
#include "daybook/projection/tests/failing_key_value.h"
#include "daybook/projection/tests/picky.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/internal/data_fault.h"

namespace daybook::projection {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr std::size_t kLogs = 3;

// A command for the account `key`, which is in one of the logs.
struct Command {
  std::string key;
  std::vector<Account::Event> events;
};
using Commands = std::array<std::vector<Command>, kLogs>;

// Three logs. What each holds does not depend on when it is written.
class Logs {
 public:
  Logs() {
    for (std::size_t i = 0; i < kLogs; ++i) logs_[i].StartIdsAt(1 + 1'000'000 * i);
  }

  LogPlace Append(std::uint32_t partition, const Command& command) {
    return {PartitionId(partition), logs_[partition].Append(command.key, command.events)};
  }
  LogPlaces ends() const {
    LogPlaces all;
    for (std::uint32_t i = 0; i < kLogs; ++i) all.push_back({PartitionId(i), logs_[i].end()});
    return all;
  }

  std::unique_ptr<ProjectionRunner> Start(store::KeyValue& models, const ProjectorOptions& options = {}) {
    std::vector<store::EventStore*> stores;
    for (AccountLog& log : logs_) stores.push_back(&log.store());
    auto runner = std::make_unique<ProjectionRunner>(stores, models, options);
    EXPECT_TRUE((runner->Add<Tally, Account>()).ok());
    EXPECT_TRUE((runner->Add<ByBalance, Account>()).ok());
    EXPECT_TRUE((runner->Add<Picky, Account>()).ok());
    runner->Start();
    return runner;
  }

 private:
  std::array<AccountLog, kLogs> logs_;
};

std::vector<std::map<std::string, std::string>> TablesOf(store::KeyValue& models) {
  return {Dump(models, "tally.v1"), Dump(models, "by_balance.v1"), Dump(models, "picky.v1")};
}

Commands RandomCommands(std::mt19937& random) {
  Commands all;
  for (std::size_t i = 0; i < kLogs; ++i) {
    for (int n = 0; n < 40; ++n) {
      Command& command = all[i].emplace_back();
      command.key = absl::StrCat("account ", i, "-", random() % 4);
      for (std::size_t e = 1 + random() % 3; e > 0; --e) {
        command.events.push_back(Deposited(static_cast<std::int64_t>(random() % 100), "n"));
      }
    }
  }
  return all;
}

// Writes the commands of each log in their order, and those of different logs in any, while read models follow that
// crash now and then. Gives their tables.
std::vector<std::map<std::string, std::string>> FollowAtRandom(const Commands& commands, std::mt19937& random) {
  Logs logs;
  const std::unique_ptr<store::KeyValue> models = store::NewMemoryKeyValue();
  std::array<std::size_t, kLogs> next = {};
  for (std::size_t left = commands[0].size() * kLogs; left > 0;) {
    ProjectorOptions options;
    options.batch_events_max = 1 + random() % 9;
    FailingKeyValue failing(*models);
    failing.CrashAt(static_cast<int>(random() % 40), random() % 2 == 0 ? FailingKeyValue::Crash::kBeforeApplying
                                                                       : FailingKeyValue::Crash::kAfterApplying);
    const auto runner = logs.Start(failing, options);
    for (std::size_t n = random() % 30; n > 0 && left > 0; --n) {
      std::uint32_t log = random() % kLogs;
      while (next[log] == commands[log].size()) log = (log + 1) % kLogs;
      const LogPlace place = logs.Append(log, commands[log][next[log]++]);
      --left;
      if (random() % 3 == 0) runner->WaitUntil(runner->Names(), LogPlaces{place}, kLimit).IgnoreError();
    }
  }
  const auto runner = logs.Start(*models);
  const absl::Status reached = runner->WaitUntil(runner->Names(), logs.ends(), kLimit);
  EXPECT_TRUE(reached.ok()) << reached;
  return TablesOf(*models);
}

TEST(SeveralLogsTest, AnyInterleavingAndAnyCrashGiveTheSameBytes) {
  const std::uint32_t seed = std::random_device()();
  std::cout << "seed " << seed << "\n";
  SCOPED_TRACE(absl::StrCat("seed ", seed));
  std::mt19937 random(seed);
  const Commands commands = RandomCommands(random);
  const auto expected = FollowAtRandom(commands, random);
  std::size_t events = 0;
  for (const auto& log : commands) {
    for (const Command& command : log) events += command.events.size();
  }
  EXPECT_EQ(expected[0].at("events"), absl::StrCat(events));
  for (int i = 0; i < 5; ++i) {
    EXPECT_EQ(FollowAtRandom(commands, random), expected) << testing::DataFault("the rows depend on the order");
  }
}

class TwoOfThreeLogsTest : public ::testing::Test {
 protected:
  Logs logs_;
  const std::unique_ptr<store::KeyValue> models_ = store::NewMemoryKeyValue();
};

TEST_F(TwoOfThreeLogsTest, APositionIsReachedInItsPartition) {
  const LogPlace first = logs_.Append(1, {"a", {Opened("Ann"), Deposited(5)}});
  const LogPlace second = logs_.Append(2, {"b", {Opened("Bob")}});
  const auto runner = logs_.Start(*models_);
  ASSERT_TRUE(runner->WaitUntil(runner->Names(), LogPlaces{first, second}, kLimit).ok());
  EXPECT_THAT(runner->Pending({"tally.v1"}, LogPlaces{first, second}), IsEmpty());
  const LogPlace later{PartitionId(2), second.position.Next()};
  EXPECT_THAT(runner->Pending({"tally.v1"}, LogPlaces{first, later}), ElementsAre("tally.v1"));
  EXPECT_EQ(ReasonOf(runner->WaitUntil({"tally.v1"}, LogPlaces{first, later}, absl::Milliseconds(1))),
            "NOT_YET_PROJECTED");
  const ProjectionStatus status = runner->Status().front();
  EXPECT_EQ(status.position, Position(3));
  EXPECT_EQ(status.events, 3u);
  EXPECT_EQ(status.lag_events, 0u);
  EXPECT_THAT(status.partitions, ElementsAre(PartitionProgress{PartitionId(0), Position(0), Position(0)},
                                             PartitionProgress{PartitionId(1), Position(2), Position(2)},
                                             PartitionProgress{PartitionId(2), Position(1), Position(1)}));
  EXPECT_TRUE(status.IsPast({first, second}));
  EXPECT_FALSE(status.IsPast({later}));
  // Nothing above waits for the empty partition, whose checkpoint may be loaded last.
  EXPECT_TRUE(testing::Eventually([&] { return runner->Readiness().ok(); })) << runner->Readiness();
}

TEST_F(TwoOfThreeLogsTest, APositionWithoutAPartitionIsRefused) {
  const auto runner = logs_.Start(*models_);
  EXPECT_TRUE(absl::IsInvalidArgument(runner->WaitUntil("tally.v1", Position(1), kLimit)));
  EXPECT_THAT(runner->Pending({"tally.v1"}, Position(1)), ElementsAre("tally.v1"));
  const LogPlaces nowhere = {{PartitionId(kLogs), Position(1)}};
  EXPECT_TRUE(absl::IsInvalidArgument(runner->WaitUntil({"tally.v1"}, nowhere, kLimit)));
}

TEST_F(TwoOfThreeLogsTest, EachLogHasACheckpointInTheTable) {
  const LogPlace place = logs_.Append(2, {"a", {Opened("Ann"), Deposited(5)}});
  const auto runner = logs_.Start(*models_);
  ASSERT_TRUE(runner->WaitUntil({"tally.v1"}, LogPlaces{place}, kLimit).ok());
  const std::map<std::string, std::string> rows = Dump(*models_, "tally.v1");
  const auto checkpoint = [&](std::size_t log) {
    return internal::DecodeCheckpoint(rows.at(internal::CheckpointKey(log)));
  };
  EXPECT_EQ(checkpoint(0)->position, Position(0));
  EXPECT_FALSE(rows.contains(std::string("\0c\0\0\0\1", 6)));
  EXPECT_EQ(checkpoint(2)->position, Position(2));
  EXPECT_TRUE(rows.contains(std::string("\0c\0\0\0\2", 6)));
}

TEST_F(TwoOfThreeLogsTest, WhatIsParkedOfOnePartitionIsReleasedThere) {
  {
    const RefusesBad refuses;
    logs_.Append(0, {"a", {Deposited(1)}});
    const LogPlace bad = logs_.Append(2, {"b", {Deposited(2), Deposited(3, "bad")}});
    const LogPlace behind = logs_.Append(2, {"b", {Deposited(4)}});
    const LogPlace other = logs_.Append(1, {"c", {Deposited(5)}});
    const auto runner = logs_.Start(*models_);
    EXPECT_EQ(ReasonOf(runner->WaitUntil({"picky.v1"}, LogPlaces{bad}, kLimit)), "CHANGES_PARKED");
    EXPECT_EQ(ReasonOf(runner->WaitUntil({"picky.v1"}, LogPlaces{behind}, kLimit)), "CHANGES_PARKED");
    EXPECT_TRUE(runner->WaitUntil({"picky.v1"}, LogPlaces{other}, kLimit).ok());
    const ParkedKey parked = runner->Parked("picky.v1")->front();
    EXPECT_EQ(parked.events, 3u);
    EXPECT_EQ(parked.partition, PartitionId(2));
    EXPECT_EQ(parked.first, Position(1));
    EXPECT_THAT(parked.why, ::testing::HasSubstr("position 2 of partition 2"));
    EXPECT_EQ(ReleaseAndWait(*runner, "picky.v1", Unpark::kRetry)->parked, 3u);
  }
  refuses_bad = false;
  const auto runner = logs_.Start(*models_);  // tries them again
  ASSERT_TRUE(testing::Eventually([&] { return runner->Pending({"picky.v1"}, logs_.ends()).empty(); }));
  EXPECT_EQ(runner->ParkedEvents("picky.v1"), 0u);
  EXPECT_EQ(RowOf(*models_, "picky.v1", "b"), "+2+3+4");
  const std::unique_ptr<store::KeyValue> rebuilt = store::NewMemoryKeyValue();
  ASSERT_TRUE(logs_.Start(*rebuilt)->WaitUntil({"picky.v1"}, logs_.ends(), kLimit).ok());
  EXPECT_EQ(Dump(*models_, "picky.v1"), Dump(*rebuilt, "picky.v1"));
}

}  // namespace
}  // namespace daybook::projection
