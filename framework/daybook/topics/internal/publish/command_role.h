#ifndef DAYBOOK_TOPICS_INTERNAL_PUBLISH_COMMAND_ROLE_H_
#define DAYBOOK_TOPICS_INTERNAL_PUBLISH_COMMAND_ROLE_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "daybook/app/extension.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/topics/internal/publish/topic_stages.h"
#include "daybook/topics/internal/query/writes_settings.h"

namespace daybook::topics::internal {

struct CommandRoleOptions {
  TopicStagesOptions stages = {};
  WritesSettings writes = {};
  std::vector<std::string> upstream_admin = {};
  std::string captured = "source";  // see AppInfo::captures
  absl::Duration drain_timeout = absl::Seconds(10);
  // How long Start waits for the engine's gate, so that the first requests after a normal start are not refused.
  absl::Duration gate_timeout = absl::Seconds(5);
};

// Returns the extension that runs the topic stages and the writes server, with their checks, metrics, dead letters and
// status. It serves one start. `bus` must outlive the host's parts, and may be null if no stage is enabled.
std::unique_ptr<app::Extension> NewCommandRole(CommandRoleOptions options, bus::Bus* bus);

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_PUBLISH_COMMAND_ROLE_H_
