// Compares searches by prefix with a scan of all rows. --gtest_random_seed repeats a run.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <map>
#include <memory>
#include <random>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/projection/internal/row_index.h"
#include "daybook/store/memory/memory_key_value.h"
#include "daybook/testing/internal/data_fault.h"
#include "daybook/testing/internal/seeded_bug.h"

namespace daybook::projection::internal {
namespace {

class WordIndexTest : public ::testing::Test {
 protected:
  // Returns the first search that differs; "" if there is none.
  std::string Compare() {
    for (int row = 0; row < 1500; ++row) Put(absl::StrCat(10'000 + row), {RandomWord(), RandomWord()});
    for (int search = 0; search < 60; ++search) {
      const std::string one = RandomWord().substr(0, 1 + random_() % 5);
      const std::string other = search % 3 == 0 ? RandomWord().substr(0, 2) : "";
      IndexSelection selection = {
          {{.prefixes = {{"w", one}}}}, search % 2 == 0 ? "" : "10300", search % 5 == 0 ? "11200" : ""};
      if (!other.empty()) selection.conditions.push_back({.prefixes = {{"w", other}}});
      std::vector<std::string> expected;
      for (const auto& [key, words] : rows_) {
        const bool is_inside = key >= selection.begin && (selection.end.empty() || key < selection.end);
        if (is_inside && HasPrefix(words, one) && HasPrefix(words, other)) expected.push_back(key);
      }
      if (FindIndexedKeys({*models_, table_}, selection, rows_.size()).value() != expected) {
        return absl::StrCat("seed ", seed_, ": ", one, " ", other);
      }
    }
    return "";
  }

 private:
  static bool HasPrefix(const std::vector<std::string>& words, const std::string& prefix) {
    return std::ranges::any_of(words, [&](const std::string& word) { return word.starts_with(prefix); });
  }

  // Short words have hundreds of rows, and long ones have one.
  std::string RandomWord() {
    std::string word = random_() % 10 == 0 ? "b" : "a";
    do {
      word.push_back(static_cast<char>('a' + random_() % 4));
    } while (random_() % 2 == 0);
    return word;
  }

  void Put(const std::string& key, const std::vector<std::string>& words) {
    rows_[key] = words;
    std::vector<IndexEntry> entries;
    AddWordEntries("w", std::set<std::string_view>(words.begin(), words.end()), entries);
    store::WriteBatch batch;
    for (const IndexEntry& entry : entries) {
      batch.Put(table_, absl::StrCat(IndexEntryPrefix(entry.term), entry.sort_key, key), entry.value);
    }
    ASSERT_TRUE(models_->Write(batch, store::Durability::kUnsynced).ok());
  }

  const int seed_ = ::testing::UnitTest::GetInstance()->random_seed();
  std::mt19937_64 random_{static_cast<unsigned>(seed_)};
  const std::unique_ptr<store::KeyValue> models_ = store::NewMemoryKeyValue();
  const store::TableId table_ = models_->OpenTable("rows").value();
  std::map<std::string, std::vector<std::string>> rows_;
};

TEST_F(WordIndexTest, RareAndFrequentPrefixesFindExactlyTheirRows) {
  EXPECT_EQ(Compare(), "") << testing::DataFault("a search differs from the scan");
}

TEST_F(WordIndexTest, GoesRedWhenFrequentWordsAreLost) {
  const testing::SeededBug bug("frequent_words_lost");
  EXPECT_NE(Compare(), "");
}

}  // namespace
}  // namespace daybook::projection::internal
