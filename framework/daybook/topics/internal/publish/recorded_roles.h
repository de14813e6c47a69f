#ifndef DAYBOOK_TOPICS_INTERNAL_PUBLISH_RECORDED_ROLES_H_
#define DAYBOOK_TOPICS_INTERNAL_PUBLISH_RECORDED_ROLES_H_

#include <string>
#include <thread>
#include <vector>

#include "absl/status/status.h"
#include "daybook/runtime/partition.h"
#include "daybook/store/event_store.h"

// A data directory records whether its service publishes events and consumes commands. A service that lost one of these
// settings would be ready, while its query services or its command topics wait for ever. The first log has a
// copy of the record, which travels with its backups: a restored log that does not publish would diverge.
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

// If the log in `from` published, `data_dir` must too: it has imported that log, which may be older than the topics.
absl::Status InheritPublisherRole(const std::string& from, const std::string& data_dir);

// Returns whether the log last published from another folder. A copy of a whole data directory looks like the original
// in every other way, but may be older than the topics.
bool IsCopyOfPublisher(const std::string& data_dir, store::EventStore& log);

// Copies the active roles into the first log, as soon as this process may write to it.
//
// Thread safety: create and destroy it from any thread. The log and its partition outlive it.
class RolesInLog {
 public:
  // `data_dir` is that of a standalone publisher, and otherwise "".
  RolesInLog(const std::vector<std::string>& active, const std::string& data_dir, store::EventStore& log,
             runtime::Partition& first);

 private:
  // Returns whether the log has the record.
  bool Store();

  const std::string text_;
  store::EventStore& log_;
  runtime::Partition& first_;
  std::jthread retries_;
};

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_PUBLISH_RECORDED_ROLES_H_
