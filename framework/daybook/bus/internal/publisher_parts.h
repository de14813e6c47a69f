#ifndef DAYBOOK_BUS_INTERNAL_PUBLISHER_PARTS_H_
#define DAYBOOK_BUS_INTERNAL_PUBLISHER_PARTS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/trace.h"
#include "daybook/bus/internal/deliveries.h"
#include "daybook/bus/internal/erasing_types.h"
#include "daybook/bus/internal/event_publisher.h"
#include "daybook/bus/internal/event_substitute.h"
#include "daybook/bus/internal/state_changes.h"
#include "daybook/bus/internal/topic_tail.h"

// What an EventPublisher keeps for each topic, record and category.
//
// Thread safety: the publisher's thread, except where noted.
namespace daybook::bus::internal {

// A topic's partition that is fed from the log.
struct Output {
  std::string topic;
  std::string checkpoint_key;
  TopicKind kind = TopicKind::kEvents;
  Position last;  // of the last record sent, or found there
  Offset end;     // behind the last record delivered, or found there; of the producer's thread once there is one
  std::int64_t states = 0;  // as in TopicTail, including those sent since
};

// A record that is to be sent, with the memory it refers to beside the events'.
struct Ready {
  std::size_t output = 0;
  HeaderList headers;
  StateValue value;
  EventSubstitute substitute;
  OutgoingRecord record;
  Deliveries::Sent sent;
};

// A category's outputs.
struct Lane {
  const EventRoute* route = nullptr;
  bool is_public = false;
  std::size_t events = 0;               // index into the outputs
  std::optional<std::size_t> states;    // likewise
  std::optional<StateChanges> changes;  // set iff states is
  ErasingTypes erasing;
};

// The command's way through the log and onto the topic, as steps of its trace.
inline void TracePublished(const Deliveries::Sent& sent, const std::string& topic, const Clock& clock) {
  const Timestamp read_at = FromAbslTime(ToAbslTime(clock.Now()) - (clock.Monotonic() - sent.read_at));
  const auto end = [&](std::optional<Span> span, Timestamp at) {
    if (!span) return;
    span->end = at;
    span->attributes = {{"daybook.position", static_cast<std::int64_t>(sent.position.value())}};
    EndSpan(*std::move(span));
  };
  end(NextSpan(sent.traceparent, SpanKind::kInternal, "event log", sent.recorded_at), read_at);
  end(NextSpan(sent.traceparent, SpanKind::kProducer, absl::StrCat("send ", topic), read_at), clock.Now());
}

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_BUS_INTERNAL_PUBLISHER_PARTS_H_
