// A tag is taken once, also if the power goes while many race for it.
#include <gtest/gtest.h>

#include <iostream>
#include <map>
#include <optional>
#include <random>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/runtime/tests/harness.h"
#include "daybook/runtime/tests/named.h"
#include "daybook/store/rocks/internal/rocks_file_system.h"
#include "daybook/store/rocks/rocks_event_store.h"
#include "daybook/testing/fault_file_system.h"
#include "daybook/testing/internal/data_fault.h"
#include "daybook/testing/temporary_directory.h"

namespace daybook::runtime {
namespace {

constexpr std::uint64_t kClients = 16;
constexpr std::uint64_t kNames = 1000;

class TagsPowerLossTest : public ::testing::Test {
 protected:
  void SetUp() override { Open(); }
  void TearDown() override { Close(); }

  void Open() {
    auto store = store::OpenRocksEventStoreOn(faults_.file_system(), {.path = directory_.path() + "/0"});
    ASSERT_TRUE(store.ok()) << store.status();
    store_ = *std::move(store);
    PartitionOptions options;
    options.clock = &clock_;
    auto partition = Partition::Start(options, *store_);
    ASSERT_TRUE(partition.ok()) << partition.status();
    partition_ = *std::move(partition);
    named_.emplace(*partition_);
  }
  void Close() {
    named_.reset();
    partition_.reset();
    store_.reset();
  }

  // Each client tries to take each name from `first` up to `last`.
  void Race(std::uint64_t first, std::uint64_t last, Answers& answers) {
    std::vector<std::jthread> clients;
    for (std::uint64_t client = 0; client < kClients; ++client) {
      clients.emplace_back([this, first, last, client, &answers] {
        for (std::uint64_t name = first; name < last; ++name) {
          named_->Execute(absl::StrCat(name, "-", client), runtime::Open(absl::StrCat(name)),
                          {.id = IdOf(1 + name * kClients + client)}, answers.Named(absl::StrCat(name)));
        }
      });
    }
  }

  testing::TemporaryDirectory directory_;
  testing::FaultFileSystem faults_;
  testing::FakeClock clock_{kStart};
  std::unique_ptr<store::EventStore> store_;
  std::unique_ptr<Partition> partition_;
  std::optional<Executor<Named>> named_;
};

TEST_F(TagsPowerLossTest, EachNameIsTakenOnce) {
  const std::uint64_t seed = std::random_device()();
  std::cout << "seed " << seed << "\n";
  SCOPED_TRACE(absl::StrCat("seed ", seed));
  std::mt19937_64 random(seed);
  // The process is killed, and then the power goes.
  std::uint64_t first = 0;
  for (const testing::Unsynced unsynced : {testing::Unsynced::kKept, testing::Unsynced::kLost}) {
    Answers answers;
    const std::uint64_t last = first + kNames / 2;
    std::jthread race([&] { Race(first, last, answers); });
    answers.Wait(random() % (kClients * kNames / 4));
    faults_.PowerOff();
    race.join();
    answers.Wait(kClients * kNames / 2);
    first = last;
    Close();
    faults_.PowerOn(unsynced, seed);
    Open();
  }
  Answers answers;
  Race(0, kNames, answers);
  for (const auto& [name, outcome] : answers.Wait(kClients * kNames)) ASSERT_TRUE(outcome.ok()) << outcome.status();
  std::map<std::string, int> taken;
  for (const LoggedEvent& event : ReadLog(*store_)) {
    const std::string key(StreamId::Parse(event.stream)->key());
    ++taken[key.substr(0, key.find('-'))];
  }
  SCOPED_TRACE(testing::DataFault("a name was taken twice, or not at all"));
  EXPECT_EQ(taken.size(), kNames);
  for (const auto& [name, times] : taken) ASSERT_EQ(times, 1) << name;
}

}  // namespace
}  // namespace daybook::runtime
