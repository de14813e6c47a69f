#include "daybook/subscriptions/internal/listener_marks.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/strings.h"

namespace daybook::subscriptions::internal {
namespace {

using Mark = v1::ListenerCheckpoint::Mark;

std::string MarkKey(const ReceivedEvent& event) {
  if (event.foreign) return event.lane;
  return absl::StrCat(ToAbsl(event.stream.category()), "/", event.partition.value());
}

bool IsAfterMark(const ReceivedEvent& event, const Mark& mark) {
  // Other producers' timestamps can go backwards.
  if (event.foreign && event.position.value() > mark.position()) return true;
  return std::pair(event.metadata.recorded_at.micros(), event.position.value()) >
         std::pair(mark.recorded_us(), mark.position());
}

void RaiseMark(const ReceivedEvent& event, Mark& mark) {
  if (!IsAfterMark(event, mark)) return;
  mark.set_recorded_us(std::max(mark.recorded_us(), event.metadata.recorded_at.micros()));
  mark.set_position(event.position.value());
}

// Returns whether the topic lacks events before this one.
bool NoteInLane(const ReceivedEvent& event, Mark& mark) {
  const bool follows_gap = mark.position() != 0 && event.previous.value() > mark.position();
  RaiseMark(event, mark);
  return follows_gap;
}

// A placeholder has no category, so it continues the lane whose event it names as its predecessor.
void NotePlaceholder(const ReceivedEvent& placeholder, v1::ListenerCheckpoint& checkpoint) {
  if (placeholder.lane.empty()) return;
  for (auto& [lane, mark] : *checkpoint.mutable_latest()) {
    if (lane.starts_with(placeholder.lane) && mark.position() == placeholder.previous.value()) {
      RaiseMark(placeholder, mark);
    }
  }
}

}  // namespace

// A category's mark cannot reveal repeats, because the topics of several sources can share it.
bool NoteLatest(const ReceivedEvent& event, v1::ListenerCheckpoint& checkpoint) {
  if (event.is_placeholder) {
    NotePlaceholder(event, checkpoint);
    return false;
  }
  RaiseMark(event, (*checkpoint.mutable_latest())[MarkKey(event)]);
  return !event.foreign && !event.lane.empty() && NoteInLane(event, (*checkpoint.mutable_latest())[event.lane]);
}

bool PrecedesResume(const ReceivedEvent& event, const v1::ListenerCheckpoint& checkpoint) {
  if (checkpoint.skip_until_us() != 0 && event.metadata.recorded_at.micros() <= checkpoint.skip_until_us()) return true;
  const auto mark = checkpoint.skip().find(MarkKey(event));
  return mark != checkpoint.skip().end() && !IsAfterMark(event, mark->second);
}

Order OrderOf(const ReceivedEvent& event, const v1::ListenerCheckpoint& checkpoint) {
  if (event.foreign || event.lane.empty()) return Order::kInOrder;
  const auto& latest = checkpoint.latest();
  if (const auto own = latest.find(event.lane); own != latest.end()) {
    return IsAfterMark(event, own->second) ? Order::kInOrder : Order::kBehindLane;
  }
  const auto shared = latest.find(MarkKey(event));
  return shared != latest.end() && !IsAfterMark(event, shared->second) ? Order::kBehindOthers : Order::kInOrder;
}

}  // namespace daybook::subscriptions::internal
