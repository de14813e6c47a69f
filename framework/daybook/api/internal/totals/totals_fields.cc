#include "daybook/api/internal/totals/totals_fields.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/civil_time.h"
#include "absl/time/time.h"
#include "daybook/api/internal/lists/list_index.h"
#include "daybook/app/internal/access/policy.h"
#include "daybook/app/internal/path_template.h"
#include "daybook/base/hash.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/codec/message_codec.h"

namespace daybook::app::internal {
namespace {

absl::Status BadTotals(const ViewPart& view, const std::string& what) {
  return absl::InvalidArgumentError(absl::StrCat("the totals ", view.path, " ", what));
}

absl::Status CheckNameIsFree(const ViewPart& view, const TotalsFields& totals, const FieldDescriptor& field) {
  const bool is_used = totals.PeriodOf(&field) || std::ranges::count(totals.summed, &field) > 0;
  if (!is_used && field.name() != kCountName) return absl::OkStatus();
  return BadTotals(view, absl::StrCat("would have two results named ", field.name(),
                                      ". Name each field once, and rename a field that is called count"));
}

// Returns "" if the rows can be grouped so.
std::string WhyNoGroup(const Message& type, const FieldDescriptor* field, TotalsFields::Period period) {
  if (field == nullptr) return absl::StrCat(type.GetTypeName(), " has no such field");
  if (field->is_repeated() || !TakesParameter(*field) || HasRealSum(*field)) {
    return "name a singular text, enum, integer, bool or Timestamp field";
  }
  const bool is_time = field->message_type() != nullptr;
  if (is_time == (period != TotalsFields::Period::kNone)) return "";
  return is_time ? "name its Day, Month or Year" : "only a Timestamp has periods. Pass the name alone";
}

absl::Status AddGroupField(const ViewPart& view, const totals::Group& group, TotalsFields& totals) {
  const FieldDescriptor* const field = view.type->GetDescriptor()->FindFieldByName(group.field);
  if (const std::string why = WhyNoGroup(*view.type, field, group.period); !why.empty()) {
    return BadTotals(view, absl::StrCat("cannot be grouped by ", group.field, ": ", why));
  }
  DAYBOOK_RETURN_IF_ERROR(CheckNameIsFree(view, totals, *field));
  totals.order.push_back({field, SortDirection::kAscending});
  totals.periods.push_back(group.period);
  absl::StrAppend(&totals.definition, "g", static_cast<int>(group.period), ":", TypedNamesOf({field}));
  return absl::OkStatus();
}

absl::Status AddSummedField(const ViewPart& view, const std::string& name, TotalsFields& totals) {
  const FieldDescriptor* const field = view.type->GetDescriptor()->FindFieldByName(name);
  if (field == nullptr || field->is_repeated() || !TakesRange(*field) || field->message_type() != nullptr ||
      field->type() == FieldDescriptor::TYPE_STRING) {
    return BadTotals(view, absl::StrCat("cannot sum ", name, ": name a singular number of ", view.type->GetTypeName()));
  }
  DAYBOOK_RETURN_IF_ERROR(CheckNameIsFree(view, totals, *field));
  totals.summed.push_back(field);
  absl::StrAppend(&totals.definition, "s", TypedNamesOf({field}));
  return absl::OkStatus();
}

// Totals are kept per owner, so they cannot omit the rows that a rule by caller hides.
absl::Status CheckRulesOfTotals(const ServiceParts& parts, const ViewPart& view) {
  for (const rules::CallerRule& rule : RequirementsOf(parts, view).rules) {
    if (rule.fields.empty()) continue;
    return BadTotals(view, absl::StrCat("would include rows that are only for ", DescribeRule(rule),
                                        ". To give a role the totals of all rows, add Unprotected() and Needs"));
  }
  return absl::OkStatus();
}

projection::internal::Amount AmountOf(const Message& row, const FieldDescriptor& field) {
  const google::protobuf::Reflection& reflection = *row.GetReflection();
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_INT32:
      return absl::int128(reflection.GetInt32(row, &field));
    case FieldDescriptor::CPPTYPE_INT64:
      return absl::int128(reflection.GetInt64(row, &field));
    case FieldDescriptor::CPPTYPE_UINT32:
      return absl::int128(reflection.GetUInt32(row, &field));
    case FieldDescriptor::CPPTYPE_UINT64:
      return absl::int128(reflection.GetUInt64(row, &field));
    case FieldDescriptor::CPPTYPE_FLOAT:
      return static_cast<double>(reflection.GetFloat(row, &field));
    default:
      return reflection.GetDouble(row, &field);
  }
}

std::unique_ptr<Message> GroupOf(const TotalsFields& totals, const Message& row) {
  std::unique_ptr<Message> group(row.New());
  group->CopyFrom(row);
  const google::protobuf::Reflection& reflection = *group->GetReflection();
  std::vector<const FieldDescriptor*> present;
  reflection.ListFields(*group, &present);
  for (const FieldDescriptor* const field : present) {
    const std::optional<TotalsFields::Period> period = totals.PeriodOf(field);
    if (!period) {
      reflection.ClearField(group.get(), field);
    } else if (field->message_type() != nullptr) {
      TruncateToPeriod(*period, *reflection.MutableMessage(group.get(), field));
    }
  }
  group->DiscardUnknownFields();
  return group;
}

}  // namespace

absl::StatusOr<TotalsFields> TotalsFields::Of(const ServiceParts& parts, const ViewPart& view) {
  TotalsFields totals = {.type = view.type};
  if (!view.is_shared) totals.owner = OwnerFieldOf(*view.type->GetDescriptor(), parts.OwnerField());
  totals.definition =
      absl::StrCat("(T", view.type->GetTypeName(), " o", totals.owner == nullptr ? 0 : totals.owner->number());
  for (const totals::Group& group : view.groups) DAYBOOK_RETURN_IF_ERROR(AddGroupField(view, group, totals));
  for (const std::string& name : view.summed) DAYBOOK_RETURN_IF_ERROR(AddSummedField(view, name, totals));
  totals.definition += ")";
  const PathTemplate path(view.path);
  for (const std::string& variable : path.variables()) {
    const FieldDescriptor* const field = view.type->GetDescriptor()->FindFieldByName(variable);
    if (field != nullptr && (field == totals.owner || totals.PeriodOf(field))) continue;
    return BadTotals(view, absl::StrCat("cannot be selected by {", variable, "}: name it in By, or remove it"));
  }
  DAYBOOK_RETURN_IF_ERROR(CheckRulesOfTotals(parts, view));
  return totals;
}

std::optional<TotalsFields::Period> TotalsFields::PeriodOf(const FieldDescriptor* field) const {
  const auto found = std::ranges::find(order, field, &SortField::field);
  if (found == order.end()) return std::nullopt;
  return periods[static_cast<std::size_t>(found - order.begin())];
}

bool TotalsFields::Declares(const FieldDescriptor* field) const {
  return field != nullptr && (field == owner || PeriodOf(field) || std::ranges::count(summed, field) > 0);
}

std::string TotalsFields::Term(std::optional<std::string_view> client) const {
  return client ? absl::StrCat(definition, "=", ToAbsl(*client)) : definition;
}

std::vector<projection::internal::TotalShare> TotalsFields::SharesOf(const Message* row) const {
  projection::internal::TotalShare share = {UnreadableTerm(), "", "", {absl::int128(1)}};
  if (row == nullptr) return {share};
  const std::unique_ptr<Message> group = GroupOf(*this, *row);
  share.term = Term(std::nullopt);
  share.group = codec::SerializeDeterministically(*group);
  // Different texts can have the same sort key.
  const auto hash = Hash128(share.group);
  share.position = SortKeyOf(*group, order) + std::string(hash.begin(), hash.end());
  for (const FieldDescriptor* const field : summed) share.amounts.push_back(AmountOf(*row, *field));
  std::vector<projection::internal::TotalShare> shares = {share};
  if (owner == nullptr) return shares;
  share.term = Term(row->GetReflection()->GetString(*row, owner));
  shares.push_back(std::move(share));
  return shares;
}

void TruncateToPeriod(TotalsFields::Period period, Message& time) {
  const FieldDescriptor* const seconds = time.GetDescriptor()->FindFieldByName("seconds");
  const absl::TimeZone utc = absl::UTCTimeZone();
  absl::CivilDay day = absl::ToCivilDay(absl::FromUnixSeconds(time.GetReflection()->GetInt64(time, seconds)), utc);
  if (period == TotalsFields::Period::kMonth) day = absl::CivilMonth(day);
  if (period == TotalsFields::Period::kYear) day = absl::CivilYear(day);
  time.Clear();
  time.GetReflection()->SetInt64(&time, seconds, absl::ToUnixSeconds(absl::FromCivil(day, utc)));
}

bool HasRealSum(const FieldDescriptor& field) {
  return field.cpp_type() == FieldDescriptor::CPPTYPE_DOUBLE || field.cpp_type() == FieldDescriptor::CPPTYPE_FLOAT;
}

}  // namespace daybook::app::internal
