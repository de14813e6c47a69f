#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/codec/message_codec.h"
#include "daybook/console/internal/process_steps.h"
#include "daybook/console/internal/scan.h"
#include "daybook/console/internal/step_summary.h"
#include "daybook/v1/saga.pb.h"

namespace daybook::console::internal {

namespace json = boost::json;

namespace {

constexpr std::size_t kShownBytesMax = std::size_t{64} << 10U;

void AddUpcast(const Source& source, const store::EventView& event, json::object& shown) {
  const bool is_old = std::ranges::any_of(source.program.types(), [&](const v1::StoredType& known) {
    if (known.type() != event.type || !known.path().empty() || !event.stream.starts_with(known.category() + "/"))
      return false;
    return known.is_converted() || known.parsed_as() != known.type();
  });
  if (!is_old) return;
  const auto parts = source.upcast ? source.upcast(event) : absl::UnavailableError("upcasters run only in the service");
  if (!parts.ok()) {
    shown["not_upcast"] = ReplaceInvalidUtf8(ToStd(parts.status().message()));
    return;
  }
  json::array& current = shown["read_as"].emplace_array();
  for (const auto& part : *parts)
    current.push_back({{"type", part.type}, {"event", source.decode(part.type, part.data)}});
}

}  // namespace

json::object EventJson(PartitionId partition, const store::EventView& event, const EventMetadata& metadata) {
  json::object shown = {{"partition", partition.value()},
                        {"position", event.position.value()},
                        {"stream", ReplaceInvalidUtf8(event.stream)},
                        {"revision", event.revision.value()},
                        {"type", std::string(event.type)},
                        {"recorded_at", FormatTimestamp(metadata.recorded_at)},
                        {"event_id", metadata.event_id.ToString()},
                        {"command_id", metadata.command_id.ToString()},
                        {"actor", metadata.actor},
                        {"correlation_id", metadata.correlation_id},
                        {"causation_id", metadata.causation_id},
                        {"traceparent", metadata.traceparent}};
  if (const auto lead = codec::LeadCommandOf(metadata)) shown["part_of"] = lead->ToString();
  if (metadata.source_time) shown["source_time"] = FormatTimestamp(*metadata.source_time);
  if (!metadata.source_change.empty()) shown["source_change"] = metadata.source_change;
  return shown;
}

absl::StatusOr<json::object> ShowEvent(const Source& source, const Entry& entry) {
  const auto events = source.logs.at(entry.place.partition).read_all(entry.place.position);
  DAYBOOK_ASSIGN_OR_RETURN(const bool found, events->Next());
  if (!found) return absl::UnavailableError("The partition has moved to another instance. Reload the page.");
  const store::EventView& event = events->event();
  json::object shown = EventJson(entry.place.partition, event, entry.metadata);
  shown["bytes"] = event.data.size();
  if (entry.is_step) {
    DAYBOOK_ASSIGN_OR_RETURN(shown["summary"], SummarizeStep(source, entry));
  }
  if (event.data.size() > kShownBytesMax) return shown;
  json::value& payload = shown["event"] = source.decode(event.type, event.data);
  if (entry.is_step && payload.is_object()) DecodeStep(source, event, payload.as_object());
  AddUpcast(source, event, shown);
  return shown;
}

json::value DecodeInstance(const Decoder& decode, std::string_view type, const std::string& bytes) {
  json::value decoded = type.empty() ? json::value() : decode(type, bytes);
  v1::SagaState saga;
  if (decoded.is_null() || type != codec::TypeName<v1::SagaState>() || !saga.ParseFromString(bytes)) return decoded;
  for (const auto& [name, run] : {std::pair("run", &saga.run()), std::pair("next_run", &saga.next_run())}) {
    json::value data = decode(run->data_type(), run->data());
    if (!data.is_null()) decoded.at(name).as_object()["data"] = std::move(data);
  }
  return decoded;
}

void DecodeStep(const Source& source, const store::EventView& event, json::object& shown) {
  v1::ProcessAdvanced step;
  if (!codec::ParseStrictly(event.data, step).ok()) return;
  json::value state = DecodeInstance(source.decode, InstanceType(source, CategoryOf(event.stream)), step.state());
  if (!state.is_null()) shown["state"] = std::move(state);
  const auto decode = [&](const char* name, const auto& all) {
    for (std::size_t i = 0; const auto& one : all) {
      json::value payload = source.decode(one.type(), one.payload());
      if (!payload.is_null()) shown.at(name).at(i).as_object()["payload"] = std::move(payload);
      ++i;
    }
  };
  decode("commands", step.commands());
  decode("calls", step.calls());
}

json::value InstanceJson(const Source& source, std::string_view category, const std::string& bytes) {
  if (bytes.size() > kShownBytesMax) return nullptr;
  return DecodeInstance(source.decode, InstanceType(source, category), bytes);
}

}  // namespace daybook::console::internal
