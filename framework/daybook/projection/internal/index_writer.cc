#include "daybook/projection/internal/index_writer.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <span>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/seeded_bugs.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/projection/internal/keys.h"
#include "daybook/projection/internal/pieces.h"
#include "daybook/projection/read_model.h"

namespace daybook::projection::internal {

namespace {

constexpr std::size_t kIndexBatchBytes = 1 << 20;
constexpr std::size_t kCopiesBytesMax = 1024;  // of one row, in all its covering entries

using IndexEntries = std::vector<IndexEntry>;

// Returns them sorted, without duplicates.
IndexEntries SortedEntriesOf(const RowIndex& index, std::string_view key, std::string_view row) {
  IndexEntries entries = index.entries_of(key, row);
  std::sort(entries.begin(), entries.end());
  entries.erase(std::unique(entries.begin(), entries.end()), entries.end());
  return entries;
}

struct IndexedRow {
  IndexedRow() = default;
  IndexedRow(const IndexEntries& all, std::string_view row) : entries(all) {
    const auto copies = static_cast<std::size_t>(std::ranges::count(all, true, &IndexEntry::is_covering));
    if (copies * row.size() <= kCopiesBytesMax) copy = row;
  }

  std::span<const IndexEntry> entries;
  std::string_view copy;  // what its covering entries hold
};

// Adds the changes that turn the entries `before` of the row `key` into those `after`.
void StageEntries(store::TableId table, std::string_view key, const IndexedRow& before, const IndexedRow& after,
                  store::WriteBatch& batch) {
  const auto key_of = [&](const IndexEntry& entry) {
    return absl::StrCat(IndexEntryPrefix(entry.term), entry.sort_key, ToAbsl(key));
  };
  const auto has = [](const IndexedRow& row, const IndexEntry& entry) {
    return std::binary_search(row.entries.begin(), row.entries.end(), entry);
  };
  const bool has_same_entries = before.entries.data() == after.entries.data();
  // An entry with another value is deleted here, and put below.
  for (const IndexEntry& entry : before.entries) {
    if (entry.is_covering && daybook::internal::SeededBug("sort_entries_stay")) continue;
    if (!has_same_entries && !has(after, entry)) batch.Delete(table, key_of(entry));
  }
  const bool has_new_copy = before.copy != after.copy && !daybook::internal::SeededBug("copies_stay");
  for (const IndexEntry& entry : after.entries) {
    if (!(entry.is_covering && has_new_copy) && (has_same_entries || has(before, entry))) continue;
    batch.PutMoved(table, key_of(entry), absl::StrCat(entry.value, ToAbsl(entry.is_covering ? after.copy : "")));
  }
}

// Stages what the changes of rows mean for an index.
struct IndexChanges {
  // A null row is absent.
  void Change(std::string_view key, const std::string* before, const std::string* after) {
    const bool is_same = before != nullptr && after != nullptr && index.have_same_entries(*before, *after);
    if (is_same && !index.has_covering_entries && subjects == nullptr) return;
    const IndexEntries old_entries = EntriesOf(key, before);
    const IndexEntries new_entries = is_same ? IndexEntries() : EntriesOf(key, after);
    StageEntries(table, key, before == nullptr ? IndexedRow() : IndexedRow(old_entries, *before),
                 after == nullptr ? IndexedRow() : IndexedRow(is_same ? old_entries : new_entries, *after), batch);
    if (is_same) return;
    if (!daybook::internal::SeededBug("totals_stay")) {
      for (const TotalShare& share : SharesOf(before)) totals.Subtract(share);
    }
    for (const TotalShare& share : SharesOf(after)) totals.Add(share);
  }

  IndexEntries EntriesOf(std::string_view key, const std::string* row) const {
    return Noted(row == nullptr ? IndexEntries() : SortedEntriesOf(index, key, *row));
  }
  std::vector<TotalShare> SharesOf(const std::string* row) const {
    return Noted(row == nullptr || !index.shares_of ? std::vector<TotalShare>() : index.shares_of(*row));
  }
  template <class Entry>
  std::vector<Entry> Noted(std::vector<Entry> entries) const {
    if (subjects == nullptr) return entries;
    for (const Entry& entry : entries) subjects->push_back(SubjectOfTerm(entry.term));
    return entries;
  }

  const RowIndex& index;
  store::TableId table;
  store::WriteBatch& batch;
  std::vector<Subject>* subjects;
  TotalChanges totals = {};
};

}  // namespace

std::string IndexWriter::MarkOf(std::string_view progress) const {
  std::string mark;
  AppendLengthPrefixed(mark, index_.definition);
  return mark.append(progress);
}

absl::Status IndexWriter::ForEach(std::string_view begin, std::string_view end, absl::FunctionRef<bool()> is_cancelled,
                                  absl::FunctionRef<void(const store::KeyValueCursor&, store::WriteBatch&)> change) {
  const auto rows = ReadModel(models_, table_).Scan(begin, end);
  store::WriteBatch batch;
  while (true) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, rows->Next());
    if (!more) return models_.Write(batch, store::Durability::kUnsynced);
    change(*rows, batch);
    if (batch.bytes() < kIndexBatchBytes) continue;
    if (is_cancelled()) return absl::CancelledError("stopped before the indexes were built");
    DAYBOOK_RETURN_IF_ERROR(models_.Write(batch, store::Durability::kUnsynced));
    batch.Clear();
  }
}

absl::Status IndexWriter::AddAllTotals(absl::FunctionRef<bool()> is_cancelled) {
  const auto rows = ReadModel(models_, table_).Scan("\1", "");
  TotalChanges totals;
  for (bool more = true; more;) {
    for (std::size_t bytes = 0; bytes + totals.bytes() < kIndexBatchBytes; bytes += rows->value().size() + 1) {
      DAYBOOK_ASSIGN_OR_RETURN(more, rows->Next());
      if (!more) break;
      for (const TotalShare& share : index_.shares_of(rows->value())) totals.Add(share);
    }
    if (is_cancelled()) return absl::CancelledError("stopped before the totals were built");
    store::WriteBatch batch;
    DAYBOOK_RETURN_IF_ERROR(totals.MoveTo(models_, table_, batch));
    DAYBOOK_RETURN_IF_ERROR(models_.Write(batch, store::Durability::kUnsynced));
  }
  return absl::OkStatus();
}

absl::Status IndexWriter::Prepare(std::string_view model, std::string_view progress,
                                  absl::FunctionRef<bool()> is_cancelled) {
  const bool is_wanted = !index_.definition.empty();
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> mark, models_.Get(table_, kIndexMarkKey));
  if (is_wanted ? mark == MarkOf(progress) : !mark) return absl::OkStatus();
  const bool is_new_table = !mark && progress.find_first_not_of('\0') == std::string_view::npos;
  if (!is_new_table) {
    Log(LogLevel::kInfo, is_wanted ? "building the indexes of a read model" : "removing the indexes of a read model",
        {{"projection", std::string(model)}});
  }
  // Batches survive in order, so after a crash this mark makes the next start repeat the work.
  store::WriteBatch marking;
  marking.Put(table_, kIndexMarkKey, "");
  DAYBOOK_RETURN_IF_ERROR(models_.Write(marking, store::Durability::kUnsynced));
  const auto remove = [&](const store::KeyValueCursor& entry, store::WriteBatch& batch) {
    batch.Delete(table_, entry.key());
  };
  DAYBOOK_RETURN_IF_ERROR(ForEach(kIndexEntryPrefix, store::PrefixEnd(kIndexEntryPrefix), is_cancelled, remove));
  marking.Clear();
  if (is_wanted) {
    const auto add = [&](const store::KeyValueCursor& row, store::WriteBatch& batch) {
      StageEntries(table_, row.key(), {}, {SortedEntriesOf(index_, row.key(), row.value()), row.value()}, batch);
    };
    DAYBOOK_RETURN_IF_ERROR(ForEach("\1", "", is_cancelled, add));
    if (index_.shares_of) DAYBOOK_RETURN_IF_ERROR(AddAllTotals(is_cancelled));
    marking.Put(table_, kIndexMarkKey, MarkOf(progress));
  } else {
    marking.Delete(table_, kIndexMarkKey);
  }
  return models_.Write(marking, store::Durability::kUnsynced);
}

absl::Status IndexWriter::Stage(const StagedWriter& rows, std::string_view progress, store::WriteBatch& batch,
                                std::vector<Subject>* subjects) const {
  const bool has_index = !index_.definition.empty();
  if (!has_index && subjects == nullptr) return absl::OkStatus();
  if (has_index) batch.Put(table_, kIndexMarkKey, MarkOf(progress));
  IndexChanges changes = {index_, table_, batch, subjects};
  const auto stage = [&](std::string_view key, const std::optional<std::string>& row) -> absl::Status {
    if (key.starts_with('\0')) return absl::OkStatus();
    if (subjects != nullptr) AddSubjectsOfKey(key, *subjects);
    if (!has_index) return absl::OkStatus();
    std::string stored;
    DAYBOOK_ASSIGN_OR_RETURN(const bool existed, AppendWhole(models_, table_, key, stored));
    changes.Change(key, existed ? &stored : nullptr, row ? &*row : nullptr);
    return absl::OkStatus();
  };
  DAYBOOK_RETURN_IF_ERROR(rows.ForEachChange(stage));
  return changes.totals.MoveTo(models_, table_, batch);
}

}  // namespace daybook::projection::internal
