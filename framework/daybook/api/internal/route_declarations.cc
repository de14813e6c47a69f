// The methods of App that refine its routes.
#include <algorithm>
#include <cstddef>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/app/app.h"
#include "daybook/app/internal/path_template.h"
#include "daybook/base/reason.h"
#include "daybook/base/strings.h"

namespace daybook {
namespace {

using ViewKind = app::internal::ViewPart::Kind;
using RouteKind = app::internal::ServiceParts::Route;

void NoteMisplaced(app::internal::ServiceParts& parts, const std::string& call, const char* route) {
  parts.mistake.Update(absl::InvalidArgumentError(absl::StrCat("App::", call, " must follow ", route)));
}

// Returns the most recently declared route if it has one of these kinds, and otherwise null.
app::internal::ViewPart* LastView(app::internal::ServiceParts& parts, std::initializer_list<ViewKind> kinds) {
  const bool fits = parts.last_route == RouteKind::kView && std::ranges::count(kinds, parts.views.back().kind) > 0;
  return fits ? &parts.views.back() : nullptr;
}

app::internal::ViewPart* LastList(app::internal::ServiceParts& parts, const std::string& call) {
  app::internal::ViewPart* const list = LastView(parts, {ViewKind::kList});
  if (list == nullptr) NoteMisplaced(parts, call, "a List");
  return list;
}

app::internal::ViewPart* LastTotals(app::internal::ServiceParts& parts, const std::string& call) {
  app::internal::ViewPart* const totals = LastView(parts, {ViewKind::kTotals});
  if (totals == nullptr) NoteMisplaced(parts, call, "Totals");
  return totals;
}

}  // namespace

void App::AddListFields(std::string_view method, std::vector<std::string> app::internal::ViewPart::* declared,
                        const std::vector<std::string_view>& fields) {
  if (auto* const list = LastList(parts_, absl::StrCat(ToAbsl(method), "(\"", ToAbsl(fields.front()), "\")"))) {
    for (const std::string_view field : fields) (list->*declared).emplace_back(field);
  }
}

App& App::WithTotal(std::size_t rows_max) {
  if (auto* const list = LastList(parts_, "WithTotal")) list->total_max = rows_max;
  return *this;
}

App& App::AddGroups(const std::vector<totals::Group>& groups) {
  if (auto* const view = LastTotals(parts_, "By"))
    view->groups.insert(view->groups.end(), groups.begin(), groups.end());
  return *this;
}

App& App::AddSums(const std::vector<std::string_view>& fields) {
  if (auto* const view = LastTotals(parts_, "Sum"))
    view->summed.insert(view->summed.end(), fields.begin(), fields.end());
  return *this;
}

App& App::Showing(std::string_view field) {
  app::internal::ViewPart* const view = LastView(parts_, {ViewKind::kOne, ViewKind::kList});
  if (view == nullptr || !view->shown_field.empty() || field.empty()) {
    NoteMisplaced(parts_, "Showing", "a View or a List, and name one field");
  } else {
    view->shown_field = field;
  }
  return *this;
}

App& App::AddRequest(app::internal::RequestPart request) {
  if (parts_.last_route != RouteKind::kCommand || parts_.commands.back().request) {
    NoteMisplaced(parts_, "From", "a Command, and only once");
  } else {
    parts_.commands.back().request = std::move(request);
  }
  return *this;
}

App& App::AddGuard(std::string_view category, const google::protobuf::Message& command,
                   app::internal::GuardFactory guard) {
  bool has_route = false;
  for (app::internal::CommandPart& route : parts_.commands) {
    if (route.category != category || route.type != &command || route.guard) continue;
    route.guard = guard;
    has_route = true;
  }
  if (!has_route) NoteMisplaced(parts_, "Guard", "the routes of its command, and only once");
  return *this;
}

App& App::AddFilters(app::internal::FilterPart filters) {
  if (auto* const list = LastList(parts_, "FilteredBy")) list->filters = std::move(filters);
  return *this;
}

App& App::AddHtml(app::internal::HtmlPart html) {
  if (auto* const list = LastList(parts_, "WithPage")) list->html = std::move(html);
  return *this;
}

App& App::AddMissing(std::string_view category, const google::protobuf::Message* type, std::string_view reason,
                     std::string_view message) {
  parts_.missing.push_back({std::string(category), type, WithReason(absl::NotFoundError(ToAbsl(message)), reason)});
  return *this;
}

App& App::Uuids(std::initializer_list<std::string_view> variables) {
  parts_.uuid_variables.insert(parts_.uuid_variables.end(), variables.begin(), variables.end());
  return *this;
}

App& App::ErrorDomain(std::string_view domain) {
  parts_.error_domain = domain;
  return *this;
}

App& App::BelowView() {
  app::internal::QueryPart* const query = parts_.last_route == RouteKind::kQuery ? &parts_.queries.back() : nullptr;
  if (query == nullptr || !query->start || parts_.ViewAbove(*query) == nullptr) {
    NoteMisplaced(parts_, "BelowView", "an asynchronous Query whose path is below an earlier View of its read model");
    return *this;
  }
  query->is_below_view = true;
  query->is_shared = true;  // the row has the owner, instead of the request
  return *this;
}

App& App::AddHistory(app::internal::HistoryPart history) {
  parts_.histories.push_back(std::move(history));
  parts_.NoteRoute(RouteKind::kHistory);
  return *this;
}

App& App::AddQuerySource(app::internal::QueryPart::Source source) {
  if (parts_.last_route == RouteKind::kQuery && parts_.queries.back().read) {
    parts_.queries.back().more_sources.push_back(std::move(source));
  } else {
    NoteMisplaced(parts_, "AlsoReads", "a Query whose handler takes QueryRows");
  }
  return *this;
}

App& App::RequiresIfMatch() {
  if (parts_.last_route == RouteKind::kCommand && app::internal::PathTemplate(parts_.commands.back().path).HasId()) {
    parts_.commands.back().requires_if_match = true;
  } else {
    NoteMisplaced(parts_, "RequiresIfMatch", "a Command whose path has {id}");
  }
  return *this;
}

App& App::OperationsAt(std::string_view path) {
  if (!path.starts_with('/') || path.ends_with('/') || path.find_first_of("{}:") != std::string_view::npos) {
    parts_.mistake.Update(
        absl::InvalidArgumentError("App::OperationsAt needs a path without variables, such as /v1/operations"));
  }
  parts_.operations_path = path;
  return *this;
}

}  // namespace daybook
