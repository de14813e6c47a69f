#ifndef DAYBOOK_KAFKA_INTERNAL_INCOMING_H_
#define DAYBOOK_KAFKA_INTERNAL_INCOMING_H_

#include <librdkafka/rdkafka.h>

#include <span>
#include <vector>

#include "daybook/bus/internal/record.h"

// Views of a message that librdkafka has fetched. They live as long as the message.
namespace daybook::bus::internal {

void AppendHeaders(const rd_kafka_message_t& message, std::vector<Header>& out);
Record RecordOf(const rd_kafka_message_t& message, std::span<const Header> headers);

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_KAFKA_INTERNAL_INCOMING_H_
