#ifndef DAYBOOK_RUNTIME_INTERNAL_OUTBOX_CURSORS_H_
#define DAYBOOK_RUNTIME_INTERNAL_OUTBOX_CURSORS_H_

#include <set>
#include <string_view>

#include "absl/status/statusor.h"
#include "daybook/core/strong.h"
#include "daybook/store/event_store.h"

namespace daybook::runtime::internal {

// The input of an outbox is the partition's own log. The calls and the timers of all events up to these positions are
// finished, or stored with its process manager. Thread safety: a value type.
struct OutboxCursors {
  static constexpr std::string_view kSourcePrefix = "daybook.outbox/";  // followed by the outbox's category

  // kDataLoss: the text is damaged.
  static absl::StatusOr<OutboxCursors> Parse(std::string_view text);
  // Also kNotFound: the outbox has never run on this log.
  static absl::StatusOr<OutboxCursors> Read(store::EventStore& log, std::string_view category);
  store::InputPosition ToInput(std::string_view category) const;

  Position oldest() const { return calls < timers ? calls : timers; }
  friend bool operator==(const OutboxCursors&, const OutboxCursors&) = default;

  Position calls;
  Position timers;
};

// The same input in full. Its cursors pass the events of held aggregates, while the OutboxCursors in the same text stop
// before them. So a reader that ignores holds repeats work, but loses none. Thread safety: a value type.
struct OutboxProgress {
  // Errors as for OutboxCursors.
  static absl::StatusOr<OutboxProgress> Parse(std::string_view text);
  static absl::StatusOr<OutboxProgress> Read(store::EventStore& log, std::string_view category);
  store::InputPosition ToInput(std::string_view category) const;

  friend bool operator==(const OutboxProgress&, const OutboxProgress&) = default;

  OutboxCursors cursors;
  std::set<Position> held = {};  // the first unfinished event of each held aggregate
  // No call is left to make for the events up to here, even for those of held aggregates.
  Position calls_done = {};
};

}  // namespace daybook::runtime::internal

#endif  // DAYBOOK_RUNTIME_INTERNAL_OUTBOX_CURSORS_H_
