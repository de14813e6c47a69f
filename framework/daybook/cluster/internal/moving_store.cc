#include "daybook/cluster/internal/moving_store.h"

#include <algorithm>
#include <utility>

#include "daybook/base/internal/check.h"
#include "daybook/base/status.h"
#include "daybook/cluster/internal/moving_readers.h"
#include "daybook/cluster/internal/peer_logs.h"
#include "daybook/store/internal/history.h"

namespace daybook::cluster {
namespace {

// Keeps the store that it reads.
class HeldCursor final : public store::EventCursor {
 public:
  HeldCursor(std::shared_ptr<store::EventStore> store, std::unique_ptr<store::EventCursor> cursor)
      : store_(std::move(store)), cursor_(std::move(cursor)) {}
  absl::StatusOr<bool> Next() override { return cursor_->Next(); }
  const store::EventView& event() const override { return cursor_->event(); }

 private:
  const std::shared_ptr<store::EventStore> store_;
  const std::unique_ptr<store::EventCursor> cursor_;
};

}  // namespace

void MovingStore::Use(std::shared_ptr<store::EventStore> store) {
  absl::MutexLock lock(&mu_);
  if (peers_.logs != nullptr) peers_.logs->SetReplica(peers_.partition, store.get() == peers_.remote ? nullptr : store);
  current_.swap(store);
}

void MovingStore::KeepInputs(std::vector<store::InputPosition> inputs) {
  absl::MutexLock lock(&mu_);
  kept_inputs_.clear();
  for (store::InputPosition& input : inputs) kept_inputs_.emplace(std::move(input.source), std::move(input.value));
}

std::shared_ptr<store::EventStore> MovingStore::Current() const {
  absl::MutexLock lock(&mu_);
  DAYBOOK_CHECK(current_ != nullptr, "Use comes first");
  return current_;
}

std::unique_ptr<store::EventCursor> MovingStore::ReadStream(const StreamId& stream, Revision from,
                                                            store::Direction direction) {
  std::shared_ptr<store::EventStore> store = Current();
  std::unique_ptr<store::EventCursor> cursor = store->ReadStream(stream, from, direction);
  return std::make_unique<HeldCursor>(std::move(store), std::move(cursor));
}

std::unique_ptr<store::EventCursor> MovingStore::ReadAll(Position from) {
  const Position end = DurableWatermark();
  std::shared_ptr<store::EventStore> store = peers_.logs != nullptr ? replica() : Current();
  // A new replica can be a moment behind what the leader has already sent.
  if (peers_.logs != nullptr && (store == nullptr || store->DurableWatermark() < end)) {
    return internal::NewPeerCursor(peers_.logs, peers_.partition, from);
  }
  std::unique_ptr<store::EventCursor> cursor = store->ReadAll(from);
  return std::make_unique<HeldCursor>(std::move(store), std::move(cursor));
}

std::unique_ptr<store::Subscription> MovingStore::SubscribeTo(Position from, store::FeedFilter filter) {
  if (peers_.logs == nullptr) return Current()->Subscribe(from);
  return internal::NewMovingSubscription(peers_.logs, peers_.partition, from, std::move(filter));
}

Position MovingStore::DurableWatermark() const {
  if (peers_.logs != nullptr) return peers_.logs->end(peers_.partition);
  const std::shared_ptr<store::EventStore> store = replica();
  return store == nullptr ? Position() : store->DurableWatermark();
}

std::shared_ptr<store::EventStore> MovingStore::replica() const {
  absl::MutexLock lock(&mu_);
  return current_.get() == peers_.remote ? nullptr : current_;
}

bool MovingStore::is_on_disk() const {
  return replica() != nullptr || (peers_.is_on_disk && peers_.is_on_disk(peers_.partition));
}

absl::Status MovingStore::CheckReachable() const {
  return peers_.logs == nullptr ? absl::OkStatus() : peers_.logs->CheckReachable(peers_.partition);
}

void MovingStore::Expedite(Position position) {
  if (peers_.logs != nullptr) peers_.logs->Expedite(peers_.partition, position);
}

std::uint64_t MovingStore::RequestPeerBarrier() const {
  return peers_.logs == nullptr ? 0 : peers_.logs->RequestBarrier(peers_.partition);
}

bool MovingStore::HasReachedPeerBarrier(std::uint64_t asked) const {
  return peers_.logs == nullptr || peers_.logs->HasReachedBarrier(peers_.partition, asked);
}

void MovingStore::AddIndex(std::string name, std::weak_ptr<const store::FeedIndex> index) {
  absl::MutexLock lock(&mu_);
  indexes_[std::move(name)] = std::move(index);
}

std::shared_ptr<const store::FeedIndex> MovingStore::FindIndex(const std::string& name) const {
  absl::MutexLock lock(&mu_);
  const auto found = indexes_.find(name);
  return found == indexes_.end() ? nullptr : found->second.lock();
}

bool MovingStore::is_being_replayed() const { return AnyIndex(&store::FeedIndex::is_replaying); }

bool MovingStore::has_settled_readers() const {
  return replica() != nullptr ? !is_being_replayed() : !AnyIndex(&store::FeedIndex::has_local_rows);
}

bool MovingStore::AnyIndex(bool (store::FeedIndex::*test)() const) const {
  absl::MutexLock lock(&mu_);
  return std::any_of(indexes_.begin(), indexes_.end(), [test](const auto& entry) {
    const auto index = entry.second.lock();
    return index != nullptr && std::invoke(test, *index);
  });
}

absl::StatusOr<store::Appended> MovingStore::Append(const store::Batch& batch) { return Current()->Append(batch); }
absl::Status MovingStore::WriteSnapshots(const std::vector<store::SnapshotRow>& snapshots) {
  return Current()->WriteSnapshots(snapshots);
}
absl::StatusOr<WriterEpoch> MovingStore::ClaimEpoch() { return Current()->ClaimEpoch(); }
std::unique_ptr<store::Subscription> MovingStore::Subscribe(Position from) { return SubscribeTo(from, {}); }
absl::StatusOr<store::StreamHead> MovingStore::Head(const StreamId& stream) { return Current()->Head(stream); }
absl::StatusOr<std::optional<store::OutcomeRow>> MovingStore::FindOutcome(CommandId id, Timestamp not_before) {
  return Current()->FindOutcome(id, not_before);
}
absl::StatusOr<std::vector<std::optional<store::OutcomeRow>>> MovingStore::FindOutcomes(
    const std::vector<CommandId>& ids, Timestamp not_before) {
  return Current()->FindOutcomes(ids, not_before);
}
absl::StatusOr<std::optional<store::SnapshotRow>> MovingStore::FindSnapshot(const StreamId& stream) {
  return Current()->FindSnapshot(stream);
}
absl::StatusOr<std::vector<store::DeadlineRow>> MovingStore::DueDeadlines(Timestamp until, std::size_t limit) {
  return Current()->DueDeadlines(until, limit);
}
absl::StatusOr<std::optional<std::string>> MovingStore::FindInputPosition(std::string_view source) {
  {
    absl::MutexLock lock(&mu_);
    if (const auto kept = kept_inputs_.find(source); kept != kept_inputs_.end()) return kept->second;
  }
  if (const auto store = peers_.logs != nullptr ? replica() : Current()) return store->FindInputPosition(source);
  v1::LogQuery query;
  query.set_partition(peers_.partition.value());
  query.mutable_input()->assign(source);
  const absl::StatusOr<internal::LogPage> reply = peers_.logs->Query(query);
  DAYBOOK_RETURN_IF_ERROR(reply.status());
  std::optional<std::string> value = (*reply)->has_input() ? std::optional((*reply)->input()) : std::nullopt;
  // These never change in a cluster, and are read on threads that must not block.
  if (source == store::internal::LogIdentity::kSource || source == store::internal::Timelines::kSource ||
      (value && source == "daybook.cursor_secret")) {
    absl::MutexLock lock(&mu_);
    kept_inputs_.emplace(source, value);
  }
  return value;
}

absl::StatusOr<Position> MovingStore::FindTag(std::string_view tag) { return Current()->FindTag(tag); }
absl::Status MovingStore::AddTags(const store::TagPositions& tags) { return Current()->AddTags(tags); }
absl::Status MovingStore::CheckTags() const { return Current()->CheckTags(); }
absl::Status MovingStore::health() const { return Current()->health(); }

}  // namespace daybook::cluster
