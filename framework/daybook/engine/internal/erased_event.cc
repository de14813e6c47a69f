#include "daybook/engine/internal/erased_event.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/codec/internal/personal_data.h"
#include "daybook/codec/message_codec.h"
#include "daybook/runtime/internal/aggregate_ops.h"

namespace daybook::app::internal {
namespace {

using codec::internal::ErasePersonalFields;
using store::internal::EventReplacement;

// Precondition: the type's chain of upcasters reaches a Split or a Drop.
absl::StatusOr<EventReplacement> EraseSplitEvent(const AggregatePart& aggregate, EventReplacement event) {
  const codec::Upcasters& upcasters = aggregate.upcasters;
  for (const auto* step = upcasters.Find(event.type); step != nullptr; step = upcasters.Find(event.type)) {
    if (step->function) {
      DAYBOOK_ASSIGN_OR_RETURN(event.data, step->function(event.data));
    }
    event.type = step->to;
  }
  if (upcasters.CurrentTypes(event.type).empty()) return EventReplacement{event.type, ""};
  auto* const factory = google::protobuf::MessageFactory::generated_factory();
  const std::unique_ptr<Message> source(factory->GetPrototype(upcasters.FindSource(event.type))->New());
  DAYBOOK_RETURN_IF_ERROR(codec::ParseStrictly(event.data, *source));
  if (ErasePersonalFields(*source)) event.data = codec::SerializeDeterministically(*source);
  DAYBOOK_ASSIGN_OR_RETURN(const auto parts, DecodeParts(aggregate, event.type, event.data));
  for (const std::unique_ptr<Message>& part : parts) {
    if (!ErasePersonalFields(*part)) continue;
    return absl::FailedPreconditionError(
        absl::StrCat(event.type, " is split into ", part->GetTypeName(),
                     ", which would keep personal values. Mark the personal fields of ", event.type, " too"));
  }
  return event;
}

}  // namespace

absl::StatusOr<std::vector<std::unique_ptr<Message>>> DecodeParts(const AggregatePart& aggregate, std::string_view type,
                                                                  std::string_view data) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<codec::Upcasters::Part> parts, aggregate.upcasters.Apply(type, data));
  std::vector<std::unique_ptr<Message>> events;
  for (const codec::Upcasters::Part& part : parts) {
    const auto known = std::ranges::find_if(aggregate.events, [&](const EventPart& event) {
      return event.type->GetDescriptor()->full_name() == part.type;
    });
    if (known == aggregate.events.end()) {
      return absl::FailedPreconditionError(absl::StrCat("this release does not know the event type ", part.type));
    }
    Message& event = *events.emplace_back(known->type->New());
    DAYBOOK_RETURN_IF_ERROR(codec::ParseStrictly(part.data, event));
    if (const auto* const reshape = aggregate.upcasters.FindReshape(part.type)) {
      DAYBOOK_RETURN_IF_ERROR(runtime::internal::GuardUserCode("Reshape", [&] { (*reshape)(event); }));
    }
  }
  return events;
}

absl::StatusOr<EventReplacement> WithoutPersonalData(const AggregatePart& aggregate, const store::EventView& event) {
  EventReplacement stored = {std::string(event.type), std::string(event.data)};
  if (aggregate.upcasters.IsSplit(event.type)) return EraseSplitEvent(aggregate, std::move(stored));
  DAYBOOK_ASSIGN_OR_RETURN(const auto events, DecodeParts(aggregate, event.type, event.data));
  Message& current = *events.front();
  if (!ErasePersonalFields(current) && !aggregate.upcasters.Has(event.type)) return stored;
  return EventReplacement{std::string(current.GetTypeName()), codec::SerializeDeterministically(current)};
}

}  // namespace daybook::app::internal
