#ifndef DAYBOOK_TOOL_EVENT_SELECTION_H_
#define DAYBOOK_TOOL_EVENT_SELECTION_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/core/recorded.h"
#include "daybook/core/stream_id.h"
#include "daybook/core/strong.h"
#include "daybook/core/timestamp.h"
#include "daybook/store/rocks/rocks_event_reader.h"
#include "daybook/tool/progress.h"

namespace daybook::tool {

// Where a selection begins or ends, inclusive: a position or a time.
struct Bound {
  std::optional<Position> position;
  std::optional<Timestamp> time;
};

// Which events are wanted.
struct EventSelection {
  std::string category;            // "" = all
  std::optional<StreamId> stream;  // one only
  std::string type;                // full name, or its last part; "" = all
  Bound from;
  Bound to;
  // Only so many of the newest ones are needed: SelectEvents may leave out what was before them. 0 = all are.
  std::uint64_t last = 0;
  std::vector<std::string> old_types = {};  // selected besides `type`, because they can be upcast to it
};

struct SelectedEvent {
  PartitionId partition;
  const store::EventView& event;
  const EventMetadata& metadata;
};

// Thread safety: free functions.
// Whether `name` is the full name of `type`, its last part, or "".
bool IsNamed(std::string_view type, std::string_view name);
bool IsSelected(const EventSelection& selection, const SelectedEvent& event);

// Calls `show` for the selected events of all logs in the order in which they were recorded, until it returns false.
// `progress` counts the events that it reads; nullptr: nobody is told.
// Events that cannot be read are left out; it then returns kDataLoss at the end, with the first damaged place.
absl::Status SelectEvents(const std::vector<std::unique_ptr<store::RocksEventReader>>& logs,
                          const EventSelection& selection, const std::function<bool(const SelectedEvent&)>& show,
                          Progress* progress = nullptr);

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_EVENT_SELECTION_H_
