#include "consolidation/apply/implied_rules.h"

#include <optional>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/substitute.h"
#include "consolidation/apply/nested_sets.h"
#include "consolidation/plan.h"
#include "consolidation/references/names.h"
#include "consolidation/references/rules.h"

namespace tables::apply {
namespace {

constexpr char kFlagWords[] = "default primary home homepage main current master root";
constexpr char kNameWords[] =
    "barcode code codename domain email guid handle host hostname identifier isbn key label login name no nr number "
    "path permalink ref reference sku slug token uid upc uri url username uuid";
constexpr char kScopeWords[] =
    "app category country currency group kind lang language locale module namespace scope section site tenant type";

// Some types, such as json, cannot be grouped.
std::string ValueSql(const Column& column) {
  const bool is_native = column.source.type() != v1::TEXT || column.source.sql_type().ends_with("citext");
  return absl::StrCat("t.", column.sql, is_native ? "" : R"(::text COLLATE "C")");
}

const v1::Uniqueness* DecisionOn(const Table& table, std::size_t column) {
  for (const v1::Uniqueness& decision : table.planned.unique()) {
    if (decision.column() == table.columns[column].source.name()) return &decision;
  }
  return nullptr;
}

std::optional<ImpliedRule> RootRule(const Table& table) {
  const Reference* const parent = ParentReference(table);
  const int length = table.planned.tree().step_length();
  std::string condition;
  if (table.tree_column && length > 0) {
    condition = absl::StrCat("length(", table.List({*table.tree_column}, "t."), ") = ", length);
  } else if (parent != nullptr) {
    condition = table.List(parent->columns, "t.") + " IS NULL";
  } else if (const auto left = LeftColumn(table)) {
    condition = table.List({*left}, "t.") + " = 1";
  }
  if (condition.empty()) return std::nullopt;
  if (table.tree_column) return ImpliedRule{ImpliedRule::kRoot, *table.tree_column, condition, "", true};
  if (parent == nullptr) return std::nullopt;
  return ImpliedRule{ImpliedRule::kRoot, parent->columns.front(), condition};
}

// An identifier can have any name. Its values are then single words, or integers that count nothing.
std::optional<ImpliedRule> ValueRule(const Table& table, std::size_t index) {
  const v1::Column& column = table.columns[index].source;
  const auto translates_it = [&](const v1::LooseReference& reference) {
    return reference.column() == column.name() && reference.path().empty();
  };
  if (table.CountReferences(index) > 0 || index == table.tree_column || absl::c_linear_search(table.key, index) ||
      absl::c_any_of(table.planned.loose_references(), translates_it))
    return std::nullopt;
  if (column.type() == v1::INTEGER &&
      (IsNamedLikeQuantity(column.name()) || HasWord(column.name(), "lft left nleft rght rgt right nright")))
    return std::nullopt;
  const std::string value = ValueSql(table.columns[index]);
  const std::string is_word = absl::Substitute(R"(octet_length($0::text) <= 255 AND $0::text ~ '^\S+$$')", value);
  return ImpliedRule{ImpliedRule::kValue, index, is_word, value};
}

// Applications often look up addresses and user names in any case.
ImpliedRule IgnoringCase(const Table& table, ImpliedRule rule) {
  rule.value = absl::StrCat("lower(btrim(t.", table.columns[rule.column].sql, R"(::text)) COLLATE "C")");
  rule.ignores_case = true;
  return rule;
}

// A status such as "default" marks a single row, while the column's other values repeat.
ImpliedRule FlagValueRule(const Table& table, std::size_t index) {
  ImpliedRule rule = IgnoringCase(table, {ImpliedRule::kFlag, index, ""});
  rule.condition = absl::StrCat(rule.value, " IN ('", absl::StrReplaceAll(kFlagWords, {{" ", "', '"}}), "')");
  return rule;
}

std::optional<ImpliedRule> ColumnRule(const Table& table, std::size_t index) {
  const Column& column = table.columns[index];
  const std::string& name = column.source.name();
  const std::vector<std::string> words = WordsOf(name);
  const std::string value = ValueSql(column);
  const bool is_scalar = column.source.type() == v1::INTEGER || IsPlainText(column.source) ||
                         HasWord(column.source.sql_type(), "uuid citext");
  if (index == table.key.front()) return ImpliedRule{ImpliedRule::kOnlyRow, index, "true"};
  const Reference* const parent = ParentReference(table);
  if (parent != nullptr && parent->columns.front() == index) return std::nullopt;
  if (words.empty() || name == "is_superuser" || name == "is_staff") return std::nullopt;
  if (column.source.sql_type() == "boolean")
    return ImpliedRule{ImpliedRule::kFlag, index, value, "", HasWord(name, kFlagWords)};
  if (ForeignKeyOf(table.planned, name) != nullptr)
    return ImpliedRule{ImpliedRule::kReference, index, value + " IS NOT NULL", value};
  if (is_scalar && (words.front() == "is" || HasWord(words.back(), "default primary flag")))
    return ImpliedRule{ImpliedRule::kFlag, index, "lower(" + value + "::text) IN ('1', 't', 'true', 'y', 'yes')"};
  const bool is_name = is_scalar && HasWord(words.back(), kNameWords) && !HasWord(name, "first last middle given");
  if (!is_name && !absl::c_linear_search(table.copied_serials, index) && DecisionOn(table, index) == nullptr)
    return is_scalar ? ValueRule(table, index) : std::nullopt;
  return ImpliedRule{ImpliedRule::kName, index, value + "::text <> ''", value};
}

}  // namespace

std::vector<ImpliedRule> ImpliedRulesOf(const Table& table) {
  std::vector<ImpliedRule> rules;
  const std::optional<ImpliedRule> root = RootRule(table);
  for (const std::size_t index : table.all) {
    const v1::Uniqueness* const decision = DecisionOn(table, index);
    if (decision != nullptr && decision->per().empty()) continue;
    const v1::Column& column = table.columns[index].source;
    if (column.type() == v1::TEXT && !column.as_text()) rules.push_back(FlagValueRule(table, index));
    const auto rule = root && root->column == index ? root : ColumnRule(table, index);
    if (!rule) continue;
    rules.push_back(*rule);
    if (IsPlainText(column) && (rule->kind == ImpliedRule::kName || rule->kind == ImpliedRule::kValue))
      rules.push_back(IgnoringCase(table, *rule));
  }
  return rules;
}

Columns ScopesOf(const Table& table, const ImpliedRule& rule) {
  if (rule.kind == ImpliedRule::kOnlyRow || rule.kind == ImpliedRule::kReference) return {};
  Columns scopes = table.all;
  std::erase_if(scopes, [&](std::size_t index) {
    const v1::Column& column = table.columns[index].source;
    if (index == rule.column || table.key == Columns{index}) return true;
    // Almost any column is unique within some reference.
    if (rule.kind == ImpliedRule::kValue && !HasWord(column.name(), kScopeWords)) return true;
    if (index == table.tree_column) return table.planned.tree().step_length() == 0;
    const bool is_scalar = IsNumber(column) || IsPlainText(column) || column.sql_type() == "uuid";
    return table.CountReferences(index) == 0 &&
           !(is_scalar && (IsNamedLikeReference(column.name()) || HasWord(column.name(), kScopeWords)));
  });
  return scopes;
}

std::string ScopeSql(const Table& table, std::size_t column) {
  const int length = column == table.tree_column ? table.planned.tree().step_length() : 0;
  const std::string value = ValueSql(table.columns[column]);
  return length == 0 ? value : absl::StrCat("left(", value, ", -", length, ")");
}

Columns DeclaredScope(const Table& table, const ImpliedRule& rule) {
  const v1::Uniqueness* const decision = DecisionOn(table, rule.column);
  if (decision == nullptr) return {};
  Columns scope;
  for (const std::string& name : decision->per()) {
    if (const auto index = table.Find(name)) scope.push_back(*index);
  }
  return scope;
}

}  // namespace tables::apply
