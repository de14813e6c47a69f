#include <google/protobuf/util/message_differencer.h>

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/base/internal/seeded_bugs.h"
#include "daybook/base/status.h"
#include "daybook/codec/message_codec.h"
#include "daybook/engine/internal/erased_event.h"
#include "daybook/erasure/internal/sweep/rewrite.h"
#include "daybook/store/internal/movable_log.h"

namespace daybook::erasure::internal {
namespace {

// One version of a stream: with its personal fields, or without them.
struct FoldedStream {
  explicit FoldedStream(const AggregatePart& of) : aggregate(of), state(of.fold.empty->New()) {}

  absl::Status Add(std::string_view type, std::string_view data, Position position) {
    DAYBOOK_RETURN_IF_ERROR(aggregate.fold.add(type, data, *state));
    if (!aggregate.tags) return absl::OkStatus();
    DAYBOOK_ASSIGN_OR_RETURN(const std::vector<std::string> found, aggregate.tags->tags_of(type, data));
    for (const std::string& tag : found) tags[tag] = position;
    return absl::OkStatus();
  }

  const AggregatePart& aggregate;
  std::unique_ptr<google::protobuf::Message> state;
  store::TagPositions tags;
};

// Names the fields, but not their values.
absl::Status CheckSameState(const google::protobuf::Message& original, const google::protobuf::Message& erased) {
  if (codec::SerializeDeterministically(original) == codec::SerializeDeterministically(erased)) return absl::OkStatus();
  if (daybook::internal::SeededBug("sweep_ignores_state")) return absl::OkStatus();
  std::vector<std::string> names;
  for (int i = 0; i < original.GetDescriptor()->field_count(); ++i) {
    const google::protobuf::FieldDescriptor* const field = original.GetDescriptor()->field(i);
    google::protobuf::util::MessageDifferencer differencer;
    if (!differencer.CompareWithFields(original, erased, {field}, {field})) names.emplace_back(field->name());
  }
  return absl::FailedPreconditionError(absl::StrCat(
      "erasing would change the state (", absl::StrJoin(names, ", "), " in ", original.GetTypeName(),
      "). Make the erasing event's Evolve clear or replace everything that comes from personal fields, and "
      "rebuild the read models that store this state"));
}

}  // namespace

absl::Status VisitStream(store::EventStore& log, const StreamId& stream, Revision last,
                         absl::FunctionRef<absl::Status(const store::EventView&)> visit) {
  const std::unique_ptr<store::EventCursor> events = log.ReadStream(stream, Revision(1), store::Direction::kForwards);
  for (Revision revision(1); revision <= last; revision = revision.Next()) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_event, events->Next());
    if (!has_event && store::MovableLog::Of(log) != nullptr) {
      return absl::UnavailableError(absl::StrCat("the replica that serves ", stream.text(), " is behind"));
    }
    const absl::Status visited = has_event ? visit(events->event()) : absl::DataLossError("the event is missing");
    if (!visited.ok()) return Annotate(visited, absl::StrCat(stream.text(), " revision ", revision.value()));
  }
  return absl::OkStatus();
}

absl::StatusOr<Rewrite> PlanStream(store::EventStore& log, const AggregatePart& aggregate, const ErasureNote& erasure) {
  const StreamId stream = StreamId::Parse(erasure.stream()).value_or(StreamId());
  const Revision erasing(erasure.revision());
  FoldedStream original(aggregate);
  FoldedStream erased(aggregate);
  Rewrite rewrite;
  DAYBOOK_RETURN_IF_ERROR(VisitStream(log, stream, erasing, [&](const store::EventView& event) -> absl::Status {
    DAYBOOK_RETURN_IF_ERROR(original.Add(event.type, event.data, event.position));
    if (event.revision == erasing) return erased.Add(event.type, event.data, event.position);
    DAYBOOK_ASSIGN_OR_RETURN(store::internal::EventReplacement replacement,
                             app::internal::WithoutPersonalData(aggregate, event));
    DAYBOOK_RETURN_IF_ERROR(
        Annotate(erased.Add(replacement.type, replacement.data, event.position), "without its personal fields"));
    if (replacement.type == event.type && replacement.data == event.data) return absl::OkStatus();
    rewrite.events.emplace(event.position, std::move(replacement));
    return absl::OkStatus();
  }));
  DAYBOOK_RETURN_IF_ERROR(CheckSameState(*original.state, *erased.state));
  rewrite.tags = std::move(original.tags);
  for (const auto& [tag, position] : erased.tags) rewrite.tags.erase(tag);
  rewrite.snapshots[stream.text()] = erasing;
  return rewrite;
}

}  // namespace daybook::erasure::internal
