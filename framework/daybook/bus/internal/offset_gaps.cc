#include "daybook/bus/internal/offset_gaps.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>

#include "daybook/store/internal/movable_log.h"

namespace daybook::bus::internal {
namespace {

TopicPartition GapSourceOf(const TopicPartition& source) { return {"daybook.gap:" + source.topic, source.partition}; }

// An unreadable gap, as in an unreachable partition, is ignored. That can stop the consumer, but skips no record.
Offset EndOfStoredGap(store::EventStore& log, const Start& start) {
  if (!store::CheckReachable(log).ok()) return start.next;
  const std::string text =
      log.FindInputPosition(InputSourceOf(GapSourceOf(start.partition))).value_or(std::nullopt).value_or("");
  if (!text.starts_with(EncodeMark(*start.last) + " ")) return start.next;
  return std::max(start.next, DecodeCommonStart(text).value_or(ReadMark()).offset);
}

}  // namespace

OffsetGaps::OffsetGaps(const std::vector<runtime::Partition*>& logs, const std::vector<std::uint64_t>& terms,
                       std::vector<Start>& starts) {
  for (std::uint32_t log = 0; log < terms.size() && term_ == 0; ++log) {
    log_ = PartitionId(log);
    term_ = terms[log];
  }
  for (Start& start : starts) {
    if (!start.last) continue;
    for (runtime::Partition* const log : logs) start.next = EndOfStoredGap(log->store(), start);
    gaps_[start.partition] = {*start.last, start.next};
  }
}

void OffsetGaps::Observe(const RecordBatch& batch, const std::vector<PartitionProgress>& progress) {
  if (term_ == 0) return;
  for (std::size_t i = 0; i < batch.size(); ++i) {
    if (!EndsPartitionRun(batch, i)) continue;
    const Record& record = batch.records()[i];
    gaps_[{std::string(record.topic), record.partition}] = {{record.offset, record.timestamp}, record.offset.Next()};
  }
  for (const PartitionProgress& read : progress) {
    const auto found = gaps_.find(read.partition);
    if (found == gaps_.end() || read.next <= found->second.end) continue;
    Gap& gap = found->second;
    gap.end = read.next;
    gap.input = std::make_shared<AnsweredOffsets>(GapSourceOf(read.partition), std::nullopt, log_, term_,
                                                  ReadMark{gap.end, Timestamp()});
    gap.input->SkipTo(gap.after);
  }
}

std::vector<std::shared_ptr<AnsweredOffsets>> OffsetGaps::Unstored() const {
  std::vector<std::shared_ptr<AnsweredOffsets>> inputs;
  for (const auto& [source, gap] : gaps_) {
    if (gap.input != nullptr && gap.input->NeedsStoring()) inputs.push_back(gap.input);
  }
  return inputs;
}

}  // namespace daybook::bus::internal
