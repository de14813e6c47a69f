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

// An event names its predecessor in its topic, which may be a placeholder, whose lane has no category.
bool FollowsGap(const ReceivedEvent& event, const v1::ListenerCheckpoint& checkpoint) {
  if (event.foreign || event.lane.empty()) return false;
  const std::string prefix = event.lane.substr(0, event.lane.rfind('/') + 1);
  std::uint64_t last = 0;
  for (const auto& [lane, mark] : checkpoint.latest()) {
    if (lane.starts_with(prefix)) last = std::max(last, mark.position());
  }
  return last != 0 && event.previous.value() > last;
}

}  // namespace

// A category's mark cannot reveal repeats, because the topics of several sources can share it.
bool NoteLatest(const ReceivedEvent& event, v1::ListenerCheckpoint& checkpoint) {
  const bool follows_gap = FollowsGap(event, checkpoint);
  if (!event.is_placeholder) RaiseMark(event, (*checkpoint.mutable_latest())[MarkKey(event)]);
  if (!event.foreign && !event.lane.empty()) RaiseMark(event, (*checkpoint.mutable_latest())[event.lane]);
  return follows_gap;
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
