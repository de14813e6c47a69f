#include "daybook/api/internal/api.h"

#include <google/protobuf/descriptor.h>

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/api/internal/own_requests.h"
#include "daybook/app/internal/access/policy.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/core/key.h"
#include "daybook/projection/internal/runner_access.h"

namespace daybook::app::internal {

namespace {

bool Has(const std::vector<AggregatePart>& aggregates, const std::string& category) {
  return std::any_of(aggregates.begin(), aggregates.end(), [&](const auto& one) { return one.category == category; });
}

absl::Status CheckCommand(const ServiceParts& parts, const CommandPart& command, const PathTemplate& path) {
  const google::protobuf::Descriptor& type = *command.RequestType().GetDescriptor();
  const std::string place = absl::StrCat("the route ", command.path, " for ", type.full_name(), ": ");
  if (!Has(parts.aggregates, command.category)) {
    return absl::InvalidArgumentError(absl::StrCat(place, "add its aggregate first, with App::Add"));
  }
  if (command.method == http::Method::kGet || command.method == http::Method::kHead) {
    return absl::InvalidArgumentError(absl::StrCat(place, "a command changes something, so it cannot be a GET"));
  }
  if (!path.HasId() && command.method != http::Method::kPost) {
    return absl::InvalidArgumentError(absl::StrCat(place, "{id} is missing, which names the aggregate"));
  }
  for (const std::string& variable : path.variables()) {
    if (variable == "id" || type.FindFieldByName(variable) != nullptr) continue;
    return absl::InvalidArgumentError(
        absl::StrCat(place, "the message has no field ", variable, " for {", variable, "}"));
  }
  return command.request ? CheckRequestPart(command) : absl::OkStatus();
}

// Returns the error that App::IfMissing declares for an aggregate or a type, or `otherwise`.
absl::Status DeclaredMissing(const ServiceParts& parts, std::string_view category,
                             const google::protobuf::Descriptor* type, absl::Status otherwise) {
  for (const MissingPart& one : parts.missing) {
    if (one.type != nullptr ? one.type->GetDescriptor() == type : one.category == category) return one.error;
  }
  return otherwise;
}

absl::StatusOr<const ModelPart*> ModelOfRoute(const ServiceParts& parts, const std::string& path,
                                              const std::string& name) {
  const auto model = std::ranges::find(parts.models, name, &ModelPart::name);
  if (model != parts.models.end()) return &*model;
  return absl::InvalidArgumentError(
      absl::StrCat("the route ", path, ": add its read model ", name, " first, with App::Project"));
}

absl::Status CheckHasRows(const ServiceParts& parts, const std::string& path, const std::string& name) {
  DAYBOOK_ASSIGN_OR_RETURN(const ModelPart* const model, ModelOfRoute(parts, path, name));
  if (!model->is_external) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("the route ", path, ": the rows of ", name,
                                                 " are in another store. Read them with an asynchronous App::Query"));
}

// An external read model can replace an embedded one of the same name.
bool HasEnabledModel(const ServiceParts& parts, const QueryPart& query) {
  return std::ranges::any_of(parts.models, [&](const ModelPart& model) {
    return model.name == query.model && (!model.is_external || !query.read) && (!model.is_wanted || model.is_wanted());
  });
}

absl::StatusOr<std::vector<QueryPart::Source>> SourcesOf(const ServiceParts& parts, const QueryPart& query) {
  std::vector<QueryPart::Source> sources;
  std::set<const Message*> types;
  for (const QueryPart& source : query.PerSource()) {
    if (query.read) DAYBOOK_RETURN_IF_ERROR(CheckHasRows(parts, query.path, source.model));
    for (const Message* const type : source.rows) {
      if (types.insert(type).second) continue;
      return absl::InvalidArgumentError(absl::StrCat("the route ", query.path, ": two of its read models have rows of ",
                                                     type->GetTypeName(), ". Give one of them another RowMessage"));
    }
    sources.push_back({source.model, source.rows});
  }
  return sources;
}

// Checks that the path's variables and the query's parameters can fill a request.
absl::Status CheckReadRequest(const std::string& path, const google::protobuf::Descriptor& type) {
  const std::string place = absl::StrCat("the route ", path, " for ", type.full_name(), ": ");
  const PathTemplate parsed(path);
  for (const std::string& variable : parsed.variables()) {
    const FieldDescriptor* const field = type.FindFieldByName(variable);
    if (field != nullptr && !field->is_repeated()) continue;
    return absl::InvalidArgumentError(absl::StrCat(place, "the message has no singular field for {", variable, "}"));
  }
  for (int i = 0; i < type.field_count(); ++i) {
    if (TakesParameter(*type.field(i))) continue;
    return absl::InvalidArgumentError(
        absl::StrCat(place, "no parameter can set the field ", type.field(i)->name(), ". Use scalars and Timestamps"));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<ViewRoute>> ViewRouteOf(const ServiceParts& parts, const ViewPart& view) {
  DAYBOOK_RETURN_IF_ERROR(CheckHasRows(parts, view.path, view.model));
  DAYBOOK_ASSIGN_OR_RETURN(ShownPart shown, ShownPart::Of(view));
  if (view.filters) DAYBOOK_RETURN_IF_ERROR(CheckReadRequest(view.path, *view.filters->request->GetDescriptor()));
  if (view.html && view.html->item->GetDescriptor() != &shown.type()) {
    return absl::InvalidArgumentError(
        absl::StrCat("the route ", view.path, ": WithPage needs a ListPage of ", shown.type().full_name()));
  }
  DAYBOOK_ASSIGN_OR_RETURN(ListFields fields, ListFields::Of(parts, view));
  std::optional<TotalsFields> totals;
  if (view.kind == ViewPart::Kind::kTotals) {
    DAYBOOK_ASSIGN_OR_RETURN(totals, TotalsFields::Of(parts, view));
  }
  const absl::Status not_found = WithReason(absl::NotFoundError("No resource has this id."), "NOT_FOUND");
  return std::make_unique<ViewRoute>(&view, PathTemplate(view.path, parts.uuid_variables), RequirementsOf(parts, view),
                                     std::move(fields), std::move(totals), view.KeyVariables(), shown,
                                     DeclaredMissing(parts, "", view.type->GetDescriptor(), not_found),
                                     DeclaredMissing(parts, "", &shown.type(), not_found));
}

absl::StatusOr<QueryRoute> QueryRouteOf(const ServiceParts& parts, const QueryPart& query) {
  DAYBOOK_ASSIGN_OR_RETURN(std::vector<QueryPart::Source> sources, SourcesOf(parts, query));
  DAYBOOK_RETURN_IF_ERROR(CheckReadRequest(query.path, *query.request->GetDescriptor()));
  return QueryRoute{&query, PathTemplate(query.path, parts.uuid_variables),
                    std::make_shared<QueryRules>(QueryRules::Of(parts, query)), std::move(sources)};
}

absl::StatusOr<HistoryRoute> HistoryRouteOf(const ServiceParts& parts, const HistoryPart& history) {
  const std::string place = absl::StrCat("the route ", history.path, ": ");
  const auto aggregate = std::ranges::find(parts.aggregates, history.category, &AggregatePart::category);
  if (aggregate == parts.aggregates.end()) {
    return absl::InvalidArgumentError(absl::StrCat(place, "add its aggregate first, with App::Add"));
  }
  if (PathTemplate(history.path).variables() != std::vector<std::string>{"id"}) {
    return absl::InvalidArgumentError(absl::StrCat(place, "its path needs {id}, and no other variable"));
  }
  EventDecoder decode = history.decoder_of != nullptr ? history.decoder_of(aggregate->upcasters) : nullptr;
  return HistoryRoute{&history, PathTemplate(history.path, parts.uuid_variables), RequirementsOf(parts, history),
                      std::move(decode)};
}

// The view of what a command with {id} changes: the one with the longest path that the command's is at or below.
const ViewRoute* ShownBy(const std::vector<std::unique_ptr<ViewRoute>>& views, const PathTemplate& path) {
  const ViewRoute* found = nullptr;
  for (const auto& view : views) {
    if (view->part->kind != ViewPart::Kind::kOne || !path.HasId() || !path.IsAtOrBelow(view->path)) continue;
    if (found == nullptr || view->path.resource().size() > found->path.resource().size()) found = view.get();
  }
  return found;
}

absl::StatusOr<CommandRoute> CommandRouteOf(const ServiceParts& parts, const CommandPart& command, const Api& api) {
  const PathTemplate path(command.path, parts.uuid_variables);
  DAYBOOK_RETURN_IF_ERROR(CheckCommand(parts, command, path));
  constexpr std::string_view kId = "{id}";
  const std::size_t scope_size =
      command.request && path.HasId() ? command.path.find(kId) + kId.size() : path.resource().size();
  CommandRoute route = {&command, path, PathTemplate(command.path.substr(0, scope_size), parts.uuid_variables)};
  route.shows = ShownBy(api.views, route.scope);
  route.not_found = DeclaredMissing(parts, command.category, nullptr, absl::OkStatus());
  if (command.request && !path.HasId()) {
    route.not_found =
        WithReason(absl::AbortedError("If-Match needs a resource that exists, but this request creates one."),
                   "REVISION_CONFLICT");
  }
  return route;
}

// The view of what a command without {id} creates: the one at its path and /{id}, or else the one that shows what
// another command does to such an aggregate.
const ViewRoute* ShownOnceCreated(const Api& api, const CommandRoute& creating) {
  for (const auto& view : api.views) {
    const bool below = view->path.resource() == creating.path.resource() + "/{id}";
    if (below && view->part->kind == ViewPart::Kind::kOne) return view.get();
  }
  for (const CommandRoute& other : api.commands) {
    const bool by_id = other.shows != nullptr && other.shows->path.variables() == std::vector<std::string>{"id"};
    if (by_id && other.part->category == creating.part->category) return other.shows;
  }
  return nullptr;
}

absl::Status CheckIsEmbedded(Engine& engine, const std::string& path, const std::string& model) {
  if (projection::internal::RunnerAccess::External(engine.models(), model) == nullptr) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("the route ", path, " responds with a row of ", model,
                   ", which is in another store. Keep that read model embedded, or give its view another path"));
}

// Whether `view` joins a variable of a command's path with other parts to a key.
bool JoinsToKey(const ViewRoute& view, const PathTemplate& path, const std::string& variable) {
  const std::vector<std::string>& parts = view.key_variables;
  if (view.part->kind == ViewPart::Kind::kOne && parts.size() < 2) return false;
  if (std::find(parts.begin(), parts.end(), variable) == parts.end()) return false;
  // Each kind of resource has its own {id}.
  const auto before_id = [](const PathTemplate& of) { return of.resource().substr(0, of.resource().find("{id}")); };
  return variable != "id" || before_id(view.path) == before_id(path);
}

}  // namespace

std::string CommandRoute::AmbiguousVariable(const VariableValue& value) const {
  for (const std::string& variable : key_parts) {
    if (value(variable).find('/') != std::string::npos) return variable;
  }
  return "";
}

WriteRules CommandRoute::HeaderRules() const {
  return {.needs_key = part->method == http::Method::kPost,
          .needs_if_match = part->method == http::Method::kPatch || part->requires_if_match};
}

bool CommandRoute::HasNoContent() const {
  return part->method == http::Method::kDelete || (part->request && part->request->options.has_no_content);
}

RowKey ViewRoute::KeyOf(const VariableValue& given) const {
  const auto value = [&](std::string_view variable) { return path.Canonical(variable, given(variable)); };
  RowKey key;
  if (totals) {
    for (const std::string& variable : path.variables()) key.parts.emplace_back(variable, value(variable));
    return key;
  }
  if (shown.is_element()) key.element_id = value(path.variables().back());
  for (const std::string& variable : key_variables) {
    daybook::internal::AppendKeyPart(key.parts.emplace_back(variable, value(variable)).second, key.text);
    key.text.push_back('/');
  }
  if (part->kind == ViewPart::Kind::kList || key.parts.empty()) return key;
  key.text.pop_back();
  if (key.parts.size() == 1) key.text = key.parts.front().second;  // it may be an aggregate's key
  return key;
}

absl::StatusOr<std::shared_ptr<const Api>> Api::Make(std::string service, const ServiceParts& parts, Engine& engine,
                                                     std::shared_ptr<Admission> admission, absl::Status write_refusal,
                                                     ReadThreads threads) {
  Pipeline pipeline({engine.models(), &engine, admission, &engine.history()}, {.service = service});
  auto api = std::make_shared<Api>(Api{std::move(service), std::move(pipeline), engine, std::move(admission),
                                       std::move(write_refusal), threads.long_reads, threads.live_reads,
                                       parts.operations_path, parts.error_domain});
  if (api->error_domain.empty()) api->error_domain = api->service;
  for (const ViewPart& view : parts.views) {
    DAYBOOK_ASSIGN_OR_RETURN(api->views.emplace_back(), ViewRouteOf(parts, view));
  }
  for (const QueryPart& query : parts.queries) {
    if (!query.model.empty()) DAYBOOK_RETURN_IF_ERROR(ModelOfRoute(parts, query.path, query.model).status());
    DAYBOOK_ASSIGN_OR_RETURN(QueryRoute route, QueryRouteOf(parts, query));
    if (query.is_below_view) {
      route.view_above = std::ranges::find(api->views, parts.ViewAbove(query), &ViewRoute::part)->get();
      DAYBOOK_RETURN_IF_ERROR(CheckIsEmbedded(engine, query.path, query.model));
    }
    if (query.model.empty() || HasEnabledModel(parts, query)) api->queries.push_back(std::move(route));
  }
  for (const HistoryPart& history : parts.histories) {
    DAYBOOK_ASSIGN_OR_RETURN(HistoryRoute route, HistoryRouteOf(parts, history));
    api->histories.push_back(std::move(route));
  }
  for (const CommandPart& command : parts.commands) {
    DAYBOOK_ASSIGN_OR_RETURN(CommandRoute route, CommandRouteOf(parts, command, *api));
    api->commands.push_back(std::move(route));
  }
  for (CommandRoute& command : api->commands) {
    if (!command.path.HasId()) command.shows = ShownOnceCreated(*api, command);
    if (command.shows != nullptr) {
      DAYBOOK_RETURN_IF_ERROR(CheckIsEmbedded(engine, command.part->path, command.shows->part->model));
    }
    for (const std::string& variable : command.path.variables()) {
      if (const auto* field = command.part->RequestType().GetDescriptor()->FindFieldByName(variable)) {
        command.path_fields.push_back(field);
      }
      const auto joins = [&](const auto& view) { return JoinsToKey(*view, command.path, variable); };
      if (std::any_of(api->views.begin(), api->views.end(), joins)) command.key_parts.push_back(variable);
    }
  }
  return api;
}

OperationLinks Api::LinksOf(const WriteResult& result) const {
  const runtime::CommandOutcome& outcome = result.outcome;
  OperationLinks links = {.operations = operations_path + "/", .token = result.token};
  const auto route = std::find_if(commands.rbegin(), commands.rend(), [&](const CommandRoute& one) {
    return one.part->category == outcome.stream.category() && one.scope.variables().size() == 1 && one.scope.HasId();
  });
  if (route == commands.rend()) return links;
  links.resource = route->scope.Fill([&](std::string_view) { return std::string(outcome.stream.key()); });
  return links;
}

}  // namespace daybook::app::internal
