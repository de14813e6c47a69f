#ifndef DAYBOOK_BUS_INTERNAL_TOPIC_LIMITS_H_
#define DAYBOOK_BUS_INTERNAL_TOPIC_LIMITS_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "daybook/bus/internal/admin.h"
#include "daybook/bus/internal/producer.h"
#include "daybook/bus/internal/record.h"
#include "daybook/bus/internal/topic_tail.h"
#include "daybook/core/strong.h"

namespace daybook::bus::internal {

// Fits a publisher's batches to its topics once the brokers have refused a record, and explains the refusal.
//
// Thread safety: one thread at a time. The admin outlives it.
class TopicLimits {
 public:
  TopicLimits(Admin& admin, const std::vector<LogTopic>& topics);

  // Records have no limit of their own, so that an event of any size goes out once its topic takes it.
  SizeLimits sizes() const;
  // While the batches are small, it asks the brokers now and then whether that is still needed.
  bool CanBatchesGrow(absl::Duration now);

  // The publisher begins again, and then reports each record for topic number `topic`.
  void Restart(absl::Duration now);
  void NoteRecord(std::size_t topic, Position position, const OutgoingRecord& record);

  // If a write has failed because the brokers refuse a record, returns kUnavailable (reason RECORD_REFUSED) with the
  // next step. Otherwise returns `failed`. Everything up to `published` is on the topics.
  absl::Status Explain(const absl::Status& failed, Position published);

 private:
  struct Topic {
    std::string name;
    std::optional<std::size_t> limit = std::nullopt;
    Position largest_at = {};  // of the largest record since Restart
    std::size_t largest_bytes = 0;
  };

  void Read();

  Admin& admin_;
  std::vector<Topic> topics_;
  std::size_t batch_bytes_;
  absl::Duration read_at_;
};

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_BUS_INTERNAL_TOPIC_LIMITS_H_
