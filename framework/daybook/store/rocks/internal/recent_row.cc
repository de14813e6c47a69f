#include "daybook/store/rocks/internal/recent_row.h"

#include <optional>

#include "absl/strings/str_cat.h"
#include "daybook/base/strings.h"
#include "daybook/core/uuid.h"

namespace daybook::store::internal {
namespace {

constexpr char kOutcome = 1;  // id 16, prefixed value
constexpr char kTag = 2;      // position 8, prefixed tag

absl::Status Damaged(std::uint64_t batch, std::string_view what) {
  return absl::DataLossError(absl::StrCat("recent row of batch ", batch, ": ", ToAbsl(what)));
}

}  // namespace

std::string RecentKey(std::uint64_t batch) {
  std::string key;
  AppendBigEndian64(key, batch);
  return key;
}

std::vector<TagRow> TagsOf(const Batch& batch, Position first) {
  std::vector<TagRow> tags;
  for (const StreamAppend& append : batch.appends) {
    for (const EventData& event : append.events) {
      for (const std::string& tag : event.tags) tags.push_back({tag, first});
      first = first.Next();
    }
  }
  return tags;
}

void SetRecentRow(const CommitRow& batch, const std::vector<OutcomeRow>& outcomes, const std::vector<TagRow>& tags,
                  std::string& key, std::string& value) {
  key.clear();
  AppendBigEndian64(key, batch.number);
  value.clear();
  AppendBigEndian64(value, batch.last.value());
  std::string outcome;
  for (const OutcomeRow& row : outcomes) {
    SetOutcomeValue(row, outcome);
    value.push_back(kOutcome);
    value.append(row.command_id.uuid().raw());
    AppendLengthPrefixed(value, outcome);
  }
  for (const TagRow& row : tags) {
    value.push_back(kTag);
    AppendBigEndian64(value, row.position.value());
    AppendLengthPrefixed(value, row.tag);
  }
  AppendSeal(key, value);
}

absl::StatusOr<RecentRow> ParseRecentRow(std::string_view key, std::string_view value) {
  if (key.size() != 8) return absl::DataLossError("a key of the table \"recent\" is not valid");
  const std::uint64_t number = ReadBigEndian64(key.data());
  const std::optional<std::string_view> row = OpenSeal(key, value);
  if (!row || row->size() < 8) return Damaged(number, "its checksum does not match its bytes");
  return RecentRow({number, Position(ReadBigEndian64(row->data()))}, row->substr(8));
}

absl::Status RecentRow::Unknown() const {
  return absl::FailedPreconditionError(absl::StrCat("batch ", batch_.number,
                                                    " holds what this version of the event store does not know: open "
                                                    "it with the version that wrote it"));
}

absl::StatusOr<bool> RecentRow::NextOutcome(std::string_view& id, std::string_view& value) {
  if (entries_.empty() || entries_.front() == kTag) return false;
  if (entries_.front() != kOutcome) return Unknown();
  entries_.remove_prefix(1);
  if (entries_.size() < Uuid::kSize) return Damaged(batch_.number, "an outcome is truncated");
  id = entries_.substr(0, Uuid::kSize);
  entries_.remove_prefix(Uuid::kSize);
  if (!ConsumeLengthPrefixed(entries_, value)) return Damaged(batch_.number, "an outcome is truncated");
  return true;
}

absl::StatusOr<bool> RecentRow::NextTag(TagRow& tag) {
  if (entries_.empty()) return false;
  if (entries_.front() != kTag) return Unknown();
  entries_.remove_prefix(1);
  if (entries_.size() < 8) return Damaged(batch_.number, "a tag is truncated");
  tag.position = Position(ReadBigEndian64(entries_.data()));
  entries_.remove_prefix(8);
  if (!ConsumeLengthPrefixed(entries_, tag.tag)) return Damaged(batch_.number, "a tag is truncated");
  return true;
}

}  // namespace daybook::store::internal
