// Values that are stored in pieces.
#include "daybook/projection/internal/large_values.h"

#include <gtest/gtest.h>

#include <random>
#include <thread>

#include "absl/synchronization/notification.h"
#include "daybook/projection/internal/checkpoint.h"
#include "daybook/projection/internal/keys.h"
#include "daybook/projection/tests/account_log.h"
#include "daybook/testing/internal/data_fault.h"

namespace daybook::projection {
namespace {

using internal::LargeValues;

class LargeValuesTest : public ::testing::Test {
 protected:
  LargeValuesTest() : table_(*models_->OpenTable("rows")), values_(std::make_unique<LargeValues>(*models_, table_)) {}

  // Gives how many bytes were written.
  std::size_t Put(const std::string& key, const std::string& value) {
    store::WriteBatch batch;
    EXPECT_TRUE(values_->Put(key, value, batch).ok());
    return Write(batch);
  }
  std::size_t Delete(const std::string& key) {
    store::WriteBatch batch;
    EXPECT_TRUE(values_->Delete(key, batch).ok());
    return Write(batch);
  }
  std::size_t Write(const store::WriteBatch& batch) {
    EXPECT_TRUE(models_->Write(batch, store::Durability::kUnsynced).ok());
    return batch.bytes();
  }

  ReadModel model() const { return ReadModel(*models_, table_); }

  const std::unique_ptr<store::KeyValue> models_ = store::NewMemoryKeyValue();
  const store::TableId table_;
  std::unique_ptr<LargeValues> values_;
};

TEST_F(LargeValuesTest, ASmallChangeWritesLittle) {
  std::string value = LongText(1, 400'000);
  const std::size_t first = Put("a", value);
  EXPECT_LT(first, value.size() * 11 / 10);
  value.insert(100, "a few bytes more");
  value.replace(200'000, 3, "xyz");
  value.append("end");
  const std::size_t bytes = Put("a", value);
  EXPECT_LT(bytes, 60'000u) << "three places changed";
  EXPECT_EQ(**model().Get("a"), value);
  EXPECT_EQ(Put("a", value), 0u) << "nothing changed";
  values_ = std::make_unique<LargeValues>(*models_, table_);
  ASSERT_TRUE(values_->Load(1).ok());
  EXPECT_EQ(Put("a", value), 0u) << "nothing changed since the last start";
}

// What the rows hold must not depend on how they came to be.
TEST_F(LargeValuesTest, AfterAnyChangesTheRowsAreThoseOfTheLastValuesAlone) {
  const std::uint32_t seed = std::random_device()();
  SCOPED_TRACE(::testing::Message() << "seed " << seed);
  std::mt19937 random(seed);
  const auto below = [&random](std::size_t n) { return random() % n; };
  std::map<std::string, std::string> expected;
  for (int step = 0; step < 300; ++step) {
    const std::string key(1 + below(3), 'k');
    std::string& value = expected[key];
    const std::size_t at = below(value.size() + 1);
    switch (below(8)) {
      case 0:
        value = std::string(internal::kInPieces);
        break;
      case 1:
        value = std::string(below(50'000), 'x');  // its pieces are equal
        break;
      case 2:
        value.erase(at, below(40'000));
        break;
      case 3:
        value.insert(at, value.substr(below(value.size() + 1), below(30'000)));
        break;
      case 4:
        Delete(key);
        expected.erase(key);
        continue;
      default:
        value.insert(at, LongText(random(), below(2) == 0 ? 10 : below(30'000)));
    }
    Put(key, value);
    if (below(10) == 0) {
      const std::uint64_t count = values_->count();
      values_ = std::make_unique<LargeValues>(*models_, table_);
      ASSERT_TRUE(values_->Load(count).ok());
    }
  }
  const auto again = store::NewMemoryKeyValue();
  const store::TableId table = *again->OpenTable("rows");
  LargeValues values(*again, table);
  for (const auto& [key, value] : expected) {
    EXPECT_EQ(model().Get(key)->value_or("none"), value) << testing::DataFault("a value is not what was put");
    store::WriteBatch batch;
    ASSERT_TRUE(values.Put(key, value, batch).ok());
    ASSERT_TRUE(again->Write(batch, store::Durability::kUnsynced).ok());
  }
  EXPECT_EQ(Dump(*models_, "rows"), Dump(*again, "rows"));
  EXPECT_EQ(values_->count(), values.count());
}

TEST_F(LargeValuesTest, ABatchThatWasNotStoredIsForgotten) {
  const std::string value = LongText(1, 30'000);
  Put("a", value);
  store::WriteBatch lost;
  ASSERT_TRUE(values_->Put("a", LongText(2, 40'000), lost).ok());
  ASSERT_TRUE(values_->Put("b", value, lost).ok());
  values_->Forget();
  EXPECT_EQ(Put("a", value), 0u);
  Put("b", value);
  EXPECT_EQ(**model().Get("a"), value);
  EXPECT_EQ(**model().Get("b"), value);
}

// As if somebody had found texts whose hashes are equal.
TEST_F(LargeValuesTest, PiecesThatOnlyHaveTheSameHashAreNotTakenForEqual) {
  values_ = std::make_unique<LargeValues>(*models_, table_, [](std::string_view) { return internal::PieceId{}; });
  std::string value(17'000, 'x');
  Put("a", value);
  value[5'000] = 'y';
  Put("a", value);
  EXPECT_EQ(**model().Get("a"), value);
  value = LongText(1, 100'000);
  Put("a", value);
  EXPECT_EQ(**model().Get("a"), value);
  Put("a", std::string(internal::kInPieces));
  EXPECT_EQ(**model().Get("a"), internal::kInPieces);
}

TEST_F(LargeValuesTest, DamageIsReportedAndNeverShown) {
  const std::string value = LongText(1, 100'000);
  Put("a", value);
  const std::map<std::string, std::string> rows = Dump(*models_, "rows");
  ASSERT_GT(rows.size(), 10u);
  for (const auto& [key, stored] : rows) {
    if (key == "a") continue;
    for (const bool is_cut : {true, false}) {
      store::WriteBatch damage;
      if (is_cut) damage.Put(table_, key, std::string_view(stored).substr(1));
      if (!is_cut) damage.Delete(table_, key);
      Write(damage);
      std::string out = "before";
      EXPECT_TRUE(absl::IsDataLoss(model().AppendTo("a", out).status()));
      EXPECT_EQ(out, "before");
      EXPECT_TRUE(absl::IsDataLoss(model().Scan("a", "")->Next().status()));
    }
    store::WriteBatch repair;
    repair.Put(table_, key, stored);
    Write(repair);
  }
  EXPECT_EQ(**model().Get("a"), value);
  EXPECT_TRUE(absl::IsDataLoss(values_->Load(2)));
  EXPECT_TRUE(values_->Load(1).ok());
}

TEST_F(LargeValuesTest, ReadersSeeWholeValuesWhileTheyChange) {
  Put("a", std::string(20'000, '0'));
  std::atomic<bool> stop = false;
  std::atomic<int> reads = 0;
  std::jthread reader([&] {
    const auto check = [](std::string_view value) {
      const bool whole = value.size() >= 20'000 && value.find_first_not_of(value[0]) == std::string_view::npos;
      EXPECT_TRUE(whole) << testing::DataFault("a value was read half old and half new");
    };
    for (; !stop; ++reads) {
      check(**model().Get("a"));
      const auto rows = model().Scan("a", "");
      EXPECT_TRUE(*rows->Next());
      check(rows->value());
    }
  });
  for (int i = 0; i < 200 || reads < 20; ++i)
    Put("a", std::string(20'000 + i % 7 * 3'000, static_cast<char>('0' + i % 10)));
  stop = true;
}

// What an earlier release wrote: every value whole, and a checkpoint that says nothing of pieces.
void StoreWhole(store::KeyValue& models, std::string_view name) {
  const store::TableId table = *models.OpenTable(name);
  store::WriteBatch batch;
  for (const auto& [key, value] : Dump(models, name)) {
    if (key.starts_with(internal::kPiecePrefix) || key.starts_with(internal::kPieceListPrefix)) {
      batch.Delete(table, key);
    } else if (key == internal::kCheckpointKey) {
      internal::Checkpoint checkpoint = *internal::DecodeCheckpoint(value);
      checkpoint.large = 0;
      batch.Put(table, key, internal::EncodeCheckpoint(checkpoint));
    } else {
      batch.Put(table, key, **ReadModel(models, table).Get(key));
    }
  }
  ASSERT_TRUE(models.Write(batch, store::Durability::kUnsynced).ok());
}

TEST(LargeStatesTest, AReadModelOfAnEarlierReleaseIsContinuedWithoutARebuild) {
  AccountLog log;
  const auto run = [&log](store::KeyValue& models) {
    ProjectionRunner runner(log.store(), models, {});
    ASSERT_TRUE((runner.Add<ByBalance, Account>()).ok());
    runner.Start();
    ASSERT_TRUE(runner.WaitUntil("by_balance.v1", log.end(), kLimit).ok());
    EXPECT_EQ(runner.Status().front().events, log.end().value());
  };
  for (const char* const key : {"a", "b"}) {
    for (int i = 0; i < 10; ++i) log.Append(key, {Deposited(i, LongText(i, 5'000))});
  }
  const std::unique_ptr<store::KeyValue> models = store::NewMemoryKeyValue();
  run(*models);
  const std::size_t rows = Dump(*models, "by_balance.v1").size();
  StoreWhole(*models, "by_balance.v1");
  ASSERT_LT(Dump(*models, "by_balance.v1").size(), rows) << "there were values in pieces";

  log.Append("a", {Deposited(1, "b")});
  run(*models);
  const std::unique_ptr<store::KeyValue> rebuilt = store::NewMemoryKeyValue();
  run(*rebuilt);
  const auto whole_rows = [](store::KeyValue& of) {
    std::map<std::string, std::string> out;
    const auto cursor = ReadModel::Open(of, "by_balance.v1")->Scan("\1", "");
    while (*cursor->Next()) out.emplace(cursor->key(), cursor->value());
    return out;
  };
  EXPECT_EQ(whole_rows(*models), whole_rows(*rebuilt));
  log.Append("b", {Deposited(1, "b")});
  run(*models);
  run(*rebuilt);
  EXPECT_EQ(Dump(*models, "by_balance.v1"), Dump(*rebuilt, "by_balance.v1")) << "each state was written once since";
}

}  // namespace
}  // namespace daybook::projection
