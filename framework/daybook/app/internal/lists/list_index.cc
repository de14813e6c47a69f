#include "daybook/app/internal/lists/list_index.h"

#include <google/protobuf/unknown_field_set.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/app/internal/lists/text_folding.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"

namespace daybook::app::internal {
namespace {

using google::protobuf::UnknownField;
using google::protobuf::UnknownFieldSet;
using projection::internal::IndexEntry;

constexpr char kUnreadableTerm[] = "";  // of a row that is not a protobuf message
constexpr std::size_t kWordPrefixBytesMax = 16;
// A row with more word prefixes has the empty prefix instead, which makes it a candidate of every search.
constexpr std::size_t kWordPrefixesMax = 10'000;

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

// Names everything that determines how the fields are parsed: "3:9,5*:9,".
std::string TypedNamesOf(const ListFields::Fields& fields) {
  std::string names;
  for (const FieldDescriptor* const field : fields) {
    absl::StrAppend(&names, field->number(), field->has_presence() ? "?" : "", field->is_repeated() ? "*" : "", ":",
                    static_cast<int>(field->type()), ",");
  }
  return names;
}

std::string ElementTerm(const FieldDescriptor& field, const std::string& exact) {
  return absl::StrCat("e", TypedNamesOf({&field}), "=", exact);
}

std::string WordTermPrefix(const ListFields& list) { return absl::StrCat("w", TypedNamesOf(list.searched), "="); }

ListFields::Fields RepeatedIndexedFields(const ListFields& list) {
  ListFields::Fields fields = list.indexed;
  std::erase_if(fields, [](const FieldDescriptor* field) { return !field->is_repeated(); });
  return fields;
}

// Identifies the entries of a list that depend on its fields' types; "" if it has none.
std::string TypedDefinitionOf(const ListFields& list) {
  const ListFields::Fields repeated = RepeatedIndexedFields(list);
  if (repeated.empty() && list.sorted.empty() && list.searched.empty()) return "";
  return absl::StrCat("(e", TypedNamesOf(repeated), "s", TypedNamesOf(list.sorted), "w", TypedNamesOf(list.searched),
                      "o", list.owner == nullptr ? 0 : list.owner->number(), "p", list.path_variables, ")");
}

// Parses only the declared fields, so that no entry depends on the rest of the schema. Returns null if that fails.
std::unique_ptr<Message> ParseDeclaredFields(const ListFields& list, const UnknownFieldSet& row) {
  UnknownFieldSet declared;
  for (int i = 0; i < row.field_count(); ++i) {
    const FieldDescriptor* const field = list.type->GetDescriptor()->FindFieldByNumber(row.field(i).number());
    if (list.IsIndexed(field) || list.IsSorted(field) || std::ranges::count(list.searched, field) > 0) {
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
  const std::string owner = list.owner == nullptr ? "" : row.GetReflection()->GetString(row, list.owner);
  for (const FieldDescriptor* const field : list.sorted) {
    for (const SortDirection direction : {SortDirection::kAscending, SortDirection::kDescending}) {
      const std::string sort_key = SortKeyOf(row, *field, direction);
      entries.push_back({SortTerm(list, {field, direction}, key, std::nullopt), sort_key});
      if (list.owner != nullptr) entries.push_back({SortTerm(list, {field, direction}, key, owner), sort_key});
    }
  }
}

// Each prefix is a term, so that a search returns its rows in key order, and can be intersected with filters.
void AddWordEntries(const ListFields& list, const Message& row, std::vector<IndexEntry>& entries) {
  const std::vector<std::string> words = WordsOf(row, list.searched);
  const std::string term = WordTermPrefix(list);
  std::set<std::string_view> prefixes;
  for (const std::string_view word : words) {
    const std::string_view longest = word.substr(0, kWordPrefixBytesMax);
    prefixes.insert(longest);
    for (std::size_t size = 1; size < longest.size(); ++size) {
      const bool splits_character = (static_cast<unsigned char>(word[size]) & 0xc0U) == 0x80U;
      if (!splits_character) prefixes.insert(word.substr(0, size));
    }
    if (prefixes.size() > kWordPrefixesMax) return entries.push_back({term});
  }
  for (const std::string_view prefix : prefixes) entries.push_back({absl::StrCat(term, ToAbsl(prefix))});
}

// The indexes of all lists of one read model.
class ModelIndex {
 public:
  void Add(const ListFields& list) {
    for (const FieldDescriptor* const field : list.indexed) {
      if (!field->is_repeated()) fields_.emplace(field->number(), field->has_presence());
    }
    if (const std::string name = TypedDefinitionOf(list); !name.empty()) typed_lists_.emplace(name, list);
  }

  std::string Definition() const {
    std::string definition;
    for (const WireField& field : fields_) absl::StrAppend(&definition, NameOf(field), ",");
    for (const auto& [name, list] : typed_lists_) definition += name;
    return typed_lists_.empty() ? definition : definition + FoldingVersion();
  }

  std::vector<IndexEntry> operator()(std::string_view key, std::string_view bytes) const {
    UnknownFieldSet wire;
    if (!wire.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return {IndexEntry{kUnreadableTerm}};
    std::vector<IndexEntry> entries;
    for (const WireField& field : fields_) entries.push_back({WireTermOf(field, wire)});
    for (const auto& [name, list] : typed_lists_) {
      if (std::cmp_less(std::ranges::count(key, '/'), list.path_variables)) continue;  // no path leads to it
      const std::unique_ptr<Message> row = ParseDeclaredFields(list, wire);
      if (row == nullptr) {
        entries.push_back({name});
        continue;
      }
      for (const FieldDescriptor* const field : RepeatedIndexedFields(list)) {
        for (const std::string& value : ExactValuesOf(*row, *field)) entries.push_back({ElementTerm(*field, value)});
      }
      AddSortEntries(list, key, *row, entries);
      AddWordEntries(list, *row, entries);
    }
    return entries;
  }

 private:
  std::set<WireField> fields_;
  std::map<std::string, ListFields> typed_lists_;  // by TypedDefinitionOf
};

}  // namespace

absl::Status AddIndexes(const ServiceParts& parts, projection::ProjectionRunner& runner) {
  std::map<std::string, ModelIndex> by_model;
  for (const ViewPart& view : parts.views) {
    DAYBOOK_ASSIGN_OR_RETURN(const ListFields list, ListFields::Of(parts, view));
    by_model[parts.FirstVersionOf(view.model)].Add(list);
  }
  for (const std::string& model : runner.Names()) {
    const ModelIndex& index = by_model[parts.FirstVersionOf(model)];
    if (const std::string definition = index.Definition(); !definition.empty())
      runner.Index(model, {definition, index});
  }
  return absl::OkStatus();
}

std::string TermOf(const FieldDescriptor& field, const Message& example) {
  if (field.is_repeated()) return ElementTerm(field, ExactValuesOf(example, field).front());
  UnknownFieldSet wire;
  if (!wire.ParseFromString(example.SerializePartialAsString())) return kUnreadableTerm;
  return WireTermOf({field.number(), field.has_presence()}, wire);
}

IndexCondition WordTerms(const ListFields& list, std::string_view word) {
  const std::string term = WordTermPrefix(list);
  return {absl::StrCat(term, ToAbsl(word.substr(0, kWordPrefixBytesMax))), term};
}

IndexCondition UnreadableTerms(const ListFields& list) {
  IndexCondition terms = {kUnreadableTerm};
  if (const std::string name = TypedDefinitionOf(list); !name.empty()) terms.push_back(name);
  return terms;
}

std::string SortTerm(const ListFields& list, const SortOrder& order, std::string_view key,
                     std::optional<std::string_view> owner) {
  std::size_t path_bytes = 0;
  for (std::size_t i = 0; i < list.path_variables; ++i) path_bytes = key.find('/', path_bytes) + 1;
  std::string term =
      absl::StrCat(order.direction == SortDirection::kAscending ? "+" : "-", TypedNamesOf({order.field}));
  AppendLengthPrefixed(term, key.substr(0, path_bytes));
  if (owner) absl::StrAppend(&term, list.owner->number(), "=", ToAbsl(*owner));
  return term;
}

}  // namespace daybook::app::internal
