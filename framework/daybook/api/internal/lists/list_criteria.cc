#include "daybook/api/internal/lists/list_criteria.h"

#include <algorithm>
#include <cstddef>
#include <memory>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/api/internal/lists/text_folding.h"
#include "daybook/api/internal/reads.h"
#include "daybook/base/status.h"
#include "daybook/store/key_value.h"

namespace daybook::app::internal {
namespace {

constexpr std::size_t kFilterValuesMax = 100;
constexpr std::size_t kSearchWordsMax = 256;

absl::Status AddFilterValue(const FieldDescriptor& field, const std::string& name, const std::string& text,
                            const ListFields& list, ListCriteria::Values& values) {
  if (!TakesParameter(field)) return BadParameter(name, "a nested message has only the filter .empty.");
  const std::unique_ptr<Message> example(list.type->New());
  DAYBOOK_RETURN_IF_ERROR(SetFromParameter(field, name, text, *example));
  const bool is_new = values.exact.insert(ExactValuesOf(*example, field).front()).second;
  if (is_new) values.texts.push_back(text);
  if (values.exact.size() <= kFilterValuesMax) return absl::OkStatus();
  return BadParameter(name, absl::StrCat("expected at most ", kFilterValuesMax, " values."));
}

absl::Status SetEmptiness(const FieldDescriptor& field, const std::string& name, const std::string& text,
                          ListCriteria& criteria) {
  bool is_empty = false;
  if (!absl::SimpleAtob(text, &is_empty)) return BadParameter(name, "expected true or false.");
  criteria.emptiness[&field] = is_empty;
  return absl::OkStatus();
}

absl::Status AddRangeBound(const FieldDescriptor* field, const std::string& name, const std::string& text,
                           ListCriteria& criteria) {
  const std::string comparison = name.substr(field->name().size() + 1);
  if (std::ranges::count(kRangeOperators, comparison) == 0) {
    return BadParameter(
        name, "a filter ends with .ne, .empty, .prefix, .gt, .gte, .lt or .lte, and nested fields have none.");
  }
  if (!TakesRange(*field)) return BadParameter(name, "only numbers, text and times have ranges.");
  // A shorter bound compares with a truncated sort key as it does with the whole text.
  if (FoldText(text).size() >= kSortedTextBytesMax) {
    return BadParameter(name, absl::StrCat("expected fewer than ", kSortedTextBytesMax, " bytes."));
  }
  const std::unique_ptr<Message> example(criteria.list->type->New());
  DAYBOOK_RETURN_IF_ERROR(SetFromParameter(*field, name, text, *example));
  const bool is_inclusive = comparison.ends_with('e');
  for (const SortDirection direction : {SortDirection::kAscending, SortDirection::kDescending}) {
    const std::string key = SortKeyOf(*example, *field, direction);
    if (key == kAbsentSortKey) return BadParameter(name, "expected a number.");
    ListCriteria::Span& span = criteria.ranges[field][direction];
    if (comparison.starts_with('g') == (direction == SortDirection::kAscending)) {
      span.begin = std::max(span.begin, is_inclusive ? key : store::PrefixEnd(key));
    } else {
      span.end = std::min(span.end, is_inclusive ? store::PrefixEnd(key) : key);
    }
  }
  return absl::OkStatus();
}

absl::Status SetSortOrder(const std::string& name, const std::string& text, ListCriteria& criteria) {
  const ListFields& list = *criteria.list;
  if (list.orders.empty()) return BadParameter(name, "this list has no sort fields. Omit the parameter.");
  criteria.order = ParseSortOrder(*list.type->GetDescriptor(), text);
  if (std::ranges::count(list.orders, *criteria.order) > 0) return absl::OkStatus();
  const auto quote_several = [](std::string* out, const std::string& value) {
    out->append(value.find(',') == std::string::npos ? value : '"' + value + '"');
  };
  return BadParameter(name,
                      absl::StrCat("expected one of ", absl::StrJoin(list.SortValues(), ", ", quote_several), "."));
}

absl::Status SetSearch(const std::string& name, const std::string& text, ListCriteria& criteria) {
  std::string folded = FoldPhrase(text);
  if (folded.empty()) return absl::OkStatus();
  if (criteria.list->searched.empty()) return BadParameter(name, "this list has no search fields. Omit the parameter.");
  criteria.words = SearchWordsOf(text);
  if (criteria.words.empty()) criteria.symbols = std::move(folded);
  std::size_t parts = 0;
  for (const SearchWord& word : criteria.words) parts += word.parts.size();
  if (parts <= kSearchWordsMax) return absl::OkStatus();
  return BadParameter(name, absl::StrCat("expected at most ", kSearchWordsMax, " words."));
}

bool ContainsSymbols(const Message& row, const ListCriteria& criteria) {
  const auto contains = [&](const std::string& text) { return absl::StrContains(FoldPhrase(text), criteria.symbols); };
  return std::ranges::any_of(criteria.list->searched, [&](const FieldDescriptor* field) {
    return std::ranges::any_of(ExactValuesOf(row, *field), contains);
  });
}

bool HasOperator(std::string_view name, const FieldDescriptor& field, std::string_view suffix) {
  return name.substr(field.name().size() + 1) == suffix;
}

// Applies a parameter that cannot be repeated. `field` is the one before its dot, or null.
absl::Status AddListOption(const FieldDescriptor* field, const std::string& name, const std::string& text,
                           ListCriteria& criteria) {
  if (name == criteria.list->ParameterName("sort")) return SetSortOrder(name, text, criteria);
  if (name == criteria.list->ParameterName("q")) return SetSearch(name, text, criteria);
  if (field == nullptr) return BadParameter(name, "there is no such parameter here.");
  if (HasOperator(name, *field, kEmptyOperator)) return SetEmptiness(*field, name, text, criteria);
  if (!HasOperator(name, *field, kPrefixOperator)) return AddRangeBound(field, name, text, criteria);
  if (field->type() != FieldDescriptor::TYPE_STRING) return BadParameter(name, "only text has a prefix.");
  if (std::string prefix = FoldPhrase(text); !prefix.empty()) criteria.prefixes[field] = std::move(prefix);
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<ListCriteria> ListCriteria::Parse(const ListFields& list,
                                                 const std::vector<std::pair<std::string, std::string>>& parameters) {
  ListCriteria criteria = {&list};
  std::set<std::string_view> options;
  for (const auto& [name, text] : parameters) {
    const FieldDescriptor* const field = list.type->GetDescriptor()->FindFieldByName(name.substr(0, name.find('.')));
    if (field != nullptr && name == field->name()) {
      DAYBOOK_RETURN_IF_ERROR(AddFilterValue(*field, name, text, list, criteria.values[field]));
    } else if (field != nullptr && HasOperator(name, *field, kNotEqualOperator)) {
      DAYBOOK_RETURN_IF_ERROR(AddFilterValue(*field, name, text, list, criteria.excluded[field]));
    } else {
      if (!options.insert(name).second) return BadParameter(name, "must not be given more than once.");
      DAYBOOK_RETURN_IF_ERROR(AddListOption(field, name, text, criteria));
    }
  }
  // In key order, a range would have to scan.
  for (const SortOrder& order : list.orders) {
    const bool is_plain = order.size() == 1 && order.front().direction == SortDirection::kAscending;
    if (!criteria.order && is_plain && criteria.ranges.contains(order.front().field)) criteria.order = order;
  }
  return criteria;
}

bool ListCriteria::Admits(const Message& row, const ExactRow* exact) const {
  const auto has_any = [&](const FieldDescriptor& field, const Values& given) {
    if (exact == nullptr) return HasAnyValue(row, field, given.exact);
    const std::vector<std::string>& own = (*exact)[static_cast<std::size_t>(field.index())];
    if (given.exact.size() == 1) return std::ranges::contains(own, *given.exact.begin());
    return std::ranges::any_of(own, [&](const std::string& value) { return given.exact.contains(value); });
  };
  for (const auto& [field, wanted] : values) {
    if (!has_any(*field, wanted)) return false;
  }
  for (const auto& [field, unwanted] : excluded) {
    if (has_any(*field, unwanted)) return false;
  }
  for (const auto& [field, is_empty] : emptiness) {
    if (IsEmptyField(row, *field) != is_empty) return false;
  }
  for (const auto& [field, prefix] : prefixes) {
    const auto has_prefix = [&](const std::string& text) { return FoldPhrase(text).starts_with(prefix); };
    if (std::ranges::none_of(ExactValuesOf(row, *field), has_prefix)) return false;
  }
  for (const auto& [field, range] : ranges) {
    const Span& span = range.at(SortDirection::kAscending);
    const auto is_inside = [&span, type = field](const std::string& exact) {
      const std::string key = SortKeyOfValue(exact, *type, SortDirection::kAscending);
      return key >= span.begin && key < span.end;
    };
    if (std::ranges::none_of(ExactValuesOf(row, *field), is_inside)) return false;
  }
  if (words.empty()) return symbols.empty() || ContainsSymbols(row, *this);
  const SearchText text = SearchTextOf(row, list->searched);
  return std::ranges::all_of(words, [&](const SearchWord& word) { return text.Matches(word); });
}

}  // namespace daybook::app::internal
