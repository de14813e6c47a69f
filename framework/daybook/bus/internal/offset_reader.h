#ifndef DAYBOOK_BUS_INTERNAL_OFFSET_READER_H_
#define DAYBOOK_BUS_INTERNAL_OFFSET_READER_H_

#include <memory>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/bus/internal/bus.h"

namespace daybook::bus::internal {

// Reads the offset ranges of topic partitions through one client, including uncommitted records.
//
// Thread safety: every method from any thread. The bus outlives it.
class OffsetReader {
 public:
  explicit OffsetReader(Bus& bus) : bus_(bus) {}

  // Like Consumer::Offsets. It first waits for up to `timeout` for its turn.
  absl::StatusOr<OffsetRange> Read(const TopicPartition& partition, absl::Duration timeout) ABSL_LOCKS_EXCLUDED(mu_);

 private:
  Bus& bus_;
  std::unique_ptr<Consumer> consumer_;  // used by whoever has cleared is_free_
  absl::Duration created_at_;           // of the consumer, in monotonic time
  absl::Mutex mu_;
  bool is_free_ ABSL_GUARDED_BY(mu_) = true;
};

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_BUS_INTERNAL_OFFSET_READER_H_
