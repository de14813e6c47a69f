#include "consolidation/plan.h"

#include <google/protobuf/util/json_util.h>

#include <algorithm>
#include <fstream>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "consolidation/references/rules.h"
#include "consolidation/types.h"

namespace tables {
namespace {

using Problems = std::vector<std::string>;

constexpr std::streamsize kPlanBytesMax = 16 << 20;
constexpr std::size_t kTableNameMax = 127;

// Other punctuation has a meaning in the connector's lists.
bool IsTableName(const std::string& name) {
  const auto is_plain = [](unsigned char c) {
    return absl::ascii_isalnum(c) || c >= 0x80 || c == '_' || c == '-' || c == '.' || c == ' ' || c == '$';
  };
  return name.size() <= kTableNameMax && std::count(name.begin(), name.end(), '.') == 1 && !name.starts_with('.') &&
         !name.ends_with('.') && std::all_of(name.begin(), name.end(), is_plain);
}

void CheckRules(v1::Table& table, Problems& problems) {
  for (const std::string& trigger : table.fired_triggers()) {
    if (Lists(table.skipped_triggers(), trigger))
      problems.push_back(table.name() + " both fires and skips " + trigger + ".");
  }
  std::set<std::string> folded;
  for (v1::Column& column : *table.mutable_columns()) {
    const std::string name = table.name() + "." + column.name();
    if (!folded.insert(absl::AsciiStrToLower(column.name())).second) {
      problems.push_back(name + " must differ from the other columns in more than case. Rename it.");
    }
    if (!v1::Numbering_IsValid(column.numbering())) problems.push_back(name + " has an unknown numbering.");
    if (!column.sequence().empty() && column.numbering() == v1::NUMBERING_UNSPECIFIED)
      column.set_numbering(v1::RENUMBER);
    if (IsRenumbered(column) && (!IsNumber(column) || Refers(table, column.name()))) {
      problems.push_back(name + " cannot be renumbered, because it is a reference or is not a number.");
    }
  }
}

void CheckColumns(v1::Table& table, Problems& problems) {
  std::set<std::string> names(table.skipped_columns().begin(), table.skipped_columns().end());
  for (v1::Column& column : *table.mutable_columns()) {
    const std::string name = table.name() + "." + column.name();
    if (!names.insert(column.name()).second) problems.push_back(name + " is listed twice.");
    if (column.name().empty() || name.find_first_of("\"\\\t\r\n") != std::string::npos) {
      problems.push_back(name + " needs a name without quotes, backslashes or control characters.");
    }
    const v1::Type type = ParseSqlType(column.sql_type()).type;
    if (column.type() == v1::TYPE_UNSPECIFIED) column.set_type(type);
    if (type != v1::TYPE_UNSPECIFIED) {
      if (column.as_text()) problems.push_back(name + " must not have as_text.");
      if (column.type() != type) problems.push_back(name + " must have the type " + v1::Type_Name(type) + ".");
    } else if (column.type() != v1::TEXT ||
               (column.sql_type().ends_with("[]") && !column.as_text())) {  // an enum is TEXT
      problems.push_back(name + " is " + column.sql_type() + ", so it needs the type TEXT and as_text.");
    }
  }
  if (table.primary_key().empty()) {
    problems.push_back(table.name() +
                       " has no primary key, and no unique key of NOT NULL columns. Add one in every database, such as "
                       "an identity column, or use plan --skip_tables.");
  }
  for (const std::string& name : table.primary_key()) {
    const v1::Column* const column = FindColumn(table, name);
    const std::string part = "The primary key of " + table.name() + " has \"" + name + "\"";
    if (column == nullptr) {
      problems.push_back(part + ", which is not a captured column.");
    } else if (column->type() == v1::FLOAT || column->sql_type() == "money") {
      problems.push_back(part + ", which is " + column->sql_type() + ". Use plan --skip_tables.");
    } else if (names.erase(name) == 0) {
      problems.push_back(part + " twice.");
    }
  }
}

// Returns what is wrong, or "".
std::string CheckReference(const v1::Plan& plan, const v1::Table& table, v1::Reference& reference) {
  const v1::Table* const target = FindTable(plan, reference.table());
  if (target == nullptr) {
    return "which is not in the plan. Add it, or copy the values unchanged with plan --references=TABLE.COLUMN=none.";
  }
  reference.set_table(target->name());
  if (reference.to().empty()) *reference.mutable_to() = target->primary_key();
  if (reference.columns_size() != reference.to_size()) return "whose key has a different number of columns.";
  for (int i = 0; i < reference.columns_size(); ++i) {
    const v1::Column* const from = FindColumn(table, reference.columns(i));
    const v1::Column* const to = FindColumn(*target, reference.to(i));
    if (from == nullptr) return "but " + reference.columns(i) + " is not a captured column.";
    if (to == nullptr) return "which has no captured column " + reference.to(i) + ".";
    if (from->type() != to->type()) return "but " + from->sql_type() + " does not match " + to->sql_type() + ".";
  }
  return "";
}

}  // namespace

bool Refers(const v1::Table& table, std::string_view column) {
  for (const v1::LooseReference& reference : table.loose_references()) {
    if (reference.column() == column) return true;
  }
  return std::any_of(table.references().begin(), table.references().end(),
                     [column](const v1::Reference& reference) { return Lists(reference.columns(), column); });
}

std::string SqlName(const v1::Table& table) { return '"' + absl::StrReplaceAll(table.name(), {{".", "\".\""}}) + '"'; }

absl::StatusOr<v1::Plan> CheckPlan(v1::Plan plan) {
  Problems problems;
  if (plan.tables().empty()) problems.emplace_back("It has no tables.");
  if (plan.version() > kPlanVersion) problems.emplace_back("A newer release wrote it. Use that release.");
  std::set<std::string> names;
  for (std::string& name : *plan.mutable_skipped_tables()) names.insert(name = QualifiedName(name));
  for (v1::Table& table : *plan.mutable_tables()) {
    table.set_name(QualifiedName(table.name()));
    if (!names.insert(table.name()).second) problems.push_back(table.name() + " is listed twice.");
    if (!IsTableName(table.name())) {
      problems.push_back(
          "\"" + table.name() +
          "\" needs a name of letters, digits, spaces, $, _ and -. Rename it, or use plan --skip_tables.");
    }
    CheckColumns(table, problems);
    CheckRules(table, problems);
  }
  for (v1::Table& table : *plan.mutable_tables()) {
    for (v1::Reference& reference : *table.mutable_references()) {
      const std::string problem = CheckReference(plan, table, reference);
      if (problem.empty()) continue;
      problems.push_back(absl::StrCat(table.name(), " (", absl::StrJoin(reference.columns(), ", "), ") refers to ",
                                      reference.table(), ", ", problem));
    }
  }
  CheckReferenceRules(plan, problems);
  if (problems.empty()) return plan;
  return absl::InvalidArgumentError("the plan cannot be used:\n  " + absl::StrJoin(problems, "\n  "));
}

absl::StatusOr<v1::Plan> ReadPlan(const std::string& path) {
  const auto refuse = [&path](const std::string& why) {
    return absl::InvalidArgumentError("--plan=" + path + ": " + why +
                                      "\nCorrect the file, or create it with daybook-tables plan --from=URI.");
  };
  std::ifstream file(path, std::ios::binary);
  std::string text(kPlanBytesMax + 1, '\0');
  text.resize(static_cast<std::size_t>(file.read(text.data(), kPlanBytesMax + 1).gcount()));
  if (text.empty()) return refuse("the file is missing, unreadable or empty");
  if (std::ssize(text) > kPlanBytesMax) return refuse("the file exceeds 16 MiB");
  if (text.find('\0') != std::string::npos) return refuse("the file must be in UTF-8");
  if (text.starts_with("\xEF\xBB\xBF")) text.erase(0, 3);
  v1::Plan plan;
  google::protobuf::util::JsonParseOptions options;
  options.case_insensitive_enum_parsing = true;
  const auto parsed = google::protobuf::util::JsonStringToMessage(text, &plan, options);
  return parsed.ok() ? CheckPlan(std::move(plan)) : refuse(std::string(parsed.message()));
}

absl::StatusOr<std::string> PlanJson(const v1::Plan& plan) {
  google::protobuf::util::JsonPrintOptions options;
  options.preserve_proto_field_names = true;
  std::string json;
  const auto printed = google::protobuf::util::MessageToJsonString(plan, &json, options);
  if (!printed.ok()) return absl::InternalError("cannot print the plan: " + printed.ToString());
  return absl::StrReplaceAll(json, {{R"({"tables":[{"name":)", "{\"tables\":[\n  {\"name\":"},
                                    {R"(]},{"name":)", "]},\n  {\"name\":"},
                                    {R"({"name":)", "\n    {\"name\":"},
                                    {R"({"columns":)", "\n    {\"columns\":"},
                                    {R"(_key":true},{"name":)", "_key\":true},\n  {\"name\":"},
                                    {R"(_equal":true},{"name":)", "_equal\":true},\n  {\"name\":"},
                                    {R"("skipped_triggers":)", "\n   \"skipped_triggers\":"},
                                    {R"({"column":)", "\n    {\"column\":"},
                                    {R"(}},{"name":)", "}},\n  {\"name\":"},
                                    {R"("open_questions":)", "\n \"open_questions\":"},
                                    {R"("skipped_tables":)", "\n \"skipped_tables\":"},
                                    {R"("primary_key":)", "\n   \"primary_key\":"},
                                    {R"("skipped_columns":)", "\n   \"skipped_columns\":"}}) +
         "\n";
}

}  // namespace tables
