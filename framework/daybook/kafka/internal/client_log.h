#ifndef DAYBOOK_KAFKA_INTERNAL_CLIENT_LOG_H_
#define DAYBOOK_KAFKA_INTERNAL_CLIENT_LOG_H_

#include <librdkafka/rdkafka.h>

#include "daybook/kafka/internal/connections.h"

namespace daybook::bus::internal {

// Sends a client's log lines to Daybook's log, up to the level that `conf` has now.
void ForwardLog(rd_kafka_conf_t* conf);

// After a rejected fetch or a full queue, librdkafka continues at its offset, also if the topic has been recreated
// meanwhile. Only debug lines show these interruptions. These two functions pass them to `connections`. Call the first
// after ForwardLog, and the second while librdkafka creates the client.
void EnableFetchLines(rd_kafka_conf_t* conf);
rd_kafka_resp_err_t ReportFetchLines(rd_kafka_t* client, Connections& connections);

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_KAFKA_INTERNAL_CLIENT_LOG_H_
