#include "daybook/subscriptions/internal/candidates.h"

#include <algorithm>
#include <bit>

#include "daybook/base/hash.h"

namespace daybook::subscriptions::internal {

void Candidates::Assign(const Catalog& catalog, const std::vector<store::EventView>& events) {
  entries_.clear();
  entries_.reserve(events.size());  // the buckets point into it
  buckets_.assign(std::bit_ceil(events.size()), nullptr);
  types_.clear();
  by_stream_.clear();
  // Consecutive events often have the same type and category, and then need no lookup.
  const Catalog::StoredType* type = nullptr;
  std::string_view type_name;
  std::string_view category;  // with its slash
  for (const store::EventView& event : events) {
    if (category.empty() || event.type != type_name || !event.stream.starts_with(category)) {
      if (Catalog::IsProcessEvent(event.type)) continue;
      type = catalog.Find(event);
      type_name = event.type;
      category = event.stream.substr(0, event.stream.find('/') + 1);
      if (std::find(types_.begin(), types_.end(), type) == types_.end()) types_.push_back(type);
    }
    const Entry*& first = buckets_[BucketOf(event.stream)];
    entries_.push_back({{event.position, type, event.stream}, first});
    first = &entries_.back();
  }
}

std::size_t Candidates::BucketOf(std::string_view stream) const { return Hash64(stream) & (buckets_.size() - 1); }

bool Candidates::AnyOfStream(std::string_view stream, Test test) const {
  for (const Entry* entry = buckets_[BucketOf(stream)]; entry != nullptr; entry = entry->next) {
    if (entry->event.stream == stream && test(entry->event)) return true;
  }
  return false;
}

bool Candidates::AnyWithPrefix(std::string_view prefix, Test test) {
  if (prefix.empty()) {
    return std::any_of(entries_.begin(), entries_.end(), [test](const Entry& entry) { return test(entry.event); });
  }
  if (by_stream_.empty()) {
    for (const Entry& entry : entries_) by_stream_.push_back(entry.event);
    std::sort(by_stream_.begin(), by_stream_.end(), [](const auto& a, const auto& b) { return a.stream < b.stream; });
  }
  const auto precedes = [](const Candidate& event, std::string_view text) { return event.stream < text; };
  for (auto at = std::lower_bound(by_stream_.begin(), by_stream_.end(), prefix, precedes);
       at != by_stream_.end() && at->stream.starts_with(prefix); ++at) {
    if (test(*at)) return true;
  }
  return false;
}

}  // namespace daybook::subscriptions::internal
