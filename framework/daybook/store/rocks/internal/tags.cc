// What the event store knows of tags.
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/store/rocks/internal/rocks_event_store_impl.h"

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
  // The tag may be personal data, so no message has it.
  if (!read.ok()) return first_damage_.Report(FromRocks(read, absl::StrCat(options_.path, ": the table \"tags\"")));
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
  if (later.empty()) return absl::OkStatus();
  RunFiles files(*opened_.db, family(Family::kIndex), family(Family::kOutcomes), family(Family::kTags));
  return files.IngestTags(later, absl::StrCat("stored-", ++tag_files_));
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

}  // namespace daybook::store::internal
