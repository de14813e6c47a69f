// Read models whose rows somebody sees before they are stored.
#include "daybook/projection/internal/follower.h"

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "daybook/base/reason.h"
#include "daybook/projection/projector.h"
#include "daybook/projection/tests/account_log.h"
#include "daybook/projection/tests/failing_key_value.h"
#include "daybook/testing/internal/data_fault.h"

namespace daybook::projection {
namespace {

using Rows = std::map<std::string, std::string>;
using Crash = FailingKeyValue::Crash;

// Without the framework's own.
Rows RowsIn(store::KeyValue& models, std::string_view name) {
  Rows rows = Dump(models, name);
  std::erase_if(rows, [](const auto& row) { return row.first.front() == '\0'; });
  return rows;
}

// The rows as they are after all that it was told.
class Watcher final : public RowFollower {
 public:
  explicit Watcher(Rows rows) : rows_(std::move(rows)) {}

  bool IsPutOnce(std::string_view) const override { return false; }
  void OnRow(std::string_view key, const std::string* value) override {
    if (value == nullptr) {
      rows_.erase(std::string(key));
    } else {
      rows_.insert_or_assign(std::string(key), *value);
    }
  }
  void OnShown(const LogPlace& place) override { shown_ = place.position; }
  void OnStored(const LogPlace& place) override { EXPECT_LE(place.position, shown_); }

  const Rows& rows() const { return rows_; }

 private:
  Rows rows_;
  Position shown_;
};

// Follows both read models to the log's end, unless the process crashes.
void FollowToTheEnd(AccountLog& log, store::KeyValue& models) {
  std::map<std::string, std::shared_ptr<Watcher>> watchers;
  bool all = true;
  {
    ProjectorOptions options;
    options.batch_events_max = 5;
    ProjectionRunner runner(log.store(), models, options);
    EXPECT_TRUE((runner.Add<Tally, Account>()).ok());
    EXPECT_TRUE((runner.Add<ByBalance, Account>()).ok());
    for (const std::string& name : runner.Names()) {
      watchers[name] = std::make_shared<Watcher>(RowsIn(models, name));
      EXPECT_TRUE(runner.Follow(name, watchers[name]).ok());
    }
    runner.Start();
    for (const std::string& name : runner.Names()) all = runner.WaitUntil(name, log.end(), kLimit).ok() && all;
  }
  if (!all) return;
  for (const auto& [name, watcher] : watchers) EXPECT_EQ(watcher->rows(), RowsIn(models, name)) << name;
}

TEST(FollowerTest, ACrashAtAnyWriteLeavesWhatAFullReplayGivesAndAllOfItIsTold) {
  AccountLog log;
  for (int i = 0; i < 25; ++i) {
    const std::string key = "account" + std::to_string(i % 4);
    log.Append(key, {Deposited(i, i % 2 == 0 ? "a" : LongText(i, 10'000)), Withdrawn(1)});
  }
  const std::unique_ptr<store::KeyValue> replayed = store::NewMemoryKeyValue();
  FollowToTheEnd(log, *replayed);
  for (const Crash how : {Crash::kBeforeApplying, Crash::kAfterApplying}) {
    bool has_crashed = true;
    for (int write = 1; has_crashed; ++write) {
      SCOPED_TRACE(write);
      const std::unique_ptr<store::KeyValue> models = store::NewMemoryKeyValue();
      FailingKeyValue failing(*models);
      failing.CrashAt(write, how);
      FollowToTheEnd(log, failing);
      has_crashed = failing.crashed();
      FollowToTheEnd(log, *models);
      for (const std::string& name : kBoth) {
        EXPECT_EQ(Dump(*models, name), Dump(*replayed, name)) << testing::DataFault("not what a full replay gives");
      }
    }
  }
}

TEST(FollowerTest, AFailingEventStopsItAndAllBeforeItIsStored) {
  AccountLog log;
  const Position good = log.Append("a", {Deposited(1), Deposited(2)});
  const Position bad = log.Append("a", {Deposited(3), Deposited(4, "fail")});
  const std::unique_ptr<store::KeyValue> models = store::NewMemoryKeyValue();
  ProjectionRunner runner(log.store(), *models, {});
  EXPECT_TRUE((runner.Add<Tally, Account>()).ok());
  EXPECT_TRUE(runner.Follow("tally.v1", std::make_shared<Watcher>(Rows())).ok());
  runner.Start();
  EXPECT_EQ(ReasonOf(runner.WaitUntil("tally.v1", bad, kLimit)), "PROJECTION_STOPPED");
  EXPECT_TRUE(runner.WaitUntil("tally.v1", good, kLimit).ok());
  EXPECT_EQ(RowOf(*models, "tally.v1", "sum"), "3");
}

// Notes how far the rows were told when some of them were stored.
class Listener final : public RowFollower {
 public:
  explicit Listener(bool is_waiting) : is_waiting_(is_waiting) {}

  bool IsPutOnce(std::string_view) const override { return false; }
  void OnRow(std::string_view, const std::string*) override {}
  void OnShown(const LogPlace& place) override { shown_ = place.position; }
  void OnStored(const LogPlace& place) override { stored_.push_back(place.position); }
  bool IsWaiting() const override { return is_waiting_; }

  Position shown() const { return shown_; }
  const std::vector<Position>& stored() const { return stored_; }

 private:
  const bool is_waiting_;
  Position shown_;
  std::vector<Position> stored_;
};

// One event in each batch.
std::unique_ptr<ProjectionRunner> Follow(AccountLog& log, store::KeyValue& models, std::shared_ptr<Listener> listener) {
  ProjectorOptions options;
  options.batch_events_max = 1;
  auto runner = std::make_unique<ProjectionRunner>(log.store(), models, options);
  EXPECT_TRUE((runner->Add<Tally, Account>()).ok());
  EXPECT_TRUE(runner->Follow("tally.v1", std::move(listener)).ok());
  return runner;
}

TEST(FollowerTest, EveryBatchIsStoredAtOnceForAFollowerThatWaits) {
  AccountLog log;
  std::vector<Position> all = {Position()};
  for (int i = 0; i < 10; ++i) all.push_back(log.Append("a", {Deposited(1)}));
  const std::unique_ptr<store::KeyValue> models = store::NewMemoryKeyValue();
  const auto listener = std::make_shared<Listener>(true);
  const std::unique_ptr<ProjectionRunner> runner = Follow(log, *models, listener);
  runner->Start();
  ASSERT_TRUE(runner->WaitUntil("tally.v1", log.end(), kLimit).ok());
  runner->Stop();
  EXPECT_EQ(listener->stored(), all);
}

TEST(FollowerTest, WhatSomebodyWaitsForIsStoredAtOnce) {
  AccountLog log;
  const Position first = log.Append("a", {Deposited(1)});
  for (int i = 0; i < 10; ++i) log.Append("a", {Deposited(1)});
  const std::unique_ptr<store::KeyValue> models = store::NewMemoryKeyValue();
  const auto listener = std::make_shared<Listener>(false);
  const std::unique_ptr<ProjectionRunner> runner = Follow(log, *models, listener);
  Position shown;
  runner->WhenReached("tally.v1", first, kLimit, [&](const absl::Status& reached) {
    EXPECT_TRUE(reached.ok()) << reached;
    shown = listener->shown();
  });
  runner->Start();
  ASSERT_TRUE(runner->WaitUntil("tally.v1", log.end(), kLimit).ok());
  runner->Stop();
  EXPECT_EQ(shown, first);
}

}  // namespace
}  // namespace daybook::projection
