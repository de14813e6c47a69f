#ifndef DAYBOOK_TOOL_EVENT_FOLLOWER_H_
#define DAYBOOK_TOOL_EVENT_FOLLOWER_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "daybook/core/strong.h"
#include "daybook/tool/event_selection.h"

namespace daybook::tool {

// A log of a running service, and what comes next.
struct FollowedLog {
  std::string folder;  // "events/0"
  PartitionId partition;
  Position next;
};

// Calls `show` for each selected event that the service at `address` stores from now on, until it returns false. It
// asks the service (admin/internal/event_page.h) a few times a second. What it finds at once comes in the order in
// which it was recorded, also from several logs.
//
// kUnavailable: the service does not answer any more. Thread safety: a free function.
absl::Status FollowEvents(const std::string& address, std::vector<FollowedLog> logs, const EventSelection& selection,
                          const std::function<bool(const SelectedEvent&)>& show);

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_EVENT_FOLLOWER_H_
