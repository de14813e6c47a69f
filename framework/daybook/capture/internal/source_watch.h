#ifndef DAYBOOK_CAPTURE_INTERNAL_SOURCE_WATCH_H_
#define DAYBOOK_CAPTURE_INTERNAL_SOURCE_WATCH_H_

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/capture/internal/database.h"
#include "daybook/capture/internal/live_gateway.h"

namespace daybook::capture {

struct SourceWatchOptions {
  std::vector<Source> sources;
  absl::Duration patience = absl::Seconds(30);  // with a connector that gives no sign of life; 0: for ever
  const Clock* clock = &Clock::System();
};

// Tells a database in which nothing changes from one whose connector is dead: Debezium sends heartbeats in between, if
// heartbeat.interval.ms is set. Reads them on a thread of its own, from the last one on, and keeps nothing.
//
//   auto watch = SourceWatch::Start(*bus, {.sources = {{"uk", "bos-uk"}}});
//   health.AddCheck("follows", [&] { return watch->Check(live.status()); });
//
// Thread safety: every method from any thread. The bus outlives it.
class SourceWatch {
 public:
  static std::unique_ptr<SourceWatch> Start(bus::Bus& bus, SourceWatchOptions options);
  ~SourceWatch();

  // OK as long as every connector gives signs of life: heartbeats or changes. kUnavailable: one does not, or has
  // failed. One that has never sent a heartbeat is not judged. kPermissionDenied: the brokers refuse a heartbeat
  // topic. To be called again and again.
  absl::Status Check(const LiveGatewayStatus& status);

  // Which connectors send no heartbeats, and what to do; "" if all do.
  std::string Note(const Database& database) const;

  // Since the last sign of life of a source, by its number; NaN: not known.
  double SilentSeconds(std::size_t source) const;

 private:
  struct Impl;
  explicit SourceWatch(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

// "__debezium-heartbeat.bos-uk".
std::string HeartbeatTopic(const Source& source);

}  // namespace daybook::capture

#endif  // DAYBOOK_CAPTURE_INTERNAL_SOURCE_WATCH_H_
