// Processes whose events come from several partitions, and whose commands go there.
#include <gtest/gtest.h>

#include <algorithm>
#include <iostream>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/rising_clock.h"
#include "daybook/process/internal/process_runner.h"
#include "daybook/process/tests/bank.h"
#include "daybook/process/tests/relay.h"
#include "daybook/projection/read_model.h"
#include "daybook/runtime/internal/partition_set.h"
#include "daybook/runtime/tests/account.h"
#include "daybook/store/memory/memory_event_store.h"
#include "daybook/store/memory/memory_key_value.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/fake_clock.h"
#include "daybook/testing/internal/data_fault.h"
#include "daybook/testing/internal/fake_ids.h"

namespace daybook::process {
namespace {

using runtime::Account;
using runtime::Deposit;
using runtime::Open;
using testing::Eventually;

constexpr std::size_t kPartitions = 3;
constexpr Timestamp kStart = Timestamp::FromMillis(1'700'000'000'000);

// Accounts and relays over three logs, until one of its partitions dies.
class Branches {
 public:
  using Stores = std::vector<std::unique_ptr<store::EventStore>>;

  // Its times are later than `after`. Partition `mortal` dies at its n-th commit; 0 = never.
  Branches(const Stores& stores, store::KeyValue& models, const Clock& clock, Timestamp after, std::size_t mortal = 0,
           int commits = 0)
      : clock_(clock, after) {
    std::vector<std::unique_ptr<runtime::Partition>> parts;
    std::vector<store::EventStore*> logs;
    for (const auto& store : stores) {
      const bool dies = commits > 0 && parts.size() == mortal;
      commit_points_.push_back(
          std::make_unique<MortalCommitPoint>(*store, dies ? commits : 1'000'000, MortalCommitPoint::Death::kAfter));
      runtime::PartitionOptions options;
      options.clock = &clock_;
      options.partition = PartitionId(static_cast<std::uint32_t>(parts.size()));
      parts.push_back(*runtime::Partition::Start(options, *store, *commit_points_.back()));
      logs.push_back(store.get());
    }
    set_ = *runtime::PartitionSet::Join(std::move(parts));
    accounts_.emplace(*set_);
    router_.Add(*accounts_);
    runner_ = std::make_unique<projection::ProjectionRunner>(logs, models, projection::ProjectorOptions());
    EXPECT_EQ((runner_->Add<List, Account, ProcessAggregate<Relay>>()), absl::OkStatus());
    ProcessRunnerOptions process;
    process.clock = &clock;
    process.tick = absl::Milliseconds(1);
    processes_ = std::make_unique<ProcessRunner>(*set_, router_, *runner_, process);
    const absl::Status added = processes_->Add<Relay, From::kNow, Account>();
    EXPECT_TRUE(added.ok() || is_dead()) << added;
    runner_->Start();
    if (added.ok()) processes_->Start();
  }
  ~Branches() {
    processes_->Stop();
    set_->Stop(absl::InfiniteDuration());
    runner_->Stop();
  }

  using List = TodoList<Relay, From::kNow>;

  // The same again does nothing.
  void Begin(int relay) {
    const std::string first = Relay::KeyOf(absl::StrCat("r", relay), 0);
    Do(first, Open(), 2 * relay + 1);
    Do(first, Deposit(1, "first"), 2 * relay + 2);
  }
  void Do(const std::string& key, Account::Command command, int id) {
    const CommandId command_id(testing::FakeIds::Numbered(static_cast<std::uint64_t>(id), kStart));
    const absl::Status done = accounts_->ExecuteAndWait(key, std::move(command), {.id = command_id}).status();
    EXPECT_TRUE(done.ok() || is_dead()) << done;
  }
  bool is_dead() const {
    return std::any_of(commit_points_.begin(), commit_points_.end(), [](const auto& one) { return one->is_dead(); });
  }
  bool IsQuiet() {
    LogPlaces ends;
    for (runtime::Partition* const part : set_->parts()) {
      ends.push_back({part->options().partition, part->store().DurableWatermark()});
    }
    if (!runner_->Pending(runner_->Names(), ends).empty()) return false;
    const ProcessStatus status = processes_->Status().front();
    return status.inputs == 0 && status.commands == 0;
  }
  std::int64_t Balance(const std::string& key) { return accounts_->Load(key)->state.balance(); }
  Revision RevisionOf(const std::string& key) { return accounts_->Load(key)->revision; }
  std::uint64_t deadlines() { return processes_->Status().front().deadlines; }
  std::uint64_t not_taken() { return processes_->Status().front().not_taken; }

 private:
  const RisingClock clock_;
  std::vector<std::unique_ptr<MortalCommitPoint>> commit_points_;
  std::unique_ptr<runtime::PartitionSet> set_;
  std::optional<runtime::Executor<Account>> accounts_;
  bus::CommandRouter router_;
  std::unique_ptr<projection::ProjectionRunner> runner_;
  std::unique_ptr<ProcessRunner> processes_;
};

class ProcessPartitionsTest : public ::testing::Test {
 protected:
  ProcessPartitionsTest() {
    for (std::size_t i = 0; i < kPartitions; ++i) stores_.push_back(store::NewMemoryEventStore());
  }

  // Goes on with what the logs hold.
  std::unique_ptr<Branches> Start(std::size_t mortal = 0, int commits = 0) {
    const Timestamp after = Timestamp::FromMicros(clock_.Now().micros() + 1'000'000 * ++starts_);
    return std::make_unique<Branches>(stores_, *models_, clock_, after, mortal, commits);
  }
  // Lets all relays come to their end.
  void Finish(Branches& bank, std::uint64_t relays) {
    EXPECT_TRUE(Eventually([&] { return bank.deadlines() == relays && bank.IsQuiet(); }));
    clock_.Advance(absl::Minutes(2));
    EXPECT_TRUE(Eventually([&] { return bank.deadlines() == 0 && bank.IsQuiet(); }));
  }
  void ExpectEachPaidOnce(Branches& bank, int relays) {
    for (int relay = 0; relay < relays; ++relay) {
      for (int hop = 0; hop <= Relay::kHops; ++hop) {
        const std::string key = Relay::KeyOf(absl::StrCat("r", relay), hop);
        EXPECT_EQ(bank.RevisionOf(key), Revision(3)) << key << testing::DataFault(": opened, paid in and out, once");
        EXPECT_EQ(bank.Balance(key), 0) << key;
      }
    }
    EXPECT_EQ(bank.not_taken(), 0u);
  }

  Branches::Stores stores_;
  std::unique_ptr<store::KeyValue> models_ = store::NewMemoryKeyValue();
  testing::FakeClock clock_{kStart};
  std::int64_t starts_ = 0;
};

std::map<std::string, std::string> RowsOf(store::KeyValue& models) {
  std::map<std::string, std::string> rows;
  const auto cursor = projection::ReadModel::Open(models, Branches::List::kName)->Scan("", "");
  while (*cursor->Next()) rows.emplace(cursor->key(), cursor->value());
  return rows;
}

TEST_F(ProcessPartitionsTest, WhatFollowsFromAnotherPartitionComesInOrderAndOnce) {
  constexpr int kRelays = 10;
  const auto bank = Start();
  for (int relay = 0; relay < kRelays; ++relay) bank->Begin(relay);
  Finish(*bank, kRelays);
  ExpectEachPaidOnce(*bank, kRelays);
}

TEST_F(ProcessPartitionsTest, AnEventForAProcessThatNeverStartedIsIgnored) {
  const auto bank = Start();
  for (int i = 0; i < 10; ++i) {
    const std::string stranger = absl::StrCat("stranger ", i, ".0");
    bank->Do(stranger, Open(), 1000 + 2 * i);
    bank->Do(stranger, Deposit(1, "next"), 1001 + 2 * i);
  }
  EXPECT_TRUE(Eventually([&] { return bank->IsQuiet(); }));
  EXPECT_EQ(bank->deadlines(), 0u);
  EXPECT_EQ(bank->not_taken(), 0u);
}

// Any partition dies at any time, and now and then the to-do list is lost, too.
TEST_F(ProcessPartitionsTest, KilledAnywhereEachCommandAndDeadlineTakesEffectOnce) {
  const std::uint32_t seed = std::random_device()();
  std::cout << "seed " << seed << "\n";
  SCOPED_TRACE(absl::StrCat("seed ", seed));
  std::mt19937 random(seed);
  constexpr int kRelays = 12;
  for (int relay = 0; relay < kRelays; ++relay) {
    if (random() % 4 == 0) models_ = store::NewMemoryKeyValue();
    const auto bank = Start(random() % kPartitions, static_cast<int>(3 + random() % 30));
    for (int attempt = 0; attempt < 2; ++attempt) bank->Begin(relay);
    EXPECT_TRUE(Eventually([&] { return bank->is_dead() || bank->IsQuiet(); }));
  }
  {
    const auto bank = Start();
    for (int relay = 0; relay < kRelays; ++relay) bank->Begin(relay);
    Finish(*bank, kRelays);
    ExpectEachPaidOnce(*bank, kRelays);
  }
  const std::map<std::string, std::string> rows = RowsOf(*models_);
  models_ = store::NewMemoryKeyValue();
  const auto rebuilt = Start();
  EXPECT_TRUE(Eventually([&] { return rebuilt->IsQuiet(); }));
  EXPECT_EQ(RowsOf(*models_), rows) << testing::DataFault("the to-do list depends on the order of the logs");
}

}  // namespace
}  // namespace daybook::process
