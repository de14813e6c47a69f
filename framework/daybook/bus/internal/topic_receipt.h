#ifndef DAYBOOK_BUS_INTERNAL_TOPIC_RECEIPT_H_
#define DAYBOOK_BUS_INTERNAL_TOPIC_RECEIPT_H_

#include <optional>

#include "absl/status/statusor.h"
#include "daybook/bus/consumer.h"
#include "daybook/bus/internal/topic_tail.h"
#include "daybook/core/strong.h"
#include "daybook/store/event_store.h"

// A receipt is an input of the log that says how far an event topic has been written. It stands in for the topic's last
// record once that has expired. It describes only what the brokers have acknowledged, so a stale one is still true.
//
// Thread safety: free functions. Errors are those of the store.
namespace daybook::bus::internal {

// Returns the receipt which says that `last` is the topic's last event before the offset `end`, or nullopt if the log
// has that receipt already.
absl::StatusOr<std::optional<store::InputPosition>> NewReceipt(store::EventStore& log, const LogTopic& topic,
                                                               Position last, Offset end);

// For a topic whose records in `range` include no event. Returns its last event, or nullopt if the log's receipt does
// not account for every expired record.
absl::StatusOr<std::optional<Position>> LastExpiredEvent(store::EventStore& log, const LogTopic& topic,
                                                         const OffsetRange& range);

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_BUS_INTERNAL_TOPIC_RECEIPT_H_
