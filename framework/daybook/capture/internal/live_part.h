#ifndef DAYBOOK_CAPTURE_INTERNAL_LIVE_PART_H_
#define DAYBOOK_CAPTURE_INTERNAL_LIVE_PART_H_

#include <string>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "daybook/app/host.h"
#include "daybook/app/internal/data_directory.h"
#include "daybook/capture/internal/live_gateway.h"
#include "daybook/kafka/internal/kafka_bus.h"

namespace daybook::capture {

struct LivePartOptions {
  LiveGatewayOptions gateway;
  bus::KafkaOptions kafka;
  absl::Duration drain_timeout;  // for what is in the outbox when the process stops
  std::string page = "/status";  // of the admin address, where StatusJson is
  app::DataDirectory directory;  // shown there, if it has a path
};

// Starts a live gateway as a part of a process: with its metrics, its page, and the readiness check "gateway". Ready
// means that everything was read and published, a first full snapshot included, and that the topics exist.
//
// Errors as bus::OpenKafkaBus and LiveGateway::Start.
absl::Status StartLiveGateway(LivePartOptions options, app::Host& host);

}  // namespace daybook::capture

#endif  // DAYBOOK_CAPTURE_INTERNAL_LIVE_PART_H_
