#include "daybook/runtime/internal/stream_reader.h"

#include <utility>

#include "daybook/base/internal/check.h"
#include "daybook/base/status.h"

namespace daybook::runtime::internal {
namespace {

absl::Status NeedsOneLog() {
  return absl::FailedPreconditionError(
      "there are several partitions, each with a log of its own: use the store of one of them (Partition::parts)");
}

class FailedCursor final : public store::EventCursor {
 public:
  explicit FailedCursor(absl::Status why) : why_(std::move(why)) {}
  absl::StatusOr<bool> Next() override { return why_; }
  const store::EventView& event() const override {
    DAYBOOK_CHECK(false, "event() follows a Next() that gave true");
    return none_;
  }

 private:
  const absl::Status why_;
  const store::EventView none_;
};

class FailedSubscription final : public store::Subscription {
 public:
  absl::StatusOr<std::vector<store::EventView>> NextBatch(const store::BatchLimits&, absl::Duration) override {
    return NeedsOneLog();
  }
  void Cancel() override {}
};

}  // namespace

absl::StatusOr<store::EventStore*> StreamReader::StoreOf(const StreamId& stream) const {
  DAYBOOK_ASSIGN_OR_RETURN(const PartitionId partition, partition_of_(stream));
  return stores_[partition.value()];
}

std::unique_ptr<store::EventCursor> StreamReader::ReadStream(const StreamId& stream, Revision from,
                                                             store::Direction direction) {
  const absl::StatusOr<store::EventStore*> store = StoreOf(stream);
  if (!store.ok()) return std::make_unique<FailedCursor>(store.status());
  return (*store)->ReadStream(stream, from, direction);
}

absl::StatusOr<store::StreamHead> StreamReader::Head(const StreamId& stream) {
  DAYBOOK_ASSIGN_OR_RETURN(store::EventStore* const store, StoreOf(stream));
  return store->Head(stream);
}

absl::StatusOr<std::optional<store::SnapshotRow>> StreamReader::FindSnapshot(const StreamId& stream) {
  DAYBOOK_ASSIGN_OR_RETURN(store::EventStore* const store, StoreOf(stream));
  return store->FindSnapshot(stream);
}

absl::StatusOr<std::optional<store::OutcomeRow>> StreamReader::FindOutcome(CommandId id, Timestamp not_before) {
  for (store::EventStore* const store : stores_) {
    absl::StatusOr<std::optional<store::OutcomeRow>> found = store->FindOutcome(id, not_before);
    if (!found.ok() || found->has_value()) return found;
  }
  return std::nullopt;
}

Position StreamReader::DurableWatermark() const {
  Position events;
  for (const store::EventStore* const store : stores_) events = events.Plus(store->DurableWatermark().value());
  return events;
}

absl::Status StreamReader::health() const {
  for (const store::EventStore* const store : stores_) DAYBOOK_RETURN_IF_ERROR(store->health());
  return absl::OkStatus();
}

absl::StatusOr<store::Appended> StreamReader::Append(const store::Batch&) { return NeedsOneLog(); }
absl::Status StreamReader::WriteSnapshots(const std::vector<store::SnapshotRow>&) { return NeedsOneLog(); }
absl::StatusOr<WriterEpoch> StreamReader::ClaimEpoch() { return NeedsOneLog(); }
std::unique_ptr<store::EventCursor> StreamReader::ReadAll(Position) {
  return std::make_unique<FailedCursor>(NeedsOneLog());
}
std::unique_ptr<store::Subscription> StreamReader::Subscribe(Position) {
  return std::make_unique<FailedSubscription>();
}
absl::StatusOr<std::vector<store::DeadlineRow>> StreamReader::DueDeadlines(Timestamp, std::size_t) {
  return NeedsOneLog();
}
absl::StatusOr<std::optional<std::string>> StreamReader::FindInputPosition(std::string_view) { return NeedsOneLog(); }
absl::StatusOr<Position> StreamReader::FindTag(std::string_view) { return NeedsOneLog(); }
absl::Status StreamReader::AddTags(const store::TagPositions&) { return NeedsOneLog(); }

}  // namespace daybook::runtime::internal
