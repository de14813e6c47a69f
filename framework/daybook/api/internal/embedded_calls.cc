// The typed calls of an embedded app. They are a third edge beside REST and gRPC, on the same reads and writes.
#include <algorithm>
#include <future>

#include "absl/strings/str_cat.h"
#include "daybook/api/internal/api.h"
#include "daybook/api/internal/grpc_command.h"
#include "daybook/api/internal/lists/list_pages.h"
#include "daybook/api/internal/pipeline_access.h"
#include "daybook/api/internal/queries.h"
#include "daybook/api/internal/reads.h"
#include "daybook/api/internal/writes.h"
#include "daybook/app/embedded.h"
#include "daybook/app/message_json.h"
#include "daybook/base/reason.h"
#include "daybook/base/strings.h"
#include "daybook/codec/message_codec.h"
#include "daybook/engine/internal/engine_core.h"

namespace daybook {
namespace app::internal {
namespace {

// Calls `start` with a callback, and waits for that callback's argument.
template <class Result, class Start>
Result AwaitCallback(Start start) {
  std::promise<Result> promise;
  std::future<Result> future = promise.get_future();
  start([promise = std::move(promise)](Result result) mutable { promise.set_value(std::move(result)); });
  return future.get();
}

absl::Status CheckHasCommand(const Api& api, const CommandPart& part) {
  const std::string type(part.type->GetTypeName());
  for (const AggregatePart& one : EngineCore::Of(api.engine).aggregates()) {
    if (one.category == part.category && std::ranges::count(one.command_types, type) > 0) return absl::OkStatus();
  }
  return absl::InvalidArgumentError(absl::StrCat("the app ", api.service, " has no aggregate ", part.category, " for ",
                                                 type, ". Add it with App::Add"));
}

// Sets the command's field `id`, as a route's path does.
absl::Status FillCommandId(const WriteRequest& write) {
  const google::protobuf::FieldDescriptor* const field = write.command->GetDescriptor()->FindFieldByName("id");
  if (field == nullptr || write.id.empty()) return absl::OkStatus();
  const std::string given = TextOf(*write.command, "id");
  const bool is_free = given == write.id || given == TextOf(*write.part->type, "id");
  if (is_free && SetFromText(*field, write.id, *write.command)) return absl::OkStatus();
  return BadParameter("id", "the command's field id must be unset, or have this value.");
}

// Applies the command's route, if it has one, so that a retry may use REST or gRPC. Returns the scope of its key.
absl::StatusOr<std::string> ApplyCommandRoute(const Api& api, WriteRequest& write) {
  const auto route = std::ranges::find_if(api.commands, [&](const CommandRoute& one) {
    return one.part->category == write.part->category && one.part->type == write.part->type &&
           one.path.HasId() != write.id.empty();
  });
  if (route == api.commands.end()) return absl::StrCat(write.part->category, "/", write.id);
  write.route = &*route;
  if (route->part->request) return absl::StrCat(write.part->category, "/", route->path.Canonical("id", write.id));
  DAYBOOK_RETURN_IF_ERROR(FillCommandId(write));
  const auto value = [&](std::string_view name) { return name == "id" ? write.id : TextOf(*write.command, name); };
  for (const std::string& variable : route->path.variables()) {
    if (value(variable).empty()) return BadParameter(variable, "it must not be empty.");
  }
  write.ambiguous = route->AmbiguousVariable(value);
  return route->path.Fill(value);
}

absl::StatusOr<WriteHead> HeadOfOptions(const ExecuteOptions& options, std::string resource) {
  const auto values = [&](std::string_view header) -> std::vector<std::string_view> {
    if (header == "Idempotency-Key" && !options.idempotency_key.empty()) return {options.idempotency_key};
    if (header == "If-Match" && !options.if_match.empty()) return {options.if_match};
    return {};
  };
  DAYBOOK_ASSIGN_OR_RETURN(WriteHead head, ReadWriteHead(values, {}, options.caller.name, std::move(resource)));
  if (options.wait > absl::ZeroDuration()) head.prefer.wait = options.wait;
  return head;
}

struct KeyedView {
  const ViewRoute* route;
  RowKey key;
};

absl::StatusOr<KeyedView> FindKeyedView(const Api& api, ViewPart::Kind kind, std::string_view model,
                                        const Message& type, const std::vector<std::string>& values) {
  for (const std::unique_ptr<ViewRoute>& route : api.views) {
    const ViewPart& view = *route->part;
    const std::vector<std::string>& names = route->path.variables();
    if (view.kind != kind || view.model != model || view.type != &type || names.size() != values.size()) continue;
    if (!route->shown.is_whole_row()) continue;  // its result has another type
    const auto value = [&](std::string_view name) { return values[std::ranges::find(names, name) - names.begin()]; };
    for (const std::string& name : names) {
      if (value(name).empty()) return BadParameter(name, "it must not be empty.");
    }
    return KeyedView{route.get(), route->KeyOf(value)};
  }
  return absl::InvalidArgumentError(absl::StrCat(
      "the app ", api.service, " has no route to ", type.GetTypeName(), " in ", ToAbsl(model), " with ", values.size(),
      " path variables. Declare one with App::", kind == ViewPart::Kind::kOne ? "View" : "List"));
}

absl::Status AwaitFreshView(const Api& api, std::string_view model, const ViewOptions& options) {
  const auto await = [&](const LogPlaces& places) {
    return AwaitCallback<absl::Status>(
        [&](auto done) { api.pipeline.WhenFresh(model, places, options.wait, std::move(done)); });
  };
  // A host may read as soon as Embed returns.
  if (ReasonOf(PipelineAccess(api.pipeline).CheckCaughtUp(model)) == "CATCHING_UP" &&
      !await(api.engine.LogEnds()).ok()) {
    DAYBOOK_RETURN_IF_ERROR(PipelineAccess(api.pipeline).CheckCaughtUp(model));
  }
  if (options.token.empty()) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(const LogPlaces places, api.pipeline.PlacesOf({options.token}));
  return await(places);
}

struct CopiedItems final : PageItems {
  absl::Status Add(ListedRow& row) override {
    rows.emplace_back(row.message().New())->CopyFrom(row.message());
    return absl::OkStatus();
  }
  void Clear() override { rows.clear(); }

  std::vector<std::unique_ptr<Message>> rows;
};

}  // namespace
}  // namespace app::internal

absl::StatusOr<app::WriteResult> EmbeddedApp::ExecuteMessage(const app::internal::CommandPart& part,
                                                             std::optional<std::string_view> id, const Message& command,
                                                             const app::ExecuteOptions& options) const {
  DAYBOOK_RETURN_IF_ERROR(app::internal::CheckHasCommand(api(), part));
  if (id && id->empty()) return app::internal::BadParameter("id", "it must not be empty. Create generates an id.");
  if (const absl::Status strings = codec::CheckStrings(command); !strings.ok()) {
    return app::internal::BadParameter("command", absl::StrCat(strings.message(), "."));
  }
  app::internal::WriteRequest write = {
      &part, std::unique_ptr<Message>(command.New()), {}, std::string(id.value_or(""))};
  write.command->CopyFrom(command);
  DAYBOOK_ASSIGN_OR_RETURN(std::string resource, app::internal::ApplyCommandRoute(api(), write));
  DAYBOOK_ASSIGN_OR_RETURN(write.head, app::internal::HeadOfOptions(options, std::move(resource)));
  return app::internal::AwaitCallback<absl::StatusOr<app::WriteResult>>([&](auto done) {
    app::internal::ExecuteWrite(api().pipeline, options.caller, std::move(write), std::move(done));
  });
}

absl::StatusOr<app::ViewRow<std::unique_ptr<EmbeddedApp::Message>>> EmbeddedApp::GetMessage(
    std::string_view model, const Message& type, const std::vector<std::string>& variables,
    const app::ViewOptions& options) const {
  constexpr auto kKind = app::internal::ViewPart::Kind::kOne;
  DAYBOOK_ASSIGN_OR_RETURN(const auto view, app::internal::FindKeyedView(api(), kKind, model, type, variables));
  DAYBOOK_RETURN_IF_ERROR(app::internal::AwaitFreshView(api(), model, options));
  const std::uint64_t missing = app::internal::MissingChanges(api(), *view.route->part, options.caller);
  DAYBOOK_ASSIGN_OR_RETURN(auto row, app::internal::ReadRow(api(), *view.route, options.caller, view.key));
  return app::ViewRow<std::unique_ptr<Message>>{std::move(row.message), std::move(row.tag), missing};
}

absl::StatusOr<app::ViewPage<std::unique_ptr<EmbeddedApp::Message>>> EmbeddedApp::ListMessages(
    std::string_view model, const Message& type, const app::ListQuery& query, const app::ViewOptions& options) const {
  constexpr auto kKind = app::internal::ViewPart::Kind::kList;
  DAYBOOK_ASSIGN_OR_RETURN(const auto view, app::internal::FindKeyedView(api(), kKind, model, type, query.variables));
  DAYBOOK_RETURN_IF_ERROR(app::internal::AwaitFreshView(api(), model, options));
  const std::uint64_t missing = app::internal::MissingChanges(api(), *view.route->part, options.caller);
  const app::internal::PageRequest request = {view.key, query.limit, query.cursor, query.filters};
  app::internal::CopiedItems items;
  DAYBOOK_ASSIGN_OR_RETURN(auto page, app::internal::ReadPage(api(), *view.route, options.caller, request, items));
  const app::internal::Total total = page.total.value_or(app::internal::Total());
  return app::ViewPage<std::unique_ptr<Message>>{std::move(items.rows), std::move(page.next_cursor), missing,
                                                 total.rows, total.is_exact};
}

absl::StatusOr<app::ViewRow<std::unique_ptr<EmbeddedApp::Message>>> EmbeddedApp::QueryMessage(
    const Message& request, const Message& type, const app::ViewOptions& options) const {
  const auto route = std::ranges::find_if(api().queries, [&](const app::internal::QueryRoute& one) {
    return one.part->request->GetDescriptor() == request.GetDescriptor() && one.part->response == &type;
  });
  if (route == api().queries.end()) {
    return absl::InvalidArgumentError(absl::StrCat("the app ", api().service, " has no query from ",
                                                   request.GetTypeName(), " to ", type.GetTypeName(),
                                                   ". Declare one with App::Query"));
  }
  for (const app::internal::QueryPart::Source& source : route->sources) {
    DAYBOOK_RETURN_IF_ERROR(app::internal::AwaitFreshView(api(), source.model, options));
  }
  std::unique_ptr<Message> copy(request.New());
  copy->CopyFrom(request);
  const auto run = [&](auto done) {
    app::internal::RunQueryHere(api(), *route, options.caller, std::move(copy), std::move(done));
  };
  DAYBOOK_ASSIGN_OR_RETURN(auto result, app::internal::AwaitCallback<absl::StatusOr<app::internal::QueryResult>>(run));
  return app::ViewRow<std::unique_ptr<Message>>{std::move(result.response), "", result.missing_changes};
}

}  // namespace daybook
