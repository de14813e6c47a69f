#include "daybook/cluster/internal/instance_copy.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/file.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/cluster/internal/instance.h"
#include "daybook/cluster/internal/journal_topic.h"
#include "daybook/forwarding/internal/folder_copy.h"
#include "daybook/runtime/executor.h"
#include "daybook/runtime/tests/harness.h"
#include "daybook/store/rocks/internal/rocks_checkpoint.h"
#include "daybook/store/rocks/rocks_event_store.h"
#include "daybook/testing/temporary_directory.h"

namespace daybook::cluster::instance_copy_test {
namespace {

namespace fs = std::filesystem;

using runtime::Account;
using runtime::Outcome;
using ::testing::ContainsRegex;
using ::testing::HasSubstr;

constexpr std::size_t kPartitions = 4;
constexpr int kAccounts = 20;
constexpr char kJournal[] = "payees.journal";

// One process with a data directory, which it keeps.
class Node {
 public:
  Node(bus::Bus& bus, const std::string& data_dir) : data_dir_(data_dir) {
    std::vector<store::EventStore*> stores;
    for (std::size_t i = 0; i < kPartitions; ++i) {
      const std::string folder = absl::StrCat("events/", i);
      fs::create_directories(fs::path(data_dir) / "events");
      auto store = store::OpenRocksEventStore({.path = absl::StrCat(data_dir, "/", folder),
                                               .partition = PartitionId(static_cast<std::uint32_t>(i)),
                                               .durability = store::Durability::kUnsynced});
      EXPECT_TRUE(store.ok()) << store.status();
      stores_.push_back(*std::move(store));
      open_.push_back({.folder = folder, .events = stores_.back().get()});
      stores.push_back(stores_.back().get());
    }
    InstanceOptions options;
    options.journal = kJournal;
    options.drain_timeout = absl::ZeroDuration();
    options.make_folder = [this] { return MakeFolder(); };
    auto opened = Instance::Open(options, bus, stores);
    EXPECT_TRUE(opened.ok()) << opened.status();
    instance_ = *std::move(opened);
    accounts_ = std::make_unique<runtime::Executor<Account>>(instance_->partition());
    router_.Add(*accounts_);
    const absl::Status started = instance_->Start(router_);
    EXPECT_TRUE(started.ok()) << started;
  }
  ~Node() { instance_->Stop(absl::ZeroDuration()); }

  void DepositToAll() {
    for (int i = 0; i < kAccounts; ++i) {
      const Outcome done =
          accounts_->ExecuteAndWait(absl::StrCat(i), runtime::Deposit(1), {.deadline = absl::Now() + absl::Minutes(2)});
      ASSERT_TRUE(done.ok()) << done.status();
    }
  }
  void OpenAccounts() {
    for (int i = 0; i < kAccounts; ++i) {
      const Outcome done =
          accounts_->ExecuteAndWait(absl::StrCat(i), runtime::Open(), {.deadline = absl::Now() + absl::Minutes(2)});
      ASSERT_TRUE(done.ok()) << done.status();
    }
  }
  // Everything that the logs hold, with the positions.
  std::vector<std::string> Events() const {
    std::vector<std::string> events;
    for (const auto& store : stores_) {
      const auto cursor = store->ReadAll(Position(1));
      while (*cursor->Next()) {
        const store::EventView& event = cursor->event();
        events.push_back(absl::StrCat(event.position.value(), " ", std::string(event.stream), " ",
                                      event.revision.value(), " ", std::string(event.envelope),
                                      std::string(event.data)));
      }
    }
    return events;
  }
  std::uint64_t batches_read() const {
    std::uint64_t batches = 0;
    for (const PartitionState& partition : instance_->Partitions()) batches += partition.copy.batches;
    return batches;
  }
  const std::string& address() const { return instance_->address(); }

 private:
  absl::StatusOr<std::shared_ptr<const std::string>> MakeFolder() {
    auto path = std::make_shared<const std::string>(absl::StrCat(data_dir_, "/copy-", ++made_));
    const absl::Status made = store::MakeCheckpoint(open_, *path).status();
    if (!made.ok()) return made;
    return path;
  }

  const std::string data_dir_;
  int made_ = 0;
  std::vector<std::unique_ptr<store::EventStore>> stores_;
  std::vector<store::OpenStore> open_;
  std::unique_ptr<Instance> instance_;
  std::unique_ptr<runtime::Executor<Account>> accounts_;
  bus::CommandRouter router_;
};

class InstanceCopyTest : public ::testing::Test {
 protected:
  void SetUp() override {
    const absl::Status made = bus_->admin().CreateTopic(JournalTopic(kJournal, kPartitions, 1), absl::Minutes(1));
    ASSERT_TRUE(made.ok()) << made;
  }
  std::string PathOf(const std::string& name) const { return absl::StrCat(directory_.path(), "/", name); }
  absl::Status CopyTo(const std::string& name) {
    return CopyFromInstance({.journal = kJournal, .partitions = kPartitions, .data_dir = PathOf(name)}, *bus_);
  }

  const std::unique_ptr<bus::Bus> bus_ = bus::NewMemoryBus();
  const testing::TemporaryDirectory directory_;
};

TEST_F(InstanceCopyTest, AnInstanceContinuesFromTheCopyOfAnotherOne) {
  Node first(*bus_, PathOf("first"));
  first.OpenAccounts();
  first.DepositToAll();
  ::testing::internal::CaptureStderr();
  const absl::Status copied = CopyTo("second");
  const std::string told = ::testing::internal::GetCapturedStderr();
  ASSERT_TRUE(copied.ok()) << copied;
  EXPECT_THAT(told, ContainsRegex("copying the data of another instance.*\"of\":[1-9]"));
  EXPECT_FALSE(fs::exists(PathOf("second") + "/copy.unfinished"));
  first.DepositToAll();

  const Node second(*bus_, PathOf("second"));
  const Node replayed(*bus_, PathOf("replayed"));
  EXPECT_EQ(second.Events().size(), 3U * kAccounts);
  EXPECT_EQ(second.Events(), first.Events());
  EXPECT_EQ(second.Events(), replayed.Events());
  EXPECT_LT(second.batches_read(), replayed.batches_read());
}

TEST_F(InstanceCopyTest, WithoutAnotherInstanceNothingIsLeft) {
  fs::create_directories(PathOf("second") + "/copy.unfinished/events/0");
  EXPECT_EQ(CopyTo("second").code(), absl::StatusCode::kNotFound);
  EXPECT_TRUE(fs::is_empty(PathOf("second")));
  {
    Node first(*bus_, PathOf("first"));
    first.OpenAccounts();
  }
  fs::create_directories(PathOf("second") + "/copy.unfinished/events/0");  // of an interrupted call
  const absl::Status gone = CopyTo("second");
  EXPECT_EQ(gone.code(), absl::StatusCode::kUnavailable);
  EXPECT_THAT(std::string(gone.message()), HasSubstr("no instance responds"));
  EXPECT_TRUE(fs::is_empty(PathOf("second")));
}

TEST_F(InstanceCopyTest, TwoProcessesDoNotMixTheirCopies) {
  const std::string arriving = PathOf("second") + "/copy.unfinished";
  fs::create_directories(arriving + "/events/0");
  const int other = open(arriving.c_str(), O_RDONLY | O_DIRECTORY);
  ASSERT_EQ(flock(other, LOCK_EX), 0);
  EXPECT_EQ(CopyTo("second").code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_TRUE(fs::exists(arriving + "/events/0"));
  close(other);
}

TEST_F(InstanceCopyTest, AnInstanceOfAnotherClusterRefuses) {
  const Node first(*bus_, PathOf("first"));
  const absl::Status refused = forwarding::CopyFolder(
      {.address = first.address(), .journal = "orders.journal", .tls = {}},
      [](const forwarding::FolderPiece&) { return absl::InternalError("it has sent something"); });
  EXPECT_EQ(refused.code(), absl::StatusCode::kNotFound);
  EXPECT_THAT(std::string(refused.message()), HasSubstr("orders.journal"));
}

}  // namespace
}  // namespace daybook::cluster::instance_copy_test
