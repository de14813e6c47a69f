#ifndef DAYBOOK_TOPICS_INTERNAL_PUBLISH_RECORDED_ROLES_H_
#define DAYBOOK_TOPICS_INTERNAL_PUBLISH_RECORDED_ROLES_H_

#include <string>
#include <vector>

#include "absl/status/status.h"

// A data directory records whether its service publishes events and consumes commands. A service that lost one of these
// settings would be ready, while its query services or its command topics wait for ever.
//
// Thread safety: free functions, for one process per directory.
namespace daybook::topics::internal {

// Roles are named after their settings.
inline constexpr char kConsumerRole[] = "consume_commands";
inline constexpr char kPublisherRole[] = "publish_events";

struct TopicRoles {
  std::vector<std::string> active = {};
  std::vector<std::string> dropped = {};  // by --drop_roles
};

// kFailedPrecondition if the last start had a role that is now neither active nor dropped. Call it before the read
// models are created.
absl::Status CheckRecordedRoles(const std::string& data_dir, const TopicRoles& roles);

// Records the active roles.
absl::Status RecordRoles(const std::string& data_dir, const TopicRoles& roles);

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_PUBLISH_RECORDED_ROLES_H_
