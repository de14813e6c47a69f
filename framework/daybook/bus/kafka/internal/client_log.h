#ifndef DAYBOOK_BUS_KAFKA_INTERNAL_CLIENT_LOG_H_
#define DAYBOOK_BUS_KAFKA_INTERNAL_CLIENT_LOG_H_

#include <librdkafka/rdkafka.h>

#include "daybook/bus/kafka/internal/connections.h"

namespace daybook::bus::internal {

// Sends a client's log lines to Daybook's log, up to the level that `conf` has now.
void ForwardLog(rd_kafka_conf_t* conf);

// librdkafka retries a fetch that a broker has rejected, also if the topic has been recreated meanwhile. Only a debug
// line shows this. These two functions pass that line to Connections::OnRejectedFetch. Call the first after ForwardLog,
// and the second while librdkafka creates the client.
void EnableFetchLines(rd_kafka_conf_t* conf);
rd_kafka_resp_err_t ReportRejectedFetches(rd_kafka_t* client, Connections& connections);

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_BUS_KAFKA_INTERNAL_CLIENT_LOG_H_
