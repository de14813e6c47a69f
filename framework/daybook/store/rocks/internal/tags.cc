// What the event store knows of tags.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/store/rocks/internal/rocks_event_store_impl.h"
#include "daybook/store/rocks/internal/tag_table.h"

namespace daybook::store::internal {

absl::StatusOr<Position> RocksEventStore::FindTag(std::string_view tag) {
  const Position recent = memory_->FindTag(tag);
  if (recent != Position()) return recent;
  return FindStoredTag(tag);
}

absl::StatusOr<Position> RocksEventStore::FindStoredTag(std::string_view tag) const {
  std::string value;
  const rocksdb::Status read = opened_.db->Get(Reading(), family(Family::kTags), ToSlice(tag), &value);
  if (read.IsNotFound()) return Position();
  DAYBOOK_RETURN_IF_ERROR(CheckTagRead(read));
  return ParseTagRow(tag, value);
}

// The tag may be personal data, so no message has it.
absl::Status RocksEventStore::CheckTagRead(const rocksdb::Status& read) const {
  if (read.ok()) return absl::OkStatus();
  return first_damage_.Report(FromRocks(read, absl::StrCat(options_.path, ": the table \"tags\"")));
}

absl::StatusOr<Position> RocksEventStore::ParseTagRow(std::string_view tag, std::string_view value) const {
  const std::optional<std::uint64_t> position = ParseNumberValue(tag, value);
  if (position) return Position(*position);
  return first_damage_.Report(absl::DataLossError(options_.path + ": a row of the table \"tags\" is damaged"));
}

absl::Status RocksEventStore::AddTags(const TagPositions& tags) {
  absl::MutexLock lock(&write_mu_);
  DAYBOOK_RETURN_IF_ERROR(ingester_->IngestAll());  // so that the table has every tag, and nobody else writes files
  TagPositions later;
  for (const auto& [tag, position] : tags) {
    DAYBOOK_ASSIGN_OR_RETURN(const Position last, FindTag(tag));
    if (last < position) later.emplace_hint(later.end(), tag, position);
  }
  return IngestTags(later);
}

absl::Status RocksEventStore::ReplaceTags(const TagPositions& tags, Position end) {
  DAYBOOK_RETURN_IF_ERROR(IngestEarlierBatches());  // otherwise memory would hide the new rows
  const absl::MutexLock lock(&write_mu_);
  TagPositions changed;
  for (const auto& [tag, position] : tags) {
    DAYBOOK_ASSIGN_OR_RETURN(const Position last, FindTag(tag));
    if (last <= end && last != position) changed.emplace_hint(changed.end(), tag, position);
  }
  return IngestTags(changed);
}

absl::Status RocksEventStore::IngestTags(const TagPositions& tags) {
  if (tags.empty()) return absl::OkStatus();
  RunFiles files(*opened_.db, family(Family::kIndex), family(Family::kOutcomes), family(Family::kTags));
  return files.IngestTags(tags, absl::StrCat("stored-", ++tag_files_));
}

absl::StatusOr<TagPositions> RocksEventStore::ReadStoredTags(std::string_view after, std::size_t limit) const {
  TagPositions tags;
  const std::unique_ptr<rocksdb::Iterator> rows(opened_.db->NewIterator(Reading(), family(Family::kTags)));
  for (rows->Seek(std::string(after) + '\0'); rows->Valid() && tags.size() < limit; rows->Next()) {
    DAYBOOK_ASSIGN_OR_RETURN(const Position position, ParseTagRow(ToView(rows->key()), ToView(rows->value())));
    tags.emplace_hint(tags.end(), ToView(rows->key()), position);
  }
  DAYBOOK_RETURN_IF_ERROR(CheckTagRead(rows->status()));
  return tags;
}

// AddTags can have put a later event into the table than the batches know.
absl::Status RocksEventStore::EraseOutdatedTags(MemoryRun& run) const {
  std::vector<std::string_view> outdated;
  for (const auto& [tag, position] : run.tags()) {
    DAYBOOK_ASSIGN_OR_RETURN(const Position stored, FindStoredTag(tag));
    if (stored > position) outdated.push_back(tag);
  }
  for (const std::string_view tag : outdated) run.EraseTag(tag);
  return absl::OkStatus();
}

TagPositions ReadRecentTags(EventStore& log) {
  const auto* const store = dynamic_cast<const RocksEventStore*>(&log);
  return store == nullptr ? TagPositions() : store->ReadRecentTags();
}

absl::StatusOr<TagPositions> ReadStoredTags(EventStore& log, std::string_view after, std::size_t limit) {
  const auto* const store = dynamic_cast<const RocksEventStore*>(&log);
  return store == nullptr ? TagPositions() : store->ReadStoredTags(after, limit);
}

absl::Status ReplaceTags(EventStore& log, const TagPositions& tags, Position end) {
  if (tags.empty()) return absl::OkStatus();
  auto* const store = dynamic_cast<RocksEventStore*>(&log);
  if (store == nullptr) return absl::UnimplementedError("only the tags of a log on disk can be replaced");
  return store->ReplaceTags(tags, end);
}

}  // namespace daybook::store::internal
