#include "daybook/subscriptions/internal/state_cache.h"

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"

namespace daybook::subscriptions::internal {
namespace {

constexpr std::size_t kEntryOverheadBytes = 256;

// Applies the stream's events after revision `after`, and before `last`.
absl::Status FoldBetween(const store::EventView& last, Revision after, const app::internal::StateFold& fold,
                         store::EventStore& log, google::protobuf::Message& state) {
  if (after.Next() < last.revision) {
    const std::size_t slash = last.stream.find('/');
    const StreamId stream(last.stream.substr(0, slash), last.stream.substr(slash + 1));
    const auto cursor = log.ReadStream(stream, after.Next(), store::Direction::kForwards);
    for (; after.Next() < last.revision; after = after.Next()) {
      DAYBOOK_ASSIGN_OR_RETURN(const bool found, cursor->Next());
      if (!found) return absl::DataLossError(absl::StrCat("its stream lacks revision ", after.Next().value()));
      DAYBOOK_RETURN_IF_ERROR(fold.add(cursor->event().type, cursor->event().data, state));
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<StateCache::State> StateCache::After(const store::EventView& event, const app::internal::StateFold& fold,
                                                    store::EventStore& log, std::uint64_t read_in) {
  return At(event.revision, event, fold, log, read_in);
}

absl::StatusOr<StateCache::State> StateCache::Before(const store::EventView& event,
                                                     const app::internal::StateFold& fold, store::EventStore& log) {
  if (event.revision == Revision(1)) return State(fold.empty->New());
  return At(Revision(event.revision.value() - 1), event, fold, log, generation());
}

absl::StatusOr<StateCache::State> StateCache::At(Revision revision, const store::EventView& event,
                                                 const app::internal::StateFold& fold, store::EventStore& log,
                                                 std::uint64_t read_in) {
  const Key key(event.stream, revision);
  const auto [cached, earlier] = Nearest(key, generation());
  if (cached == revision) return earlier;
  const std::shared_ptr<google::protobuf::Message> state(fold.empty->New());
  if (earlier != nullptr) state->CopyFrom(*earlier);
  DAYBOOK_RETURN_IF_ERROR(FoldBetween(event, cached, fold, log, *state));
  if (revision == event.revision) DAYBOOK_RETURN_IF_ERROR(fold.add(event.type, event.data, *state));
  Insert(key, state, cached, read_in);
  return state;
}

std::pair<Revision, StateCache::State> StateCache::Nearest(const Key& key, std::uint64_t generation) {
  const absl::MutexLock lock(&mu_);
  if (generation > generation_) {
    generation_ = generation;
    entries_.clear();
    for (Queue* const queue : {&latest_, &superseded_}) *queue = {queue->bytes_max, 0, {}};
  }
  auto found = entries_.upper_bound(key);
  if (found == entries_.begin() || (--found)->first.first != key.first) return {};
  return {found->first.second, found->second.state};
}

void StateCache::Insert(const Key& key, State state, Revision supersedes, std::uint64_t generation) {
  const std::size_t bytes = state->SpaceUsedLong() + 2 * key.first.size() + kEntryOverheadBytes;
  const absl::MutexLock lock(&mu_);
  if (generation != generation_ || entries_.contains(key)) return;
  entries_[key] = {std::move(state), bytes, &latest_, latest_.keys.insert(latest_.keys.end(), key)};
  latest_.bytes += bytes;
  if (const auto old = entries_.find({key.first, supersedes}); old != entries_.end()) {
    Entry& entry = old->second;
    superseded_.keys.splice(superseded_.keys.end(), entry.queue->keys, entry.place);
    std::exchange(entry.queue, &superseded_)->bytes -= entry.bytes;
    superseded_.bytes += entry.bytes;
  }
  for (Queue* const queue : {&latest_, &superseded_}) {
    for (; queue->bytes > queue->bytes_max; queue->keys.pop_front()) {
      queue->bytes -= entries_.extract(queue->keys.front()).mapped().bytes;
    }
  }
}

}  // namespace daybook::subscriptions::internal
