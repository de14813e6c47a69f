#include "daybook/subscriptions/internal/listener_stops.h"

#include <google/protobuf/descriptor.h>

#include <algorithm>
#include <cstddef>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/subscriptions/internal/listener_marks.h"

namespace daybook::subscriptions::internal {
namespace {

constexpr char kUnknownTypeParameter[] = "type";

// A rename for which the Input is prepared adds as many of its types as it removes.
void AddRemovedTypes(const std::vector<std::string>& offered, const Dispatcher& dispatcher,
                     const v1::ListenerCheckpoint& checkpoint, std::vector<ListenerStop>& stops) {
  const auto& known = checkpoint.source_types();
  std::vector<std::string> removed;
  for (const std::string& type : known) {
    if (dispatcher.HasInput(type) && std::ranges::count(offered, type) == 0) removed.push_back(type);
  }
  const auto is_new = [&](const std::string& type) { return std::count(known.begin(), known.end(), type) == 0; };
  if (std::ssize(removed) <= std::ranges::count_if(offered, is_new)) return;
  const std::string names = absl::StrJoin(removed, ",");
  stops.push_back({"EVENT_TYPE_REMOVED",
                   absl::StrCat("the source no longer publishes ", names,
                                ". Deploy a program whose Input has the new name instead"),
                   "removed", names});
}

ListenerStop GapBefore(const ReceivedEvent& event) {
  return {"EVENTS_MISSING",
          absl::StrCat("the topic lacks events before ", event.origin, ", the last of them at position ",
                       event.previous.value(), ". Republish the topic, or read a subscription instead (--listen)"),
          "gap", event.origin};
}

// A topic does not list its types, so any that the program's schemas lack may be an input's new name.
bool IsUnknownType(const ReceivedEvent& event) {
  return !event.foreign && !event.is_placeholder &&
         google::protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(event.type) == nullptr;
}

void AddStopsInTopics(const ReceivedBatch& batch, const v1::ListenerCheckpoint& checkpoint,
                      std::vector<ListenerStop>& stops) {
  v1::ListenerCheckpoint ahead;
  *ahead.mutable_latest() = checkpoint.latest();
  std::set<PartitionId> begun;
  for (const ReceivedEvent& event : batch.events) {
    if (!event.malformed.ok() || event.is_repeat) continue;
    // Whoever has resumed the listener on an expired topic has accepted that gap.
    const bool is_accepted = !batch.expired.ok() && begun.insert(event.partition).second;
    const bool follows_gap = NoteLatest(event, ahead);
    if (!event.is_placeholder && PrecedesResume(event, checkpoint)) continue;
    if (follows_gap && !is_accepted) stops.push_back(GapBefore(event));
    if (!IsUnknownType(event)) continue;
    stops.push_back({"UNKNOWN_EVENT_TYPE",
                     absl::StrCat(event.origin, " has the type ", event.type,
                                  ", which this program lacks. It may be an input's new name. Deploy a program with "
                                  "the source's current schemas"),
                     kUnknownTypeParameter, event.type});
  }
}

}  // namespace

std::optional<ListenerStop> FindStop(const ReceivedBatch& batch, const Dispatcher& dispatcher,
                                     v1::ListenerCheckpoint& checkpoint) {
  std::vector<ListenerStop> stops;
  if (batch.offered_types) {
    AddRemovedTypes(*batch.offered_types, dispatcher, checkpoint, stops);
  } else {
    AddStopsInTopics(batch, checkpoint, stops);
  }
  auto& accepted = *checkpoint.mutable_accepted();
  for (const ListenerStop& stop : stops) {
    if (std::count(accepted.begin(), accepted.end(), stop.key()) == 0) return stop;
  }
  for (const ListenerStop& stop : stops) {
    if (stop.parameter == kUnknownTypeParameter) continue;
    accepted.erase(std::remove(accepted.begin(), accepted.end(), stop.key()), accepted.end());
  }
  if (batch.offered_types) {
    checkpoint.mutable_source_types()->Assign(batch.offered_types->begin(), batch.offered_types->end());
  }
  return std::nullopt;
}

}  // namespace daybook::subscriptions::internal
