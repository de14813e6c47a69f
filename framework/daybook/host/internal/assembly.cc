#include "daybook/host/internal/assembly.h"

#include <algorithm>
#include <span>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/admin/internal/model_pages.h"
#include "daybook/admin/internal/outbox_letters.h"
#include "daybook/admin/internal/parked_letters.h"
#include "daybook/admin/internal/upcast_page.h"
#include "daybook/api/internal/api.h"
#include "daybook/api/internal/grpc_api.h"
#include "daybook/api/internal/live_reads.h"
#include "daybook/api/internal/openapi.h"
#include "daybook/api/internal/rest_api.h"
#include "daybook/app/internal/host_access.h"
#include "daybook/app/internal/read_model_status.h"
#include "daybook/base/status.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/engine/internal/upgrade/late_checks.h"
#include "daybook/process/internal/runner/overdue.h"

namespace daybook::app::internal {
namespace {

// All instances lose a partition at once, so this is part of the check that load balancers exclude. That check shows
// one error, and the note names every partition.
void ExposeUnreachablePartitions(Engine& engine, Host& host) {
  host.AddSharedCheck("follows", [&engine] { return engine.CheckPartitions(); });
  host.health().AddNote("partitions", [&engine] {
    std::vector<std::size_t> numbers;
    for (PartitionId one; one.value() < engine.partitions().size(); one = one.Next()) {
      if (!EngineCore::Of(engine).backend().CheckReachable(one).ok()) numbers.push_back(one.value());
    }
    return numbers.empty() ? "" : absl::StrCat("these cannot be reached: ", absl::StrJoin(numbers, ", "));
  });
}

void ExposeStorage(Engine& engine, Host& host) {
  ExposeDataDirectory(engine.directory(), host.metrics());
  for (store::OpenStore& store : engine.stores()) host.AddStore(engine.directory().path, std::move(store));
  host.health().AddNote("upgrade", [&engine] { return EngineCore::Of(engine).late_checks().report(); });
  if (const auto placement = EngineCore::Of(engine).backend().opened().placement) {
    host.AddRestartCheck([placement] { return placement->refusal(); });  // a late refusal ends the process too
  }
  host.AddStatus("data_dir", [&engine] { return ToJson(engine.directory()); });
  if (std::ranges::any_of(engine.stores(), &store::OpenStore::events)) AddUpcastPage(engine, host.pages());
}

}  // namespace

void ExposeEngine(Engine& engine, const LagBoard& lags, Host& host) {
  projection::ProjectionRunner& models = engine.models();
  ExposeReadModels(models, host.metrics());
  host.health().AddCheck("read_models", [&models] { return ReadinessForCallers(models); });
  host.health().AddNote("read_models", [&models] { return DescribeParked(models); });
  if (EngineCore::Of(engine).backend().kind() == LogBackend::Kind::kPartial) ExposeUnreachablePartitions(engine, host);
  AddModelPages(models, host.pages());
  host.AddDeadLetters(host.Keep(std::make_unique<ParkedLetters>(models)));
  AddOutboxLetters(engine, host);
  AddModelStatus(models, lags, Clock::System(), HostAccess(host).status());
  ExposeStorage(engine, host);
}

absl::Status ReadinessForCustomRoutes(Engine& engine) {
  DAYBOOK_RETURN_IF_ERROR(ReadinessForCallers(engine.models()));
  for (const projection::ProjectionStatus& model : engine.models().Status()) {
    if (model.caught_up || !model.served || model.is_external || model.name.starts_with(process::kTodoListPrefix))
      continue;
    for (const projection::PartitionProgress& one : model.partitions) {
      if (one.position == Position())
        DAYBOOK_RETURN_IF_ERROR(EngineCore::Of(engine).backend().CheckReachable(one.partition));
    }
  }
  return absl::OkStatus();
}

void ExposeStalledProcesses(const ServiceParts& parts, Engine& engine, Host& host) {
  for (const std::string& name : EngineCore::Of(engine).disabled_processes()) {
    host.health().AddNote("process." + name, [] {
      return "it has run on this log, but the settings disable it. Its work waits until you enable it again.";
    });
  }
  for (const ModelPart& model : parts.models) {
    const auto list = engine.models().Model(model.name);
    if (model.process.empty() || !list.ok()) continue;
    const auto overdue = [list = *list] { return process::internal::Overdue(list, Clock::System().Now()); };
    host.metrics().AddCallback("process_overdue_seconds",
                               "How long the oldest pending event or due deadline has waited",
                               {{"process", model.process}}, [overdue] { return absl::ToDoubleSeconds(overdue()); });
    host.health().AddNote("process." + model.process, [overdue] {
      if (overdue() < absl::Minutes(1)) return "";
      return "an event or deadline has waited for over a minute. Look for failing calls and commands. In a cluster, "
             "check that every instance runs this process manager.";
    });
  }
}

absl::Status AddDeclaredRoutes(const AppInfo& info, const ServiceParts& parts, Engine& engine,
                               const absl::Status& write_refusal, Routes& routes, Host& host) {
  if (!parts.DeclaresRoutes()) return absl::OkStatus();
  ReadThreads threads;
  if (!parts.histories.empty() || !parts.queries.empty()) {
    threads.long_reads = &host.Keep(std::make_unique<LongReads>());
    host.AtStop([threads] { threads.long_reads->End(); });
  }
  if (!parts.views.empty()) {
    threads.live_reads = &host.Keep(std::make_unique<LiveReads>(parts, engine));
    host.BeforeStop([threads] { threads.live_reads->End(); });
  }
  DAYBOOK_ASSIGN_OR_RETURN(const auto api,
                           Api::Make(info.name, parts, engine, routes.admission, write_refusal, threads));
  DAYBOOK_ASSIGN_OR_RETURN(std::string document, DescribeApi(*api, info.about, info.version, routes.openapi_paths));
  for (http::Router::Route& route : MakeRoutes(api, std::move(document))) {
    routes.rest.Add(route.method, route.path_template, std::move(route.handler), route.options);
  }
  for (auto& service : MakeServices(api, routes.unserved)) {
    routes.grpc.push_back(host.Keep(std::move(service)).entry());
    routes.grpc.back().skips_authentication = true;  // the pipeline admits callers
  }
  // The settings can disable a query's read model.
  for (const QueryPart& query : parts.queries) {
    std::erase_if(routes.unserved, [&](const google::protobuf::MethodDescriptor* method) {
      return method->input_type() == query.request->GetDescriptor() &&
             method->output_type() == query.response->GetDescriptor();
    });
  }
  return absl::OkStatus();
}

absl::Status CheckMethodsAreServed(const Routes& routes, std::size_t first_custom) {
  const auto custom = std::span(routes.grpc).subspan(first_custom);
  std::vector<std::string> names;
  for (const google::protobuf::MethodDescriptor* const method : routes.unserved) {
    const std::string service(method->service()->full_name());
    if (std::ranges::count(custom, service, &rpc::ServiceEntry::name) == 0) names.emplace_back(method->full_name());
  }
  if (names.empty() || routes.edges->grpc_address.empty()) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "no route has the request and response types of these gRPC methods: ", absl::StrJoin(names, ", "),
      ". Declare their routes, or correct or remove the methods. Another program's service needs its own .proto file. "
      "The items of totals need exactly the group's fields, count, and the summed fields"));
}

}  // namespace daybook::app::internal
