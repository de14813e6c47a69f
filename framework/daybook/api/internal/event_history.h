#ifndef DAYBOOK_API_INTERNAL_EVENT_HISTORY_H_
#define DAYBOOK_API_INTERNAL_EVENT_HISTORY_H_

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "daybook/api/internal/api.h"
#include "daybook/api/internal/reads.h"
#include "daybook/app/caller.h"
#include "daybook/core/strong.h"
#include "daybook/core/timestamp.h"
#include "daybook/engine/internal/past_state.h"

// Reads the declared History and StateAt routes, for REST and gRPC.
namespace daybook::app::internal {

struct HistoryItem {
  Revision revision;
  Timestamp time;  // as in a CloudEvent: the source's time, or else recorded_time
  Timestamp recorded_time;
  std::string caller;
  std::unique_ptr<Message> event;
};

struct HistoryPage {
  std::vector<HistoryItem> items;
  std::string next_cursor;  // "" = there is no more
};

using HistoryHandler = absl::AnyInvocable<void(absl::StatusOr<HistoryPage>)>;

// Reads the next events of the aggregate `request.prefix.text`, once the log here has reached the consistency tokens.
// `done` runs once, on any thread. Fails with ROLE_REQUIRED, CLIENT_NOT_ALLOWED, NOT_FOUND, BAD_PARAMETER or
// NOT_SERVED_HERE, or like Pipeline::PlacesOf and WhenFresh.
void ReadHistory(const std::shared_ptr<const Api>& api, const HistoryRoute& route, const Caller& caller,
                 PageRequest request, const std::vector<std::string_view>& tokens, HistoryHandler done);

using PastStateHandler = absl::AnyInvocable<void(absl::StatusOr<PastState>)>;

// Reads the state of the aggregate `key` at a revision, at a time, or now, with its fields `id` and `version` filled.
// It waits and fails like ReadHistory, and also with QUERY_TOO_LARGE.
void ReadStateAt(const std::shared_ptr<const Api>& api, const HistoryRoute& route, const Caller& caller,
                 std::string_view key, const StatePoint& point, const std::vector<std::string_view>& tokens,
                 PastStateHandler done);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_EVENT_HISTORY_H_
