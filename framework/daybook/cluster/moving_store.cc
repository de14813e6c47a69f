#include "daybook/cluster/moving_store.h"

#include <utility>

#include "daybook/base/check.h"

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
  current_.swap(store);
}

void MovingStore::KeepInputs(std::vector<store::InputPosition> inputs) {
  absl::MutexLock lock(&mu_);
  kept_inputs_ = std::move(inputs);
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
  std::shared_ptr<store::EventStore> store = Current();
  std::unique_ptr<store::EventCursor> cursor = store->ReadAll(from);
  return std::make_unique<HeldCursor>(std::move(store), std::move(cursor));
}

Position MovingStore::DurableWatermark() const {
  std::shared_ptr<store::EventStore> store;
  {
    absl::MutexLock lock(&mu_);
    store = current_;
  }
  return store == nullptr ? Position() : store->DurableWatermark();
}

absl::StatusOr<store::Appended> MovingStore::Append(const store::Batch& batch) { return Current()->Append(batch); }
absl::Status MovingStore::WriteSnapshots(const std::vector<store::SnapshotRow>& snapshots) {
  return Current()->WriteSnapshots(snapshots);
}
absl::StatusOr<WriterEpoch> MovingStore::ClaimEpoch() { return Current()->ClaimEpoch(); }
std::unique_ptr<store::Subscription> MovingStore::Subscribe(Position from) { return Current()->Subscribe(from); }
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
    for (const store::InputPosition& input : kept_inputs_) {
      if (input.source == source) return std::optional(input.value);
    }
  }
  return Current()->FindInputPosition(source);
}
absl::StatusOr<Position> MovingStore::FindTag(std::string_view tag) { return Current()->FindTag(tag); }
absl::Status MovingStore::AddTags(const store::TagPositions& tags) { return Current()->AddTags(tags); }
absl::Status MovingStore::CheckTags() const { return Current()->CheckTags(); }
absl::Status MovingStore::health() const { return Current()->health(); }

}  // namespace daybook::cluster
