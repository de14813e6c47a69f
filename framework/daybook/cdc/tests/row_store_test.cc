#include "daybook/cdc/internal/row_store.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "daybook/cdc/internal/frontier.h"
#include "daybook/cdc/internal/value.h"
#include "daybook/cdc/table_schema.h"
#include "daybook/cdc/tests/change_maker.h"
#include "daybook/store/key_value.h"
#include "daybook/store/memory/memory_key_value.h"

namespace daybook::cdc::internal {
namespace {

std::string KeyOfNumber(std::int64_t number) {
  std::string key;
  AppendKeyPart(number, key);
  return key;
}

// The notes of the garage in a RowStore, and in a map that says what it must return.
class RowStoreTest : public ::testing::Test {
 protected:
  RowStoreTest() { Reopen(); }

  void Reopen() { rows_ = std::make_unique<RowStore>(&catalog_, kv_.get(), rows_table_, index_table_); }

  void Commit() {
    store::WriteBatch batch;
    rows_->AppendTo(batch);
    ASSERT_EQ(kv_->Write(batch, store::Durability::kUnsynced), absl::OkStatus());
    rows_->Committed();
  }

  // An owner of 0 deletes the note.
  void Put(std::int64_t note, std::int64_t owner) {
    StoredRow row;
    row.exists = owner != 0;
    if (row.exists) row.values = {note, owner, std::string("text")};
    ASSERT_EQ(rows_->Put(notes_, KeyOfNumber(note), std::move(row)), absl::OkStatus());
    owners_[note] = owner;
  }

  void CheckNote(std::int64_t note) {
    const StoredRow* const row = *rows_->Find(notes_, KeyOfNumber(note));
    ASSERT_EQ(row != nullptr, owners_.contains(note)) << "note " << note;
    if (row == nullptr) return;
    EXPECT_EQ(row->exists ? row->values[1] : Value(std::int64_t{0}), Value(owners_[note])) << "note " << note;
  }

  // Checks the owner's notes after the note `after`, or all of them if that is 0.
  void CheckOwner(std::int64_t owner, std::int64_t after = 0, std::size_t limit = SIZE_MAX) {
    std::vector<std::string> expected;
    for (const auto& [note, its_owner] : owners_) {
      if (its_owner == owner && note > after && expected.size() < limit) expected.push_back(KeyOfNumber(note));
    }
    std::vector<std::string> found;
    ASSERT_EQ(rows_->FindByForeignKey(catalog_.foreign_keys_of(notes_).front(), KeyOfNumber(owner),
                                      after == 0 ? "" : KeyOfNumber(after), limit, found),
              absl::OkStatus());
    EXPECT_EQ(found, expected) << "owner " << owner;
  }

  const Catalog catalog_ = test::Garage();
  const int notes_ = catalog_.FindTable("public.note");
  const std::unique_ptr<store::KeyValue> kv_ = store::NewMemoryKeyValue();
  const store::TableId rows_table_ = *kv_->OpenTable("rows");
  const store::TableId index_table_ = *kv_->OpenTable("index");
  std::unique_ptr<RowStore> rows_;
  std::map<std::int64_t, std::int64_t> owners_;  // by note
};

TEST_F(RowStoreTest, RandomChangesCommitsAndRestartsShowWhatWasPut) {
  std::mt19937 random(1);
  const auto below = [&random](std::int64_t count) { return static_cast<std::int64_t>(random() % count); };
  for (std::int64_t step = 0; step < 10'000 && !HasFailure(); ++step) {
    // The keys drift upwards, so that some are new and some lie below what is stored.
    const std::int64_t note = 1 + step / 10 + below(30);
    const std::int64_t owner = 1 + step / 40 + below(8);
    const std::int64_t choice = below(100);
    if (choice < 40) Put(note, choice < 8 ? 0 : owner);
    CheckNote(note + below(3));
    if (below(4) == 0) CheckOwner(owner + below(3));
    CheckOwner(owner, note - below(note), 1 + static_cast<std::size_t>(below(3)));
    if (choice >= 85) Commit();
    if (choice == 99) Reopen();
  }
}

TEST_F(RowStoreTest, RowsAreFoundAfterTheCachesOverflowed) {
  constexpr std::int64_t kNotes = 50'001;
  for (std::int64_t note = 1; note <= kNotes; ++note) Put(note, note);
  Commit();
  for (const std::int64_t number : {kNotes + 1, kNotes, std::int64_t{1}}) {
    CheckNote(number);
    CheckOwner(number);
  }
}

TEST_F(RowStoreTest, AFrontierCoversOnlyWhatLiesAboveAllStoredKeysOfItsGroup) {
  store::WriteBatch batch;
  batch.Put(rows_table_, RowId(1, "m"), "");
  ASSERT_EQ(kv_->Write(batch, store::Durability::kUnsynced), absl::OkStatus());
  Frontier frontier(kv_.get(), rows_table_);
  const auto covers_after_trying = [&frontier](const std::string& tried, const std::string& asked) {
    frontier.NextBatch();
    EXPECT_EQ(frontier.TryToCover(tried), absl::OkStatus());
    return frontier.Covers(asked);
  };
  EXPECT_FALSE(covers_after_trying(RowId(1, "a"), RowId(1, "z")));
  EXPECT_FALSE(covers_after_trying(RowId(1, "m"), RowId(1, "m")));
  EXPECT_TRUE(covers_after_trying(RowId(1, "x"), RowId(1, "z")));
  EXPECT_TRUE(covers_after_trying(RowId(1, "n"), RowId(1, "n")));
  EXPECT_FALSE(covers_after_trying(RowId(1, "l"), RowId(1, "m")));
  EXPECT_TRUE(covers_after_trying(RowId(0, "x"), RowId(0, "a")));
  frontier.Reset();
  EXPECT_FALSE(frontier.Covers(RowId(1, "z")));
}

TEST_F(RowStoreTest, AFewLargeRowsFillTheCache) {
  for (std::int64_t note = 1; note <= 40; ++note) {
    StoredRow row;
    row.exists = true;
    row.values = {note, note, std::string(1 << 20, 'x')};
    ASSERT_EQ(rows_->Put(notes_, KeyOfNumber(note), std::move(row)), absl::OkStatus());
    Commit();
  }
  store::WriteBatch batch;  // only a cached copy would survive this
  batch.Delete(rows_table_, RowId(notes_, KeyOfNumber(1)));
  ASSERT_EQ(kv_->Write(batch, store::Durability::kUnsynced), absl::OkStatus());
  EXPECT_EQ(*rows_->Find(notes_, KeyOfNumber(1)), nullptr);
}

}  // namespace
}  // namespace daybook::cdc::internal
