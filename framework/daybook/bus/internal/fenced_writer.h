#ifndef DAYBOOK_BUS_INTERNAL_FENCED_WRITER_H_
#define DAYBOOK_BUS_INTERNAL_FENCED_WRITER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/bus/internal/offset_reader.h"
#include "daybook/bus/internal/topic_tail.h"

namespace daybook::bus::internal {

// Writes to the topics of one log partition in transactions. Discard it after any error: the next Open aborts its
// transaction, and the topics' ends then show what was committed.
//
// Thread safety: one thread at a time. The bus and the offset reader outlive it.
// Invariant: after Open, everything that earlier writers have committed is readable, and they can commit nothing more.
class FencedWriter {
 public:
  // `pause` waits briefly before a retry. Its error ends the call.
  FencedWriter(Bus& bus, OffsetReader& offsets, std::function<absl::Status()> pause)
      : bus_(bus), offsets_(offsets), pause_(std::move(pause)) {}

  // `timeout` limits each wait for the brokers, also in later calls. kNotFound: a topic does not exist.
  absl::Status Open(std::string id, const std::vector<LogTopic>& topics, SizeLimits sizes, absl::Duration timeout);
  // Adds a record for topic number `topic` to the transaction.
  absl::Status Send(std::size_t topic, const OutgoingRecord& record);
  // Precondition: a record was sent since the last commit.
  absl::Status Commit();

  // Returns the offset after the last commit to the topic, and after its marker.
  Offset EndOf(std::size_t topic) const { return Offset(written_[topic].end_max); }

  // Checks that the topics' offsets match what it has committed. TOPIC_RECREATED, or kAborted: the topics must be
  // compared with the log again. Returns OK if the brokers do not respond.
  absl::Status CheckOffsets();

 private:
  struct Written {
    LogTopic topic;
    Offset begin;
    // The bounds of its end offset. They differ because the brokers write commit markers asynchronously.
    std::int64_t end_min = 0;
    std::int64_t end_max = 0;
    std::int64_t uncommitted = 0;
  };

  absl::Status Retry(absl::FunctionRef<absl::Status()> call) const;

  Bus& bus_;
  OffsetReader& offsets_;
  const std::function<absl::Status()> pause_;
  absl::Duration timeout_;
  std::unique_ptr<TransactionalProducer> producer_;
  std::vector<Written> written_;
  bool is_in_transaction_ = false;
};

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_BUS_INTERNAL_FENCED_WRITER_H_
