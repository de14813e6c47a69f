// What a consistent backup needs from leaders and followers.
#include <gtest/gtest.h>

#include "daybook/base/clock.h"
#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/cluster/internal/journal_writer.h"
#include "daybook/cluster/internal/watched_producer.h"
#include "daybook/cluster/tests/instance.h"

namespace daybook::cluster {
namespace {

TEST(BackupSupportTest, APauseDelaysCommitsAndEndsByItself) {
  const auto bus = bus::NewMemoryBus();
  MakeJournal(*bus);
  internal::WatchedProducer producer(bus->NewProducer({.name = "journal"}).value());
  const absl::Duration pause = absl::Milliseconds(100);
  const absl::Duration begun = MonotonicNow();
  producer.Pause(pause);
  ASSERT_TRUE(internal::JournalWriter(producer, Journal()).Write({"record"}).ok());
  EXPECT_GE(MonotonicNow() - begun, pause);
}

TEST(BackupSupportTest, AFollowerAppliesNothingAfterItsEnd) {
  const auto bus = bus::NewMemoryBus();
  MakeJournal(*bus);
  OnePartition leader(*bus);
  leader.Begin();
  ASSERT_TRUE(leader.Write("x", "before").ok());
  const bus::Offset end = leader.follower().stats().next;
  ASSERT_TRUE(leader.Write("x", "after").ok());
  const auto copy = store::NewMemoryEventStore();
  const auto follower = Follower::Open({.journal = Journal(), .end = end}, *bus, *copy).value();
  while (!follower->has_caught_up()) ASSERT_EQ(follower->ReadOn(absl::Milliseconds(10)), absl::OkStatus());
  EXPECT_EQ(copy->DurableWatermark(), Position(1));
}

}  // namespace
}  // namespace daybook::cluster
