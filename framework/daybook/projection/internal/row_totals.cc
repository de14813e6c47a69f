#include "daybook/projection/internal/row_totals.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/projection/internal/checkpoint.h"
#include "daybook/projection/internal/row_index.h"

namespace daybook::projection::internal {
namespace {

constexpr std::size_t kBytesPerTotal = 256;  // besides its key and group

absl::Status AddStoredTotal(std::string_view value, std::string& group, ExactSums& sums) {
  std::string_view stored_group;
  if (!ConsumeLengthPrefixed(value, stored_group) || !sums.AddStored(value)) {
    return absl::DataLossError(absl::StrCat("a read model has a damaged total. ", kRebuildAdvice));
  }
  group = stored_group;
  return absl::OkStatus();
}

}  // namespace

ExactSums& TotalChanges::ChangeOf(const TotalShare& share) {
  const auto [change, is_new] = changes_.try_emplace(IndexEntryPrefix(share.term) + share.position);
  if (is_new) {
    change->second.group = share.group;
    bytes_ += change->first.size() + share.group.size() + kBytesPerTotal;
  }
  return change->second.sums;
}

absl::Status TotalChanges::MoveTo(const store::KeyValueReader& stored, store::TableId table, store::WriteBatch& batch) {
  for (auto& [key, change] : changes_) {
    if (change.sums.IsZero()) continue;
    DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> before, stored.Get(table, key));
    if (before) DAYBOOK_RETURN_IF_ERROR(AddStoredTotal(*before, change.group, change.sums));
    if (change.sums.IsZero()) {
      batch.Delete(table, key);
      continue;
    }
    std::string value;
    AppendLengthPrefixed(value, change.group);
    change.sums.AppendTo(value);
    batch.PutMoved(table, key, std::move(value));
  }
  changes_.clear();
  bytes_ = 0;
  return absl::OkStatus();
}

absl::StatusOr<TotalsCursor> TotalsCursor::Open(const ReadModel& snapshot, const std::vector<std::string>& terms,
                                                std::string_view begin, std::string_view end) {
  TotalsCursor cursor;
  if (!end.empty() && begin >= end) return cursor;
  for (const std::string& term : terms) {
    const std::string prefix = IndexEntryPrefix(term);
    const std::string bound = end.empty() ? store::PrefixEnd(prefix) : prefix + std::string(end);
    DAYBOOK_RETURN_IF_ERROR(cursor.Advance(snapshot.Scan(prefix + std::string(begin), bound)));
  }
  return cursor;
}

absl::Status TotalsCursor::Advance(std::unique_ptr<store::KeyValueCursor> entries) {
  static const std::size_t prefix_bytes = IndexEntryPrefix("").size();
  DAYBOOK_ASSIGN_OR_RETURN(const bool more, entries->Next());
  if (!more) return absl::OkStatus();
  std::string position(entries->key().substr(prefix_bytes));
  waiting_.emplace(std::move(position), std::move(entries));
  return absl::OkStatus();
}

absl::StatusOr<GroupTotal> TotalsCursor::Next() {
  GroupTotal total = {.position = waiting_.begin()->first, .group = {}, .sums = {}};
  while (!waiting_.empty() && waiting_.begin()->first == total.position) {
    std::unique_ptr<store::KeyValueCursor> entries = std::move(waiting_.extract(waiting_.begin()).mapped());
    total.bytes_read += entries->value().size() + kBytesPerTotal;
    DAYBOOK_RETURN_IF_ERROR(AddStoredTotal(entries->value(), total.group, total.sums));
    DAYBOOK_RETURN_IF_ERROR(Advance(std::move(entries)));
  }
  return total;
}

}  // namespace daybook::projection::internal
