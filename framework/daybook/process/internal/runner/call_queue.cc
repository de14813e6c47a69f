#include "daybook/process/internal/runner/call_queue.h"

#include <iterator>

namespace daybook::process::internal {

CallQueue::Entry* CallQueue::Insert(QueuedCall call, Lane lane) {
  const auto [found, is_new] = entries_.try_emplace(call.number);
  if (!is_new) return nullptr;
  const std::size_t bytes_max = lane == Lane::kNew ? 2 * kValueBytesMax : kValueBytesMax;
  if (value_bytes_ + call.row_value.size() > bytes_max) std::string().swap(call.row_value);
  value_bytes_ += call.row_value.size();
  found->second.call = std::move(call);
  return &found->second;
}

void CallQueue::Enqueue(Entry& entry, Lane lane) {
  if (entry.due) backoffs_.erase({*entry.due, entry.call.number});
  entry.due.reset();
  destinations_[entry.call.destination].lanes.at(static_cast<std::size_t>(lane)).push_back(entry.call.number);
}

void CallQueue::Add(QueuedCall call, Lane lane) {
  if (Entry* const entry = Insert(std::move(call), lane)) Enqueue(*entry, lane);
}

void CallQueue::AddAt(QueuedCall call, absl::Duration due) {
  Entry* const entry = Insert(std::move(call), Lane::kRetries);
  if (entry == nullptr) return;
  entry->due = due;
  backoffs_.emplace(due, entry->call.number);
  const auto waiting = destinations_.find(entry->call.destination);
  if (waiting != destinations_.end() && entry->call.failures > 0) waiting->second.has_failed = true;
}

std::optional<QueuedCall> CallQueue::Remove(CallNumber number) {
  auto node = entries_.extract(number);
  if (node.empty()) return std::nullopt;
  Entry& entry = node.mapped();
  if (entry.due) backoffs_.erase({*entry.due, number});
  value_bytes_ -= entry.call.row_value.size();
  return std::move(entry.call);
}

std::vector<QueuedCall> CallQueue::RemoveAll() {
  std::vector<QueuedCall> all;
  all.reserve(entries_.size());
  for (auto& [number, entry] : entries_) all.push_back(std::move(entry.call));
  *this = CallQueue();
  return all;
}

void CallQueue::SkipBackoff(CallNumber number) {
  const auto found = entries_.find(number);
  if (found != entries_.end() && found->second.due) Enqueue(found->second, Lane::kNew);  // an operator waits for it
}

void CallQueue::ReleaseUntil(absl::Duration now) {
  while (!backoffs_.empty() && backoffs_.begin()->first <= now) {
    Enqueue(entries_.at(backoffs_.begin()->second), Lane::kRetries);
  }
}

std::optional<QueuedCall> CallQueue::TakeFrom(Destination& destination) {
  for (std::size_t tried = 0; tried < destination.lanes.size(); ++tried) {
    std::deque<CallNumber>& lane = destination.lanes.at(destination.next_lane);
    const bool is_new = static_cast<Lane>(destination.next_lane) == Lane::kNew;
    const bool takes_newest = is_new && destination.has_failed && !destination.took_newest;
    if (is_new) destination.took_newest = takes_newest;
    destination.next_lane = 1 - destination.next_lane;
    while (!lane.empty()) {
      const CallNumber number = takes_newest ? lane.back() : lane.front();
      takes_newest ? lane.pop_back() : lane.pop_front();
      if (std::optional<QueuedCall> call = Remove(number)) return call;
    }
  }
  return std::nullopt;
}

std::vector<QueuedCall> CallQueue::Take(absl::Duration now,
                                        absl::FunctionRef<std::size_t(const std::string&)> room_of) {
  ReleaseUntil(now);
  std::vector<QueuedCall> taken;
  for (auto next = destinations_.begin(); next != destinations_.end();) {
    Destination& destination = next->second;
    for (std::size_t room = room_of(next->first); room > 0; --room) {
      std::optional<QueuedCall> call = TakeFrom(destination);
      if (!call) break;
      taken.push_back(*std::move(call));
    }
    const bool is_empty = destination.lanes.front().empty() && destination.lanes.back().empty();
    next = is_empty ? destinations_.erase(next) : std::next(next);
  }
  return taken;
}

}  // namespace daybook::process::internal
