#include "daybook/subscriptions/internal/listener_marks.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/strings.h"

namespace daybook::subscriptions::internal {
namespace {

using Mark = v1::ListenerCheckpoint::Mark;
using Range = v1::ListenerCheckpoint::Range;

constexpr int kRangesMax = 32;  // in a mark. It then forgets the lowest one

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

// Returns the index of the first range that does not end before the event.
int RangeIndexOf(const ReceivedEvent& event, const Mark& mark) {
  const auto found = std::ranges::lower_bound(mark.seen(), event.position.value(), {}, &Range::last);
  return static_cast<int>(found - mark.seen().begin());
}

void AddRange(const ReceivedEvent& event, Mark& mark) {
  auto& seen = *mark.mutable_seen();
  int index = RangeIndexOf(event, mark);
  if (index < seen.size() && seen[index].after() < event.position.value()) return;
  if (index > 0 && seen[index - 1].last() > event.previous.value()) return;  // it is from another log
  if (index > 0 && seen[index - 1].last() == event.previous.value()) {
    --index;
  } else {
    Range& added = *seen.Add();
    added.set_after(event.previous.value());
    added.set_first_recorded_us(event.metadata.recorded_at.micros());
    std::rotate(seen.pointer_begin() + index, seen.pointer_end() - 1, seen.pointer_end());
  }
  seen[index].set_last(event.position.value());
  if (index + 1 < seen.size() && seen[index + 1].after() == event.position.value()) {
    seen[index].set_last(seen[index + 1].last());
    seen.DeleteSubrange(index + 1, 1);
  }
  if (seen.size() > kRangesMax) seen.DeleteSubrange(0, 1);
}

// Returns whether the topic lacks events before this one.
bool NoteInLane(const ReceivedEvent& event, Mark& mark) {
  const bool has_new_log = IsAfterMark(event, mark) && event.position.value() <= mark.position();
  if (has_new_log) mark.clear_seen();
  const bool follows_gap = !mark.seen().empty() && event.previous.value() > mark.seen().rbegin()->last();
  AddRange(event, mark);
  RaiseMark(event, mark);
  return follows_gap;
}

// A placeholder has no category, so it continues the lane whose event it names as its predecessor.
void NotePlaceholder(const ReceivedEvent& placeholder, v1::ListenerCheckpoint& checkpoint) {
  if (placeholder.lane.empty()) return;
  for (auto& [lane, mark] : *checkpoint.mutable_latest()) {
    if (!lane.starts_with(placeholder.lane)) continue;
    const int index = RangeIndexOf(placeholder, mark);
    if (index > 0 && mark.seen(index - 1).last() == placeholder.previous.value()) AddRange(placeholder, mark);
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

Repeat RepeatOf(const ReceivedEvent& event, const v1::ListenerCheckpoint& checkpoint) {
  const auto found = checkpoint.latest().find(event.lane);
  if (event.foreign || found == checkpoint.latest().end()) return Repeat::kNo;
  const Mark& mark = found->second;
  if (event.position.value() > mark.position() || IsAfterMark(event, mark)) return Repeat::kNo;
  const int index = RangeIndexOf(event, mark);
  const bool is_in_range = index < mark.seen_size() && mark.seen(index).after() < event.position.value() &&
                           event.metadata.recorded_at.micros() >= mark.seen(index).first_recorded_us();
  return is_in_range ? Repeat::kCertainly : Repeat::kPossibly;
}

}  // namespace daybook::subscriptions::internal
