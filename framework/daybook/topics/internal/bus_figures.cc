#include "daybook/topics/internal/bus_figures.h"

#include <span>

namespace daybook::topics {

bus::FiguresHandler BusFigures(observe::Metrics& metrics) {
  return [&metrics](std::span<const bus::Figure> figures) {
    for (const bus::Figure& figure : figures) {
      metrics.GetGauge(figure.name, figure.help, figure.labels).Set(figure.value);
    }
  };
}

}  // namespace daybook::topics
