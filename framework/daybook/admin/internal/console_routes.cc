#include "daybook/admin/internal/console_routes.h"

#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/admin/internal/process_routes.h"
#include "daybook/admin/internal/state_page.h"
#include "daybook/admin/internal/upcast_page.h"
#include "daybook/app/internal/host_access.h"
#include "daybook/app/internal/json/status_json.h"
#include "daybook/app/internal/schemas/schema_version.h"
#include "daybook/app/local_only.h"
#include "daybook/app/long_reads.h"
#include "daybook/app/message_json.h"
#include "daybook/base/internal/json_parser.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/console/internal/page.h"
#include "daybook/console/internal/source.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/engine/internal/past_state.h"
#include "daybook/engine/internal/startup/model_rebuilds.h"
#include "daybook/runtime/internal/aggregate_ops.h"

namespace daybook::app::internal {

namespace json = boost::json;

namespace {

using console::internal::AddUnlessTaken;
using console::internal::Source;

constexpr std::size_t kConsoleQueueMax = 64;

// A stream without events has the default state.
absl::StatusOr<std::unique_ptr<Message>> ShownState(const ServiceParts& parts, Engine& engine, const StreamId& stream) {
  const auto aggregate = std::ranges::find(parts.aggregates, stream.category(), &AggregatePart::category);
  if (!stream.IsValid() || aggregate == parts.aggregates.end()) {
    return absl::InvalidArgumentError("Name a stream of this service, as in payee/7.");
  }
  absl::StatusOr<PastState> latest = ReadPastState(engine, stream, {});
  if (absl::IsNotFound(latest.status())) return std::unique_ptr<Message>(aggregate->fold.empty->New());
  DAYBOOK_RETURN_IF_ERROR(latest.status());
  return std::move(latest->state);
}

// A partner can still know the values after a sweep, so a saga's own record of its erasures counts too.
bool IsErasedProcess(Engine& engine, const StreamId& instance) {
  if (EngineCore::Of(engine).HidesValuesOf(instance).value_or(true)) return true;
  const auto state = EngineCore::Of(engine).command_handler(instance.category()).Load(instance.key());
  return !state.ok() || dynamic_cast<const v1::ProcessState&>(**state).erasures_size() > 0;
}

// A process instance's state and its partner's responses can repeat erased values.
void HideErasedValues(const ServiceParts& parts, Engine& engine, Source& source) {
  source.load_process = [&parts, &engine](const StreamId& stream) -> absl::StatusOr<v1::ProcessState> {
    DAYBOOK_ASSIGN_OR_RETURN(const auto state, ShownState(parts, engine, stream));
    return dynamic_cast<const v1::ProcessState&>(*state);
  };
  source.failures = [&engine, all = std::move(source.failures)](std::string_view category, std::string_view first_key,
                                                                std::size_t instances_max) {
    std::vector<process::ProcessFailure> failures = all(category, first_key, instances_max);
    for (process::ProcessFailure& failure : failures) {
      if (failure.response.empty()) continue;
      if (IsErasedProcess(engine, StreamId(category, failure.process_key))) failure.response.clear();
    }
    return failures;
  };
}

Source SourceOf(const ServiceParts& parts, Engine& engine) {
  Source source;
  for (std::uint32_t i = 0; i < engine.partitions().size() && !EngineCore::Of(engine).has_external_events(); ++i) {
    source.logs[PartitionId(i)] =
        console::internal::PartitionLog::Of(engine.log(PartitionId(i)), &store::EventStore::DurableWatermark);
  }
  source.is_partial = EngineCore::Of(engine).has_external_events();
  source.program = SchemaVersionOf(parts.aggregates);
  source.decode = &DecodedMessage;
  source.upcast = [&parts](const store::EventView& event) {
    const std::string_view category = event.stream.substr(0, event.stream.find('/'));
    return Upcast(*std::ranges::find(parts.aggregates, category, &AggregatePart::category), event);
  };
  for (const ModelPart& model : parts.models) {
    const auto list = engine.models().Model(model.name);
    if (list.ok() && !model.process.empty()) source.todo_lists.emplace(model.process, *list);
  }
  AddRunningProcesses(engine, source);
  HideErasedValues(parts, engine, source);
  return source;
}

json::object AggregateJson(const ServiceParts& parts, const AggregatePart& aggregate) {
  json::object commands;
  for (const std::string& type : aggregate.command_types) commands[type] = "";
  for (const CommandPart& route : parts.commands) {
    if (route.category != aggregate.category) continue;
    commands[route.type->GetTypeName()] = absl::StrCat(ToAbsl(http::MethodName(route.method)), " ", route.path);
  }
  json::array events;
  for (const EventPart& event : aggregate.events) events.emplace_back(event.type->GetTypeName());
  return {{"name", aggregate.category}, {"commands", std::move(commands)}, {"events", std::move(events)}};
}

class ConsoleRoutes {
 public:
  ConsoleRoutes(ServiceParts parts, Engine& engine)
      : parts_(std::move(parts)), engine_(engine), source_(SourceOf(parts_, engine)) {}

  void AddTo(Host& host) {
    http::Router& router = host.pages();
    AddUnlessTaken(router, http::Method::kGet, "/console/map", Queued([this](const http::Query&) { return Map(); }));
    if (EngineCore::Of(engine_).has_external_events()) return;
    const auto add = [&](std::string_view path, auto read) {
      const auto read_source = [this, read](const http::Query& query) -> absl::StatusOr<json::object> {
        DAYBOOK_RETURN_IF_ERROR(engine_.CheckPartitions());
        return read(source_, query);
      };
      AddUnlessTaken(router, http::Method::kGet, path, LocalOnly(Queued(read_source)));
    };
    add("/console/events", &console::internal::SearchEvents);
    add("/console/causes", &console::internal::FindCauses);
    add("/console/state", [this](const Source&, const http::Query& query) { return LatestState(query); });
    AddProcessRoutes(source_, engine_, host);
    AddStatePage(engine_, unqueued_);
    const auto replay = [this](http::Request request, http::Responder responder) {
      unqueued_.Find(http::Method::kGet, "/state").route->handler(std::move(request), std::move(responder));
    };
    AddUnlessTaken(router, http::Method::kGet, "/state", On(replays_, replay));
    std::uint32_t partition = 0;
    for (const store::OpenStore& store : engine_.stores()) {
      if (store.events != nullptr) HostAccess(host).ShowLogAs(store.folder, engine_.log(PartitionId(partition++)));
    }
    if (!engine_.directory().path.empty()) AddRebuildRoutes(parts_, engine_, router);
  }

 private:
  // Keeps the I/O thread free for health checks.
  template <class Serve>
  static http::Handler On(LongReads& thread, Serve serve) {
    return [&thread, serve](http::Request request, http::Responder responder) {
      thread.Run([serve, request = std::move(request),
                  responder = std::move(responder)](const absl::Status& admitted) mutable {
        if (!admitted.ok()) return responder.Send(admitted);
        const absl::Status ran =
            runtime::internal::GuardUserCode("a read", [&] { serve(std::move(request), std::move(responder)); });
        if (!ran.ok()) Log(LogLevel::kError, "an admin request has failed", {{"error", ran.ToString()}});
      });
    };
  }

  http::Handler Queued(std::function<absl::StatusOr<json::object>(const http::Query&)> read) {
    return On(searches_, [read = std::move(read)](const http::Request& request, http::Responder responder) {
      console::internal::Respond(request, read, responder);
    });
  }

  absl::StatusOr<json::object> Map() const {
    json::array aggregates;
    for (const AggregatePart& one : parts_.aggregates) {
      if (one.fold.empty != &v1::ProcessState::default_instance()) aggregates.push_back(AggregateJson(parts_, one));
    }
    json::array readers;
    for (const ModelPart& model : parts_.models) {
      if (model.is_wanted && !model.is_wanted()) continue;
      readers.push_back({{"name", model.name},
                         {"process", model.process},
                         {"first_version", parts_.FirstVersionOf(model.name)},
                         {"reads", json::value_from(model.categories)}});
    }
    return json::object{{"aggregates", std::move(aggregates)},
                        {"readers", std::move(readers)},
                        {"senders", console::internal::RecentSenders(source_).value_or(json::array())}};
  }

  // Unlike /state, it starts from the snapshot.
  absl::StatusOr<json::object> LatestState(const http::Query& query) {
    const StreamId stream = StreamId::Parse(query.Last("stream").value_or("")).value_or(StreamId());
    DAYBOOK_ASSIGN_OR_RETURN(const auto state, ShownState(parts_, engine_, stream));
    return json::object{{"state", DecodedMessage(state->GetTypeName(), state->SerializeAsString())}};
  }

  const ServiceParts parts_;
  Engine& engine_;
  const Source source_;
  http::Router unqueued_;  // routes that run on the caller's thread
  LongReads searches_{kConsoleQueueMax};
  LongReads replays_;
};

}  // namespace

boost::json::value DecodedMessage(std::string_view type, std::string_view bytes) {
  return daybook::internal::ParseJsonDocument(JsonOfMessage(type, bytes).value_or("null")).value_or(nullptr);
}

void AddConsoleRoutes(const ServiceParts& parts, Engine& engine, Host& host) {
  host.Keep(std::make_unique<ConsoleRoutes>(parts, engine)).AddTo(host);
}

}  // namespace daybook::app::internal
