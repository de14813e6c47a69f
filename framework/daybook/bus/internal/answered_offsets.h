#ifndef DAYBOOK_BUS_INTERNAL_ANSWERED_OFFSETS_H_
#define DAYBOOK_BUS_INTERNAL_ANSWERED_OFFSETS_H_

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "daybook/bus/internal/consumer.h"
#include "daybook/runtime/internal/leader_input.h"
#include "daybook/store/event_store.h"

namespace daybook::bus::internal {

// Returns whether the record at `index` is the batch's last, or is followed by a record of another partition.
bool EndsPartitionRun(const RecordBatch& batch, std::size_t index);

// The name under which the position of a topic's partition is stored, and its text: "<offset> <time-stamp, ms>" of the
// last record before which, and with which, all are answered.
std::string InputSourceOf(const TopicPartition& partition);
std::string EncodeMark(const ReadMark& mark);
absl::StatusOr<ReadMark> DecodeMark(std::string_view text);  // kDataLoss

// Adds the digest to a position that was read from `log`. It has a row of its own, which earlier releases neither read
// nor update. That row therefore counts only if it names the same record. Errors as EventStore::FindInputPosition.
absl::Status LoadDigest(store::EventStore& log, const TopicPartition& partition, ReadMark& mark);

// An import by release 0.2.0 left a single log's position in partition 0 only. The other partitions start there while
// they have no position. Partition 0 therefore keeps this common start as a second mark when it moves on.
// Takes the text of partition 0. kDataLoss.
absl::StatusOr<ReadMark> DecodeCommonStart(std::string_view text);
inline constexpr ReadMark kBeforeFirstRecord = {Offset(-1), Timestamp()};

// Which records of one partition are answered: the low watermark of those that were read.
//
// Thread safety: every method from any thread.
class AnsweredOffsets final : public runtime::internal::LeaderInput {
 public:
  // `stored`: the mark that the store has. `common_start` is set for partition 0 of several.
  AnsweredOffsets(TopicPartition partition, std::optional<ReadMark> stored, PartitionId log, std::uint64_t term,
                  std::optional<ReadMark> common_start = std::nullopt);

  // Read, in rising order.
  void Took(const ReadMark& mark);
  // Answered: an outcome that is stored, or a durable dead letter.
  void Answered(Offset offset);
  // Declares that the records up to `mark` that were not taken belong to other logs.
  void SkipTo(const ReadMark& mark);
  // True if the mark has moved since it was last written down.
  bool NeedsStoring() const;

  void Decided(std::uint64_t number) override { Answered(Offset(static_cast<std::int64_t>(number))); }
  store::InputPosition position() override;
  void AppendRows(std::vector<store::InputPosition>& rows) override;

 private:
  struct Taken {
    ReadMark mark;
    bool answered = false;
  };

  ReadMark MarkToStore();

  const std::string source_;
  const std::string suffix_;  // of the stored text
  mutable absl::Mutex mu_;
  std::deque<Taken> taken_ ABSL_GUARDED_BY(mu_);  // behind the mark, by offset
  std::optional<ReadMark> mark_ ABSL_GUARDED_BY(mu_);
  bool moved_ ABSL_GUARDED_BY(mu_) = false;
};

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_BUS_INTERNAL_ANSWERED_OFFSETS_H_
