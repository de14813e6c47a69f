#include "daybook/app/internal/api/queries.h"

#include <atomic>
#include <exception>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/app/internal/api/access_rules.h"
#include "daybook/app/internal/api/grpc_command.h"
#include "daybook/app/internal/api/query_rows.h"
#include "daybook/app/internal/engine/engine_core.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"

namespace daybook::app::internal {
namespace {

absl::Status CheckQueryRequest(const QueryRoute& route, const Caller& caller, const Message& request) {
  DAYBOOK_RETURN_IF_ERROR(CheckRoles(caller, route.required.roles));
  DAYBOOK_RETURN_IF_ERROR(CheckCaller(route.required.rules, caller, request));
  DAYBOOK_RETURN_IF_ERROR(CheckVariables(route.path, request));
  if (IsAllowed(caller.readable, route.owner_field, request)) return absl::OkStatus();
  if (!ClientOf(request, route.owner_field).empty()) return Denied();
  if (route.part->read) return absl::OkStatus();  // CallerRows hides the other clients
  const bool can_name = OwnerFieldOf(*request.GetDescriptor(), route.owner_field) != nullptr;
  return WithReason(absl::PermissionDeniedError(
                        absl::StrCat("This query needs the right to read every client",
                                     can_name ? ", or one of the caller's clients in " + route.owner_field : "", ".")),
                    "CLIENT_NOT_ALLOWED");
}

// Whether the message, or one inside it, belongs to a client outside `readable`.
bool HasForeignMessage(const Message& message, const std::string& owner_field, const ClientSet& readable) {
  const std::string client = ClientOf(message, owner_field);
  if (!client.empty() && !readable.Contains(client)) return true;
  const google::protobuf::Reflection& reflection = *message.GetReflection();
  std::vector<const FieldDescriptor*> fields;
  reflection.ListFields(message, &fields);
  for (const FieldDescriptor* const field : fields) {
    if (field->message_type() == nullptr) continue;
    const int count = field->is_repeated() ? reflection.FieldSize(message, field) : 1;
    for (int i = 0; i < count; ++i) {
      const Message& inner = field->is_repeated() ? reflection.GetRepeatedMessage(message, field, i)
                                                  : reflection.GetMessage(message, field);
      if (HasForeignMessage(inner, owner_field, readable)) return true;
    }
  }
  return false;
}

// One request, which gets exactly one response whatever its handler does. The handler may keep it for long, so
// responding uses nothing of the route.
class QueryCall : public std::enable_shared_from_this<QueryCall> {
 public:
  QueryCall(const QueryRoute& route, Caller caller, std::unique_ptr<Message> request, QueryReply<QueryResult> done)
      : path_(route.part->path),
        owner_field_(route.owner_field),
        caller_(std::move(caller)),
        request_(std::move(request)),
        done_(std::move(done)) {}
  ~QueryCall() {
    if (!is_done_) Respond(HandlerError("dropped its reply without calling it"));
  }

  void Run(const Api& api, const QueryRoute& route) {
    const QueryPart& part = *route.part;
    const absl::Status whole = api.pipeline.CheckModel(part.model);
    const ModelGates& gates = EngineCore::Of(api.engine).gates();
    const bool has_some_rows = part.read && gates.MayServeRows(whole) && gates.HasStates(part.model);
    if (!whole.ok() && !has_some_rows) return Respond(whole);
    missing_changes_ = api.pipeline.MissingChanges(part.model, caller_);
    try {
      if (part.read) return Respond(ReadRows(api, route, whole));
      part.start(*request_, caller_,
                 [self = shared_from_this()](QueryPart::Result result) { self->RespondChecked(std::move(result)); });
    } catch (const std::exception& error) {
      Respond(HandlerError(absl::StrCat("threw: ", error.what())));
    } catch (...) {
      Respond(HandlerError("threw"));
    }
  }

  void Respond(QueryPart::Result result) {
    if (is_done_.exchange(true)) return;
    QueryReply<QueryResult> done = std::move(done_);
    if (!result.ok()) return done(result.status());
    done(QueryResult{*std::move(result), missing_changes_});
  }

 private:
  QueryPart::Result ReadRows(const Api& api, const QueryRoute& route, const absl::Status& whole) const {
    DAYBOOK_ASSIGN_OR_RETURN(const projection::ReadModel model, api.engine.models().Model(route.part->model));
    const CallerRows rows(model, route, caller_, EngineCore::Of(api.engine).gates(), whole);
    QueryPart::Result result = route.part->read(*request_, rows);
    DAYBOOK_RETURN_IF_ERROR(rows.status());
    return result;
  }

  // Catches an asynchronous handler that has forgotten to filter by the request's client.
  void RespondChecked(QueryPart::Result result) {
    const bool is_restricted = !caller_.readable.IsAll() && !owner_field_.empty();
    if (result.ok() && is_restricted && HasForeignMessage(**result, owner_field_, caller_.readable)) {
      return Respond(HandlerError("returned another client's data. Filter by the request's " + owner_field_));
    }
    Respond(std::move(result));
  }

  absl::Status HandlerError(const std::string& what) const {
    return absl::InternalError(absl::StrCat("the handler of the query ", path_, " ", what));
  }

  const std::string path_;
  const std::string owner_field_;
  const Caller caller_;
  const std::unique_ptr<Message> request_;
  QueryReply<QueryResult> done_;
  std::uint64_t missing_changes_ = 0;
  std::atomic<bool> is_done_ = false;
};

}  // namespace

void RunQuery(const std::shared_ptr<const Api>& api, const QueryRoute& route, const Caller& caller,
              std::unique_ptr<Message> request, const std::vector<std::string_view>& tokens,
              QueryReply<QueryResult> done) {
  if (const absl::Status checked = CheckQueryRequest(route, caller, *request); !checked.ok()) return done(checked);
  const absl::StatusOr<LogPlaces> places = api->pipeline.PlacesOf(tokens);
  if (!places.ok()) return done(places.status());
  const auto call = std::make_shared<QueryCall>(route, caller, std::move(request), std::move(done));
  const auto run = [api, &route, call](const absl::Status& admitted) {
    if (!admitted.ok()) return call->Respond(admitted);
    call->Run(*api, route);
  };
  api->pipeline.WhenFresh(route.part->model, *places, Pipeline::kTokenWait,
                          [api, &route, run](const absl::Status& fresh) {
                            if (!fresh.ok() || !route.part->read) return run(fresh);
                            api->long_reads->Run(run);
                          });
}

void RunQueryHere(const Api& api, const QueryRoute& route, const Caller& caller, std::unique_ptr<Message> request,
                  QueryReply<QueryResult> done) {
  if (const absl::Status checked = CheckQueryRequest(route, caller, *request); !checked.ok()) return done(checked);
  std::make_shared<QueryCall>(route, caller, std::move(request), std::move(done))->Run(api, route);
}

}  // namespace daybook::app::internal
