#include "daybook/api/internal/grpc_api.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/dynamic_message.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "daybook/api/internal/grpc_batch.h"
#include "daybook/api/internal/grpc_command.h"
#include "daybook/api/internal/grpc_history.h"
#include "daybook/api/internal/grpc_operations.h"
#include "daybook/api/internal/grpc_views.h"
#include "daybook/api/internal/queries.h"
#include "daybook/api/internal/reads.h"
#include "daybook/api/internal/wire_fields.h"
#include "daybook/api/internal/writes.h"
#include "daybook/app/answers.h"
#include "daybook/app/internal/conditions.h"
#include "daybook/app/internal/read_model_status.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/projection/internal/runner_access.h"

namespace daybook::app::internal {

namespace pb = google::protobuf;

namespace {

using SharedApi = std::shared_ptr<const Api>;
using Handle = std::function<void(std::string request, rpc::BytesCall call)>;

constexpr absl::Duration kShownWithin = absl::Seconds(5);  // without a Prefer: wait

absl::Status NotOfType(const pb::Descriptor& type) {
  return WithReason(absl::InvalidArgumentError(absl::StrCat("the request is not a ", type.full_name())),
                    "MALFORMED_BODY");
}

// Admits the caller of a call and runs `serve` for it, or ends the call.
template <class F>
void Admitted(const Api& api, rpc::BytesCall& call, F serve) {
  const absl::StatusOr<Caller> caller = api.admission->Admit(
      "grpc", [&](std::string_view header) { return call.call().MetadataAll(header); }, call.call().peer());
  if (!caller.ok()) return call.Refuse(caller.status(), api.error_domain);
  serve(*caller);
}

// --- Writes ----------------------------------------------------------------------------------------------------------

// Unless the caller asks for it, a write does not wait for another database, so that it outlasts an outage there.
void WaitByDefault(const projection::ProjectionRunner& models, Prefer& prefer) {
  if (prefer.wait) return;
  if (prefer.models.empty()) {
    prefer.models = NamesForCallers(models);
    std::erase_if(prefer.models, [&](const std::string& name) {
      return projection::internal::RunnerAccess::External(models, name) != nullptr;
    });
  }
  if (!prefer.models.empty()) prefer.wait = kShownWithin;
}

// A method that executes a command.
struct WriteMethod {
  const CommandRoute* route;
  std::string name;
  const Message* response;  // the default instance
  std::optional<OperationFields> operation = {};

  bool IsEmpty() const { return response->GetDescriptor()->field_count() == 0; }
};

// A response with an operation succeeds even if the resource cannot be shown.
std::string OperationResponseOf(const Api& api, const WriteMethod& method, const Caller& caller, const RowKey& key,
                                const WriteResult& reply) {
  const std::unique_ptr<Message> response(method.response->New());
  FillOperation(reply, *response->GetReflection()->MutableMessage(response.get(), method.operation->operation));
  std::string bytes = response->SerializeAsString();
  const CommandRoute& route = *method.route;
  if (!reply.visible || method.operation->resource == nullptr || route.HasNoContent()) return bytes;
  absl::StatusOr<ShownRow> row = ReadRow(api, *route.shows, caller, key);
  if (!row.ok()) return bytes;
  AppendLengthPrefixed(bytes += WireTagOf(*method.operation->resource), WireOf(api, *route.shows, *std::move(row)));
  return bytes;
}

// `variables` has the values of the path's variables, in their order.
void RespondTo(const Api& api, const WriteMethod& method, const Caller& caller,
               const std::vector<std::string>& variables, const absl::StatusOr<WriteResult>& reply,
               rpc::BytesCall call) {
  if (!reply.ok()) return call.Refuse(reply.status(), api.error_domain);
  const CommandRoute& route = *method.route;
  const runtime::CommandOutcome& outcome = reply->outcome;
  call.call().AddTrailing("consistency-token", reply->token);
  if (outcome.rejection) return call.Refuse(*outcome.rejection, api.error_domain);
  if (method.IsEmpty()) return call.Respond("");
  const auto value = [&](std::string_view variable) {
    const std::vector<std::string>& names = route.shows->path.variables();
    return variable == "id" ? std::string(outcome.stream.key())
                            : variables[std::ranges::find(names, variable) - names.begin()];
  };
  const RowKey key = reply->visible && route.shows != nullptr ? route.shows->KeyOf(value) : RowKey();
  if (method.operation) return call.Respond(OperationResponseOf(api, method, caller, key, *reply));
  if (!reply->visible) {
    return call.Refuse(
        WithReason(absl::UnavailableError("The command was executed, but the read model does not show it "
                                          "yet. Read it later, or send the same idempotency-key again."),
                   "NOT_YET_SHOWN"),
        api.error_domain);
  }
  absl::StatusOr<ShownRow> row = ReadRow(api, *route.shows, caller, key);
  if (!row.ok()) {
    return call.Refuse(Annotate(row.status(), "The command was executed, but its row cannot be returned"),
                       api.error_domain);
  }
  if (!row->tag.empty()) call.call().AddTrailing("etag", row->tag);
  call.Respond(WireOf(api, *route.shows, *std::move(row)));
}

void HandleWriteCall(const SharedApi& api, const std::shared_ptr<const WriteMethod>& method, const Caller& caller,
                     const std::string& bytes, rpc::BytesCall call) {
  const CommandRoute& route = *method->route;
  if (!api->write_refusal.ok()) return call.Refuse(api->write_refusal, api->error_domain);
  std::unique_ptr<Message> request(route.part->RequestType().New());
  if (!request->ParseFromString(bytes)) return call.Refuse(NotOfType(*request->GetDescriptor()), api->error_domain);
  std::vector<std::string> variables;
  if (route.shows != nullptr) {
    for (const std::string& name : route.shows->path.variables()) variables.push_back(TextOf(*request, name));
  }
  const auto values = [&](std::string_view name) { return call.call().MetadataAll(name); };
  absl::StatusOr<WriteOrReject> read =
      ReadCommand(route, caller, method->name, std::move(request), values, call.call().deadline());
  if (!read.ok()) return call.Refuse(read.status(), api->error_domain);
  if (const Reject* const reject = std::get_if<Reject>(&*read)) return call.Refuse(*reject, api->error_domain);
  auto& write = std::get<WriteRequest>(*read);
  if (!method->operation) WaitByDefault(api->engine.models(), write.head.prefer);
  if (route.shows != nullptr) write.shown_by = route.shows->part->model;
  ExecuteWrite(api->pipeline, caller, std::move(write),
               [api, method, caller, variables = std::move(variables),
                call = std::move(call)](const absl::StatusOr<WriteResult>& reply) mutable {
                 RespondTo(*api, *method, caller, variables, reply, std::move(call));
               });
}

Handle HandlerOf(const SharedApi& api, WriteMethod method) {
  return [api, method = std::make_shared<const WriteMethod>(std::move(method))](const std::string& bytes,
                                                                                rpc::BytesCall call) {
    Admitted(*api, call, [&](const Caller& caller) { HandleWriteCall(api, method, caller, bytes, std::move(call)); });
  };
}

Handle OperationLookupOf(const SharedApi& api, const pb::MethodDescriptor& method) {
  return [api, &request_type = PrototypeOf(*method.input_type()), &operation_type = PrototypeOf(*method.output_type())](
             const std::string& bytes, rpc::BytesCall call) {
    Admitted(*api, call, [&](const Caller& caller) {
      if (!api->write_refusal.ok()) return call.Refuse(api->write_refusal, api->error_domain);
      const std::unique_ptr<Message> request(request_type.New());
      if (!request->ParseFromString(bytes)) return call.Refuse(NotOfType(*request->GetDescriptor()), api->error_domain);
      const auto tokens = TokensOf(*request, call.call().MetadataAll("consistency-token"));
      auto respond = [api, &operation_type, call = std::move(call)](const absl::StatusOr<WriteResult>& found) mutable {
        if (!found.ok()) return call.Refuse(found.status(), api->error_domain);
        const std::unique_ptr<Message> operation(operation_type.New());
        FillOperation(*found, *operation);
        call.Respond(operation->SerializeAsString());
      };
      api->pipeline.FindOperation(caller, TextOf(*request, "id"), tokens, Pipeline::kTokenWait, std::move(respond));
    });
  };
}

// --- Reads -----------------------------------------------------------------------------------------------------------

Handle HandlerOf(const SharedApi& api, const ViewRoute& route, const pb::MethodDescriptor& method) {
  return [api, &route, &request_type = PrototypeOf(*method.input_type()),
          &response_type = PrototypeOf(*method.output_type())](const std::string& bytes, rpc::BytesCall call) {
    Admitted(*api, call, [&](const Caller& caller) {
      const std::unique_ptr<Message> request(request_type.New());
      if (!request->ParseFromString(bytes)) return call.Refuse(NotOfType(*request->GetDescriptor()), api->error_domain);
      ServeViewCall(api, route, caller, *request, response_type, std::move(call));
    });
  };
}

Handle HandlerOf(const SharedApi& api, const QueryRoute& route) {
  return [api, &route](const std::string& bytes, rpc::BytesCall call) {
    Admitted(*api, call, [&](const Caller& caller) {
      std::unique_ptr<Message> request(route.part->request->New());
      if (!request->ParseFromString(bytes)) return call.Refuse(NotOfType(*request->GetDescriptor()), api->error_domain);
      const std::vector<std::string_view> tokens = TokensOf(*request, call.call().MetadataAll("consistency-token"));
      auto respond = [api, call = std::move(call)](const absl::StatusOr<QueryResult>& result) mutable {
        if (!result.ok()) return call.Refuse(result.status(), api->error_domain);
        const std::uint64_t missing = result->missing_changes;
        if (missing > 0) call.call().AddTrailing("missing-changes", absl::StrCat(missing));
        call.Respond(result->response->SerializeAsString());
      };
      RunQuery(api, route, caller, std::move(request), tokens, std::move(respond));
    });
  };
}

// --- Which method is which route -------------------------------------------------------------------------------------

// A view would respond with OK although nothing was executed. A read can share a command's message if its name says so.
bool SendsCommand(const Api& api, const pb::MethodDescriptor& method) {
  const std::string_view name = method.name();
  for (const char* const verb : {"Get", "List", "Read", "Find", "Search"}) {
    if (name.starts_with(verb)) return false;
  }
  return std::ranges::any_of(EngineCore::Of(api.engine).aggregates(), [&](const AggregatePart& one) {
    return std::ranges::count(one.commands, method.input_type(), &Message::GetDescriptor) > 0;
  });
}

Handle FindRoute(const SharedApi& api, const pb::MethodDescriptor& method) {
  const pb::Descriptor& takes = *method.input_type();
  const pb::Descriptor& gives = *method.output_type();
  for (const CommandRoute& route : api->commands) {
    if (route.part->RequestType().GetDescriptor() != &takes || !HasAll(takes, route.path.variables())) continue;
    WriteMethod write = {&route, std::string(method.name()), &PrototypeOf(gives), OperationFields::Of(gives, route)};
    if (write.operation || gives.full_name() == "google.protobuf.Empty" ||
        (route.shows != nullptr && &route.shows->shown.type() == &gives)) {
      return HandlerOf(api, std::move(write));
    }
  }
  if (method.name() == "GetOperation" && HasAll(takes, {"id"}) && IsOperationType(gives)) {
    return OperationLookupOf(api, method);
  }
  // A query names both types, so it takes precedence over a view or list, which accepts any fitting request.
  for (const QueryRoute& route : api->queries) {
    if (route.part->request->GetDescriptor() == &takes && route.part->response->GetDescriptor() == &gives) {
      return HandlerOf(api, route);
    }
  }
  if (SendsCommand(*api, method)) return nullptr;
  for (const std::unique_ptr<ViewRoute>& route : api->views) {
    if (FitsView(method, *route)) return HandlerOf(api, *route, method);
  }
  return nullptr;
}

}  // namespace

std::vector<std::unique_ptr<rpc::NamedMethods>> MakeServices(const SharedApi& api,
                                                             std::vector<const pb::MethodDescriptor*>& unserved) {
  std::vector<const pb::FileDescriptor*> files;
  const auto note = [&](const pb::Descriptor& type) {
    const pb::FileDescriptor* const file = type.file();
    if (std::find(files.begin(), files.end(), file) == files.end()) files.push_back(file);
  };
  for (const CommandRoute& route : api->commands) note(*route.part->RequestType().GetDescriptor());
  for (const auto& route : api->views) {
    note(*route->part->type->GetDescriptor());
    note(route->shown.type());
    if (route->part->filters) note(*route->part->filters->request->GetDescriptor());
  }
  for (const QueryRoute& route : api->queries) {
    note(*route.part->request->GetDescriptor());
    note(*route.part->response->GetDescriptor());
  }
  std::vector<std::unique_ptr<rpc::NamedMethods>> services;
  if (!api->commands.empty()) services.push_back(MakeBatchService(api));
  if (!api->histories.empty()) services.push_back(MakeHistoryService(api));
  for (const pb::FileDescriptor* file : files) {
    for (int i = 0; i < file->service_count(); ++i) {
      const pb::ServiceDescriptor& service = *file->service(i);
      std::vector<rpc::NamedMethods::Method> methods;
      for (int m = 0; m < service.method_count(); ++m) {
        if (Handle handle = FindRoute(api, *service.method(m))) {
          methods.push_back({std::string(service.method(m)->name()), std::move(handle)});
        } else {
          unserved.push_back(service.method(m));
        }
      }
      services.push_back(std::make_unique<rpc::NamedMethods>(std::string(service.full_name()), std::move(methods)));
    }
  }
  return services;
}

}  // namespace daybook::app::internal
