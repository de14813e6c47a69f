#ifndef DAYBOOK_KAFKA_INTERNAL_RD_STATUS_H_
#define DAYBOOK_KAFKA_INTERNAL_RD_STATUS_H_

#include <librdkafka/rdkafka.h>

#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "daybook/core/timestamp.h"

namespace daybook::bus::internal {

// An error of librdkafka or of the broker as a status; `what` says what was tried. NO_ERROR is OK.
absl::Status RdStatus(rd_kafka_resp_err_t error, std::string_view what, std::string_view detail = "");

// If the brokers' ACLs caused `status`, names what is missing: WithRight(status, "Read", "topic orders").
absl::Status WithRight(const absl::Status& status, std::string_view operation, std::string_view resource);

// RdStatus for an error object, which says besides what a transaction has to do: with the reasons of
// bus/internal/transaction.h.
absl::Status TransactionStatus(const rd_kafka_error_t* error, std::string_view what);

// Calls `ask` with the time that is left until it says anything but kUnavailable, or the time is over: a broker that
// has just been told of a topic, or just started, says so for a moment.
absl::Status AskAgain(absl::Duration timeout, absl::FunctionRef<absl::Status(absl::Duration)> ask);

// For librdkafka's time-outs: at least 0, at most a day. Rounded up: with 0 for the last part of a millisecond, a loop
// that waits would spin.
int ToMilliseconds(absl::Duration timeout);

// The record's timestamp, or the epoch if it has none that a Timestamp can hold. Producers choose it freely, and some
// send nanoseconds by mistake.
Timestamp TimestampOf(const rd_kafka_message_t& message);

// Whether a record was only taken back, because another has failed or its client is closing.
bool IsPurged(rd_kafka_resp_err_t error);

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_KAFKA_INTERNAL_RD_STATUS_H_
