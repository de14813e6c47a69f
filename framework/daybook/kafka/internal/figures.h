#ifndef DAYBOOK_KAFKA_INTERNAL_FIGURES_H_
#define DAYBOOK_KAFKA_INTERNAL_FIGURES_H_

#include <string_view>
#include <vector>

#include "daybook/bus/internal/bus.h"

namespace daybook::bus::internal {

struct ClientFigures {
  std::vector<Figure> figures;
  int brokers_up = 0;
};

// librdkafka's statistics (its STATISTICS.md) as the figures of docs/internals/design/topics.md. What cannot be read is
// left out.
ClientFigures ReadFigures(std::string_view json, std::string_view client);

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_KAFKA_INTERNAL_FIGURES_H_
