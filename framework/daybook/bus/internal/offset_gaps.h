#ifndef DAYBOOK_BUS_INTERNAL_OFFSET_GAPS_H_
#define DAYBOOK_BUS_INTERNAL_OFFSET_GAPS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "daybook/bus/internal/answered_offsets.h"
#include "daybook/bus/internal/consumer.h"
#include "daybook/runtime/partition.h"

namespace daybook::bus::internal {

// Remembers the offsets without records that follow the last record of each topic partition: transaction markers and
// aborted records. When an idle topic expires, its start offset moves past them, which would look like lost records.
//
// Thread safety: one thread at a time.
// Invariant: a gap names the record that it follows, so it may be stored before that record's command is executed.
class OffsetGaps {
 public:
  // Moves `starts` past the stored gaps. New gaps go to the first log whose term is not 0.
  OffsetGaps(const std::vector<runtime::Partition*>& logs, const std::vector<std::uint64_t>& terms,
             std::vector<Start>& starts);

  // Call it with every batch, and the consumer's progress after that batch.
  void Observe(const RecordBatch& batch, const std::vector<PartitionProgress>& progress);
  // Returns the inputs that are not stored yet.
  std::vector<std::shared_ptr<AnsweredOffsets>> Unstored() const;

 private:
  struct Gap {
    ReadMark after;
    Offset end;
    std::shared_ptr<AnsweredOffsets> input = nullptr;
  };

  PartitionId log_;
  std::uint64_t term_ = 0;
  std::map<TopicPartition, Gap> gaps_;
};

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_BUS_INTERNAL_OFFSET_GAPS_H_
