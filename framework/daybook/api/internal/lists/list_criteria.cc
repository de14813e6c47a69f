#include "daybook/api/internal/lists/list_criteria.h"

#include <algorithm>
#include <cstddef>
#include <memory>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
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

absl::Status AddFilterValue(const FieldDescriptor& field, const std::string& text, ListCriteria& criteria) {
  if (!TakesParameter(field)) return BadParameter(field.name(), "the rows cannot be filtered by this field.");
  const std::unique_ptr<Message> example(criteria.list->type->New());
  DAYBOOK_RETURN_IF_ERROR(SetFromParameter(field, field.name(), text, *example));
  ListCriteria::Values& values = criteria.values[&field];
  const bool is_new = values.exact.insert(ExactValuesOf(*example, field).front()).second;
  if (is_new && criteria.list->IsIndexed(&field)) values.terms.push_back(TermOf(field, *example));
  if (values.exact.size() <= kFilterValuesMax) return absl::OkStatus();
  return BadParameter(field.name(), absl::StrCat("expected at most ", kFilterValuesMax, " values."));
}

absl::Status AddRangeBound(const std::string& name, const std::string& text, ListCriteria& criteria) {
  const std::size_t dot = name.find('.');
  const FieldDescriptor* const field = criteria.list->type->GetDescriptor()->FindFieldByName(name.substr(0, dot));
  if (field == nullptr) return BadParameter(name, "there is no such parameter here.");
  if (!TakesRange(*field)) {
    return BadParameter(name, "only numbers, text and times have ranges, and nested fields have no filters.");
  }
  const std::string comparison = name.substr(dot + 1);
  if (std::ranges::count(kRangeOperators, comparison) == 0) {
    return BadParameter(name, "a range ends with .gt, .gte, .lt or .lte.");
  }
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
  std::string folded = FoldText(text);
  absl::StripAsciiWhitespace(&folded);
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
  const auto contains = [&](const std::string& text) { return absl::StrContains(FoldText(text), criteria.symbols); };
  return std::ranges::any_of(criteria.list->searched, [&](const FieldDescriptor* field) {
    return std::ranges::any_of(ExactValuesOf(row, *field), contains);
  });
}

// Applies a parameter that is not the name of a field.
absl::Status AddListOption(const std::string& name, const std::string& text, ListCriteria& criteria) {
  if (name == criteria.list->ParameterName("sort")) return SetSortOrder(name, text, criteria);
  if (name == criteria.list->ParameterName("q")) return SetSearch(name, text, criteria);
  return AddRangeBound(name, text, criteria);
}

}  // namespace

absl::StatusOr<ListCriteria> ListCriteria::Parse(const ListFields& list,
                                                 const std::vector<std::pair<std::string, std::string>>& parameters) {
  ListCriteria criteria = {&list};
  std::set<std::string_view> options;
  for (const auto& [name, text] : parameters) {
    if (const FieldDescriptor* const field = list.type->GetDescriptor()->FindFieldByName(name)) {
      DAYBOOK_RETURN_IF_ERROR(AddFilterValue(*field, text, criteria));
      continue;
    }
    if (!options.insert(name).second) return BadParameter(name, "must not be given more than once.");
    DAYBOOK_RETURN_IF_ERROR(AddListOption(name, text, criteria));
  }
  // In key order, a range would have to scan.
  for (const SortOrder& order : list.orders) {
    const bool is_plain = order.size() == 1 && order.front().direction == SortDirection::kAscending;
    if (!criteria.order && is_plain && criteria.ranges.contains(order.front().field)) criteria.order = order;
  }
  return criteria;
}

bool ListCriteria::Admits(const Message& row) const {
  for (const auto& [field, wanted] : values) {
    const auto is_wanted = [&exact = wanted.exact](const std::string& value) { return exact.contains(value); };
    if (std::ranges::none_of(ExactValuesOf(row, *field), is_wanted)) return false;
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
