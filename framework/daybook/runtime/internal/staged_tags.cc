#include "daybook/runtime/internal/staged_tags.h"

#include <memory>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/seeded_bugs.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/codec/internal/personal_data.h"

namespace daybook::runtime::internal {
namespace {

absl::Status TagsAreRebuilt() {
  const absl::Status refusal =
      absl::UnavailableError("The index of unique values is being rebuilt. Nothing was written; try again later.");
  return WithRetryAfter(WithReason(refusal, "CATCHING_UP"), absl::Seconds(1));
}

}  // namespace

void StagedTags::Forget(std::uint64_t durable_chunk) {
  for (; !order_.empty() && order_.front().first <= durable_chunk; order_.pop_front()) {
    const auto found = staged_.find(order_.front().second);
    if (found != staged_.end() && found->second.chunk <= durable_chunk) staged_.erase(found);
  }
}

void StagedTags::Clear() {
  staged_.clear();
  order_.clear();
}

void StagedTags::Stage(const store::EventData& event, const StreamId& stream, Position position, Timestamp now,
                       std::uint64_t chunk) {
  for (const std::string& tag : event.tags) {
    staged_.insert_or_assign(tag, Staged{{stream, event.type, position, event.data, now}, chunk});
    order_.emplace_back(chunk, tag);
  }
}

std::optional<TaggedEvent> StagedTags::Last(std::string_view tag) const {
  const auto staged = staged_.find(tag);
  if (staged != staged_.end() && !daybook::internal::SeededBug("staged_tags_ignored")) return staged->second.event;
  absl::StatusOr<std::optional<TaggedEvent>> stored = FindStored(tag);
  if (stored.ok()) return *std::move(stored);
  error_ = stored.status();
  return std::nullopt;
}

absl::StatusOr<std::optional<TaggedEvent>> StagedTags::FindStored(std::string_view tag) const {
  if (aggregates_->lacks_tags.load(std::memory_order_acquire)) return TagsAreRebuilt();
  DAYBOOK_ASSIGN_OR_RETURN(const Position position, store_.FindTag(tag));
  if (position == Position()) return std::nullopt;
  // Not ReadAll, which is for the whole rest of the log.
  const std::unique_ptr<store::Subscription> log = store_.Subscribe(position);
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<store::EventView> events,
                           log->NextBatch({.events_max = 1}, absl::ZeroDuration()));
  if (events.empty() || events.front().position != position) {
    return absl::DataLossError(absl::StrCat("a tag leads to position ", position.value(), ", where no event is"));
  }
  const std::optional<StreamId> stream = StreamId::Parse(events.front().stream);
  if (!stream) return absl::DataLossError(absl::StrCat("position ", position.value(), " does not have a valid stream"));
  const AggregateOps* const ops = aggregates_->Find(stream->category());
  const store::EventView& event = events.front();
  DAYBOOK_ASSIGN_OR_RETURN(const EventMetadata metadata, codec::DecodeEnvelope(event.envelope));
  TaggedEvent tagged = {*stream, std::string(event.type), position, std::string(event.data), metadata.recorded_at};
  if (ops == nullptr) return tagged;
  const absl::StatusOr<AggregateOps::MessagePointer> message = ops->DecodeTagged(event, tag);
  if (!message.ok())
    return FoldError(message.status(), absl::StrCat("the tagged event at position ", position.value()));
  if (*message == nullptr) {
    // The index does not have the tag's previous event, and reporting none could give out a taken value.
    aggregates_->has_surplus_tag = true;
    aggregates_->has_surplus_tag.notify_all();
    return TagsAreRebuilt();
  }
  Show(**message, tagged);
  return tagged;
}

void StagedTags::Show(google::protobuf::Message& message, TaggedEvent& tagged) const {
  tagged.type = message.GetTypeName();
  tagged.data = codec::SerializeDeterministically(message);
  // Until the next sweep, the log still has erased values, which a decision could copy into a new event.
  if (options_.checks.values && codec::internal::ErasePersonalFields(message) &&
      !options_.checks.values(tagged.stream).ok()) {
    tagged.data = codec::SerializeDeterministically(message);
  }
}

}  // namespace daybook::runtime::internal
