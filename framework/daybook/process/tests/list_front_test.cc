#include "daybook/process/internal/runner/list_front.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <deque>
#include <iostream>
#include <memory>
#include <random>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/core/internal/log_place.h"
#include "daybook/process/internal/todo.h"
#include "daybook/projection/read_model.h"
#include "daybook/store/memory/memory_key_value.h"

namespace daybook::process::internal {
namespace {

constexpr char kTable[] = "todo.list";

std::string KeyAt(std::uint64_t position) { return InputFrom({PartitionId(), Position(position)}); }

// A list whose rows are told at once and stored later.
class List {
 public:
  // The next position of the log, which gives a row or not.
  void Grow(bool has_row, ListFront* front) {
    ++told_;
    if (!has_row) return;
    unstored_.push_back(told_);
    all_.push_back(KeyAt(told_));
    if (front != nullptr) front->Add({KeyAt(told_), "1"}, Position(told_));
  }
  void Store(std::uint64_t up_to) {
    store::WriteBatch batch;
    for (; !unstored_.empty() && unstored_.front() <= up_to; unstored_.pop_front()) {
      batch.Put(table_, KeyAt(unstored_.front()), "1");
    }
    ASSERT_TRUE(models_->Write(batch, store::Durability::kUnsynced).ok());
    stored_ = up_to;
  }

  std::uint64_t told() const { return told_; }
  std::uint64_t stored() const { return stored_; }
  const std::vector<std::string>& all() const { return all_; }
  projection::ReadModel model() const { return {*models_, table_}; }

 private:
  const std::unique_ptr<store::KeyValue> models_ = store::NewMemoryKeyValue();
  const store::TableId table_ = *models_->OpenTable(kTable);
  std::uint64_t told_ = 0;
  std::uint64_t stored_ = 0;
  std::deque<std::uint64_t> unstored_;
  std::vector<std::string> all_;
};

// Begins with what there is.
ListFront FrontOf(const List& list) {
  return ListFront(KeyAt(0), InputFrom({PartitionId(1), Position()}), Position(list.told()));
}

TEST(ListFrontTest, TheOnlyRowOfALogIsRead) {
  List list;
  list.Grow(true, nullptr);
  ListFront front = FrontOf(list);
  front.Refill(list.model(), Position(list.stored()));
  EXPECT_EQ(front.first(), nullptr);
  list.Store(list.told());
  front.Refill(list.model(), Position(list.stored()));
  ASSERT_NE(front.first(), nullptr);
  EXPECT_EQ(front.Take().key, KeyAt(1));
}

TEST(ListFrontTest, EachRowComesOnceAndInOrderHoweverManyWait) {
  const std::uint32_t seed = std::random_device()();
  std::cout << "seed " << seed << "\n";
  SCOPED_TRACE(absl::StrCat("seed ", seed));
  std::mt19937 random(seed);
  for (int run = 0; run < 20; ++run) {
    List list;
    for (std::size_t before = random() % 10'000; before > 0; --before) list.Grow(random() % 2 == 0, nullptr);
    list.Store(random() % (list.told() + 1));
    ListFront front = FrontOf(list);
    std::vector<std::string> taken;
    const auto take = [&](std::size_t rows) {
      for (; rows > 0; --rows) {
        front.Refill(list.model(), Position(list.stored()));
        if (front.first() == nullptr) return;
        taken.push_back(front.Take().key);
      }
    };
    for (int step = 0; step < 200; ++step) {
      for (std::size_t more = random() % 200; more > 0; --more) list.Grow(random() % 2 == 0, &front);
      if (random() % 3 == 0) list.Store(list.stored() + random() % (list.told() - list.stored() + 1));
      take(random() % 300);
    }
    list.Store(list.told());
    take(list.all().size() + 1);
    ASSERT_EQ(taken, list.all());
  }
}

}  // namespace
}  // namespace daybook::process::internal
