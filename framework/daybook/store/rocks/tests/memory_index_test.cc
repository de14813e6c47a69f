#include "daybook/store/rocks/internal/memory_index.h"

#include <gtest/gtest.h>

#include <atomic>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/synchronization/notification.h"
#include "daybook/base/hash.h"
#include "daybook/store/rocks/internal/ingester.h"
#include "daybook/store/rocks/internal/log_tail.h"
#include "daybook/store/rocks/internal/recent_row.h"
#include "daybook/store/rocks/internal/rocks_status.h"

namespace daybook::store::internal {
namespace {

const StreamId kA("payee", "a");
const StreamId kB("payee", "b");

CommandId Id(std::uint8_t n) { return CommandId(Uuid({n})); }

// Adds batches to a memory index as the store does.
class Writer {
 public:
  explicit Writer(MemoryIndex& index) : index_(index) {}

  // `events` more events of `stream`, and an outcome.
  void Add(const StreamId& stream, int events, CommandId id, std::string outcome) {
    Batch batch;
    Appended appended;
    if (events > 0) {
      batch.appends.push_back({stream, ExpectedRevision::Any(), std::vector<EventData>(events)});
      appended.first = last_.Next();
      std::uint64_t& revision = revisions_[stream == kA ? 0 : 1];
      appended.last_revisions.push_back(Revision(revision += events));
      last_ = last_.Plus(events);
    }
    batch.outcomes.push_back({id, Timestamp::FromMillis(1), std::move(outcome)});
    std::string key;
    std::string value;
    SetRecentRow({++number_, last_}, batch.outcomes, {}, key, value);
    const absl::StatusOr<RecentRow> row = ParseRecentRow(key, value);
    ASSERT_TRUE(row.ok()) << row.status();
    ASSERT_EQ(index_.Add(batch, appended, *row), absl::OkStatus());
  }

 private:
  MemoryIndex& index_;
  Position last_;
  std::uint64_t number_ = 0;
  std::uint64_t revisions_[2] = {0, 0};
};

TEST(MemoryIndexTest, JoinsTheSealedRunAndTheNextOne) {
  MemoryIndex index(std::make_shared<MemoryRun>());
  Writer writer(index);
  writer.Add(kA, 3, Id(1), "one");
  writer.Add(kB, 1, Id(2), "two");
  const std::shared_ptr<const MemoryRun> sealed = index.Seal();
  EXPECT_EQ(sealed->end().number, 2u);
  EXPECT_EQ(sealed->end().last, Position(4));
  writer.Add(kA, 2, Id(1), "one again");
  EXPECT_EQ(index.Head(kA.text()).revision, Revision(5));
  EXPECT_EQ(index.Head(kB.text()).position, Position(4));
  EXPECT_EQ(index.Head("payee/c").revision, Revision());
  const StreamTail tail = index.Tail(kA.text(), Revision(2), Revision(4));
  EXPECT_EQ(tail.head.revision, Revision(5));
  EXPECT_EQ(tail.first, Revision(2));
  EXPECT_EQ(tail.positions, (std::vector<Position>{Position(2), Position(3), Position(5)}));
  const auto outcome = [&](CommandId id) {
    const std::optional<std::string> value = index.FindOutcome(id);
    return value ? ParseOutcome(id.uuid().raw(), *value)->value : "none";
  };
  EXPECT_EQ(outcome(Id(1)), "one again");
  EXPECT_EQ(outcome(Id(2)), "two");
  EXPECT_EQ(outcome(Id(3)), "none");
  index.DropSealed();
  EXPECT_EQ(outcome(Id(2)), "none");
  EXPECT_EQ(index.Head(kB.text()).revision, Revision());
  EXPECT_EQ(index.Tail(kA.text(), Revision(1), Revision(9)).first, Revision(4));
}

TEST(MemoryRunTest, RefusesAnEventThatDoesNotFollow) {
  MemoryRun run;
  EXPECT_TRUE(run.AddEvents("payee/a", Revision(7), Position(1), 2));
  EXPECT_FALSE(run.AddEvents("payee/a", Revision(8), Position(3), 1));
  EXPECT_FALSE(run.AddEvents("payee/a", Revision(10), Position(3), 1));
  EXPECT_TRUE(run.AddEvents("payee/a", Revision(9), Position(3), 1));
  EXPECT_EQ(run.size(), 3u);
}

TEST(RecentRowTest, IsTheseBytesAndNoOthers) {
  std::string key;
  std::string value;
  SetRecentRow({3, Position(6)}, {{Id(9), Timestamp::FromMicros(1), "ok"}}, {{"tag", Position(5)}}, key, value);
  EXPECT_EQ(ToHex(key), "0000000000000003");
  EXPECT_EQ(ToHex(value).substr(0, 16 + 2 + 32 + 2 + 16 + 4),
            "0000000000000006"                  // the log's end
            "01"                                // an outcome
            "09000000000000000000000000000000"  // its command
            "0e"
            "0000000000000001"
            "6f6b");  // as in `outcomes`, with its seal
  constexpr std::size_t kTagSize = 1 + 8 + 1 + 3;
  const std::string_view entries = std::string_view(value).substr(0, value.size() - internal::kSealSize);
  EXPECT_EQ(ToHex(entries.substr(entries.size() - kTagSize)),
            "02"                // a tag
            "0000000000000005"  // its last event
            "03"
            "746167");
  ASSERT_TRUE(ParseRecentRow(key, value).ok());
  for (std::size_t bit = 0; bit < value.size() * 8; ++bit) {
    std::string damaged = value;
    damaged[bit / 8] = static_cast<char>(damaged[bit / 8] ^ 1 << bit % 8);
    EXPECT_EQ(ParseRecentRow(key, damaged).status().code(), absl::StatusCode::kDataLoss) << bit;
  }
}

TEST(RecentRowTest, AnUnknownEntryIsOfANewerVersion) {
  std::string_view id;
  std::string_view value;
  RecentRow row({1, Position(1)}, "\x03 later");
  EXPECT_EQ(row.NextOutcome(id, value).status().code(), absl::StatusCode::kFailedPrecondition);
  TagRow tag;
  EXPECT_EQ(row.NextTag(tag).status().code(), absl::StatusCode::kFailedPrecondition);
}

// An ingest takes a sequence number that is in no log.
TEST(LogNumbersTest, AGapIsFineIfNothingDurableLiesInIt) {
  BatchHead head;
  head.sequence = 12;
  EXPECT_TRUE(Follows(head, 12, LogNumbers::kDense));
  EXPECT_FALSE(Follows(head, 11, LogNumbers::kDense));
  EXPECT_FALSE(Follows(head, 11, LogNumbers::kWithIngests)) << "it does not say what was durable";
  head.durable = 11;
  EXPECT_FALSE(Follows(head, 11, LogNumbers::kDense));
  EXPECT_TRUE(Follows(head, 11, LogNumbers::kWithIngests));
  EXPECT_FALSE(Follows(head, 10, LogNumbers::kWithIngests)) << "the change 10 was durable, and is missing";
  EXPECT_FALSE(Follows(head, 13, LogNumbers::kWithIngests));
}

TEST(IngesterTest, WritersWaitWhileTheMemoryIsFull) {
  MemoryIndex index(std::make_shared<MemoryRun>());
  Writer writer(index);
  Poison poison("test");
  absl::Notification go;
  Ingester ingester(index, poison, {.sealed_at = 1, .writers_wait = 2}, [&](const MemoryRun&) {
    go.WaitForNotification();
    return absl::OkStatus();
  });
  writer.Add(kA, 1, Id(1), "");
  ingester.AfterBatch();
  writer.Add(kA, 2, Id(2), "");
  ingester.AfterBatch();
  EXPECT_EQ(index.size(), 2u) << "one run is ingested at a time";
  std::atomic<bool> waited{false};
  std::jthread next([&] {
    ingester.AwaitRoom();
    waited = go.HasBeenNotified();
  });
  go.Notify();
  next.join();
  EXPECT_TRUE(waited);
  EXPECT_EQ(ingester.IngestAll(), absl::OkStatus());
  EXPECT_EQ(index.Head(kA.text()).revision, Revision());
}

TEST(IngesterTest, AnErrorPoisonsTheStoreAndKeepsTheRows) {
  MemoryIndex index(std::make_shared<MemoryRun>());
  Writer writer(index);
  Poison poison("test");
  Ingester ingester(index, poison, {}, [](const MemoryRun&) { return absl::UnavailableError("no disk"); });
  writer.Add(kA, 1, Id(1), "");
  EXPECT_EQ(ingester.IngestAll().code(), absl::StatusCode::kUnavailable);
  EXPECT_FALSE(poison.Check().ok());
  EXPECT_EQ(index.Head(kA.text()).revision, Revision(1));
  EXPECT_EQ(ingester.IngestAll().code(), absl::StatusCode::kUnavailable);
}

}  // namespace
}  // namespace daybook::store::internal
