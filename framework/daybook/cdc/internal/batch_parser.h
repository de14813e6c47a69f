#ifndef DAYBOOK_CDC_INTERNAL_BATCH_PARSER_H_
#define DAYBOOK_CDC_INTERNAL_BATCH_PARSER_H_

#include <cstddef>
#include <functional>
#include <span>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "daybook/cdc/internal/change_record.h"
#include "daybook/cdc/internal/record.h"

namespace daybook::cdc::internal {

// Parses a large batch of records on a second thread, while the caller applies its first changes. A small batch is
// parsed on demand.
//
// Thread safety: one thread at a time.
class BatchParser {
 public:
  static constexpr std::size_t kParallelRecordsMin = 256;

  BatchParser(const Catalog* catalog, ChangeParserOptions options);
  ~BatchParser();

  // The records must live until End. If the second thread parses them, it then calls `afterwards`, which may be null.
  void Begin(std::span<const Record> records, std::function<void()> afterwards) ABSL_LOCKS_EXCLUDED(mu_);
  // Does what ChangeParser::Parse does for the record at `index`. Precondition: it was not taken before.
  absl::Status Take(std::size_t index, Change& change) ABSL_LOCKS_EXCLUDED(mu_);
  // Waits until the second thread has finished the batch.
  void End() ABSL_LOCKS_EXCLUDED(mu_);

 private:
  enum class Phase { kIdle, kBusy, kStopping };
  struct Parsed {
    absl::Status status;
    Change change;
  };

  void Run() ABSL_LOCKS_EXCLUDED(mu_);
  // Returns false when the thread must stop.
  bool AwaitBatch() ABSL_LOCKS_EXCLUDED(mu_);

  // The second thread's while it is busy, except for the first `ready_` elements of `parsed_`.
  ChangeParser parser_;
  std::span<const Record> records_;
  std::function<void()> afterwards_;
  std::vector<Parsed> parsed_;  // empty for a small batch

  std::size_t seen_ready_ = 0;  // the caller's copy of ready_

  absl::Mutex mu_;
  Phase phase_ ABSL_GUARDED_BY(mu_) = Phase::kIdle;
  std::size_t ready_ ABSL_GUARDED_BY(mu_) = 0;
  std::jthread thread_;  // from the first large batch on; last, because it uses all of the above
};

}  // namespace daybook::cdc::internal

#endif  // DAYBOOK_CDC_INTERNAL_BATCH_PARSER_H_
