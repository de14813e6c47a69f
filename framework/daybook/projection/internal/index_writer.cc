#include "daybook/projection/internal/index_writer.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <vector>

#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/projection/internal/keys.h"
#include "daybook/projection/internal/pieces.h"
#include "daybook/projection/read_model.h"

namespace daybook::projection::internal {

namespace {
constexpr std::size_t kIndexBatchBytes = 1 << 20;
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

absl::Status IndexWriter::Prepare(std::string_view model, std::string_view progress,
                                  absl::FunctionRef<bool()> is_cancelled) {
  const bool is_wanted = !index_.definition.empty();
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> mark, models_.Get(table_, kIndexMarkKey));
  if (is_wanted ? mark == MarkOf(progress) : !mark) return absl::OkStatus();
  Log(LogLevel::kInfo, is_wanted ? "building the indexes of a read model" : "removing the indexes of a read model",
      {{"projection", std::string(model)}});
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
      for (const std::string& term : index_.terms_of(row.value())) {
        batch.Put(table_, IndexEntryPrefix(term).append(row.key()), "");
      }
    };
    DAYBOOK_RETURN_IF_ERROR(ForEach("\1", "", is_cancelled, add));
    marking.Put(table_, kIndexMarkKey, MarkOf(progress));
  } else {
    marking.Delete(table_, kIndexMarkKey);
  }
  return models_.Write(marking, store::Durability::kUnsynced);
}

absl::Status IndexWriter::Stage(const StagedWriter& rows, std::string_view progress, store::WriteBatch& batch) const {
  if (index_.definition.empty()) return absl::OkStatus();
  batch.Put(table_, kIndexMarkKey, MarkOf(progress));
  return rows.ForEachChange([&](std::string_view key, const std::optional<std::string>& row) -> absl::Status {
    if (key.starts_with('\0')) return absl::OkStatus();
    std::string stored;
    DAYBOOK_ASSIGN_OR_RETURN(const bool existed, AppendWhole(models_, table_, key, stored));
    const std::vector<std::string> before = existed ? index_.terms_of(stored) : std::vector<std::string>();
    const std::vector<std::string> after = row ? index_.terms_of(*row) : std::vector<std::string>();
    for (const std::string& term : before) {
      if (std::ranges::count(after, term) == 0) batch.Delete(table_, IndexEntryPrefix(term).append(key));
    }
    for (const std::string& term : after) {
      if (std::ranges::count(before, term) == 0) batch.Put(table_, IndexEntryPrefix(term).append(key), "");
    }
    return absl::OkStatus();
  });
}

}  // namespace daybook::projection::internal
