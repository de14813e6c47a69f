#include "daybook/store/rocks/internal/stream_directory.h"

#include <gtest/gtest.h>
#include <rocksdb/file_system.h>
#include <rocksdb/options.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <random>
#include <stop_token>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "daybook/core/stream_id.h"
#include "daybook/core/strong.h"
#include "daybook/store/event_store.h"
#include "daybook/store/rocks/internal/families.h"
#include "daybook/store/rocks/internal/format.h"
#include "daybook/store/rocks/internal/rocks_event_store_impl.h"
#include "daybook/store/rocks/tests/crash_everywhere.h"
#include "daybook/store/rocks/tests/fault_rig.h"
#include "daybook/testing/internal/data_fault.h"
#include "daybook/testing/internal/seeded_bug.h"
#include "daybook/testing/temporary_directory.h"

namespace daybook::store {
namespace {

using internal::StreamDirectory;

// The reference vectors: the secret is the bytes 0 to 15, and the text the bytes 0 to n - 1.
TEST(StreamDirectoryTest, TheHashIsSipHash) {
  const internal::Bits128 secret = {0x0706050403020100, 0x0f0e0d0c0b0a0908};
  std::string text;
  EXPECT_EQ(internal::SipHash128(secret, text), internal::Bits128(0xe6a825ba047f81a3, 0x930255c71472f66d));
  while (text.size() < 43) text.push_back(static_cast<char>(text.size()));
  EXPECT_EQ(internal::SipHash128(secret, text), internal::Bits128(0xaa21b7ef3734d927, 0x89df5aecdc211840));
}

TEST(StreamDirectoryTest, ReportsAStreamAsAbsentOnlyOnceItIsLoaded) {
  StreamDirectory directory(1 << 20);
  const internal::Bits128 key = directory.KeyOf("payee/a");
  EXPECT_FALSE(directory.Find(key).has_value());
  directory.SetLoaded();
  ASSERT_TRUE(directory.Find(key).has_value());
  EXPECT_EQ(directory.Find(key)->revision, Revision());
}

TEST(StreamDirectoryTest, AStoredHeadNeverReplacesALaterOneEvenIfThatWasDropped) {
  StreamDirectory directory(0);
  const internal::Bits128 key = directory.KeyOf("payee/a");
  directory.Update({{key, {Revision(2), Position(2)}}});
  EXPECT_TRUE(directory.AddStored({{key, {Revision(1), Position(1)}}}));
  EXPECT_EQ(directory.Find(key)->revision, Revision(2));
  for (std::uint64_t n = 3; n < 20'000; ++n) {
    directory.Update({{directory.KeyOf(absl::StrCat(n)), {Revision(1), Position(n)}}});
  }
  EXPECT_FALSE(directory.AddStored({{key, {Revision(1), Position(1)}}}));
  directory.SetLoaded();
  EXPECT_FALSE(directory.Find(key).has_value()) << testing::DataFault("an outdated head");
  EXPECT_TRUE(directory.Find(directory.KeyOf("19999")).has_value()) << "recent heads stay";
}

// A store with more streams than are loaded during Open, and the heads that it must report.
class ManyStreamsTest : public ::testing::Test {
 protected:
  static constexpr std::size_t kStreams = 6000;

  static StreamId Numbered(std::size_t n) { return StreamId("payee", absl::StrCat(n)); }

  void Open(std::uint64_t directory_bytes) {
    store_.reset();
    auto store =
        internal::RocksEventStore::Open({.path = folder_.path() + "/0", .stream_directory_bytes_max = directory_bytes},
                                        rocksdb::FileSystem::Default(), {.sealed_at = 2000, .writers_wait = 8000});
    ASSERT_EQ(store.status(), absl::OkStatus());
    store_ = *std::move(store);
  }

  // Some streams occur several times in the batch, and a few get many events.
  void AppendToRandomStreams(int appends) {
    Batch batch;
    Position last = store_->DurableWatermark();
    for (int i = 0; i < appends; ++i) {
      const std::size_t n = random_() % kStreams;
      const std::size_t count = random_() % 200 == 0 ? 70 : 1;
      batch.appends.push_back({Numbered(n), ExpectedRevision::Exactly(heads_[n].revision),
                               std::vector<EventData>(count, {"t.T", "", "data"})});
      last = last.Plus(count);
      heads_[n] = {heads_[n].revision.Plus(count), last};
    }
    ASSERT_EQ(store_->Append(batch).status(), absl::OkStatus());
  }

  std::uint64_t CountEvents(std::size_t n, Direction direction) {
    const std::unique_ptr<EventCursor> cursor = store_->ReadStream(Numbered(n), Revision(), direction);
    for (std::uint64_t events = 0;; ++events) {
      const absl::StatusOr<bool> more = cursor->Next();
      EXPECT_EQ(more.status(), absl::OkStatus());
      if (!more.value_or(false)) return events;
    }
  }

  int CountWrongStreams() {
    int wrong = 0;
    for (std::size_t n = 0; n < kStreams; ++n) {
      const absl::StatusOr<StreamHead> head = store_->Head(Numbered(n));
      const Direction direction = n % 2 == 0 ? Direction::kForwards : Direction::kBackwards;
      wrong += !head.ok() || head->revision != heads_[n].revision || head->position != heads_[n].position ||
               (n % 5 == 0 && CountEvents(n, direction) != heads_[n].revision.value());
    }
    return wrong;
  }

  std::mt19937_64 random_{Seed()};
  const testing::TemporaryDirectory folder_;
  std::vector<StreamHead> heads_{kStreams};
  std::unique_ptr<internal::RocksEventStore> store_;
};

TEST_F(ManyStreamsTest, HeadsAreRightWhileTheDirectoryLoadsAndWhateverItsLimit) {
  for (const std::uint64_t directory_bytes : {1 << 20, 0, 200 << 10, 1 << 20}) {
    ASSERT_NO_FATAL_FAILURE(Open(directory_bytes));
    for (int batch = 0; batch < 5; ++batch) ASSERT_NO_FATAL_FAILURE(AppendToRandomStreams(500));
    EXPECT_EQ(CountWrongStreams(), 0) << directory_bytes << testing::DataFault("wrong heads");
    store_->AwaitDirectory();
    EXPECT_EQ(CountWrongStreams(), 0) << directory_bytes << testing::DataFault("wrong heads after loading");
  }
}

TEST_F(ManyStreamsTest, GoesRedWhenAnIncompleteDirectoryIsTrusted) {
  ASSERT_NO_FATAL_FAILURE(Open(0));
  ASSERT_NO_FATAL_FAILURE(AppendToRandomStreams(4000));
  const testing::SeededBug bug("incomplete_directory_trusted");
  EXPECT_GT(CountWrongStreams(), 0);
}

TEST_F(ManyStreamsTest, ADamagedHeadKeepsTheDirectoryIncomplete) {
  ASSERT_NO_FATAL_FAILURE(Open(1 << 20));
  ASSERT_NO_FATAL_FAILURE(AppendToRandomStreams(4000));
  ASSERT_EQ(store_->FlushAll(), absl::OkStatus());
  std::string key;
  internal::SetIndexKey(Numbered(700).text(), Revision(), key);
  ASSERT_TRUE(store_->database().Put({}, store_->family(internal::Family::kIndex), key, "damaged").ok());
  ASSERT_NO_FATAL_FAILURE(Open(1 << 20));
  store_->AwaitDirectory();
  EXPECT_EQ(store_->Head(Numbered(700)).status().code(), absl::StatusCode::kDataLoss);
  EXPECT_EQ(store_->Head(Numbered(999))->revision, heads_[999].revision) << testing::DataFault("a wrong head");
}

TEST_F(ManyStreamsTest, ALoadedDirectoryDoesNotReadTheIndex) {
  ASSERT_NO_FATAL_FAILURE(Open(1 << 20));
  ASSERT_NO_FATAL_FAILURE(AppendToRandomStreams(4000));
  ASSERT_EQ(store_->FlushAll(), absl::OkStatus());
  ASSERT_NO_FATAL_FAILURE(Open(1 << 20));
  store_->AwaitDirectory();
  std::string key;
  for (std::size_t n = 0; n < kStreams; n += 100) {
    internal::SetIndexKey(Numbered(n).text(), Revision(), key);
    ASSERT_TRUE(store_->database().Put({}, store_->family(internal::Family::kIndex), key, "damaged").ok());
  }
  EXPECT_EQ(CountWrongStreams(), 0);
}

TEST_F(ManyStreamsTest, AReaderFindsEveryEventUpToTheWatermark) {
  ASSERT_NO_FATAL_FAILURE(Open(0));
  std::atomic<int> missed = 0;
  {
    const std::jthread reader([&](const std::stop_token& stop) {
      while (!stop.stop_requested()) {
        const std::unique_ptr<EventCursor> log = store_->ReadAll(store_->DurableWatermark());
        if (!log->Next().value_or(false)) continue;
        const StreamId stream = *StreamId::Parse(log->event().stream);
        missed += store_->Head(stream).value_or(StreamHead()).revision < log->event().revision;
        missed += !store_->ReadStream(stream, log->event().revision, Direction::kForwards)->Next().value_or(false);
      }
    });
    for (int batch = 0; batch < 50; ++batch) ASSERT_NO_FATAL_FAILURE(AppendToRandomStreams(100));
  }
  EXPECT_EQ(missed, 0) << testing::DataFault("a head was behind the log");
}

TEST(StreamDirectoryTest, AFailedCommitChangesNoHead) {
  Rig rig;
  ASSERT_EQ(rig.Open(), absl::OkStatus());
  ASSERT_EQ(rig.Append(1, 2), absl::OkStatus());
  rig.faults().PowerOff();
  EXPECT_FALSE(rig.Append(3, 3).ok());
  EXPECT_EQ(rig.store().Head(StreamOf(3))->revision, Revision()) << testing::DataFault("a head that is not durable");
  EXPECT_EQ(rig.store().Head(StreamOf(2))->revision, Revision(2));
}

}  // namespace
}  // namespace daybook::store
