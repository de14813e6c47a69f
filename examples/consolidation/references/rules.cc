#include "consolidation/references/rules.h"

#include <map>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "consolidation/plan.h"
#include "consolidation/references/copies.h"
#include "consolidation/references/names.h"

namespace tables {
namespace {

constexpr int kStepLengthMax = 12;  // fits into 63 bits

// A row must wait for its parent if a constraint involves the column, or if the parent gives it its identity or type.
bool NeedsParent(const v1::Plan& schema, const v1::Table& table, const v1::Column& column, const std::string& target) {
  if (Refers(*FindTable(schema, table.name()), column.name())) return true;
  const v1::Table* const parent = FindTable(schema, target);
  if (parent == nullptr || parent->primary_key_size() != 1) return true;  // CheckPlan reports it
  const v1::Column* const key = FindColumn(*parent, parent->primary_key(0));
  if (key == nullptr || key->type() != column.type() || column.sql_type().ends_with("[]")) return false;
  for (const v1::Table& child : schema.tables()) {
    for (const v1::Reference& reference : child.references()) {
      if (reference.table() == table.name() && Lists(reference.to(), column.name())) return true;
    }
  }
  return HoldsContentTypes(*parent) || key->sql_type().ends_with("citext") ||
         (table.primary_key_size() == 1 && table.primary_key(0) == column.name());
}

// These return what is wrong, or "".
std::string CheckParent(const v1::Plan& plan, std::string& name) {
  const v1::Table* const parent = FindTable(plan, name);
  if (parent == nullptr) return " refers to " + name + ", which is not in the plan. Add it, or choose none.";
  name = parent->name();
  return parent->primary_key_size() == 1 ? "" : " refers to " + name + ", whose key must have one column.";
}

std::string CheckLoose(const v1::Plan& plan, const v1::Table& table, v1::LooseReference& reference) {
  const v1::Column* const column = FindColumn(table, reference.column());
  if (column == nullptr) return " is not a captured column.";
  if (column->type() != v1::TEXT && (!IsNumber(*column) || !reference.path().empty()))
    return " cannot hold keys, because the column is " + column->sql_type() + ".";
  if (!reference.path().empty() && (!reference.path().starts_with('/') || reference.path().ends_with('/')))
    return " needs a path such as /owner/id.";
  if (ForeignKeyOf(table, reference.column()) != nullptr) return " also has a foreign key. Remove one of the two.";
  if (reference.path() == kSerializedRows) {
    if (!reference.table().empty()) return " holds serialized rows, so it takes no table.";
    if (reference.type_column().empty()) return "";
  }
  if (reference.table().empty() == reference.type_column().empty()) return " needs either a table or a type column.";
  if (reference.type_column().empty()) return CheckParent(plan, *reference.mutable_table());
  if (reference.type_column() != reference.column() && FindColumn(table, reference.type_column()) != nullptr) return "";
  return " takes its table from " + reference.type_column() + ", which must be another captured column.";
}

std::string CheckTree(const v1::Table& table) {
  const v1::Tree& tree = table.tree();
  const v1::Column* const column = FindColumn(table, tree.column());
  if (column == nullptr) return " is not a captured column.";
  if (Refers(table, tree.column()) || IsRenumbered(*column)) return " is already translated, so it needs no tree rule.";
  if (tree.step_length() < 0 || tree.step_length() > kStepLengthMax) return " needs steps of 1 to 12 characters.";
  const bool fits = tree.step_length() == 0 ? column->type() == v1::INTEGER && !tree.shares_roots()
                                            : column->type() == v1::TEXT && !column->as_text();
  return fits ? "" : " must be an integer for the rule numbers, and text for roots and branches.";
}

std::string CheckUnique(const v1::Table& table, const v1::Uniqueness& decision) {
  if (FindColumn(table, decision.column()) == nullptr) return " names no captured column.";
  for (const std::string& scope : decision.per()) {
    if (scope == decision.column() || FindColumn(table, scope) == nullptr)
      return " has the scope \"" + scope + "\", which must be another captured column.";
  }
  return "";
}

}  // namespace

void AddReferenceRule(const v1::Plan& schema, v1::Table& table, const v1::Column& column, const std::string& path,
                      const std::string& target) {
  const bool is_typed = target.starts_with('@');
  if (target == "none") {
    table.add_ignored_references(column.name() + path);
  } else if (path.empty() && (target == "row" || target.starts_with("row@"))) {
    v1::LooseReference& added = *table.add_loose_references();
    added.set_column(column.name());
    added.set_path(kSerializedRows);
    if (target != "row") added.set_type_column(target.substr(target.find('@') + 1));
  } else if (path.empty() && !is_typed && NeedsParent(schema, table, column, target)) {
    v1::Reference& added = *table.add_references();
    added.add_columns(column.name());
    added.set_table(target);
  } else {
    v1::LooseReference& added = *table.add_loose_references();
    added.set_column(column.name());
    added.set_path(path);
    *(is_typed ? added.mutable_type_column() : added.mutable_table()) = target.substr(is_typed ? 1 : 0);
  }
}

absl::Status AddTreeRule(v1::Table& table, const std::string& column, const std::string& rule) {
  if (rule == "none") {
    table.add_ignored_references(column);
    return absl::OkStatus();
  }
  const std::pair<std::string, std::string> parts = absl::StrSplit(rule, ':');
  int length = 0;
  const bool is_path =
      (parts.first == "roots" || parts.first == "branches") && absl::SimpleAtoi(parts.second, &length) && length > 0;
  if (table.has_tree() || (!is_path && rule != "numbers")) {
    return absl::InvalidArgumentError("--trees must give one column of " + table.name() +
                                      " the rule roots:LENGTH, branches:LENGTH, numbers or none");
  }
  table.mutable_tree()->set_column(column);
  table.mutable_tree()->set_step_length(length);
  table.mutable_tree()->set_shares_roots(parts.first == "branches");
  return absl::OkStatus();
}

absl::Status AddUniqueRule(v1::Table& table, const std::string& column, const std::string& rule) {
  if (rule != "none" && !rule.starts_with("per:"))
    return absl::InvalidArgumentError("--unique must list TABLE.COLUMN=per:COLUMN[+COLUMN] or TABLE.COLUMN=none");
  v1::Uniqueness& added = *table.add_unique();
  added.set_column(column);
  if (rule == "none") return absl::OkStatus();
  for (const auto scope : absl::StrSplit(rule.substr(rule.find(':') + 1), '+')) added.add_per(std::string(scope));
  return absl::OkStatus();
}

absl::Status AddTypeRules(v1::Plan& plan, const std::vector<std::string>& entries) {
  std::map<std::string, std::string> tables;
  for (const std::string& entry : entries) {
    std::pair<std::string, std::string> sides = absl::StrSplit(entry, absl::MaxSplits('=', 1));
    absl::StripAsciiWhitespace(&sides.first);
    absl::StripAsciiWhitespace(&sides.second);
    if (sides.first.empty() || sides.second.empty())
      return absl::InvalidArgumentError("--types must list TYPE=TABLE or TYPE=none");
    tables[sides.first] = sides.second;
  }
  for (const auto& [name, table] : tables) {
    v1::TypeName& added = *plan.add_types();
    added.set_name(name);
    if (table != "none") added.set_table(table);
  }
  return absl::OkStatus();
}

void CheckReferenceRules(v1::Plan& plan, std::vector<std::string>& problems) {
  std::set<std::string> seen;
  const auto report = [&](const std::string& name, const std::string& problem) {
    if (!problem.empty()) problems.push_back(name + problem);
    if (!seen.insert(name).second) problems.push_back(name + " has two rules.");
  };
  for (v1::TypeName& type : *plan.mutable_types())
    report("The type " + type.name(), type.table().empty() ? "" : CheckParent(plan, *type.mutable_table()));
  for (v1::Table& table : *plan.mutable_tables()) {
    for (v1::LooseReference& reference : *table.mutable_loose_references())
      report(absl::StrCat(table.name(), ".", reference.column(), reference.path()), CheckLoose(plan, table, reference));
    if (table.has_tree()) report(table.name() + "." + table.tree().column(), CheckTree(table));
    for (const v1::Uniqueness& decision : table.unique())
      report("--unique=" + table.name() + "." + decision.column(), CheckUnique(table, decision));
  }
}

const v1::Reference* ForeignKeyOf(const v1::Table& table, const std::string& column) {
  for (const v1::Reference& reference : table.references()) {
    if (reference.columns_size() == 1 && reference.columns(0) == column) return &reference;
  }
  return nullptr;
}

bool HasChangedTypes(const v1::Plan& before, const v1::Plan& after) {
  std::set<std::string> names;
  for (const v1::Plan* plan : {&before, &after}) {
    for (const v1::TypeName& type : plan->types())
      names.insert({type.name(), type.name().substr(type.name().find(':') + 1)});
  }
  for (const v1::Table& table : before.tables()) {
    for (const v1::LooseReference& reference : table.loose_references()) {
      if (!reference.table().empty()) continue;
      const std::string column = table.name() + "." + reference.type_column();
      for (const std::string& name : names) {
        const auto earlier = TableOfType(before, column, name);
        if (earlier && earlier != TableOfType(after, column, name)) return true;
      }
    }
  }
  return false;
}

}  // namespace tables
