// Releases with and without TagsOf run side by side, and take a partition over from each other.
#include <gtest/gtest.h>

#include <atomic>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/cluster/internal/journal_topic.h"
#include "daybook/cluster/internal/replica.h"
#include "daybook/runtime/executor.h"
#include "daybook/runtime/internal/stored_tags.h"
#include "daybook/runtime/tests/harness.h"
#include "daybook/runtime/tests/named_releases.h"
#include "daybook/store/memory/memory_event_store.h"
#include "daybook/testing/eventually.h"

namespace daybook::cluster::replica_tags_test {
namespace {

using runtime::Named;
using runtime::PartlyNamed;
using runtime::Unnamed;

class ReplicaTagsTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(bus_->admin().CreateTopic(JournalTopic("journal", 1, 1), absl::Minutes(1)).ok());
    producer_ = *bus_->NewProducer({.name = "journal"});
  }

  // Starts an instance of the release with the aggregate A, on an empty copy.
  template <class A>
  Replica& Add() {
    std::vector<runtime::TaggedCategory> tagged;
    if constexpr (kHasTags<A>) runtime::CountReads(tagged.emplace_back(runtime::TaggedCategoryOf<A>()), read_);
    ReplicaOptions options;
    options.follower.journal = {"journal", bus::BusPartition(0)};
    options.partition.prepare_term = runtime::TagAtTakeover(tagged);
    stores_.push_back(store::NewMemoryEventStore());
    return *replicas_.emplace_back(*Replica::Open(options, *bus_, *producer_, *stores_.back()));
  }
  // Returns how many events it read to tag them.
  int TakeOver(Replica& replica) {
    read_ = 0;
    for (const auto& each : replicas_) each->Unassign();
    replica.Assign(bus::Generation(++generation_));
    EXPECT_TRUE(testing::Eventually([&] {
      for (const auto& each : replicas_) {
        if (each->is_leader() != (each.get() == &replica)) return false;
      }
      return true;
    }));
    return read_;
  }
  template <class A>
  bool Commits(Replica& replica, typename A::Command command) {
    const runtime::Outcome outcome =
        runtime::Executor<A>(replica.partition()).ExecuteAndWait(std::to_string(++key_), std::move(command), {});
    EXPECT_TRUE(outcome.ok()) << outcome.status();
    return outcome.ok() && outcome->result == runtime::Result::kCommitted;
  }

  const std::unique_ptr<bus::Bus> bus_ = bus::NewMemoryBus();
  std::unique_ptr<bus::Producer> producer_;
  std::atomic<int> read_ = 0;
  std::vector<std::unique_ptr<store::EventStore>> stores_;
  std::vector<std::unique_ptr<Replica>> replicas_;
  int generation_ = 0;
  int key_ = 0;
};

TEST_F(ReplicaTagsTest, EveryLeaderFindsWhatAReleaseWithoutTagsHasWritten) {
  Replica& old = Add<Unnamed>();
  Replica& first = Add<Named>();
  Replica& second = Add<Named>();
  for (const char* const owner : {"ada", "eve"}) {
    SCOPED_TRACE(owner);
    TakeOver(old);
    ASSERT_TRUE(Commits<Unnamed>(old, runtime::Open(owner)));
    for (Replica* const replica : {&first, &second, &Add<Named>()}) {
      TakeOver(*replica);
      EXPECT_FALSE(Commits<Named>(*replica, runtime::Open(owner)));
    }
  }
}

TEST_F(ReplicaTagsTest, AnEventTypeThatGetsTagsOfLaterIsTagged) {
  Replica& old = Add<PartlyNamed>();
  TakeOver(old);
  ASSERT_TRUE(Commits<PartlyNamed>(old, runtime::Open("ada")));
  ASSERT_TRUE(Commits<PartlyNamed>(old, runtime::Deposit(0, "ada")));  // frees the name
  Replica& next = Add<Named>();
  TakeOver(next);
  EXPECT_TRUE(Commits<Named>(next, runtime::Open("ada")));
}

TEST_F(ReplicaTagsTest, AFailoverReadsNoEventThatTheJournalHasWithTags) {
  Replica& old = Add<Unnamed>();
  Replica& first = Add<Named>();
  Replica& second = Add<Named>();
  TakeOver(old);
  ASSERT_TRUE(Commits<Unnamed>(old, runtime::Open("ada")));
  for (int round = 0; round < 4; ++round) {
    Replica& leader = round % 2 == 0 ? first : second;
    EXPECT_EQ(TakeOver(leader), round < 2 ? 1 : 0) << round;
    ASSERT_TRUE(Commits<Named>(leader, runtime::Open(std::to_string(round))));
  }
}

}  // namespace
}  // namespace daybook::cluster::replica_tags_test
