// Which deletions reach the table.
#include "daybook/projection/internal/staged_writer.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "daybook/core/internal/log_place.h"
#include "daybook/projection/internal/follower.h"
#include "daybook/projection/tests/account_log.h"
#include "daybook/store/key_value.h"
#include "daybook/store/memory/memory_key_value.h"

namespace daybook::projection {
namespace {

class QueueFollower final : public RowFollower {
 public:
  bool IsPutOnce(std::string_view key) const override { return key.starts_with('q'); }
  void OnRow(std::string_view /*key*/, const std::string* /*value*/) override { ++rows_; }
  void OnShown(const LogPlace& /*place*/) override {}
  void OnStored(const LogPlace& /*place*/) override {}

  int rows() const { return rows_; }

 private:
  int rows_ = 0;
};

class StagedWriterTest : public ::testing::Test {
 protected:
  // Returns the number of changes that were written.
  std::size_t Store() {
    store::WriteBatch batch;
    EXPECT_TRUE(writer_.MoveTo(batch).ok());
    EXPECT_TRUE(models_->Write(batch, store::Durability::kUnsynced).ok());
    writer_.Commit();
    return batch.changes().size();
  }

  const std::unique_ptr<store::KeyValue> models_ = store::NewMemoryKeyValue();
  internal::StagedWriter writer_{*models_, *models_->OpenTable("rows")};
  QueueFollower follower_;
};

TEST_F(StagedWriterTest, ARowThatWasNotFoundLeavesNoTombstone) {
  EXPECT_EQ(writer_.Get("a"), std::nullopt);
  writer_.Put("a", "1");
  writer_.Delete("a");
  EXPECT_EQ(Store(), 0U);
}

TEST_F(StagedWriterTest, ARowThatIsPutOnceLeavesNoTombstone) {
  writer_.Put("q", "1");
  writer_.Delete("q");
  writer_.Keep(follower_);
  EXPECT_EQ(Store(), 0U);
}

TEST_F(StagedWriterTest, ALookupIsNotAChange) {
  EXPECT_EQ(writer_.Get("a"), std::nullopt);
  writer_.Keep(follower_);
  EXPECT_EQ(follower_.rows(), 0);
}

TEST_F(StagedWriterTest, RandomChangesGiveTheRowsOfAMap) {
  const auto seed = std::random_device()();
  SCOPED_TRACE(::testing::Message() << "seed " << seed);
  std::mt19937 random(seed);
  std::map<std::string, std::string> expected;
  for (int batch = 0; batch < 2000; ++batch) {
    const bool is_followed = random() % 2 == 0;
    for (int step = 0; step < 8; ++step) {
      const std::string key(1, "abqq"[random() % 4]);
      const auto choice = random() % 4;
      if (choice == 0) {
        ASSERT_EQ(writer_.Get(key).value_or(""), expected.contains(key) ? expected[key] : "");
      } else if (choice == 1) {
        writer_.Delete(key);
        expected.erase(key);
      } else if (choice == 2 && (key != "q" || !expected.contains(key))) {
        expected[key] = std::to_string(random());
        writer_.Put(key, expected[key]);
      } else if (is_followed) {
        writer_.Keep(follower_);
      }
    }
    if (is_followed) writer_.Keep(follower_);
    Store();
    ASSERT_EQ(Dump(*models_, "rows"), expected);
  }
}

TEST_F(StagedWriterTest, AScanMergesStoredKeptAndStagedRows) {
  using Scanned = std::vector<std::pair<std::string, std::string>>;
  const std::string large(40'000, 'x');
  QueueFollower follower;
  for (const char* const key : {"a", "b/1", "b/3", "b/5", "c"}) writer_.Put(key, "stored");
  writer_.Put("b/7", large);
  Store();
  writer_.Put("b/2", "kept");
  writer_.Delete("b/1");
  writer_.Keep(follower);
  writer_.Put("b/3", "staged");
  EXPECT_FALSE(writer_.Get("b/0"));
  EXPECT_EQ(writer_.ScanPrefix("b/", 3), (Scanned{{"b/2", "kept"}, {"b/3", "staged"}, {"b/5", "stored"}}));
  for (const auto& [key, value] : writer_.ScanPrefix("b/", 3)) writer_.Delete(key);
  writer_.Put("b/8", "");
  EXPECT_EQ(writer_.ScanPrefix("b/", 9), (Scanned{{"b/7", large}, {"b/8", ""}}));
  writer_.Clear();
  writer_.PutOwn(std::string(2, '\0'), "hidden");
  EXPECT_EQ(writer_.ScanPrefix("", 3), (Scanned{{"a", "stored"}, {"b/2", "kept"}, {"b/3", "stored"}}));
  EXPECT_TRUE(writer_.ScanPrefix(std::string(1, '\0'), 9).empty());
  EXPECT_FALSE(writer_.status().ok());
}

}  // namespace
}  // namespace daybook::projection
