#ifndef DAYBOOK_TOPICS_INTERNAL_BUS_FIGURES_H_
#define DAYBOOK_TOPICS_INTERNAL_BUS_FIGURES_H_

#include "daybook/bus/internal/bus.h"
#include "daybook/observe/metrics.h"

namespace daybook::topics {

// Shows what the clients of the brokers count.
//
//   kafka.figures = BusFigures(metrics);
//
// Thread safety: the function from any thread. The metrics outlive it.
bus::FiguresHandler BusFigures(observe::Metrics& metrics);

}  // namespace daybook::topics

#endif  // DAYBOOK_TOPICS_INTERNAL_BUS_FIGURES_H_
