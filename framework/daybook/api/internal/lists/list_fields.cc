#include "daybook/api/internal/lists/list_fields.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "daybook/app/internal/access/policy.h"
#include "daybook/app/internal/path_template.h"
#include "daybook/base/status.h"

namespace daybook::app::internal {
namespace {

constexpr std::size_t kTotalMax = 10'000;

struct FieldUse {
  const char* verb;
  const char* kind;
  bool (*fits)(const FieldDescriptor&);
};
constexpr FieldUse kIndexedUse = {"indexed", "scalar",
                                  [](const FieldDescriptor& field) { return field.message_type() == nullptr; }};
constexpr FieldUse kSearchedUse = {
    "searched", "string", [](const FieldDescriptor& field) { return field.type() == FieldDescriptor::TYPE_STRING; }};

absl::StatusOr<ListFields::Fields> ResolveFields(const ViewPart& view, const std::vector<std::string>& names,
                                                 const FieldUse& use) {
  ListFields::Fields fields;
  for (const std::string& name : names) {
    const FieldDescriptor* const field = view.type->GetDescriptor()->FindFieldByName(name);
    if (field == nullptr || !use.fits(*field)) {
      return absl::InvalidArgumentError(absl::StrCat("the list ", view.path, " cannot be ", use.verb, " by ", name,
                                                     ": name a ", use.kind, " field of ", view.type->GetTypeName()));
    }
    if (std::ranges::count(fields, field) == 0) fields.push_back(field);
  }
  return fields;
}

absl::StatusOr<std::vector<SortOrder>> ResolveOrders(const ViewPart& view) {
  std::vector<SortOrder> orders;
  for (const std::string& text : view.sorted) {
    const SortOrder order = ParseSortOrder(*view.type->GetDescriptor(), text);
    const auto fits = [&](const SortField& one) {
      return one.field != nullptr && !one.field->is_repeated() && TakesParameter(*one.field) &&
             std::ranges::count(order, one.field, &SortField::field) == 1;
    };
    if (!std::ranges::all_of(order, fits)) {
      return absl::InvalidArgumentError(absl::StrCat("the list ", view.path, " cannot be sorted by ", text,
                                                     ": name a singular scalar or Timestamp field of ",
                                                     view.type->GetTypeName(), ", or different ones with commas"));
    }
    if (std::ranges::count(orders, order) > 0) continue;
    orders.push_back(order);
    orders.push_back(Reversed(order));
  }
  return orders;
}

}  // namespace

absl::StatusOr<ListFields> ListFields::Of(const ServiceParts& parts, const ViewPart& view) {
  const PathTemplate path(view.path);
  ListFields list = {view.type, view.KeyVariables().size()};
  DAYBOOK_ASSIGN_OR_RETURN(list.indexed, ResolveFields(view, view.indexed, kIndexedUse));
  DAYBOOK_ASSIGN_OR_RETURN(list.orders, ResolveOrders(view));
  DAYBOOK_ASSIGN_OR_RETURN(list.searched, ResolveFields(view, view.searched, kSearchedUse));
  list.has_other_types = std::ranges::any_of(parts.models, [&](const ModelPart& model) {
    return model.rows.size() > 1 && parts.FirstVersionOf(model.name) == parts.FirstVersionOf(view.model);
  });
  if (view.kind != ViewPart::Kind::kList) return list;
  if (view.total_max && (*view.total_max == 0 || *view.total_max > kTotalMax)) {
    return absl::InvalidArgumentError(absl::StrCat("the list ", view.path, " cannot count up to ", *view.total_max,
                                                   " rows: give WithTotal a bound from 1 to ", kTotalMax));
  }
  for (const rules::CallerRule& rule : RequirementsOf(parts, view).rules) {
    DAYBOOK_ASSIGN_OR_RETURN(const Fields callers, ResolveFields(view, rule.fields, kIndexedUse));
    for (const FieldDescriptor* const field : callers) {
      if (!list.IsIndexed(field)) list.indexed.push_back(field);
    }
  }
  const FieldDescriptor* const owner = OwnerFieldOf(*view.type->GetDescriptor(), parts.OwnerField());
  if (owner == nullptr || view.is_shared) return list;
  const bool has_index = !list.indexed.empty() || !list.orders.empty() || !list.searched.empty();
  const bool spans_owners = std::ranges::count(path.variables(), owner->name()) == 0;
  if (has_index || (!parts.owner_field.empty() && spans_owners)) list.owner = list.indexed.emplace_back(owner);
  return list;
}

bool ListFields::IsIndexed(const FieldDescriptor* field) const { return std::ranges::count(indexed, field) > 0; }

bool ListFields::IsSorted(const FieldDescriptor* field) const {
  return std::ranges::count(orders, SortOrder{{field, SortDirection::kAscending}}) > 0;
}

bool ListFields::Declares(const FieldDescriptor* field) const {
  const auto has_field = [&](const SortOrder& order) {
    return std::ranges::count(order, field, &SortField::field) > 0;
  };
  return IsIndexed(field) || std::ranges::count(searched, field) > 0 || std::ranges::any_of(orders, has_field);
}

std::vector<std::string> ListFields::SortValues() const {
  std::vector<std::string> values;
  for (const SortOrder& order : orders) values.push_back(FormatSortOrder(order));
  return values;
}

std::string ListFields::ParameterName(std::string name) const {
  while (type->GetDescriptor()->FindFieldByName(name) != nullptr) name.push_back('_');
  return name;
}

}  // namespace daybook::app::internal
