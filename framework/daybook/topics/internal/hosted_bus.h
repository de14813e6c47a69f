#ifndef DAYBOOK_TOPICS_INTERNAL_HOSTED_BUS_H_
#define DAYBOOK_TOPICS_INTERNAL_HOSTED_BUS_H_

#include <utility>

#include "daybook/app/host.h"
#include "daybook/base/status.h"
#include "daybook/kafka/internal/kafka_bus.h"
#include "daybook/topics/internal/bus_figures.h"

namespace daybook::topics::internal {

// Opens a bus that the host owns, and that reports to the host's metrics. Errors as bus::OpenKafkaBus.
inline absl::StatusOr<bus::Bus*> OpenHostedBus(bus::KafkaOptions kafka, app::Host& host) {
  kafka.figures = BusFigures(host.metrics());
  DAYBOOK_ASSIGN_OR_RETURN(auto opened, bus::OpenKafkaBus(kafka));
  return &host.Keep(std::move(opened));
}

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_HOSTED_BUS_H_
