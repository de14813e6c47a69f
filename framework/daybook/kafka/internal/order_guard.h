#ifndef DAYBOOK_KAFKA_INTERNAL_ORDER_GUARD_H_
#define DAYBOOK_KAFKA_INTERNAL_ORDER_GUARD_H_

#include <librdkafka/rdkafka.h>

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "absl/time/time.h"
#include "daybook/bus/internal/record.h"

namespace daybook::bus::internal {

// Makes the brokers refuse the batches that follow a refused one.
//
// A broker checks the sequence numbers of a partition only for a producer that it knows. From any other, it accepts the
// second batch after refusing the first. It gets to know a producer by storing a record, and forgets an idle one. So a
// partition without a recent acknowledgement gets a single record, the probe, and nothing follows until that is stored.
//
// Thread safety: one thread at a time. Each client needs its own.
class OrderGuard {
 public:
  // Whether the record has to be a probe.
  bool NeedsProbe(const OutgoingRecord& record, absl::Duration now) const;

  // Nothing may be sent between these calls.
  void BeginProbe() { is_probing_ = true; }
  void EndProbe() { is_probing_ = false; }
  bool is_probing() const { return is_probing_; }

  void NoteStored(std::string_view topic, BusPartition partition, absl::Duration now);
  // Until this is called, each record that leaves the choice of its partition to its key is a probe.
  void NotePartitions(std::string_view topic, std::int32_t partitions);

 private:
  struct Topic {
    std::int32_t partitions = 0;  // 0 = unknown
    std::map<BusPartition, absl::Duration> stored_at;
  };

  Topic& Find(std::string_view topic);

  std::map<std::string, Topic, std::less<>> topics_;
  bool is_probing_ = false;
};

// Asks the brokers how many partitions the topic of a delivered record has. Returns 0 if they do not respond.
std::int32_t CountPartitions(rd_kafka_t* client, const rd_kafka_message_t& delivered);

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_KAFKA_INTERNAL_ORDER_GUARD_H_
