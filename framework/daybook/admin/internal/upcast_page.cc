#include "daybook/admin/internal/upcast_page.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "daybook/app/internal/json/status_json.h"
#include "daybook/app/local_only.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/codec/message_codec.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/http/query.h"
#include "daybook/runtime/internal/aggregate_ops.h"

namespace daybook::app::internal {
namespace {

constexpr std::size_t kUpcastPageEventsMax = 1000;
constexpr std::size_t kUpcastPageBytesMax = 4 << 20;

boost::json::object UpcastJson(const AggregatePart& aggregate, const store::EventView& event) {
  const auto parts = Upcast(aggregate, event);
  if (!parts.ok()) {
    return {{"position", event.position.value()}, {"error", ReplaceInvalidUtf8(ToStd(parts.status().message()))}};
  }
  boost::json::array shown;
  for (const codec::Upcasters::Part& part : *parts) {
    shown.push_back(
        boost::json::object{{"type", ReplaceInvalidUtf8(part.type)}, {"data", absl::Base64Escape(part.data)}});
  }
  return {{"position", event.position.value()}, {"parts", std::move(shown)}};
}

absl::StatusOr<std::string> NextUpcasts(const std::vector<AggregatePart>& aggregates, store::EventStore& log,
                                        Position next) {
  boost::json::array listed;
  std::size_t bytes = 0;
  const std::unique_ptr<store::EventCursor> events = log.ReadAll(next);
  for (std::size_t count = 0; count < kUpcastPageEventsMax && bytes < kUpcastPageBytesMax; ++count) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, events->Next());
    if (!more) break;
    const store::EventView& event = events->event();
    next = event.position.Next();
    const auto owner =
        std::ranges::find(aggregates, event.stream.substr(0, event.stream.find('/')), &AggregatePart::category);
    if (owner == aggregates.end()) continue;
    if (!owner->upcasters.Has(event.type) && owner->upcasters.FindReshape(event.type) == nullptr) continue;
    listed.push_back(UpcastJson(*owner, event));
    bytes += boost::json::serialize(listed.back()).size();
  }
  return boost::json::serialize(boost::json::object{{"events", std::move(listed)}, {"next", next.value()}}) + "\n";
}

absl::StatusOr<http::Response> UpcastPage(Engine& engine, const http::Request& request) {
  DAYBOOK_ASSIGN_OR_RETURN(const http::Query query, http::Query::Parse(request.raw_query()));
  std::uint64_t partition = 0;
  std::uint64_t from = 0;
  if (!absl::SimpleAtoi(ToAbsl(query.Last("partition").value_or("")), &partition) ||
      !absl::SimpleAtoi(ToAbsl(query.Last("from").value_or("")), &from) || partition >= engine.partitions().size()) {
    return absl::InvalidArgumentError("Give a partition and a position, as in ?partition=0&from=1.");
  }
  absl::StatusOr<std::string> body =
      NextUpcasts(EngineCore::Of(engine).aggregates(), engine.log(PartitionId(static_cast<std::uint32_t>(partition))),
                  Position(from));
  if (!body.ok()) return ForOperators(body.status());
  return http::Response(http::StatusCode::kOk, http::kJson, *std::move(body));
}

}  // namespace

absl::StatusOr<std::vector<codec::Upcasters::Part>> Upcast(const AggregatePart& aggregate,
                                                           const store::EventView& event) {
  DAYBOOK_ASSIGN_OR_RETURN(auto parts, aggregate.upcasters.Apply(event.type, event.data));
  for (codec::Upcasters::Part& part : parts) {
    if (const auto* const reshape = aggregate.upcasters.FindReshape(part.type)) {
      const auto is_its_type = [&](const EventPart& one) { return one.type->GetTypeName() == part.type; };
      const std::unique_ptr<Message> message(std::ranges::find_if(aggregate.events, is_its_type)->type->New());
      DAYBOOK_RETURN_IF_ERROR(codec::ParseStrictly(part.data, *message));
      DAYBOOK_RETURN_IF_ERROR(runtime::internal::GuardUserCode("Reshape", [&] { (*reshape)(*message); }));
      part.data = codec::SerializeDeterministically(*message);
    }
  }
  return parts;
}

void AddUpcastPage(Engine& engine, http::Router& router) {
  router.Add(
      http::Method::kGet, "/upcasts",
      LocalOnly(http::Answering([&engine](const http::Request& request) { return UpcastPage(engine, request); })));
}

}  // namespace daybook::app::internal
