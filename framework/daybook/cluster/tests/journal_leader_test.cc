#include "daybook/cluster/internal/journal_leader.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <iostream>
#include <memory>
#include <random>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/bus/internal/send_and_wait.h"
#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/cluster/internal/journal_rules.h"
#include "daybook/cluster/tests/instance.h"
#include "daybook/testing/internal/fake_ids.h"

namespace daybook::cluster {
namespace {

// A journal as instances write it: somebody begins each term, several may try at the same time, and a former leader
// writes one more batch.
class JournalLeaderTest : public ::testing::Test {
 protected:
  struct Writer {
    WriterEpoch epoch;
    Uuid id;
    RecordNumber next = RecordNumber(1);
  };

  void SetUp() override {
    MakeJournal(*bus_);
    search_ = *LeaderSearch::Open(*bus_);
  }

  void Send(const JournalRecord& record) {
    rules_.Judge(record);
    const std::string value = EncodeRecord(record);
    const bus::TopicPartition journal = Journal();
    const bus::OutgoingRecord sent = {.topic = journal.topic, .partition = journal.partition, .value = value};
    const absl::Status answer = bus::SendAndWait(*bus_, "journal", {&sent, 1}, kLong);
    ASSERT_TRUE(answer.ok()) << answer;
  }
  Writer Open(WriterEpoch epoch) {
    const Writer writer = {epoch, testing::FakeIds::Numbered(++writers_, Timestamp())};
    Send(OpenRecord{epoch, writer.id, bus::Generation(1), absl::StrCat("instance-", writers_)});
    return writer;
  }
  void Write(Writer& writer, int pieces = 1) {
    for (int piece = 1; piece <= pieces; ++piece) {
      Send(BatchRecord{writer.epoch, writer.id, writer.next, piece == pieces, "bytes"});
      writer.next = writer.next.Next();
    }
  }
  void ExpectFound() {
    const absl::StatusOr<Term> found = search_->Find(Journal(), kLong);
    ASSERT_TRUE(found.ok()) << found.status();
    EXPECT_EQ(found->address, rules_.term().address);
    EXPECT_EQ(found->writer, rules_.term().writer);
    EXPECT_EQ(found->epoch, rules_.term().epoch);
  }

  const std::unique_ptr<bus::Bus> bus_ = bus::NewMemoryBus();
  std::unique_ptr<LeaderSearch> search_;
  JournalRules rules_;  // reads everything
  std::uint64_t writers_ = 0;
};

TEST_F(JournalLeaderTest, ItIsFoundWhereverItsTermHasBegun) {
  ExpectFound();  // nobody
  Writer first = Open(WriterEpoch(1));
  ExpectFound();
  for (int i = 0; i < 100; ++i) Write(first);
  ExpectFound();
  Writer second = Open(WriterEpoch(2));
  Open(WriterEpoch(2));  // too late
  ExpectFound();
  Write(first, 30);  // does not know it yet
  ExpectFound();
  for (int i = 0; i < 100; ++i) Write(second);
  ExpectFound();
}

TEST_F(JournalLeaderTest, ALateAttemptBehindAVoidBatchIsNotTakenForTheLeader) {
  Writer first = Open(WriterEpoch(1));
  Open(WriterEpoch(2));
  Write(first, 3);
  Open(WriterEpoch(2));
  ExpectFound();
}

// As when a network is repaired: each instance that was cut off still had a record to send.
TEST_F(JournalLeaderTest, LateRecordsOfEarlierTermsDoNotHideTheLeader) {
  Writer first = Open(WriterEpoch(1));
  Writer second = Open(WriterEpoch(2));
  Open(WriterEpoch(3));
  Writer fourth = Open(WriterEpoch(4));
  for (int i = 0; i < 100; ++i) Write(fourth);
  Write(first);
  Write(second);
  Open(WriterEpoch(2));
  Open(WriterEpoch(3));
  ExpectFound();
}

TEST_F(JournalLeaderTest, ItIsWhoReadsEverythingTakesForTheLeader) {
  const std::uint64_t seed = std::random_device()();
  std::cout << "seed " << seed << "\n";
  std::mt19937_64 random(seed);
  std::vector<Writer> leaders = {Open(WriterEpoch(1))};
  for (int step = 0; step < 300; ++step) {
    const std::uint64_t chance = random() % 100;
    if (chance < 10) {
      const WriterEpoch next = leaders.back().epoch.Next();
      Writer former = leaders.back();
      leaders.push_back(Open(next));
      if (random() % 2 == 0) Open(next);
      if (random() % 2 == 0) Write(former, static_cast<int>(random() % 3) + 1);
      if (random() % 4 == 0) Open(next);
    } else {
      Write(leaders.back(), chance < 20 ? 12 : 1);
    }
    ExpectFound();
  }
}

}  // namespace
}  // namespace daybook::cluster
