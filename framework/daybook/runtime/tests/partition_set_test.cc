// What callers of one partition rely on, with one and with several.
#include "daybook/runtime/internal/partition_set.h"

#include <gtest/gtest.h>

#include <iostream>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/reason.h"
#include "daybook/runtime/command_batch.h"
#include "daybook/runtime/tests/harness.h"
#include "daybook/runtime/tests/named.h"
#include "daybook/store/memory/memory_event_store.h"
#include "daybook/testing/internal/data_fault.h"

namespace daybook::runtime {
namespace {

// Names are taken once in each town: keys are "town/number".
struct NamedByTown : Named {
  static constexpr std::string_view kCategory = "named_by_town";
  static std::string PlacementOf(std::string_view key) { return std::string(key.substr(0, key.find('/'))); }
};
static_assert(Aggregate<NamedByTown> && kHasPlacement<NamedByTown> && !kHasPlacement<Named>);

// Asks for the names of towns, and has no tags itself.
struct Asking {
  static constexpr std::string_view kCategory = "asking";
  using State = pb::AccountState;
  using Command = std::variant<pb::Open>;
  using Event = std::variant<pb::Opened>;
  static daybook::Decision<Event> Decide(const State&, const pb::Open& c, const Context& context) {
    if (!context.LastTagged(Named::TagOf(c.owner()))) return Reject{Code::kNotFound, "NOBODY", "", {}};
    return Unchanged{};
  }
  static void Evolve(State&, const pb::Opened&) {}
};

struct Pinned : Account {
  static constexpr std::string_view kCategory = "pinned";
  static std::string PlacementOf(std::string_view key) {
    return InPartition(PartitionId(static_cast<std::uint32_t>(std::stoul(std::string(key)))));
  }
};

// Opens the pinned aggregate of its own partition, or with the owner "next", of the next partition.
struct Drawing : Asking {
  static constexpr std::string_view kCategory = "drawing";
  static daybook::Decision<Event> Decide(const State&, const pb::Open& c, const Context& context) {
    const std::size_t partition = (context.partition.value() + (c.owner() == "next" ? 1 : 0)) % context.partitions;
    static_cast<void>(context.Try<Pinned>(std::to_string(partition), c));  // only the first is accepted
    return Emit(pb::Opened());
  }
};

class PartitionSetTest : public ::testing::TestWithParam<std::size_t> {
 protected:
  void SetUp() override {
    for (std::size_t i = 0; i < GetParam(); ++i) stores_.push_back(store::NewMemoryEventStore());
    Reopen();
  }
  void TearDown() override { set_.reset(); }

  void Reopen() {
    accounts_.reset();
    set_.reset();
    PartitionOptions options;
    options.clock = &clock_;
    options.ids = &ids_;
    std::vector<std::unique_ptr<Partition>> parts;
    for (const auto& store : stores_) {
      options.partition = PartitionId(static_cast<std::uint32_t>(parts.size()));
      parts.push_back(*Partition::Start(options, *store));
    }
    auto joined = PartitionSet::Join(std::move(parts));
    ASSERT_TRUE(joined.ok()) << joined.status();
    set_ = *std::move(joined);
    accounts_.emplace(*set_);
  }

  Outcome Do(std::string_view key, Account::Command command, CommandOptions options = {}) {
    return accounts_->ExecuteAndWait(key, std::move(command), std::move(options));
  }
  bool IsOne() const { return GetParam() == 1; }

  testing::FakeClock clock_{kStart};
  testing::FakeIds ids_{1'000'000};
  std::vector<std::unique_ptr<store::EventStore>> stores_;
  std::unique_ptr<PartitionSet> set_;
  std::optional<Executor<Account>> accounts_;
};

INSTANTIATE_TEST_SUITE_P(With, PartitionSetTest, ::testing::Values(1, 4));

TEST_P(PartitionSetTest, EachStreamIsInThePartitionOfItsKey) {
  for (int i = 0; i < 40; ++i) {
    const std::string key = absl::StrCat("key ", i);
    const Outcome opened = Do(key, Open());
    const Outcome paid = Do(key, Deposit(i));
    ASSERT_TRUE(opened.ok() && paid.ok()) << opened.status() << paid.status();
    EXPECT_EQ(opened->partition, paid->partition);
    EXPECT_EQ(*set_->PartitionOf(StreamId("account", key)), paid->partition);
    EXPECT_EQ(set_->store().Head(StreamId("account", key))->revision, Revision(2));
    EXPECT_EQ(accounts_->Load(key)->state.balance(), i);
  }
  std::size_t events = 0;
  for (const auto& store : stores_) {
    const std::vector<LoggedEvent> log = ReadLog(*store);
    EXPECT_GT(log.size(), 0u) << "each has a share";
    for (std::size_t i = 0; i < log.size(); ++i) EXPECT_EQ(log[i].position, Position(i + 1));
    events += log.size();
  }
  EXPECT_EQ(events, 80u);
  EXPECT_EQ(set_->store().DurableWatermark(), Position(80));
  EXPECT_EQ(set_->stats().events, 80u);
}

// The first keys of Kafka's own test of its partitioner.
TEST_P(PartitionSetTest, ThePartitionIsThatOfARecordWithThisKey) {
  const auto partition_of = [&](std::string_view key) { return set_->PartitionOf(StreamId("account", key))->value(); };
  EXPECT_EQ(partition_of("21"), (-973932308 & 0x7fffffff) % GetParam());
  EXPECT_EQ(partition_of("foobar"), (-790332482 & 0x7fffffff) % GetParam());
  EXPECT_EQ(partition_of("abc"), (479470107 & 0x7fffffff) % GetParam());
}

TEST_P(PartitionSetTest, ACommandIsDoneOnceAndItsOutcomeIsFound) {
  for (int i = 0; i < 8; ++i) {
    const std::string key = absl::StrCat(i);
    ASSERT_TRUE(Do(key, Open()).ok());
    const Outcome first = Do(key, Deposit(5), {.id = IdOf(i + 1)});
    Reopen();
    const Outcome again = Do(key, Deposit(5), {.id = IdOf(i + 1)});
    ASSERT_TRUE(first.ok() && again.ok()) << first.status() << again.status();
    EXPECT_TRUE(again->duplicate);
    EXPECT_EQ(again->position, first->position);
    EXPECT_EQ(accounts_->FindOutcome(IdOf(i + 1))->partition, first->partition);
    EXPECT_EQ(ReasonOf(Do(key, Deposit(6), {.id = IdOf(i + 1)}).status()), "COMMAND_ID_REUSED");
  }
  EXPECT_TRUE(absl::IsNotFound(accounts_->FindOutcome(IdOf(99)).status()));
}

TEST_P(PartitionSetTest, RandomBatchesComeToWhatAModelSays) {
  const std::uint64_t seed = std::random_device()();
  std::cout << "seed " << seed << "\n";
  SCOPED_TRACE(absl::StrCat("seed ", seed));
  std::mt19937_64 random(seed);
  std::map<std::string, std::int64_t> balances;
  for (int round = 0; round < 30; ++round) {
    if (random() % 8 == 0) Reopen();
    Answers answers;
    const std::size_t count = 1 + random() % 60;
    {
      const CommandBatch batch(*set_);
      for (std::size_t i = 0; i < count; ++i) {
        const std::string key = absl::StrCat("account ", random() % 20);
        const auto amount = static_cast<std::int64_t>(random() % 100);
        const auto known = balances.find(key);
        Account::Command command = Deposit(amount);
        if (known == balances.end()) {
          command = Open();
          balances[key] = 0;
        } else if (random() % 2 == 0) {
          command = Withdraw(amount);
          if (known->second >= amount) known->second -= amount;
        } else {
          known->second += amount;
        }
        accounts_->Execute(key, std::move(command), {}, answers.Named(key));
      }
    }
    for (const auto& [key, outcome] : answers.Wait(count)) EXPECT_TRUE(outcome.ok()) << key << outcome.status();
  }
  SCOPED_TRACE(testing::DataFault("the accounts do not hold what was paid"));
  for (const auto& [key, balance] : balances) EXPECT_EQ(accounts_->Load(key)->state.balance(), balance) << key;
}

TEST_P(PartitionSetTest, ADecisionDoesNotAskForTagsThatOtherPartitionsMayHold) {
  Executor<Named> named(*set_);
  const Outcome outcome = named.ExecuteAndWait("1", Open("ada"), {.id = IdOf(1)});
  if (IsOne()) {
    EXPECT_EQ(outcome->result, Result::kCommitted);
    EXPECT_EQ(named.ExecuteAndWait("2", Open("ada"), {})->rejection->reason, "OWNER_TAKEN");
    return;
  }
  EXPECT_EQ(ReasonOf(outcome.status()), "TAGS_IN_SEVERAL_PARTITIONS") << outcome.status();
  EXPECT_NE(outcome.status().message().find("Give named a PlacementOf"), std::string::npos) << outcome.status();
  EXPECT_TRUE(absl::IsNotFound(named.FindOutcome(IdOf(1)).status())) << "the id stays free";
  EXPECT_TRUE(named.ExecuteAndWait("1", Deposit(0, "ada"), {}).ok()) << "what does not ask is decided";
}

TEST_P(PartitionSetTest, StreamsThatArePlacedTogetherFindEachOthersTags) {
  Executor<NamedByTown> named(*set_);
  for (int town = 0; town < 10; ++town) {
    const auto open = [&](int number) {
      return named.ExecuteAndWait(absl::StrCat(town, "/", number), Open(absl::StrCat("ada of ", town)), {});
    };
    const Outcome first = open(1);
    ASSERT_TRUE(first.ok()) << first.status();
    EXPECT_EQ(first->result, Result::kCommitted);
    EXPECT_EQ(open(2)->rejection->reason, "OWNER_TAKEN");
    EXPECT_EQ(open(2)->partition, first->partition);
  }
  if (IsOne()) return;
  Executor<Asking> asking(*set_);
  const Outcome asked = asking.ExecuteAndWait("1", Open("ada"), {});
  EXPECT_NE(asked.status().message().find("Give asking a PlacementOf"), std::string::npos);
}

TEST_P(PartitionSetTest, ADecisionMayUseTheAggregatesThatArePinnedToItsPartition) {
  Executor<Pinned> pinned(*set_);
  Executor<Drawing> drawing(*set_);
  for (int key = 0; key < 10; ++key) {
    const Outcome drawn = drawing.ExecuteAndWait(absl::StrCat(key), Open("ada"), {});
    ASSERT_TRUE(drawn.ok()) << drawn.status();
    EXPECT_EQ(pinned.Load(absl::StrCat(drawn->partition.value()))->revision, Revision(1));
  }
  EXPECT_EQ(set_->PartitionOf(StreamId("pinned", "41")).value(),
            PartitionId(static_cast<std::uint32_t>(41 % GetParam())));
  EXPECT_EQ(ReasonOf(drawing.ExecuteAndWait("1", Open("next"), {}).status()), IsOne() ? "" : "ACROSS_PARTITIONS");
}

TEST_P(PartitionSetTest, WhatNeedsOneLogIsRefused) {
  const absl::StatusOr<bool> all = set_->store().ReadAll(Position(1))->Next();
  EXPECT_TRUE(absl::IsFailedPrecondition(all.status())) << all.status();
  EXPECT_TRUE(absl::IsFailedPrecondition(set_->store().Append({}).status()));
  Answers answers;
  set_->StoreInput(nullptr, answers.Named("input"));
  EXPECT_EQ(ReasonOf(answers.Wait(1)[0].second.status()), "INPUT_NEEDS_ONE_PARTITION");
}

TEST_P(PartitionSetTest, AfterStopEveryCommandIsRefused) {
  set_->Stop(absl::InfiniteDuration());
  EXPECT_EQ(ReasonOf(set_->health()), "STOPPING");
  for (int i = 0; i < 8; ++i) EXPECT_EQ(ReasonOf(Do(absl::StrCat(i), Open()).status()), "STOPPING");
}

TEST(PartitionSetLimitsTest, ThereAreOneToSixtyFourEachWithItsNumber) {
  const auto store = store::NewMemoryEventStore();
  using Parts = std::vector<std::unique_ptr<Partition>>;
  EXPECT_TRUE(absl::IsInvalidArgument(PartitionSet::Join(Parts()).status()));
  EXPECT_TRUE(absl::IsInvalidArgument(PartitionSet::Join(Parts(kPartitionsMax + 1)).status()));
  Parts second;
  second.push_back(*Partition::Start({.partition = PartitionId(1)}, *store));
  EXPECT_TRUE(absl::IsInvalidArgument(PartitionSet::Join(std::move(second)).status()));
}

}  // namespace
}  // namespace daybook::runtime
