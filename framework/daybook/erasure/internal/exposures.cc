#include "daybook/erasure/internal/exposures.h"

#include <string>
#include <utility>

#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/engine/internal/erased_event.h"
#include "daybook/erasure/internal/sweep/rewrite.h"
#include "daybook/runtime/internal/aggregate_ops.h"

namespace daybook::erasure::internal {

void Exposure::Add(const Exposure& more) {
  process = more.process;
  has_personal_input = has_personal_input || more.has_personal_input;
  if (more.last_input.position < last_input.position) return;
  last_input = more.last_input;
  ends_with_erasure = more.ends_with_erasure;
}

void WarnIfUnrouted(std::string_view stream, const absl::Status& routed) {
  if (routed.ok()) return;
  Log(LogLevel::kWarning, "an event of an erased stream cannot be routed, so a process instance may keep its values",
      {{"stream", std::string(stream)}, {"error", routed.ToString()}});
}

ExposureFinder::ExposureFinder(const Rules& rules, std::vector<store::EventStore*> logs)
    : rules_(rules), logs_(std::move(logs)) {
  for (const AggregatePart& process : rules.aggregates()) {
    if (process.process_inputs == nullptr) continue;
    for (auto& slot : process.process_inputs()) {
      const std::string type = slot->type();
      inputs_[type].push_back({&process, std::move(slot)});
    }
  }
}

absl::Status ExposureFinder::AddStream(const StreamId& stream, PartitionId partition, Revision last,
                                       Exposures& exposures) {
  if (inputs_.empty()) return absl::OkStatus();
  absl::Status routed;
  DAYBOOK_RETURN_IF_ERROR(VisitStream(*logs_[partition.value()], stream, last, [&](const store::EventView& event) {
    routed.Update(AddEvent(event, partition, exposures));
    return absl::OkStatus();
  }));
  return routed;
}

absl::Status ExposureFinder::AddEvent(const store::EventView& event, PartitionId partition, Exposures& exposures) {
  const AggregatePart* const aggregate = rules_.AggregateOf(event.stream);
  if (aggregate == nullptr || !(inputs_.contains(event.type) || aggregate->upcasters.Has(event.type))) {
    return absl::OkStatus();
  }
  absl::Status routed;
  DAYBOOK_RETURN_IF_ERROR(runtime::internal::GuardUserCode(
      "RouteOf", [&] { routed = RouteEvent(*aggregate, event, partition, exposures); }));
  return routed;
}

absl::Status ExposureFinder::RouteEvent(const AggregatePart& aggregate, const store::EventView& event,
                                        PartitionId partition, Exposures& exposures) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto parts, app::internal::DecodeParts(aggregate, event.type, event.data));
  DAYBOOK_ASSIGN_OR_RETURN(const EventMetadata metadata, codec::DecodeEnvelope(event.envelope));
  const process::internal::InputOrigin origin = {
      StreamId::Parse(event.stream).value_or(StreamId()), event.revision, {partition, event.position}, metadata};
  for (const std::unique_ptr<google::protobuf::Message>& part : parts) {
    const auto inputs = inputs_.find(std::string(part->GetTypeName()));
    if (inputs == inputs_.end()) continue;
    for (const Input& input : inputs->second) {
      if (!input.slot->Parse(part->SerializeAsString())) continue;
      const Route route = input.slot->RouteOf(origin, static_cast<std::uint32_t>(logs_.size()));
      if (route.verb() == Route::Verb::kIgnore) continue;
      const StreamId instance(input.process->category, route.process_key());
      if (!instance.IsValid()) continue;
      exposures[instance].Add({input.process, origin.place, rules_.Erases(event), rules_.IsPersonal(inputs->first)});
    }
  }
  return absl::OkStatus();
}

}  // namespace daybook::erasure::internal
