#include <gtest/gtest.h>

#include <boost/json.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/check.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/codec/message_codec.h"
#include "daybook/console/internal/key_cache.h"
#include "daybook/console/internal/source.h"
#include "daybook/process/internal/saga/saga_machine.h"
#include "daybook/process/internal/todo.h"
#include "daybook/projection/internal/checkpoint.h"
#include "daybook/projection/internal/keys.h"
#include "daybook/store/memory/memory_event_store.h"
#include "daybook/store/memory/memory_key_value.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/fake_clock.h"
#include "daybook/v1/saga.pb.h"

namespace daybook::console::internal {
namespace {

// Counts the scans of all deadlines. Nothing is written during a request, so a snapshot need not copy anything.
class CountingModels final : public store::KeyValue {
 public:
  CountingModels(store::KeyValue& rows, int& scans) : rows_(rows), scans_(scans) {}

  std::unique_ptr<store::KeyValueCursor> Scan(store::TableId table, std::string_view begin,
                                              std::string_view end) const override {
    if (begin == process::internal::kDeadlines) ++scans_;
    return rows_.Scan(table, begin, end);
  }
  std::unique_ptr<KeyValueReader> Snapshot() const override { return std::make_unique<CountingModels>(rows_, scans_); }

  absl::StatusOr<std::optional<std::string>> Get(store::TableId table, std::string_view key) const override {
    return rows_.Get(table, key);
  }
  absl::StatusOr<bool> AppendTo(store::TableId table, std::string_view key, std::string& out) const override {
    return rows_.AppendTo(table, key, out);
  }
  absl::StatusOr<store::TableId> OpenTable(std::string_view name) override { return rows_.OpenTable(name); }
  absl::Status DropTable(std::string_view name) override { return rows_.DropTable(name); }
  std::vector<std::string> TableNames() const override { return rows_.TableNames(); }
  absl::Status Write(const store::WriteBatch& batch, store::Durability durability) override {
    return rows_.Write(batch, durability);
  }
  std::uint64_t ChangeNumber() const override { return rows_.ChangeNumber(); }

 private:
  store::KeyValue& rows_;
  int& scans_;
};

// The parameter selects the list. Every saga waits for its next attempt, so it is on both. There are two partitions.
class ProcessListTest : public ::testing::TestWithParam<const char*> {
 protected:
  static constexpr int kSagas = 1400;

  ProcessListTest() {
    for (std::uint32_t i = 0; i < 2; ++i) {
      store::EventStore& log = *logs_.emplace_back(store::NewMemoryEventStore());
      epochs_.push_back(*log.ClaimEpoch());
      source_.logs[PartitionId(i)] = PartitionLog::Of(log, &store::EventStore::DurableWatermark);
    }
    v1::StoredType& type = *source_.program.add_types();
    type.set_category("order");
    type.add_path(v1::ProcessAdvanced::kStateFieldNumber);
    type.set_parsed_as(std::string(codec::TypeName<v1::SagaState>()));
    source_.decode = [](std::string_view, std::string_view) { return boost::json::value(); };
    source_.todo_lists.emplace("order", projection::ReadModel(models_, table_));
    source_.load_process = [this](const StreamId& stream) { return ReplayProcess(source_, stream); };
    source_.key_cache = std::make_shared<KeyCache>(clock_);
    for (int i = 0; i < kSagas; ++i) Start(absl::StrCat("a", 1000 + i));
    Project();
  }

  void Start(const std::string& key) {
    v1::SagaState saga;
    saga.set_phase(v1::SagaState::PHASE_EXECUTING);
    saga.set_retries(1);
    v1::ProcessAdvanced step;
    step.set_position(1);
    step.set_state(saga.SerializeAsString());
    v1::SetDeadline& backoff = *step.add_deadlines();
    backoff.set_name(std::string(process::internal::kSagaRetry));
    backoff.set_due_us(1'000'000 - std::ssize(started_));
    store::EventData event = {codec::TypeName<v1::ProcessAdvanced>(), "", step.SerializeAsString()};
    codec::EncodeEnvelope(codec::EnvelopeFields(), event.envelope);
    const std::size_t partition = started_.size() % 2;
    store::Batch batch;
    batch.epoch = epochs_[partition];
    batch.appends.push_back({StreamId("order", key), store::ExpectedRevision::Any(), {std::move(event)}});
    const absl::Status appended = logs_[partition]->Append(batch).status();
    DAYBOOK_CHECK(appended.ok(), appended.ToString());
    unprojected_.Put(table_, "k" + key, "1");
    unprojected_.Put(table_, process::internal::DeadlinesFrom(backoff.due_us()) + key + '\0' + backoff.name(), "1");
    started_.insert("order/" + key);
  }

  // Brings the to-do list up to date.
  void Project() {
    for (std::size_t i = 0; i < logs_.size(); ++i) {
      projection::internal::Checkpoint checkpoint;
      checkpoint.position = logs_[i]->DurableWatermark();
      unprojected_.Put(table_, projection::internal::CheckpointKey(i), EncodeCheckpoint(checkpoint));
    }
    EXPECT_TRUE(models_.Write(std::exchange(unprojected_, {}), store::Durability::kUnsynced).ok());
  }

  void ReadPages(int pages) {
    for (; pages > 0 && cursor_.is_string(); --pages) {
      const std::string text =
          absl::StrCat("name=order&limit=100", GetParam(), "&cursor=", cursor_.as_string().c_str());
      const auto page = ListProcesses(source_, *http::Query::Parse(text));
      ASSERT_TRUE(page.ok()) << page.status();
      for (const boost::json::value& one : page->at("instances").as_array()) {
        listed_.emplace_back(one.at("stream").as_string().c_str());
      }
      cursor_ = page->at("next");
    }
  }

  void ExpectEachListedOnce() {
    ReadPages(10 * kSagas);
    EXPECT_EQ(listed_, std::vector<std::string>(started_.begin(), started_.end()));
  }

  testing::FakeClock clock_;
  int scans_ = 0;
  const std::unique_ptr<store::KeyValue> rows_ = store::NewMemoryKeyValue();
  CountingModels models_{*rows_, scans_};
  const store::TableId table_ = *models_.OpenTable("todo.order");
  store::WriteBatch unprojected_;
  std::vector<std::unique_ptr<store::EventStore>> logs_;
  std::vector<WriterEpoch> epochs_;
  Source source_;
  InstanceKeys started_;
  std::vector<std::string> listed_;
  boost::json::value cursor_ = "";
};

TEST_P(ProcessListTest, OnlyTheFirstTwoPagesScan) {
  ExpectEachListedOnce();
  EXPECT_EQ(scans_, 2);
  cursor_ = "";
  ReadPages(1);
  EXPECT_EQ(scans_, 3);
}

TEST_P(ProcessListTest, CachedKeysOmitNoSagaThatTheScanHasMissed) {
  Start("b-lagging-0");
  Start("b-lagging-1");
  ReadPages(2);
  Start("b-later-0");
  Start("b-later-1");
  Project();
  ExpectEachListedOnce();
  EXPECT_EQ(scans_, 2);
}

TEST_P(ProcessListTest, ManyNewEventsCauseAScan) {
  ReadPages(2);
  for (int i = 0; i < kSagas; ++i) Start(absl::StrCat("b", i));
  Project();
  ExpectEachListedOnce();
  EXPECT_EQ(scans_, 3);
}

TEST_P(ProcessListTest, ANewlyLedPartitionCausesAScan) {
  auto second = source_.logs.extract(PartitionId(1));
  source_.selects = [](const StreamId& stream) { return stream.key().back() % 2 == 0; };
  ReadPages(2);
  source_.logs.insert(std::move(second));
  ReadPages(1);
  EXPECT_EQ(scans_, 3);
}

TEST_P(ProcessListTest, KeysExpireAlthoughTheyAreUsed) {
  ReadPages(2);
  clock_.Advance(KeyCache::kLifetime / 2);
  ReadPages(1);
  clock_.Advance(KeyCache::kLifetime / 2);
  ExpectEachListedOnce();
  EXPECT_EQ(scans_, 3);
}

TEST_P(ProcessListTest, KeysAreRemovedWithoutAnotherRequest) {
  ReadPages(1);
  EXPECT_EQ(source_.key_cache->size(), 0u);
  ReadPages(1);
  EXPECT_EQ(source_.key_cache->size(), 1u);
  clock_.Advance(KeyCache::kLifetime);
  EXPECT_TRUE(testing::Eventually([&] { return source_.key_cache->size() == 0; }));
}

INSTANTIATE_TEST_SUITE_P(Lists, ProcessListTest, ::testing::Values("", "&failing=1"),
                         [](const auto& list) { return list.index == 0 ? "Running" : "Failing"; });

TEST(KeyCacheTest, TheLeastRecentlyUsedEntryIsEvicted) {
  const testing::FakeClock clock;
  KeyCache cache(clock);
  for (std::size_t i = 0; i <= KeyCache::kEntriesMax; ++i) {
    cache.Put({absl::StrCat(i), ScannedRows::kAllWork, std::nullopt, {}, cache.NextExpiry()});
  }
  EXPECT_FALSE(cache.Take("0", ScannedRows::kAllWork).has_value());
  EXPECT_FALSE(cache.Take("1", ScannedRows::kBackoffs).has_value());
  EXPECT_TRUE(cache.Take("1", ScannedRows::kAllWork).has_value());
}

TEST(LowestKeysTest, KeysBeyondTheMemoryLimitAreUnknownRatherThanAbsent) {
  LowestKeys keys("1100", 200'000);
  for (int i = 9999; i >= 1000; --i) keys.Add(absl::StrCat(i));
  EXPECT_EQ(keys.size(), 2000u);
  keys.Add("9999");
  EXPECT_EQ(*keys.From("2076").value().rbegin(), "3099");
  EXPECT_FALSE(keys.From("2077").has_value());
  EXPECT_FALSE(keys.From("1099").has_value());
}

}  // namespace
}  // namespace daybook::console::internal
