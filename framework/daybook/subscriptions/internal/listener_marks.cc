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

void RaiseLaneMark(const ReceivedEvent& event, Mark& mark) {
  if (!IsAfterMark(event, mark)) return;
  if (mark.first_position() == 0 || event.previous.value() != mark.position()) {
    mark.set_first_position(event.position.value());
    mark.set_first_recorded_us(event.metadata.recorded_at.micros());
  }
  RaiseMark(event, mark);
}

// A placeholder has no category, so it continues the lane whose last event it names.
void NotePlaceholder(const ReceivedEvent& placeholder, v1::ListenerCheckpoint& checkpoint) {
  if (placeholder.lane.empty()) return;
  for (auto& [lane, mark] : *checkpoint.mutable_latest()) {
    if (mark.position() != placeholder.previous.value() || !lane.starts_with(placeholder.lane)) continue;
    RaiseMark(placeholder, mark);
  }
}

}  // namespace

// A category's mark cannot reveal repeats, because the topics of several sources can share it.
void NoteLatest(const ReceivedEvent& event, v1::ListenerCheckpoint& checkpoint) {
  if (event.is_placeholder) {
    NotePlaceholder(event, checkpoint);
    return;
  }
  RaiseMark(event, (*checkpoint.mutable_latest())[MarkKey(event)]);
  if (!event.foreign && !event.lane.empty()) RaiseLaneMark(event, (*checkpoint.mutable_latest())[event.lane]);
}

bool PrecedesResume(const ReceivedEvent& event, const v1::ListenerCheckpoint& checkpoint) {
  if (checkpoint.skip_until_us() != 0 && event.metadata.recorded_at.micros() <= checkpoint.skip_until_us()) return true;
  const auto mark = checkpoint.skip().find(MarkKey(event));
  return mark != checkpoint.skip().end() && !IsAfterMark(event, mark->second);
}

Repeat RepeatOf(const ReceivedEvent& event, const v1::ListenerCheckpoint& checkpoint) {
  const auto found = checkpoint.latest().find(event.lane);
  if (event.foreign || found == checkpoint.latest().end()) return Repeat::kNo;
  const Mark& mark = found->second;
  if (event.position.value() > mark.position() || IsAfterMark(event, mark)) return Repeat::kNo;
  const bool is_in_range = mark.first_position() != 0 && event.position.value() >= mark.first_position() &&
                           event.metadata.recorded_at.micros() >= mark.first_recorded_us();
  return is_in_range ? Repeat::kCertainly : Repeat::kPossibly;
}

}  // namespace daybook::subscriptions::internal
