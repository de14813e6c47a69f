#include "daybook/bus/internal/answered_offsets.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"

namespace daybook::bus::internal {
namespace {

constexpr char kDigestSourcePrefix[] = "daybook.digest:";

// Returns one mark or two.
absl::StatusOr<std::vector<ReadMark>> DecodeReadMarks(std::string_view text) {
  const std::vector<std::string> parts = absl::StrSplit(ToAbsl(text), ' ');
  std::vector<ReadMark> marks;
  for (std::size_t i = 0; i + 1 < parts.size(); i += 2) {
    std::int64_t offset = 0;
    std::int64_t millis = 0;
    if (!absl::SimpleAtoi(parts[i], &offset) || !absl::SimpleAtoi(parts[i + 1], &millis)) break;
    marks.push_back({Offset(offset), Timestamp::FromMillis(millis)});
  }
  if (marks.size() <= 2 && parts.size() == 2 * marks.size() && !marks.empty()) return marks;
  return absl::DataLossError(absl::StrCat("a stored input position cannot be read: ", ToAbsl(text)));
}

}  // namespace

bool EndsPartitionRun(const RecordBatch& batch, std::size_t index) {
  const auto records = batch.records();
  return index + 1 == records.size() || records[index + 1].partition != records[index].partition ||
         records[index + 1].topic != records[index].topic;
}

std::string InputSourceOf(const TopicPartition& partition) { return partition.ToString(); }

std::string EncodeMark(const ReadMark& mark) { return absl::StrCat(mark.offset.value(), " ", mark.timestamp.millis()); }

absl::StatusOr<ReadMark> DecodeMark(std::string_view text) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<ReadMark> marks, DecodeReadMarks(text));
  return marks.front();
}

absl::Status LoadDigest(store::EventStore& log, const TopicPartition& partition, ReadMark& mark) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto text, log.FindInputPosition(kDigestSourcePrefix + InputSourceOf(partition)));
  if (!text || !text->starts_with(EncodeMark(mark) + " ")) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<ReadMark> pairs, DecodeReadMarks(*text));
  mark.digest = static_cast<std::uint32_t>(pairs.back().offset.value());
  return absl::OkStatus();
}

absl::StatusOr<ReadMark> DecodeCommonStart(std::string_view text) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<ReadMark> marks, DecodeReadMarks(text));
  return marks.back();
}

AnsweredOffsets::AnsweredOffsets(TopicPartition partition, std::optional<ReadMark> stored, PartitionId log,
                                 std::uint64_t term, std::optional<ReadMark> common_start)
    : LeaderInput(log, term),
      source_(InputSourceOf(partition)),
      suffix_(common_start ? " " + EncodeMark(*common_start) : ""),
      mark_(stored) {}

void AnsweredOffsets::Took(const ReadMark& mark) {
  absl::MutexLock lock(&mu_);
  taken_.push_back({mark, false});
}

void AnsweredOffsets::Answered(Offset offset) {
  absl::MutexLock lock(&mu_);
  const auto found = std::lower_bound(taken_.begin(), taken_.end(), offset,
                                      [](const Taken& taken, Offset at) { return taken.mark.offset < at; });
  if (found == taken_.end() || found->mark.offset != offset) return;
  found->answered = true;
  while (!taken_.empty() && taken_.front().answered) {
    mark_ = taken_.front().mark;
    taken_.pop_front();
    moved_ = true;
  }
}

void AnsweredOffsets::SkipTo(const ReadMark& mark) {
  absl::MutexLock lock(&mu_);
  if (taken_.empty()) {
    if (mark_ && mark.offset <= mark_->offset) return;
    mark_ = mark;
    moved_ = true;
  } else if (mark.offset > taken_.back().mark.offset) {
    if (taken_.back().answered) taken_.pop_back();
    taken_.push_back({mark, true});
  }
}

bool AnsweredOffsets::NeedsStoring() const {
  absl::MutexLock lock(&mu_);
  return moved_;
}

ReadMark AnsweredOffsets::MarkToStore() {
  absl::MutexLock lock(&mu_);
  moved_ = false;
  return mark_.value_or(kBeforeFirstRecord);
}

store::InputPosition AnsweredOffsets::position() { return {source_, EncodeMark(MarkToStore()) + suffix_}; }

// The digest's row has two pairs of numbers, so that an import treats it like the position.
void AnsweredOffsets::AppendRows(std::vector<store::InputPosition>& rows) {
  const ReadMark mark = MarkToStore();
  const std::string text = EncodeMark(mark);
  rows.push_back({source_, text + suffix_});
  if (mark.digest != 0) rows.push_back({kDigestSourcePrefix + source_, absl::StrCat(text, " ", mark.digest, " 0")});
}

}  // namespace daybook::bus::internal
