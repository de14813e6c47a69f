#include "daybook/api/internal/grpc_api.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/dynamic_message.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/api/internal/grpc_batch.h"
#include "daybook/api/internal/grpc_command.h"
#include "daybook/api/internal/grpc_history.h"
#include "daybook/api/internal/lists/grpc_list_request.h"
#include "daybook/api/internal/lists/list_pages.h"
#include "daybook/api/internal/queries.h"
#include "daybook/api/internal/reads.h"
#include "daybook/api/internal/writes.h"
#include "daybook/app/answers.h"
#include "daybook/app/internal/conditions.h"
#include "daybook/app/internal/read_model_status.h"
#include "daybook/app/message_json.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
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
  if (!caller.ok()) return call.Refuse(caller.status(), api.service);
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

absl::StatusOr<WriteRequest> ReadWrite(const Api& api, const CommandRoute& route, const Caller& caller,
                                       const std::string& bytes, const rpc::UnaryCall& call) {
  std::unique_ptr<Message> command(route.part->type->New());
  if (!command->ParseFromString(bytes)) return NotOfType(*command->GetDescriptor());
  const auto values = [&](std::string_view name) { return call.MetadataAll(name); };
  absl::StatusOr<WriteRequest> write = ReadCommand(route, caller, std::move(command), values, call.deadline());
  if (!write.ok()) return write;
  WaitByDefault(api.engine.models(), write->head.prefer);
  if (route.shows != nullptr) write->shown_by = route.shows->part->model;
  return write;
}

void RespondTo(const Api& api, const CommandRoute& route, const Caller& caller, const Message& command, bool empty,
               const absl::StatusOr<WriteResult>& reply, rpc::BytesCall call) {
  if (!reply.ok()) return call.Refuse(reply.status(), api.service);
  const runtime::CommandOutcome& outcome = reply->outcome;
  call.call().AddTrailing("consistency-token", reply->token);
  if (outcome.rejection) return call.Refuse(*outcome.rejection, api.service);
  if (empty) return call.Respond("");
  const auto value = [&](std::string_view variable) {
    return variable == "id" ? std::string(outcome.stream.key()) : TextOf(command, variable);
  };
  if (!reply->visible) {
    return call.Refuse(
        WithReason(absl::UnavailableError("The command was executed, but the read model does not show it "
                                          "yet. Read it later, or send the same idempotency-key again."),
                   "NOT_YET_SHOWN"),
        api.service);
  }
  const absl::StatusOr<ShownRow> row = ReadRow(api, *route.shows, caller, route.shows->KeyOf(value));
  if (!row.ok()) {
    return call.Refuse(Annotate(row.status(), "The command was executed, but its row cannot be returned"), api.service);
  }
  if (!row->tag.empty()) call.call().AddTrailing("etag", row->tag);
  call.Respond(row->message->SerializeAsString());
}

Handle HandlerOf(const SharedApi& api, const CommandRoute& route, bool empty) {
  return [api, &route, empty](const std::string& request, rpc::BytesCall call) {
    Admitted(*api, call, [&](const Caller& caller) {
      if (!api->write_refusal.ok()) return call.Refuse(api->write_refusal, api->service);
      absl::StatusOr<WriteRequest> write = ReadWrite(*api, route, caller, request, call.call());
      if (!write.ok()) return call.Refuse(write.status(), api->service);
      std::shared_ptr<Message> command(write->command->New());
      command->CopyFrom(*write->command);
      ExecuteWrite(api->pipeline, caller, *std::move(write),
                   [api, &route, caller, command, empty,
                    call = std::move(call)](const absl::StatusOr<WriteResult>& reply) mutable {
                     RespondTo(*api, route, caller, *command, empty, reply, std::move(call));
                   });
    });
  };
}

// --- Reads -----------------------------------------------------------------------------------------------------------

using Read = std::function<absl::StatusOr<std::string>(const Caller&, const Message& request)>;

Handle HandlerOf(const SharedApi& api, const ViewPart& view, const Message& request_type, Read read) {
  return [api, &view, &request_type, read = std::move(read)](const std::string& bytes, rpc::BytesCall call) {
    Admitted(*api, call, [&](const Caller& caller) {
      std::shared_ptr<Message> request(request_type.New());
      if (!request->ParseFromString(bytes)) return call.Refuse(NotOfType(*request->GetDescriptor()), api->service);
      const absl::StatusOr<LogPlaces> places = api->pipeline.PlacesOf(call.call().MetadataAll("consistency-token"));
      if (!places.ok()) return call.Refuse(places.status(), api->service);
      api->pipeline.WhenFresh(
          view.model, *places, Pipeline::kTokenWait,
          [api, &view, caller, request, read, call = std::move(call)](const absl::Status& fresh) mutable {
            const std::uint64_t missing = MissingChanges(*api, view, caller);
            const absl::StatusOr<std::string> response = fresh.ok() ? read(caller, *request) : fresh;
            if (!response.ok()) return call.Refuse(response.status(), api->service);
            if (missing > 0) call.call().AddTrailing("missing-changes", absl::StrCat(missing));
            call.Respond(*response);
          });
    });
  };
}

absl::StatusOr<std::string> RowFor(const Api& api, const ViewRoute& route, const Caller& caller,
                                   const Message& request) {
  DAYBOOK_RETURN_IF_ERROR(CheckVariables(route.path, request));
  const RowKey key = route.KeyOf([&](std::string_view variable) { return TextOf(request, variable); });
  DAYBOOK_ASSIGN_OR_RETURN(const ShownRow row, ReadRow(api, route, caller, key));
  return row.message->SerializeAsString();
}

// A total without its flag would look exact.
absl::Status SetTotal(const Total& total, Message& page) {
  const pb::FieldDescriptor* const rows = page.GetDescriptor()->FindFieldByName("total");
  const pb::FieldDescriptor* const is_exact = page.GetDescriptor()->FindFieldByName("total_is_exact");
  const auto set = [&](const pb::FieldDescriptor* field, const std::string& text) {
    return field != nullptr && !field->is_repeated() && field->message_type() == nullptr &&
           SetFromText(*field, text, page);
  };
  if (set(rows, absl::StrCat(total.rows)) && set(is_exact, total.is_exact ? "true" : "false")) return absl::OkStatus();
  return absl::UnimplementedError(
      absl::StrCat(page.GetTypeName(),
                   " needs an integer total together with a bool total_is_exact. Change the service's .proto file."));
}

// Fills the field `items` of a response.
class ResponseItems final : public PageItems {
 public:
  explicit ResponseItems(Message& response)
      : response_(response), field_(response.GetDescriptor()->FindFieldByName("items")) {}

  void Add(const Message& row) override { response_.GetReflection()->AddMessage(&response_, field_)->CopyFrom(row); }
  void Clear() override { response_.GetReflection()->ClearField(&response_, field_); }

 private:
  Message& response_;
  const pb::FieldDescriptor* const field_;
};

absl::StatusOr<std::string> PageFor(const Api& api, const ViewRoute& route, const Message& response_type,
                                    const Caller& caller, const Message& request) {
  DAYBOOK_RETURN_IF_ERROR(CheckVariables(route.path, request));
  PageRequest asked = PageRequestOf(route, request);
  asked.wants_total = response_type.GetDescriptor()->FindFieldByName("total") != nullptr;
  const std::unique_ptr<Message> response(response_type.New());
  ResponseItems items(*response);
  DAYBOOK_ASSIGN_OR_RETURN(const Page page, ReadPage(api, route, caller, asked, items));
  response->GetReflection()->SetString(response.get(), response->GetDescriptor()->FindFieldByName("next_cursor"),
                                       page.next_cursor);
  if (page.total && asked.wants_total) DAYBOOK_RETURN_IF_ERROR(SetTotal(*page.total, *response));
  return response->SerializeAsString();
}

Handle HandlerOf(const SharedApi& api, const QueryRoute& route) {
  return [api, &route](const std::string& bytes, rpc::BytesCall call) {
    Admitted(*api, call, [&](const Caller& caller) {
      std::unique_ptr<Message> request(route.part->request->New());
      if (!request->ParseFromString(bytes)) return call.Refuse(NotOfType(*request->GetDescriptor()), api->service);
      const std::vector<std::string_view> tokens = call.call().MetadataAll("consistency-token");
      auto respond = [api, call = std::move(call)](const absl::StatusOr<QueryResult>& result) mutable {
        if (!result.ok()) return call.Refuse(result.status(), api->service);
        const std::uint64_t missing = result->missing_changes;
        if (missing > 0) call.call().AddTrailing("missing-changes", absl::StrCat(missing));
        call.Respond(result->response->SerializeAsString());
      };
      RunQuery(api, route, caller, std::move(request), tokens, std::move(respond));
    });
  };
}

// --- Which method is which route -------------------------------------------------------------------------------------

bool IsPageOf(const pb::Descriptor& type, const pb::Descriptor& row) {
  const pb::FieldDescriptor* const items = type.FindFieldByName("items");
  const pb::FieldDescriptor* const cursor = type.FindFieldByName("next_cursor");
  return items != nullptr && items->is_repeated() && items->message_type() == &row && cursor != nullptr &&
         cursor->type() == pb::FieldDescriptor::TYPE_STRING && !cursor->is_repeated();
}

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
  pb::MessageFactory& messages = *pb::MessageFactory::generated_factory();
  for (const CommandRoute& route : api->commands) {
    if (route.part->type->GetDescriptor() != &takes || !HasAll(takes, route.path.variables())) continue;
    const bool empty = gives.full_name() == "google.protobuf.Empty";
    if (empty || (route.shows != nullptr && route.shows->part->type->GetDescriptor() == &gives)) {
      return HandlerOf(api, route, empty);
    }
  }
  // A query names both types, so it takes precedence over a view or list, which accepts any fitting request.
  for (const QueryRoute& route : api->queries) {
    if (route.part->request->GetDescriptor() == &takes && route.part->response->GetDescriptor() == &gives) {
      return HandlerOf(api, route);
    }
  }
  if (SendsCommand(*api, method)) return nullptr;
  for (const std::unique_ptr<ViewRoute>& route : api->views) {
    if (!HasAll(takes, route->path.variables())) continue;
    const pb::Descriptor& row = *route->part->type->GetDescriptor();
    const Message& request_type = *messages.GetPrototype(&takes);
    if (route->part->kind == ViewPart::Kind::kOne && &row == &gives) {
      return HandlerOf(api, *route->part, request_type,
                       [api, &route = *route](const Caller& c, const Message& r) { return RowFor(*api, route, c, r); });
    }
    if (route->part->kind == ViewPart::Kind::kList && IsPageOf(gives, row)) {
      const Message& response_type = *messages.GetPrototype(&gives);
      return HandlerOf(api, *route->part, request_type,
                       [api, &route = *route, &response_type](const Caller& c, const Message& r) {
                         return PageFor(*api, route, response_type, c, r);
                       });
    }
  }
  return nullptr;
}

}  // namespace

std::vector<std::unique_ptr<rpc::NamedMethods>> MakeServices(const SharedApi& api,
                                                             std::vector<const pb::MethodDescriptor*>& unserved) {
  std::vector<const pb::FileDescriptor*> files;
  const auto note = [&](const Message& type) {
    const pb::FileDescriptor* const file = type.GetDescriptor()->file();
    if (std::find(files.begin(), files.end(), file) == files.end()) files.push_back(file);
  };
  for (const CommandRoute& route : api->commands) note(*route.part->type);
  for (const auto& route : api->views) note(*route->part->type);
  for (const QueryRoute& route : api->queries) {
    note(*route.part->request);
    note(*route.part->response);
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
