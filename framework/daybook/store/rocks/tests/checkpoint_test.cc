#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <filesystem>
#include <map>
#include <string>
#include <thread>

#include "absl/strings/str_cat.h"
#include "daybook/base/tests/files.h"
#include "daybook/store/memory/memory_event_store.h"
#include "daybook/store/rocks/internal/rocks_checkpoint.h"
#include "daybook/store/rocks/rocks_event_reader.h"
#include "daybook/store/rocks/rocks_key_value.h"
#include "daybook/store/rocks/tests/fault_rig.h"
#include "daybook/testing/internal/data_fault.h"

namespace daybook::store {
namespace {

using ::testing::HasSubstr;

std::unique_ptr<EventStore> OpenLog(const std::string& path) {
  auto store = OpenRocksEventStore({.path = path});
  EXPECT_TRUE(store.ok()) << store.status();
  return store.ok() ? *std::move(store) : nullptr;
}

std::uint64_t BatchesOf(EventStore& store) { return store.DurableWatermark().value() / 2; }

class CheckpointTest : public ::testing::Test {
 protected:
  std::string Path(const std::string& name) const { return absl::StrCat(directory_.path(), "/", name); }

  const testing::TemporaryDirectory directory_;
};

// Batch n goes to one log, then to the other, then to the rows. So in a copy of one moment, none is ahead of the one
// before it.
TEST_F(CheckpointTest, HoldsWhatWasAcknowledgedAndNothingLater) {
  const std::unique_ptr<EventStore> first = OpenLog(Path("first"));
  const std::unique_ptr<EventStore> second = OpenLog(Path("second"));
  const std::unique_ptr<KeyValue> rows = *OpenRocksKeyValue({.path = Path("rows")});
  const TableId table = *rows->OpenTable("t");
  std::atomic<std::uint64_t> acknowledged = 0;
  std::jthread writer([&](const std::stop_token& stop) {
    for (std::uint64_t n = 1; !stop.stop_requested(); ++n) {
      ASSERT_TRUE(first->Append(BatchOf(n)).ok());
      ASSERT_TRUE(second->Append(BatchOf(n)).ok());
      WriteBatch batch;
      batch.Put(table, "n", absl::StrCat(n));
      ASSERT_TRUE(rows->Write(batch, Durability::kUnsynced).ok());
      acknowledged = n;
    }
  });
  for (int copy = 0; copy < 8; ++copy) {
    const std::string path = Path(absl::StrCat("copy", copy));
    const std::uint64_t before = acknowledged;
    const auto made = MakeCheckpoint({{.folder = "rows", .rows = rows.get()},
                                      {.folder = "first", .events = first.get()},
                                      {.folder = "second", .events = second.get()}},
                                     path);
    ASSERT_TRUE(made.ok()) << made.status();
    const std::unique_ptr<EventStore> a = OpenLog(path + "/first");
    const std::unique_ptr<EventStore> b = OpenLog(path + "/second");
    ASSERT_TRUE(a != nullptr && b != nullptr);
    EXPECT_EQ(made->logs[0].position, a->DurableWatermark());
    EXPECT_EQ(made->logs[1].position, b->DurableWatermark());
    std::string wrong;
    EXPECT_EQ(WholeBatches(*a, wrong), static_cast<int>(BatchesOf(*a))) << wrong;
    EXPECT_EQ(WholeBatches(*b, wrong), static_cast<int>(BatchesOf(*b))) << wrong;
    EXPECT_GE(BatchesOf(*b), before) << testing::DataFault("a checkpoint lacks an acknowledged batch");
    EXPECT_GE(BatchesOf(*a), BatchesOf(*b));
    EXPECT_LE(BatchesOf(*a), BatchesOf(*b) + 1);
    const std::unique_ptr<KeyValue> read = *OpenRocksKeyValue({.path = path + "/rows"});
    const std::string n = read->Get(*read->OpenTable("t"), "n")->value_or("0");
    EXPECT_LE(std::stoull(n), BatchesOf(*b));
    EXPECT_GE(std::stoull(n), before);
    // The next write-ahead log is an old one that is used again, with zeros behind its last batch.
    for (EventStore* const log : {first.get(), second.get()}) {
      ASSERT_EQ(dynamic_cast<internal::RocksEventStore&>(*log).FlushAll(), absl::OkStatus());
    }
  }
}

TEST_F(CheckpointTest, CanBeReadWithoutAnyChangeToItsFiles) {
  const std::unique_ptr<EventStore> store = OpenLog(Path("0"));
  for (std::uint64_t n = 1; n <= 300; ++n) ASSERT_TRUE(store->Append(BatchOf(n)).ok());
  ASSERT_TRUE(MakeCheckpoint({{.folder = "0", .events = store.get()}}, Path("copy")).ok());
  const std::string path = Path("copy/0");
  const std::map<std::string, std::string> before = testing::ContentsOf(path);
  {
    const auto reader = RocksEventReader::Open(path);
    ASSERT_TRUE(reader.ok()) << reader.status();
    EXPECT_EQ((*reader)->end(), Position(600));
    EXPECT_EQ((*reader)->format(), 2U);
    for (const Direction direction : {Direction::kForwards, Direction::kBackwards}) {
      const auto expected = store->ReadStream(StreamOf(2), Revision(), direction);
      const auto found = (*reader)->ReadStream(StreamOf(2), Revision(), direction);
      while (*expected->Next()) {
        ASSERT_TRUE(found->Next().value());
        EXPECT_EQ(found->event().position, expected->event().position);
        EXPECT_EQ(found->event().data, expected->event().data);
      }
      EXPECT_FALSE(found->Next().value());
    }
    const auto log = (*reader)->ReadAll(Position(599));
    EXPECT_TRUE(log->Next().value());
    EXPECT_EQ(log->event().data, "300");
  }
  EXPECT_EQ(testing::ContentsOf(path), before);
}

TEST_F(CheckpointTest, LeavesNothingBehindWhenItFails) {
  const std::unique_ptr<EventStore> memory = NewMemoryEventStore();
  EXPECT_EQ(MakeCheckpoint({{.folder = "0", .events = memory.get()}}, Path("copy")).status().code(),
            absl::StatusCode::kUnimplemented);
  const std::unique_ptr<EventStore> store = OpenLog(Path("0"));
  EXPECT_EQ(MakeCheckpoint({{.folder = "0", .events = store.get()}}, Path("0")).status().code(),
            absl::StatusCode::kAlreadyExists);
  EXPECT_FALSE(MakeCheckpoint({{.folder = std::string(300, 'x'), .events = store.get()}}, Path("copy")).ok());
  EXPECT_FALSE(std::filesystem::exists(Path("copy")));
  EXPECT_TRUE(store->Append(BatchOf(1)).ok());
}

TEST_F(CheckpointTest, AStoreThatIsOpenCannotBeLocked) {
  std::unique_ptr<EventStore> store = OpenLog(Path("0"));
  EXPECT_THAT(std::string(LockStore(Path("0")).status().message()), HasSubstr("has the store open"));
  store.reset();
  const auto lock = LockStore(Path("0"));
  ASSERT_TRUE(lock.ok()) << lock.status();
  EXPECT_EQ(OpenRocksEventStore({.path = Path("0")}).status().code(), absl::StatusCode::kFailedPrecondition);
}

}  // namespace
}  // namespace daybook::store
