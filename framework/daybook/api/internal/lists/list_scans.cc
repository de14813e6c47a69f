#include "daybook/api/internal/lists/list_scans.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <map>
#include <string_view>
#include <utility>

#include "daybook/api/internal/stored_rows.h"
#include "daybook/base/status.h"

namespace daybook::app::internal {
namespace {

constexpr std::size_t kSortedInMemoryBytesMax = 16 << 20;
constexpr std::size_t kWordConditionsMax = 16;

IndexCondition CallerTerms(const Message& type, const rules::CallerRule& rule, const std::string& caller) {
  std::vector<std::string> terms;
  for (const std::string& name : rule.fields) {
    const FieldDescriptor* const field = type.GetDescriptor()->FindFieldByName(name);
    const std::unique_ptr<Message> example(type.New());
    if (field->is_repeated()) {
      example->GetReflection()->AddString(example.get(), field, caller);
    } else {
      example->GetReflection()->SetString(example.get(), field, caller);
    }
    terms.push_back(TermOf(*field, *example));
  }
  return {terms};
}

// Of a long search, only the longest parts use the index, because they are the rarest.
void AddWordConditions(const ListCriteria& criteria, std::vector<IndexCondition>& conditions) {
  std::multimap<std::size_t, IndexCondition, std::greater<>> by_length;
  for (const SearchWord& word : criteria.words) {
    for (const std::string& part : word.parts) {
      // A row that has the whole word has its first part too.
      by_length.emplace(part.size(), word.whole.starts_with(part) ? WordCondition(*criteria.list, {part})
                                                                  : WordCondition(*criteria.list, {part, word.whole}));
    }
  }
  while (by_length.size() > kWordConditionsMax) by_length.erase(std::prev(by_length.end()));
  for (auto& [length, condition] : by_length) conditions.push_back(std::move(condition));
}

std::vector<std::string> OwnerTerms(const ListFields& list, const std::vector<std::string>& owners) {
  std::vector<std::string> terms;
  const std::unique_ptr<Message> example(list.type->New());
  for (const std::string& owner : owners) {
    example->GetReflection()->SetString(example.get(), list.owner, owner);
    terms.push_back(TermOf(*list.owner, *example));
  }
  return terms;
}

// Precondition: the field can have each of these values.
std::vector<std::string> ValueTerms(const ListFields& list, const FieldDescriptor& field,
                                    const std::vector<std::string>& texts) {
  std::vector<std::string> terms;
  for (const std::string& text : texts) {
    const std::unique_ptr<Message> example(list.type->New());
    if (SetFromParameter(field, "", text, *example).ok()) terms.push_back(TermOf(field, *example));
  }
  return terms;
}

class SortedRows final : public projection::internal::PositionCursor {
 public:
  void Add(std::string position, std::string key, std::string value) {
    rows_.emplace(std::move(position), Row{std::move(key), std::move(value)});
  }

  absl::StatusOr<bool> Next() override {
    if (rows_.empty()) return false;
    current_ = rows_.extract(rows_.begin());
    return true;
  }
  std::string_view position() const override { return current_.key(); }
  std::string_view key() const override { return current_.mapped().key; }
  std::string_view value() const override { return current_.mapped().value; }

 private:
  struct Row {
    std::string key;
    std::string value;
  };
  std::map<std::string, Row> rows_;  // by position
  std::map<std::string, Row>::node_type current_;
};

}  // namespace

std::optional<std::vector<std::string>> WantedOwners(const FieldDescriptor* owner, const ListCriteria& criteria,
                                                     const ClientSet& readable) {
  if (owner == nullptr) return std::nullopt;
  const auto filter = criteria.values.find(owner);
  if (filter == criteria.values.end()) return readable.IsAll() ? std::nullopt : std::optional(readable.ids());
  std::vector<std::string> owners;
  for (const std::string& client : filter->second.exact) {
    if (readable.Contains(client)) owners.push_back(client);
  }
  return owners;
}

std::optional<std::vector<std::string>> TermsOfReadableRows(const ListCriteria& criteria, const Condition& condition) {
  const ListFields& list = *criteria.list;
  if (!condition.unmet().empty())
    return CallerTerms(*list.type, condition.unmet().front(), condition.caller().name).terms;
  const auto owners = WantedOwners(list.owner, criteria, condition.caller().readable);
  return owners ? std::optional(OwnerTerms(list, *owners)) : std::nullopt;
}

void NarrowByOrder(const SortOrder& order, const ListCriteria& criteria,
                   projection::internal::IndexSelection& selection) {
  for (const SortField& one : order) {
    if (const auto range = criteria.ranges.find(one.field); range != criteria.ranges.end()) {
      selection.end = selection.begin + range->second.at(one.direction).end;
      selection.begin += range->second.at(one.direction).begin;
      return;
    }
    const auto values = criteria.values.find(one.field);
    if (values == criteria.values.end() || values->second.exact.size() != 1) return;
    selection.begin += SortKeyOfValue(*values->second.exact.begin(), *one.field, one.direction);
    selection.end = store::PrefixEnd(selection.begin);
  }
}

ListScans::ListScans(const projection::ReadModel& model, const ViewPart& view, const ListCriteria& criteria,
                     const Condition& condition, std::string prefix, std::string begin)
    : model_(model.Snapshot()),
      view_(view),
      criteria_(criteria),
      list_(*criteria.list),
      condition_(condition),
      readable_(condition.caller().readable),
      prefix_(std::move(prefix)),
      begin_(std::move(begin)) {}

// Returns the conditions of the search and the indexed filters, except the owner's.
std::vector<IndexCondition> ListScans::FilterConditions() const {
  std::vector<IndexCondition> conditions;
  // Without the owners, the length of a page would tell a restricted caller which hidden rows match.
  if (!readable_.IsAll() && !view_.is_shared && list_.owner == nullptr) return conditions;
  for (const rules::CallerRule& rule : condition_.unmet()) {
    conditions.push_back(CallerTerms(*view_.type, rule, condition_.caller().name));
  }
  AddWordConditions(criteria_, conditions);
  for (const auto& [field, values] : criteria_.values) {
    if (field != list_.owner && list_.IsIndexed(field)) conditions.push_back({ValueTerms(list_, *field, values.texts)});
  }
  return conditions;
}

ListScans::Selection ListScans::InKeyOrder() const {
  // Keys that start with a zero byte are the framework's own.
  Selection selection = {FilterConditions(), std::max<std::string>(prefix_, "\1"), store::PrefixEnd(prefix_)};
  if (const auto owners = Owners()) {
    // The clients come first, so that the index never returns another client's row.
    selection.conditions.insert(selection.conditions.begin(), IndexCondition{OwnerTerms(list_, *owners)});
  }
  // A damaged row fails the page, as it does in a scan.
  const std::vector<std::string> unreadable = UnreadableTerms(list_);
  for (IndexCondition& one : selection.conditions) std::ranges::copy(unreadable, std::back_inserter(one.terms));
  return selection;
}

ListScans::Selection ListScans::InSortOrder(const SortOrder& order) const {
  Selection selection;
  std::vector<std::string>& terms = selection.conditions.emplace_back().terms;
  if (const auto owners = Owners()) {
    for (const std::string& owner : *owners) terms.push_back(SortTerm(list_, order, prefix_, owner));
  } else if (readable_.IsAll() || view_.is_shared) {
    terms.push_back(SortTerm(list_, order, prefix_, std::nullopt));
  }
  NarrowByOrder(order, criteria_, selection);
  return selection;
}

// Returns the orders whose first field has a range or a single value. Of an order and its reverse, one is enough.
std::vector<ListScans::Selection> ListScans::NarrowedOrders(const FieldDescriptor* except) const {
  std::vector<Selection> selections;
  for (const SortOrder& order : list_.orders) {
    const SortField& first = order.front();
    if (first.direction == SortDirection::kDescending || first.field == except) continue;
    if (!criteria_.ranges.contains(first.field) && !criteria_.values.contains(first.field)) continue;
    if (Selection selection = InSortOrder(order); !selection.end.empty()) selections.push_back(std::move(selection));
  }
  return selections;
}

ListScans::Cursor ListScans::Walk() const {
  Selection selection = criteria_.order ? InSortOrder(*criteria_.order) : InKeyOrder();
  selection.begin = std::max(selection.begin, begin_);
  return ScanIndex(model_, selection);
}

bool ListScans::UsesIndex() const {
  const auto is_indexed = [&](const auto& filter) { return list_.IsIndexed(filter.first); };
  return !criteria_.words.empty() || std::ranges::any_of(criteria_.values, is_indexed) || Owners();
}

ListScans::Cursor ListScans::WalkTable() const {
  return ScanIndex(model_, Selection{{}, std::max<std::string>({prefix_, "\1", begin_}), store::PrefixEnd(prefix_)});
}

absl::StatusOr<ListScans::Cursor> ListScans::SortInMemory(std::size_t rows_max) const {
  std::vector<Selection> selections = NarrowedOrders(criteria_.order->front().field);
  if (!FilterConditions().empty()) selections.insert(selections.begin(), InKeyOrder());
  for (const Selection& selection : selections) {
    DAYBOOK_ASSIGN_OR_RETURN(const auto keys, FindIndexedKeys(model_, selection, rows_max));
    if (keys) return Sort(*keys);
  }
  return Cursor();
}

absl::StatusOr<ListScans::Cursor> ListScans::Sort(const std::vector<std::string>& keys) const {
  auto sorted = std::make_unique<SortedRows>();
  std::size_t bytes = 0;
  for (const std::string& key : keys) {
    if (!key.starts_with(prefix_)) continue;
    std::string value;
    DAYBOOK_RETURN_IF_ERROR(projection::internal::ReadIndexedRow(model_, key, value));
    if (IsOfOtherType(*view_.type, value)) continue;
    bytes += value.size();
    if (bytes > kSortedInMemoryBytesMax) return Cursor();
    DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<Message> row, ParseRow(view_, value));
    std::string position = SortKeyOf(*row, *criteria_.order) + key;
    if (position >= begin_ && criteria_.Admits(*row)) sorted->Add(std::move(position), key, std::move(value));
  }
  return sorted;
}

absl::StatusOr<std::vector<ListScans::Cursor>> ListScans::WaysToCount() const {
  std::vector<Selection> selections = NarrowedOrders(nullptr);
  const bool has_filter = !FilterConditions().empty();
  // A sort index holds small rows, whereas the owner's term needs a look-up for each.
  if (selections.empty() && !has_filter && Owners() && !list_.orders.empty()) {
    selections.push_back(InSortOrder(list_.orders.front()));
  }
  if (!selections.empty()) DAYBOOK_RETURN_IF_ERROR(CheckAllRowsSorted());
  if (selections.empty() || has_filter) selections.insert(selections.begin(), InKeyOrder());
  std::vector<Cursor> cursors;
  for (const Selection& selection : selections) cursors.push_back(ScanIndex(model_, selection));
  return cursors;
}

absl::Status ListScans::CheckAllRowsSorted() const {
  const Selection unreadable = {{IndexCondition{UnreadableTerms(list_)}}, prefix_, store::PrefixEnd(prefix_)};
  DAYBOOK_ASSIGN_OR_RETURN(const bool found, ScanIndex(model_, unreadable)->Next());
  return found ? UnreadableRow(view_.model, *view_.type) : absl::OkStatus();
}

}  // namespace daybook::app::internal
