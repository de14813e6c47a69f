#include "daybook/api/internal/lists/list_index.h"

#include <google/protobuf/unknown_field_set.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <iterator>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/api/internal/lists/text_folding.h"
#include "daybook/api/internal/totals/totals_fields.h"
#include "daybook/api/internal/wire_fields.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/codec/internal/row_writer.h"
#include "daybook/projection/internal/keys.h"
#include "daybook/projection/internal/runner_access.h"

namespace daybook::app::internal {
namespace {

using google::protobuf::UnknownField;
using google::protobuf::UnknownFieldSet;
using projection::internal::IndexEntry;
using projection::internal::TotalShare;

constexpr char kUnreadableTerm[] = "";  // of a row that is not a protobuf message
constexpr std::size_t kWordBytesMax = 16;
constexpr std::size_t kWordsMax = 5'000;  // a row with more is a candidate of every search instead

// A field's number, and whether an absent value differs from the default one.
using WireField = std::pair<int, bool>;

std::string NameOf(const WireField& field) { return absl::StrCat(field.first, field.second ? "?" : ""); }

// Returns "" for zero.
std::string WireValueOf(const UnknownField& field) {
  if (field.type() == UnknownField::TYPE_LENGTH_DELIMITED) return std::string(field.length_delimited());
  std::uint64_t number = 0;
  if (field.type() == UnknownField::TYPE_VARINT) number = field.varint();
  if (field.type() == UnknownField::TYPE_FIXED32) number = field.fixed32();
  if (field.type() == UnknownField::TYPE_FIXED64) number = field.fixed64();
  return number == 0 ? "" : absl::StrCat(number);
}

std::string WireTermOf(const WireField& field, const UnknownFieldSet& row) {
  int last = row.field_count() - 1;  // the last occurrence counts
  while (last >= 0 && row.field(last).number() != field.first) --last;
  if (last < 0) return absl::StrCat(NameOf(field), field.second ? "" : "=");
  return absl::StrCat(NameOf(field), "=", WireValueOf(row.field(last)));
}

std::string ElementTerm(const FieldDescriptor& field, const std::string& exact) {
  return absl::StrCat("e", TypedNamesOf({&field}), "=", exact);
}

std::string WordTerm(const ListFields& list) { return absl::StrCat("W", TypedNamesOf(list.searched), "="); }

std::string TooManyWordsTerm(const ListFields& list) { return absl::StrCat("w", TypedNamesOf(list.searched), "="); }

std::string TypedNameOf(const SortOrder& order) {
  std::string name;
  for (const SortField& one : order) {
    absl::StrAppend(&name, one.direction == SortDirection::kAscending ? "+" : "-", TypedNamesOf({one.field}));
  }
  return name;
}

ListFields::Fields RepeatedIndexedFields(const ListFields& list) {
  ListFields::Fields fields = list.indexed;
  std::erase_if(fields, [](const FieldDescriptor* field) { return !field->is_repeated(); });
  return fields;
}

bool IsSortedOrSearched(const ListFields& list) { return !list.orders.empty() || !list.searched.empty(); }

// Identifies the entries of a list that depend on its fields' types; "" if it has none.
std::string TypedDefinitionOf(const ListFields& list) {
  const ListFields::Fields repeated = RepeatedIndexedFields(list);
  if (repeated.empty() && !IsSortedOrSearched(list)) return "";
  std::string orders;
  for (const SortOrder& order : list.orders) absl::StrAppend(&orders, TypedNameOf(order), ";");
  return absl::StrCat("(e", TypedNamesOf(repeated), "s", orders, list.searched.empty() ? "w" : WordTerm(list), "o",
                      list.owner == nullptr ? 0 : list.owner->number(), "p", list.path_variables,
                      list.has_other_types ? absl::StrCat("t", list.type->GetTypeName()) : "", ")");
}

// Parses only the declared fields, so that no entry depends on the rest of the schema. Returns null if that fails.
template <class Fields>
std::unique_ptr<Message> ParseDeclaredFields(const Fields& list, const UnknownFieldSet& row) {
  UnknownFieldSet declared;
  for (int i = 0; i < row.field_count(); ++i) {
    if (list.Declares(list.type->GetDescriptor()->FindFieldByNumber(row.field(i).number()))) {
      declared.AddField(row.field(i));
    }
  }
  std::string bytes;
  std::unique_ptr<Message> message(list.type->New());
  if (!declared.SerializeToString(&bytes) || !message->ParsePartialFromString(bytes)) return nullptr;
  return message;
}

// The store reads only forwards, so each direction has entries of its own.
void AddSortEntries(const ListFields& list, std::string_view key, const Message& row,
                    std::vector<IndexEntry>& entries) {
  using projection::internal::SortEntry;
  const std::string owner = list.owner == nullptr ? "" : row.GetReflection()->GetString(row, list.owner);
  for (const SortOrder& order : list.orders) {
    const std::string sort_key = SortKeyOf(row, order);
    entries.push_back(SortEntry(SortTerm(list, order, key, std::nullopt), sort_key));
    if (list.owner != nullptr) entries.push_back(SortEntry(SortTerm(list, order, key, owner), sort_key));
  }
}

void AddSearchEntries(const ListFields& list, const Message& row, std::vector<IndexEntry>& entries) {
  const SearchText text = SearchTextOf(row, list.searched);
  const std::set<std::string_view> words = text.Beginnings(kWordBytesMax, kWordsMax);
  if (words.size() > kWordsMax) return entries.push_back({TooManyWordsTerm(list)});
  projection::internal::AddWordEntries(WordTerm(list), words, entries);
}

// The indexes of all lists and totals of one read model.
class ModelIndex {
 public:
  void Add(const ListFields& list) {
    for (const FieldDescriptor* const field : list.indexed) {
      if (field->is_repeated()) continue;
      auto& types = fields_[{field->number(), field->has_presence()}];
      if (list.has_other_types) types.emplace(list.type->GetTypeName(), list.type);
    }
    if (const std::string name = TypedDefinitionOf(list); !name.empty()) typed_lists_.emplace(name, list);
    NoteDeclared(list);
  }

  void Add(const TotalsFields& totals) {
    totals_.emplace(totals.definition, totals);
    NoteDeclared(totals);
  }
  bool has_totals() const { return !totals_.empty(); }

  std::string Definition() const {
    std::string definition;
    for (const auto& [field, types] : fields_) {
      definition += NameOf(field);
      for (const auto& [name, type] : types) absl::StrAppend(&definition, " ", name);
      definition += ",";
    }
    for (const auto& [name, list] : typed_lists_) definition += name;
    for (const auto& [name, totals] : totals_) definition += name;
    return typed_lists_.empty() && totals_.empty() ? definition : definition + FoldingVersion();
  }

  std::vector<IndexEntry> EntriesOf(std::string_view key, std::string_view bytes) const {
    UnknownFieldSet wire;
    std::vector<IndexEntry> entries;
    if (!wire.ParseFromString(DeclaredPartOf(bytes))) {
      entries.push_back({kUnreadableTerm});
      for (const auto& [name, list] : typed_lists_) {
        if (IsSortedOrSearched(list)) entries.push_back({name});
      }
      return entries;
    }
    const auto is_rows_type = [&](const auto& type) {
      return codec::internal::RowBytesAs(*type.second, bytes).has_value();
    };
    for (const auto& [field, types] : fields_) {
      if (types.empty() || std::ranges::any_of(types, is_rows_type)) entries.push_back({WireTermOf(field, wire)});
    }
    for (const auto& [name, list] : typed_lists_) {
      if (std::cmp_less(std::ranges::count(key, '/'), list.path_variables)) continue;  // no path leads to it
      if (!codec::internal::RowBytesAs(*list.type, bytes)) continue;
      const std::unique_ptr<Message> row = ParseDeclaredFields(list, wire);
      if (row == nullptr) {
        entries.push_back({name});
        continue;
      }
      for (const FieldDescriptor* const field : RepeatedIndexedFields(list)) {
        for (const std::string& value : ExactValuesOf(*row, *field)) entries.push_back({ElementTerm(*field, value)});
      }
      AddSortEntries(list, key, *row, entries);
      AddSearchEntries(list, *row, entries);
    }
    return entries;
  }

  std::vector<TotalShare> SharesOf(std::string_view bytes) const {
    UnknownFieldSet wire;
    const bool is_message = wire.ParseFromString(DeclaredPartOf(bytes));
    std::vector<TotalShare> shares;
    for (const auto& [name, totals] : totals_) {
      if (!codec::internal::RowBytesAs(*totals.type, bytes)) continue;
      const std::unique_ptr<Message> row = is_message ? ParseDeclaredFields(totals, wire) : nullptr;
      std::ranges::move(totals.SharesOf(row.get()), std::back_inserter(shares));
    }
    return shares;
  }

  bool HaveSameEntries(std::string_view bytes, std::string_view other) const {
    return DeclaredPartOf(bytes) == DeclaredPartOf(other);
  }

  bool HasCoveringEntries() const {
    return std::ranges::any_of(typed_lists_, [](const auto& named) { return !named.second.orders.empty(); });
  }

 private:
  template <class Fields>
  void NoteDeclared(const Fields& fields) {
    const google::protobuf::Descriptor& type = *fields.type->GetDescriptor();
    for (int i = 0; i < type.field_count(); ++i) {
      if (fields.Declares(type.field(i))) declared_.insert(type.field(i)->number());
    }
  }

  // Returns all of a row that its entries depend on: its type and its declared fields, or else the whole row.
  std::string DeclaredPartOf(std::string_view bytes) const {
    std::string part(codec::internal::TypeMarkIn(bytes));
    for (std::string_view wire = bytes.substr(part.size()); !wire.empty();) {
      const char* const begin = wire.data();
      std::uint64_t tag = 0;
      if (std::string_view value; !ConsumeWireField(wire, tag, value)) return std::string(bytes);
      if (declared_.contains(static_cast<int>(tag >> 3U))) part.append(begin, wire.data());
    }
    return part;
  }

  std::set<int> declared_;                                             // the numbers of all fields that have entries
  std::map<WireField, std::map<std::string, const Message*>> fields_;  // with their types, if the model has several
  std::map<std::string, ListFields> typed_lists_;                      // by TypedDefinitionOf
  std::map<std::string, TotalsFields> totals_;                         // by definition
};

// Returns them by the first version of each read model.
absl::StatusOr<std::map<std::string, ModelIndex>> DeclaredIndexes(const ServiceParts& parts) {
  std::map<std::string, ModelIndex> by_model;
  for (const ViewPart& view : parts.views) {
    DAYBOOK_ASSIGN_OR_RETURN(const ListFields list, ListFields::Of(parts, view));
    ModelIndex& index = by_model[parts.FirstVersionOf(view.model)];
    index.Add(list);
    if (view.kind != ViewPart::Kind::kTotals) continue;
    DAYBOOK_ASSIGN_OR_RETURN(const TotalsFields totals, TotalsFields::Of(parts, view));
    index.Add(totals);
  }
  return by_model;
}

}  // namespace

std::string TypedNamesOf(const ListFields::Fields& fields) {
  std::string names;
  for (const FieldDescriptor* const field : fields) {
    absl::StrAppend(&names, field->number(), field->has_presence() ? "?" : "", field->is_repeated() ? "*" : "", ":",
                    static_cast<int>(field->type()), ",");
  }
  return names;
}

absl::Status AddIndexes(const ServiceParts& parts, projection::ProjectionRunner& runner) {
  DAYBOOK_ASSIGN_OR_RETURN(auto by_model, DeclaredIndexes(parts));
  for (const std::string& model : runner.Names()) {
    const ModelIndex& index = by_model[parts.FirstVersionOf(model)];
    projection::internal::RowIndex stored = {index.Definition(), std::bind_front(&ModelIndex::EntriesOf, index),
                                             std::bind_front(&ModelIndex::HaveSameEntries, index)};
    stored.has_covering_entries = index.HasCoveringEntries();
    if (index.has_totals()) stored.shares_of = std::bind_front(&ModelIndex::SharesOf, index);
    if (!stored.definition.empty()) projection::internal::RunnerAccess::Index(runner, model, stored);
  }
  return absl::OkStatus();
}

absl::StatusOr<Findings> PlanIndexes(const ServiceParts& parts, const projection::ProjectionRunner& runner) {
  DAYBOOK_ASSIGN_OR_RETURN(auto by_model, DeclaredIndexes(parts));
  Findings findings;
  for (const std::string& name : runner.ServedNames()) {
    DAYBOOK_ASSIGN_OR_RETURN(const projection::ReadModel model, runner.Model(name));
    // A model that is new, or known to be wrong, is built whole.
    if (model.ReachedPosition().value_or(Position()) == Position()) continue;
    const std::string mark = model.Get(projection::internal::kIndexMarkKey).value_or(std::nullopt).value_or("");
    std::string_view rest = mark;
    std::string_view stored;
    if (!ConsumeLengthPrefixed(rest, stored)) stored = "";
    if (stored == by_model[parts.FirstVersionOf(name)].Definition()) continue;
    findings.push_back({Finding::Action::kRebuild,
                        absl::StrCat("the indexes and totals of ", name,
                                     ", because their declarations have changed. Its routes return 503 meanwhile")});
  }
  return findings;
}

std::string TermOf(const FieldDescriptor& field, const Message& example) {
  if (field.is_repeated()) return ElementTerm(field, ExactValuesOf(example, field).front());
  UnknownFieldSet wire;
  if (!wire.ParseFromString(example.SerializePartialAsString())) return kUnreadableTerm;
  return WireTermOf({field.number(), field.has_presence()}, wire);
}

IndexCondition WordCondition(const ListFields& list, std::initializer_list<std::string_view> prefixes) {
  IndexCondition condition = {{TooManyWordsTerm(list)}};
  for (const std::string_view prefix : prefixes) {
    condition.prefixes.push_back({WordTerm(list), std::string(prefix.substr(0, kWordBytesMax))});
  }
  return condition;
}

std::vector<std::string> UnreadableTerms(const ListFields& list) {
  if (IsSortedOrSearched(list)) return {TypedDefinitionOf(list)};  // each term costs every page a seek
  std::vector<std::string> terms = {kUnreadableTerm};
  if (const std::string name = TypedDefinitionOf(list); !name.empty()) terms.push_back(name);
  return terms;
}

std::string SortTerm(const ListFields& list, const SortOrder& order, std::string_view key,
                     std::optional<std::string_view> owner) {
  std::size_t path_bytes = 0;
  for (std::size_t i = 0; i < list.path_variables; ++i) path_bytes = key.find('/', path_bytes) + 1;
  std::string term = TypedNameOf(order);
  AppendLengthPrefixed(term, key.substr(0, path_bytes));
  if (owner) absl::StrAppend(&term, list.owner->number(), "=", ToAbsl(*owner));
  return term;
}

}  // namespace daybook::app::internal
