#include "daybook/api/internal/totals/totals_pages.h"

#include <google/protobuf/wrappers.pb.h>

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/api/internal/api.h"
#include "daybook/api/internal/grpc_command.h"
#include "daybook/api/internal/lists/list_criteria.h"
#include "daybook/api/internal/lists/list_cursors.h"
#include "daybook/api/internal/lists/list_scans.h"
#include "daybook/api/internal/stored_rows.h"
#include "daybook/app/internal/access/condition.h"
#include "daybook/app/message_json.h"
#include "daybook/base/status.h"

namespace daybook::app::internal {
namespace {

using projection::internal::TotalsCursor;

constexpr std::size_t kTotalsBytesReadMax = std::size_t{4} << 20U;  // for one page

// A bound inside a period would silently include or omit the whole period.
absl::Status CheckTotalsFilter(const TotalsFields& totals, const std::string& name, const std::string& text) {
  const FieldDescriptor* const field = totals.type->GetDescriptor()->FindFieldByName(name.substr(0, name.find('.')));
  const std::optional<TotalsFields::Period> period = totals.PeriodOf(field);
  if (!period) {
    if (totals.owner != nullptr && name == totals.owner->name()) return absl::OkStatus();
    return BadParameter(name,
                        "totals can be filtered only by the fields of their groups, and by the owner's exact value.");
  }
  if (*period == TotalsFields::Period::kNone || name.ends_with(kEmptyOperator)) return absl::OkStatus();
  const std::unique_ptr<Message> example(totals.type->New());
  DAYBOOK_RETURN_IF_ERROR(SetFromParameter(*field, name, text, *example));
  const std::string given = example->SerializeAsString();
  TruncateToPeriod(*period, *example->GetReflection()->MutableMessage(example.get(), field));
  if (example->SerializeAsString() == given) return absl::OkStatus();
  return BadParameter(name, absl::StrCat("expected the start of a group's period in UTC, such as ",
                                         TextOf(*example, field->name()), "."));
}

absl::StatusOr<ListCriteria> TotalsCriteriaOf(const ViewRoute& route, const TotalsFields& totals,
                                              const PageRequest& request) {
  std::vector<std::pair<std::string, std::string>> filters = request.prefix.parts;
  for (const auto& [name, text] : request.filters) {
    if (std::ranges::count(route.path.variables(), name) > 0) return BadParameter(name, "it is in the path. Omit it.");
    filters.emplace_back(name, text);
  }
  for (const auto& [name, text] : filters) DAYBOOK_RETURN_IF_ERROR(CheckTotalsFilter(totals, name, text));
  DAYBOOK_ASSIGN_OR_RETURN(ListCriteria criteria, ListCriteria::Parse(route.fields, filters));
  criteria.order = totals.order;
  return criteria;
}

std::vector<std::string> ReadableTotalsTerms(const ViewPart& view, const TotalsFields& totals,
                                             const ListCriteria& criteria, const Caller& caller) {
  std::vector<std::string> terms;
  if (const auto owners = WantedOwners(totals.owner, criteria, caller.readable)) {
    for (const std::string& owner : *owners) terms.push_back(totals.Term(owner));
  } else if (caller.readable.IsAll() || view.is_shared) {
    terms.push_back(totals.Term(std::nullopt));
  }
  return terms;
}

absl::StatusOr<TotalsPage> FillTotalsPage(const ViewPart& view, const ListCriteria& criteria,
                                          const ListCursors& cursors, std::size_t limit, TotalsCursor groups) {
  TotalsPage page;
  std::string last;
  for (std::size_t bytes = 0; !groups.at_end();) {
    if (page.items.size() == limit || bytes > kTotalsBytesReadMax) {
      page.next_cursor = cursors.After(last);
      break;
    }
    DAYBOOK_ASSIGN_OR_RETURN(projection::internal::GroupTotal total, groups.Next());
    DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<Message> group, ParseRow(view, total.group));
    bytes += total.bytes_read;
    last = std::move(total.position);
    if (criteria.Admits(*group)) page.items.push_back({std::move(group), std::move(total.sums)});
  }
  return page;
}

// Returns the number as JSON has it.
std::string SumText(const TotalsFields& totals, const TotalsItem& item, std::size_t index) {
  if (!HasRealSum(*totals.summed[index])) return item.sums.IntegerText(index + 1);
  google::protobuf::DoubleValue sum;
  sum.set_value(item.sums.Real(index + 1));
  std::string text;
  AppendJsonValue(sum, *google::protobuf::DoubleValue::descriptor()->field(0), text);
  return text;
}

absl::Status SetTotalsField(std::string_view name, std::string_view text, Message& message) {
  const FieldDescriptor& field = *message.GetDescriptor()->FindFieldByName(std::string(name));
  if (SetFromParameter(field, name, text, message).ok()) return absl::OkStatus();
  return absl::UnimplementedError(absl::StrCat(
      field.full_name(), " cannot hold its total. Read it over REST, or give the field a wider type, such as string."));
}

}  // namespace

absl::StatusOr<TotalsPage> ReadTotals(const Api& api, const ViewRoute& route, const Caller& caller,
                                      const PageRequest& request) {
  DAYBOOK_ASSIGN_OR_RETURN(const Condition condition, Condition::Bind(route.required, caller));
  const ViewPart& view = *route.part;
  const TotalsFields& totals = route.totals.value();
  // Totals cannot omit the rows that a restore has withheld, so this refuses a lenient caller too.
  DAYBOOK_RETURN_IF_ERROR(api.pipeline.CheckModel(view.model));
  DAYBOOK_RETURN_IF_ERROR(CheckComplete(api, view, condition, nullptr));
  DAYBOOK_RETURN_IF_ERROR(CheckLimit(request.limit));
  DAYBOOK_ASSIGN_OR_RETURN(ListCriteria criteria, TotalsCriteriaOf(route, totals, request));
  const ListCursors cursors(api.engine, view, request, criteria);
  DAYBOOK_ASSIGN_OR_RETURN(const std::string begin, cursors.Begin());
  const std::vector<std::string> terms = ReadableTotalsTerms(view, totals, criteria, caller);
  if (!totals.PeriodOf(totals.owner)) criteria.values.erase(totals.owner);  // the terms have applied this filter

  DAYBOOK_ASSIGN_OR_RETURN(const projection::ReadModel model, api.engine.models().Model(view.model));
  const projection::ReadModel snapshot = model.Snapshot();
  DAYBOOK_ASSIGN_OR_RETURN(const TotalsCursor unreadable,
                           TotalsCursor::Open(snapshot, {totals.UnreadableTerm()}, "", ""));
  if (!unreadable.at_end()) return UnreadableRow(view.model, *view.type);
  projection::internal::IndexSelection selection;
  NarrowByOrder(totals.order, criteria, selection);
  DAYBOOK_ASSIGN_OR_RETURN(TotalsCursor groups,
                           TotalsCursor::Open(snapshot, terms, std::max(selection.begin, begin), selection.end));
  return FillTotalsPage(view, criteria, cursors, request.limit, std::move(groups));
}

absl::StatusOr<std::vector<projection::internal::Subject>> SubjectsOfTotals(const ViewRoute& route,
                                                                            const Caller& caller,
                                                                            const PageRequest& request) {
  const TotalsFields& totals = route.totals.value();
  DAYBOOK_ASSIGN_OR_RETURN(const ListCriteria criteria, TotalsCriteriaOf(route, totals, request));
  std::vector<projection::internal::Subject> subjects;
  for (const std::string& term : ReadableTotalsTerms(*route.part, totals, criteria, caller)) {
    subjects.push_back(projection::internal::SubjectOfTerm(term));
  }
  return subjects;
}

void AppendTotalsJson(const TotalsFields& totals, const TotalsItem& item, std::string& json) {
  json.push_back('{');
  for (const SortField& one : totals.order) {
    absl::StrAppend(&json, "\"", one.field->name(), "\":");
    AppendJsonValue(*item.group, *one.field, json);
    json.push_back(',');
  }
  absl::StrAppend(&json, "\"", kCountName, "\":", item.sums.IntegerText(0));
  for (std::size_t i = 0; i < totals.summed.size(); ++i) {
    absl::StrAppend(&json, ",\"", totals.summed[i]->name(), "\":", SumText(totals, item, i));
  }
  json.push_back('}');
}

bool IsTotalsItemType(const TotalsFields& totals, const google::protobuf::Descriptor& type) {
  std::vector<std::string> names = {kCountName};
  for (const SortField& one : totals.order) names.emplace_back(one.field->name());
  for (const FieldDescriptor* const field : totals.summed) names.emplace_back(field->name());
  return std::cmp_equal(names.size(), type.field_count()) && std::ranges::all_of(names, [&](const std::string& name) {
           const FieldDescriptor* const field = type.FindFieldByName(name);
           return field != nullptr && !field->is_repeated() && TakesParameter(*field);
         });
}

absl::Status FillTotalsItem(const TotalsFields& totals, const TotalsItem& item, Message& message) {
  for (const SortField& one : totals.order) {
    if (one.field->has_presence() && !item.group->GetReflection()->HasField(*item.group, one.field)) continue;
    DAYBOOK_RETURN_IF_ERROR(SetTotalsField(one.field->name(), TextOf(*item.group, one.field->name()), message));
  }
  for (std::size_t i = 0; i < totals.summed.size(); ++i) {
    std::string text = SumText(totals, item, i);
    std::erase(text, '"');  // JSON has NaN and Infinity as strings
    DAYBOOK_RETURN_IF_ERROR(SetTotalsField(totals.summed[i]->name(), text, message));
  }
  return SetTotalsField(kCountName, item.sums.IntegerText(0), message);
}

}  // namespace daybook::app::internal
