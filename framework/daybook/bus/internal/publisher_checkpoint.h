#ifndef DAYBOOK_BUS_INTERNAL_PUBLISHER_CHECKPOINT_H_
#define DAYBOOK_BUS_INTERNAL_PUBLISHER_CHECKPOINT_H_

#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "daybook/core/strong.h"
#include "daybook/store/event_store.h"
#include "daybook/store/internal/history.h"

namespace daybook::bus::internal {

// Records each topic's last event up to a position of the log, so that a restart need not reread the log from the end
// of the quietest topic. It describes the log, not what was delivered, so it is safe to lose and needs no fencing.
//
// Thread safety: a value type.
struct PublisherCheckpoint {
  // Returns an empty checkpoint if the log has none, or if it was imported from another history.
  static absl::StatusOr<PublisherCheckpoint> Read(store::EventStore& log, const std::string& source);
  // "MARK CATEGORY/TOPIC=POSITION CATEGORY/TOPIC=POSITION"
  std::string ToString() const;

  // Returns the position up to which a topic lacks nothing, if its last record has the position `tail`.
  Position CompleteUpTo(const std::string& key, Position tail) const;

  store::internal::LogMark mark;
  std::map<std::string, Position> last = {};  // by "CATEGORY/TOPIC"
};

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_BUS_INTERNAL_PUBLISHER_CHECKPOINT_H_
