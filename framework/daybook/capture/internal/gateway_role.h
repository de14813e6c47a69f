#ifndef DAYBOOK_CAPTURE_INTERNAL_GATEWAY_ROLE_H_
#define DAYBOOK_CAPTURE_INTERNAL_GATEWAY_ROLE_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/app/app.h"
#include "daybook/app/settings.h"
#include "daybook/capture/internal/live_gateway.h"
#include "daybook/kafka/internal/kafka_bus.h"

// The role --gateway_only. The process has no log and no API: it turns the captured tables' topics into command topics.
// Of the gateways in one group, one is active and the others are standbys.
namespace daybook::capture::internal {

struct GatewayRole {
  bus::KafkaOptions kafka;
  LiveGatewayOptions live;
  absl::Duration sweep_interval;
};

void DeclareGatewayRole(app::Settings& settings);

// Completes `live` with the role's own settings. kInvalidArgument names a wrong one.
absl::StatusOr<GatewayRole> ReadGatewayRole(LiveGatewayOptions live);

// Serves until a signal ends the process.
// kFailedPrecondition: the directory belongs to another role.
absl::Status RunAsGateway(const GatewayRole& role, const App& app, const app::Settings& settings);

// Refuses a gateway's directory for any other role. A service that captured there would move the gateway's positions
// past changes that never reach the command topics.
absl::Status CheckIsNoGatewayDirectory(const std::string& data_dir);

}  // namespace daybook::capture::internal

#endif  // DAYBOOK_CAPTURE_INTERNAL_GATEWAY_ROLE_H_
