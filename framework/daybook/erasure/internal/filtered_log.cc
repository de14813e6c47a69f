#include "daybook/erasure/internal/filtered_log.h"

#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "daybook/base/status.h"
#include "daybook/codec/message_codec.h"
#include "daybook/engine/internal/erased_event.h"
#include "daybook/process/internal/advance.h"
#include "daybook/runtime/internal/aggregate_ops.h"
#include "daybook/v1/process.pb.h"

namespace daybook::erasure::internal {

absl::StatusOr<store::internal::EventReplacement> AsRewritten(const Rules& rules, const store::EventView& event) {
  if (event.type == codec::TypeName<v1::ProcessAdvanced>()) {
    v1::ProcessAdvanced step;
    DAYBOOK_RETURN_IF_ERROR(codec::ParseStrictly(event.data, step));
    process::internal::ClearValues(step);
    return store::internal::EventReplacement{std::string(event.type), codec::SerializeDeterministically(step)};
  }
  const AggregatePart* const aggregate = rules.AggregateOf(event.stream);
  if (aggregate == nullptr) return absl::NotFoundError("the service has no such aggregate");
  absl::StatusOr<store::internal::EventReplacement> rewritten;
  DAYBOOK_RETURN_IF_ERROR(runtime::internal::GuardUserCode(
      "an upcaster", [&] { rewritten = app::internal::WithoutPersonalData(*aggregate, event); }));
  return rewritten;
}

namespace {

class FilteredCursor final : public store::EventCursor {
 public:
  FilteredCursor(std::unique_ptr<store::EventCursor> stored, const Rules& rules, const NewCutoffs& new_cutoffs,
                 ReadOf read)
      : stored_(std::move(stored)), rules_(rules), cutoffs_(new_cutoffs(read)) {}

  absl::StatusOr<bool> Next() override {
    DAYBOOK_RETURN_IF_ERROR(cutoffs_.status());
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_event, stored_->Next());
    if (!has_event) return false;
    event_ = stored_->event();
    const absl::StatusOr<Revision> cutoff = (*cutoffs_)(event_.stream);
    if (!cutoff.ok()) {
      cutoffs_ = cutoff.status();  // so that the event is not skipped
      return cutoff.status();
    }
    if (event_.revision >= *cutoff) return true;
    // The report of the erasure names the cause of an error.
    rewritten_ = AsRewritten(rules_, event_).value_or(store::internal::EventReplacement{std::string(event_.type), ""});
    event_.type = rewritten_.type;
    event_.data = rewritten_.data;
    return true;
  }

  const store::EventView& event() const override { return event_; }

 private:
  const std::unique_ptr<store::EventCursor> stored_;
  const Rules& rules_;
  absl::StatusOr<Cutoffs> cutoffs_;  // made after stored_, so they cover all of its events
  store::internal::EventReplacement rewritten_;
  store::EventView event_;
};

class FilteredLog final : public store::EventStore {
 public:
  FilteredLog(store::EventStore& log, const Rules& rules, NewCutoffs new_cutoffs)
      : log_(log), rules_(rules), new_cutoffs_(std::move(new_cutoffs)) {}

  std::unique_ptr<store::EventCursor> ReadStream(const StreamId& stream, Revision from,
                                                 store::Direction direction) override {
    return std::make_unique<FilteredCursor>(log_.ReadStream(stream, from, direction), rules_, new_cutoffs_,
                                            ReadOf::kStream);
  }
  std::unique_ptr<store::EventCursor> ReadAll(Position from) override {
    return std::make_unique<FilteredCursor>(log_.ReadAll(from), rules_, new_cutoffs_, ReadOf::kLog);
  }
  absl::StatusOr<std::optional<store::SnapshotRow>> FindSnapshot(const StreamId& stream) override {
    DAYBOOK_ASSIGN_OR_RETURN(std::optional<store::SnapshotRow> snapshot, log_.FindSnapshot(stream));
    if (!snapshot) return snapshot;
    DAYBOOK_ASSIGN_OR_RETURN(const Cutoffs cutoffs, new_cutoffs_(ReadOf::kStream));
    DAYBOOK_ASSIGN_OR_RETURN(const Revision cutoff, cutoffs(stream.text()));
    if (snapshot->revision < cutoff) snapshot.reset();
    return snapshot;
  }

  // A follower needs the original events to find and remove its own copies.
  std::unique_ptr<store::Subscription> Subscribe(Position from) override { return log_.Subscribe(from); }

  absl::StatusOr<store::Appended> Append(const store::Batch& batch) override { return log_.Append(batch); }
  absl::Status WriteSnapshots(const std::vector<store::SnapshotRow>& rows) override {
    return log_.WriteSnapshots(rows);
  }
  absl::StatusOr<WriterEpoch> ClaimEpoch() override { return log_.ClaimEpoch(); }
  absl::StatusOr<store::StreamHead> Head(const StreamId& stream) override { return log_.Head(stream); }
  absl::StatusOr<std::optional<store::OutcomeRow>> FindOutcome(CommandId id, Timestamp not_before) override {
    return log_.FindOutcome(id, not_before);
  }
  absl::StatusOr<std::vector<store::DeadlineRow>> DueDeadlines(Timestamp until, std::size_t limit) override {
    return log_.DueDeadlines(until, limit);
  }
  absl::StatusOr<std::optional<std::string>> FindInputPosition(std::string_view source) override {
    return log_.FindInputPosition(source);
  }
  absl::StatusOr<Position> FindTag(std::string_view tag) override { return log_.FindTag(tag); }
  absl::Status AddTags(const store::TagPositions& tags) override { return log_.AddTags(tags); }
  absl::Status CheckTags() const override { return log_.CheckTags(); }
  Position DurableWatermark() const override { return log_.DurableWatermark(); }
  absl::Status health() const override { return log_.health(); }

 private:
  store::EventStore& log_;
  const Rules& rules_;
  const NewCutoffs new_cutoffs_;
};

}  // namespace

std::unique_ptr<store::EventStore> NewFilteredLog(store::EventStore& log, const Rules& rules, NewCutoffs new_cutoffs) {
  return std::make_unique<FilteredLog>(log, rules, std::move(new_cutoffs));
}

}  // namespace daybook::erasure::internal
