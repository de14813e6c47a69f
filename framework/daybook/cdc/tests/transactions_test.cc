#include "daybook/cdc/internal/transactions.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "daybook/cdc/tests/change_maker.h"

namespace daybook::cdc::internal {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr int kOwner = 0;

TEST(TransactionsTest, AnOverdueOneIsToldOfOnceAndAClosedOneNever) {
  const Catalog catalog = test::Garage();
  const auto kv = store::NewMemoryKeyValue();
  Transactions transactions(&catalog, *kv->OpenTable("cdc.state"), Transactions::Messages::kIgnored);
  const absl::Duration now = absl::Seconds(100);
  transactions.Arrived({1, 1}, kOwner, "", now);
  transactions.Arrived({2, 1}, kOwner, "", now + absl::Seconds(1));
  transactions.Arrived({3, 1}, kOwner, "", now + absl::Seconds(2));
  transactions.Close(2);
  EXPECT_THAT(transactions.Overdue(now + absl::Seconds(29), absl::Seconds(30)), IsEmpty());
  EXPECT_THAT(transactions.Overdue(now + absl::Seconds(31), absl::Seconds(30)), ElementsAre(1U));
  EXPECT_THAT(transactions.Overdue(now + absl::Seconds(40), absl::Seconds(30)), ElementsAre(3U));
}

TEST(TransactionsTest, AClosedOneLeavesNothingStored) {
  const Catalog catalog = test::Garage();
  const auto kv = store::NewMemoryKeyValue();
  const store::TableId state = *kv->OpenTable("cdc.state");
  const auto commit = [&kv](Transactions& transactions) {
    store::WriteBatch batch;
    transactions.AppendTo(batch);
    EXPECT_EQ(kv->Write(batch, store::Durability::kUnsynced), absl::OkStatus());
  };
  const absl::Duration now = absl::Seconds(100);
  Transactions before(&catalog, state, Transactions::Messages::kCounted);
  for (const std::uint64_t id : {1, 2, 3, 4}) {
    before.Arrived({id, 1}, kOwner, "row", now);
    before.Said({id, 1}, {"said", 1}, now);
    commit(before);
    if (id % 2 == 0) before.List(id, {});
    before.Arrived({id, 2}, kOwner, "other row", now);
    commit(before);
  }
  before.Close(1);
  before.Close(2);
  commit(before);
  Transactions restarted(&catalog, state, Transactions::Messages::kCounted);
  ASSERT_EQ(restarted.Load(*kv, now), absl::OkStatus());
  EXPECT_THAT(restarted.Unlisted(), ElementsAre(3U));
  restarted.Arrived({3, 3}, kOwner, "not stored", now);
  restarted.Close(3);
  restarted.Close(4);
  commit(restarted);
  EXPECT_FALSE(*kv->Scan(state, "", "")->Next());
}

}  // namespace
}  // namespace daybook::cdc::internal
