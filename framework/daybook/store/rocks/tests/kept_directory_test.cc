// A directory that an earlier release wrote, in format 1: nothing of it changes with the format.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/store/rocks/internal/log_folder.h"
#include "daybook/store/rocks/internal/rocks_event_store_impl.h"
#include "daybook/store/rocks/rocks_event_reader.h"
#include "daybook/store/rocks/tests/crash_everywhere.h"
#include "daybook/testing/fault_file_system.h"
#include "daybook/testing/internal/data_fault.h"
#include "daybook/testing/temporary_directory.h"

namespace daybook::store {
namespace {

using internal::RocksEventStore;

std::string Describe(const EventView& event) {
  return absl::StrCat(event.position.value(), " ", event.revision.value(), " ", std::string(event.type), " ",
                      std::string(event.envelope), std::string(event.data));
}

// All events of a cursor, in order of their positions.
std::vector<std::string> AllOf(EventCursor& cursor,
                               std::map<std::string, std::vector<std::string>>* streams = nullptr) {
  std::vector<std::string> events;
  absl::StatusOr<bool> more = false;
  while ((more = cursor.Next()).ok() && *more) {
    events.push_back(Describe(cursor.event()));
    if (streams != nullptr) (*streams)[std::string(cursor.event().stream)].push_back(events.back());
  }
  EXPECT_TRUE(more.ok()) << more.status();
  return events;
}

class KeptDirectoryTest : public ::testing::Test {
 protected:
  KeptDirectoryTest() {
    const std::string unpack =
        absl::StrCat("tar -xzf " DAYBOOK_KEPT_DIR "/one-process/data.tar.gz -C '", directory_.path(), "'");
    EXPECT_EQ(std::system(unpack.c_str()), 0) << unpack;
  }

  std::unique_ptr<RocksEventStore> Open() {
    auto store = RocksEventStore::Open({.path = path_}, rocksdb::FileSystem::Default());
    EXPECT_TRUE(store.ok()) << store.status();
    return store.ok() ? *std::move(store) : nullptr;
  }

  // Does not convert the store.
  std::vector<std::string> ReadLog() const {
    return AllOf(*RocksEventReader::Open(path_).value()->ReadAll(Position(1)));
  }

  // Returns a data directory that has the log directly in "events".
  std::string OldLayout() const {
    const std::string data = directory_.path() + "/old";
    std::filesystem::remove_all(data);
    std::filesystem::create_directory(data);
    std::filesystem::copy(path_, data + "/events");
    return data;
  }

  // Every stream, in both directions, against a scan of the log.
  static void CheckStreams(RocksEventStore& store, std::size_t streams_min) {
    std::map<std::string, std::vector<std::string>> streams;
    AllOf(*store.ReadAll(Position(1)), &streams);
    EXPECT_GE(streams.size(), streams_min);
    for (auto& [name, events] : streams) {
      const std::size_t slash = name.find('/');
      const StreamId stream(name.substr(0, slash), name.substr(slash + 1));
      EXPECT_EQ(AllOf(*store.ReadStream(stream, Revision(1), Direction::kForwards)), events) << name;
      std::reverse(events.begin(), events.end());
      EXPECT_EQ(AllOf(*store.ReadStream(stream, Revision(), Direction::kBackwards)), events) << name;
    }
  }

  const testing::TemporaryDirectory directory_;
  const std::string path_ = directory_.path() + "/events/0";
};

TEST_F(KeptDirectoryTest, HoldsTheSameInFormat2) {
  const std::vector<std::string> log = ReadLog();
  ASSERT_GT(log.size(), 100u);
  const std::unique_ptr<RocksEventStore> store = Open();
  ASSERT_NE(store, nullptr);
  EXPECT_EQ(AllOf(*store->ReadAll(Position(1))), log);
  CheckStreams(*store, 100);
  // One more event for each stream, so that old and ingested rows of all of them meet.
  std::map<std::string, std::vector<std::string>> streams;
  AllOf(*store->ReadAll(Position(1)), &streams);
  Batch batch;
  const absl::StatusOr<WriterEpoch> epoch = store->ClaimEpoch();
  ASSERT_TRUE(epoch.ok()) << epoch.status();
  batch.epoch = *epoch;
  for (const auto& [name, events] : streams) {
    const std::size_t slash = name.find('/');
    batch.appends.push_back({StreamId(name.substr(0, slash), name.substr(slash + 1)),
                             ExpectedRevision::Exactly(Revision(events.size())),
                             {{"t.T", "", "new"}}});
  }
  ASSERT_EQ(store->Append(batch).status(), absl::OkStatus());
  CheckStreams(*store, 100);
  ASSERT_EQ(store->IngestAll(), absl::OkStatus());
  CheckStreams(*store, 100);
}

TEST_F(KeptDirectoryTest, HoldsTheSameAfterACrashAtAnyStepOfTheChange) {
  const std::string copy = directory_.path() + "/copy";
  const auto open = [&](const testing::FaultFileSystem& faults) {
    return RocksEventStore::Open({.path = copy}, faults.file_system());
  };
  const auto copy_anew = [&] {
    std::filesystem::remove_all(copy);
    std::filesystem::copy(path_, copy);
  };
  copy_anew();
  const testing::FaultFileSystem whole;
  std::vector<std::string> log;
  {
    const auto store = open(whole);
    ASSERT_TRUE(store.ok()) << store.status();
    log = AllOf(*(*store)->ReadAll(Position(1)));
    ASSERT_GT(log.size(), 100u);
  }
  CrashHereAndThere(15, whole.operations(), [&](const Crash& crash) {
    copy_anew();
    testing::FaultFileSystem faults;
    faults.PowerOffAfter(crash.steps);
    open(faults).IgnoreError();
    faults.PowerOff();
    faults.PowerOn(crash.left, crash.seed);
    const auto store = open(faults);
    ASSERT_TRUE(store.ok()) << store.status() << testing::DataFault("a kept store cannot be opened after a crash");
    EXPECT_EQ(AllOf(*(*store)->ReadAll(Position(1))), log) << testing::DataFault("a kept store has changed");
    CheckStreams(**store, 100);
    EXPECT_FALSE((*store)->index_was_damaged());
  });
}

TEST_F(KeptDirectoryTest, MovesIntoItsPartitionsFolderDespiteACrashAtEveryStep) {
  const std::vector<std::string> log = ReadLog();
  bool is_done = false;
  std::uint64_t steps = 0;
  for (; !is_done; ++steps) {
    SCOPED_TRACE(steps);
    const std::string data = OldLayout();
    testing::FaultFileSystem faults;
    faults.PowerOffAfter(steps);
    is_done = internal::MoveLogIntoPartitionFolder(data, faults.file_system()).ok();
    ASSERT_TRUE(is_done || faults.is_off());
    EXPECT_TRUE(internal::DataLayout::Read(data).has_log) << testing::DataFault("a service would start empty");
    ASSERT_EQ(internal::MoveLogIntoPartitionFolder(data), absl::OkStatus());
    EXPECT_EQ(internal::DataLayout::Read(data).logs, std::vector<std::string>{"events/0"});
    EXPECT_EQ(std::distance(std::filesystem::directory_iterator(data + "/events"), {}), 1);
    const auto store = OpenRocksEventStore({.path = data + "/events/0"});
    ASSERT_TRUE(store.ok()) << store.status() << testing::DataFault("a moved store cannot be opened");
    EXPECT_EQ(AllOf(*(*store)->ReadAll(Position(1))), log) << testing::DataFault("a moved store has changed");
  }
  EXPECT_GT(steps, 7U) << "each file is a step";
}

TEST_F(KeptDirectoryTest, IsNotMovedWhileItIsOpenOrOntoAnotherLog) {
  const std::string data = OldLayout();
  {
    const auto open = OpenRocksEventStore({.path = data + "/events"});
    ASSERT_TRUE(open.ok()) << open.status();
    EXPECT_TRUE(absl::IsFailedPrecondition(internal::MoveLogIntoPartitionFolder(data)));
    EXPECT_FALSE(std::filesystem::exists(data + "/events/0"));
  }
  std::filesystem::copy(path_, data + "/events/0");
  EXPECT_TRUE(absl::IsFailedPrecondition(internal::MoveLogIntoPartitionFolder(data)));
  EXPECT_TRUE(OpenRocksEventStore({.path = data + "/events"}).ok());
}

}  // namespace
}  // namespace daybook::store
