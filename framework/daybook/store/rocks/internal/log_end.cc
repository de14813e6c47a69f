#include "daybook/store/rocks/internal/log_end.h"

#include <rocksdb/file_system.h>

#include <memory>
#include <optional>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/cause.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/store/rocks/internal/committed_mark.h"
#include "daybook/store/rocks/internal/families.h"
#include "daybook/store/rocks/internal/recent_row.h"
#include "daybook/store/rocks/internal/rocks_status.h"

namespace daybook::store::internal {
namespace {

// nullopt: there is no such row.
absl::StatusOr<std::optional<std::string>> Row(const OpenDatabase& opened, Family family, std::string_view key) {
  std::string value;
  const rocksdb::Status read = opened.db->Get(Reading(), FamilyOf(opened, family), ToSlice(key), &value);
  if (read.IsNotFound()) return std::optional<std::string>();
  if (!read.ok()) return FromRocks(read, kFamilyNames[static_cast<std::size_t>(family)]);
  return std::optional<std::string>(std::move(value));
}

absl::StatusOr<CommitRow> CommitIn(const OpenDatabase& opened, Family family, std::string_view key) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> value, Row(opened, family, key));
  if (!value && family == Family::kIndex) return CommitRow{};  // nothing is indexed yet
  const std::optional<CommitRow> row = value ? ParseCommitValue(*value, key) : std::nullopt;
  if (row) return *row;
  return absl::DataLossError(absl::StrCat("the row that names the last batch of the table ",
                                          kFamilyNames[static_cast<std::size_t>(family)], " is damaged"));
}

absl::Status ReadLastBatch(const OpenDatabase& opened, StoredEnd& found) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> row, Row(opened, Family::kMeta, kMetaFormat));
  if (!row) return absl::NotFoundError("the row \"format\" is missing");
  const std::optional<std::uint64_t> format = ParseNumberValue(kMetaFormat, *row);
  if (!format) return absl::DataLossError("the row \"format\" is damaged");
  found.format = static_cast<std::uint32_t>(*format);
  if (found.format == 1) {
    DAYBOOK_ASSIGN_OR_RETURN(found.last, CommitIn(opened, Family::kMeta, kMetaCommit));
    return absl::OkStatus();
  }
  if (opened.families.size() <= kFamilyCountOfFormat1) return absl::DataLossError("the table \"recent\" is missing");
  DAYBOOK_ASSIGN_OR_RETURN(found.mark, CommitIn(opened, Family::kIndex, kIndexMark));
  DAYBOOK_ASSIGN_OR_RETURN(found.last, LastBatch(*opened.db, FamilyOf(opened, Family::kRecent), found.mark));
  return absl::OkStatus();
}

absl::StatusOr<Position> LastPosition(const OpenDatabase& opened) {
  const std::unique_ptr<rocksdb::Iterator> pages(opened.db->NewIterator(Reading(), FamilyOf(opened, Family::kEvents)));
  pages->SeekToLast();
  if (!pages->Valid() && !pages->status().ok()) return FromRocks(pages->status(), "the end of the log");
  if (!pages->Valid()) return Position();
  if (pages->key().size() != sizeof(std::uint64_t)) return absl::DataLossError("the log's last key is not valid");
  return Position(ReadBigEndian64(pages->key().data()));
}

}  // namespace

absl::StatusOr<CommitRow> LastBatch(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* recent, const CommitRow& mark) {
  // Rows of `recent` are removed once the mark covers them.
  const std::unique_ptr<rocksdb::Iterator> rows(db.NewIterator(Reading(), recent));
  rows->SeekToLast();
  if (!rows->Valid() && !rows->status().ok()) return FromRocks(rows->status(), "the table \"recent\"");
  if (!rows->Valid()) return mark;
  DAYBOOK_ASSIGN_OR_RETURN(const RecentRow row, ParseRecentRow(ToView(rows->key()), ToView(rows->value())));
  return row.batch().number > mark.number ? row.batch() : mark;
}

absl::Status CheckLogEnd(const CommitRow& last, Position end, std::uint64_t acknowledged) {
  if (last.last != end) {
    const std::string finding = absl::StrCat("batch ", last.number, " ended the log at position ", last.last.value(),
                                             ", but its last page ends at ", end.value());
    return daybook::internal::WithAdvice(absl::DataLossError(finding), "Restore a backup");
  }
  if (last.number >= acknowledged) return absl::OkStatus();
  const std::string finding = absl::StrCat("batch ", acknowledged, " was acknowledged (", CommittedMark::kFileName,
                                           "), but the write-ahead log ends with batch ", last.number,
                                           ": the files *.log are damaged or were truncated");
  return daybook::internal::WithAdvice(absl::DataLossError(finding), "Restore a backup");
}

absl::Status ReadLogEnd(const OpenDatabase& opened, const std::string& path, StoredEnd& found) {
  const absl::Status batch = ReadLastBatch(opened, found);
  const absl::StatusOr<Position> end = LastPosition(opened);
  found.end = end.value_or(found.last.last);
  DAYBOOK_ASSIGN_OR_RETURN(const std::uint64_t acknowledged,
                           CommittedMark::Read(*rocksdb::FileSystem::Default(), path));
  const bool has_first_rows = !absl::IsNotFound(batch);
  if (has_first_rows) DAYBOOK_RETURN_IF_ERROR(batch);
  DAYBOOK_RETURN_IF_ERROR(end.status());
  DAYBOOK_RETURN_IF_ERROR(CheckLogEnd(found.last, found.end, acknowledged));
  return has_first_rows ? absl::OkStatus() : absl::DataLossError(batch.message());
}

}  // namespace daybook::store::internal
