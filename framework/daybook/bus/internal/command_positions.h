#ifndef DAYBOOK_BUS_INTERNAL_COMMAND_POSITIONS_H_
#define DAYBOOK_BUS_INTERNAL_COMMAND_POSITIONS_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/bus/internal/answered_offsets.h"
#include "daybook/bus/internal/command_consumer.h"
#include "daybook/bus/internal/consumer.h"
#include "daybook/runtime/partition.h"

namespace daybook::bus::internal {

// The positions of a log's partitions in the command topics, while their leaders stay the same. One consumer reads for
// all of them. This instance executes the commands of the logs that it leads, and only watches the other logs.
//
// Thread safety: one thread at a time. The logs outlive it.
// Invariants:
//   1. A log's stored position describes only that log: all of its commands up to there are executed or dead-lettered.
//   2. A stored position moves back only through Reset.
class CommandPositions {
 public:
  using Inputs = std::vector<std::shared_ptr<AnsweredOffsets>>;

  struct Backlog {
    std::uint64_t unread = 0;   // records
    std::uint64_t watched = 0;  // commands that were read, and that the watched logs lack
    // Sums of offsets over all topic partitions.
    std::uint64_t reached = 0;  // of the first record that is unread, or that a watched log lacks
    std::uint64_t end = 0;
    std::optional<AwaitedPartition> awaited;
  };

  // `terms` has the term in which this instance leads each log, or 0 to watch it.
  CommandPositions(std::vector<runtime::Partition*> logs, std::vector<std::uint64_t> terms);

  // Reads the stored positions in a topic that has `partitions` now, and in those that it may have had before.
  absl::Status Load(const std::string& topic, std::int32_t partitions);
  // Resets the led positions that `select` chooses. The caller must store the returned inputs.
  absl::StatusOr<Inputs> Reset(absl::FunctionRef<absl::StatusOr<bool>(const Start&)> select);
  // Returns where the consumer starts. Call it once, after Load and Reset.
  std::vector<Start> Begin();

  // Registers a record that belongs to `log`. Returns the input to execute it with, or null to skip it.
  std::shared_ptr<AnsweredOffsets> Take(const Record& record, PartitionId log);
  // Registers a record that may belong to any log. Returns the inputs of the led logs that have not passed it.
  Inputs TakeInAll(const Record& record);
  // Moves the led logs past a batch, after all of its records were taken.
  void Pass(const RecordBatch& batch);
  // Returns the inputs whose position has moved since it was last stored.
  Inputs Moved() const;

  // The consumer verifies only the position that it starts from. Call this with each batch, before Take, to verify the
  // later ones. kFailedPrecondition: reason TOPIC_RECREATED.
  absl::Status Verify(const RecordBatch& batch, const std::vector<PartitionProgress>& progress);
  // Rereads the positions of the watched logs. A log without a replica here has no backlog.
  Backlog Measure(const std::vector<PartitionProgress>& progress);

 private:
  // A range of offsets with `count` commands that a watched log lacks.
  struct Pending {
    Offset first;
    Offset last;
    std::int64_t count = 0;
    absl::Duration since;  // monotonic
  };
  // One log in one topic partition.
  struct Track {
    std::optional<ReadMark> stored;          // when it was loaded
    std::shared_ptr<AnsweredOffsets> input;  // null if the log is watched
    std::deque<Pending> pending;
  };

  std::vector<Track>& TracksOf(const TopicPartition& source);
  Track NewTrack(const TopicPartition& source, std::size_t log, std::optional<ReadMark> stored) const;
  absl::StatusOr<std::optional<ReadMark>> ReadStored(const TopicPartition& source, std::size_t log) const;
  absl::Status LoadOwnPositions(const TopicPartition& source);
  absl::Status LoadCommonStart(const TopicPartition& source);
  ReadMark CommonStart(const TopicPartition& source) const;
  void DropExecuted(const TopicPartition& source, std::size_t log, std::deque<Pending>& pending) const;

  const std::vector<runtime::Partition*> logs_;
  const std::vector<std::uint64_t> terms_;
  std::map<TopicPartition, std::vector<Track>> tracks_;  // each by log
  std::map<TopicPartition, ReadMark> common_starts_;     // see DecodeCommonStart
  std::vector<Start> unverified_;
};

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_BUS_INTERNAL_COMMAND_POSITIONS_H_
