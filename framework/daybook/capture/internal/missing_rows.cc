#include "daybook/capture/internal/missing_rows.h"

#include <algorithm>
#include <boost/json.hpp>
#include <optional>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"

namespace daybook::capture {

namespace {

struct RowName {
  int table = 0;
  std::string key;  // as JSON: {"id":12}
};

// Returns null if the text does not fit the type.
boost::json::value KeyPartJson(cdc::ColumnType type, absl::string_view text) {
  using enum cdc::ColumnType;
  if (type == kBool) return text == "true";
  if (type == kBytes) return boost::json::string(absl::Base64Escape(text));
  if (type == kText || type == kPaddedText || type == kDecimal || type == kFloat) {
    return boost::json::string(text.data(), text.size());
  }
  std::int64_t number = 0;
  if (!absl::SimpleAtoi(text, &number)) return nullptr;
  if (type != kTimestampTz) return type == kTimestampMillis ? number / 1000 : number;
  return boost::json::string(
      absl::FormatTime("%E4Y-%m-%dT%H:%M:%E6SZ", absl::FromUnixMicros(number), absl::UTCTimeZone()));
}

// The key as the connector writes it, from the form in which people read it (cdc::KeyText).
std::optional<std::string> KeyJson(const cdc::Table& table, absl::string_view text) {
  const std::vector<absl::string_view> parts =
      table.primary_key.size() == 1 ? std::vector<absl::string_view>{text} : absl::StrSplit(text, ',');
  if (parts.size() != table.primary_key.size()) return std::nullopt;
  boost::json::object key;
  for (std::size_t i = 0; i < parts.size(); ++i) {
    const cdc::Column& column = table.columns[static_cast<std::size_t>(table.ColumnIndex(table.primary_key[i]))];
    if ((key[column.name] = KeyPartJson(column.type, parts[i])).is_null()) return std::nullopt;
  }
  return boost::json::serialize(key);
}

absl::StatusOr<RowName> ParseRow(const cdc::Catalog& catalog, const std::string& row) {
  const std::size_t blank = std::min(row.find(' '), row.size());
  const int table = catalog.FindTable(std::string_view(row).substr(0, blank));
  std::optional<std::string> key;
  if (table >= 0 && blank < row.size()) {
    key = KeyJson(catalog.tables()[static_cast<std::size_t>(table)], absl::string_view(row).substr(blank + 1));
  }
  if (key) return RowName{table, *std::move(key)};
  return absl::InvalidArgumentError(absl::StrCat("\"", row, "\" is not a row of a captured table"));
}

Deletion DeletionOf(const cdc::Table& table, std::string key, std::uint64_t lsn) {
  const std::size_t point = table.name.find('.');
  const boost::json::object source = {{"schema", table.name.substr(0, point)},
                                      {"table", table.name.substr(point + 1)},
                                      {"snapshot", "false"},
                                      {"lsn", lsn}};
  const boost::json::object change = {{"op", "d"}, {"before", nullptr}, {"after", nullptr}, {"source", source}};
  return {std::move(key), boost::json::serialize(change)};
}

}  // namespace

absl::StatusOr<MissingRowsAction> ParseMissingRowsAction(std::string_view text) {
  if (text.empty()) return MissingRowsAction::kNone;
  if (text == "list") return MissingRowsAction::kList;
  if (text == "forget") return MissingRowsAction::kForget;
  if (text == "forget_all") return MissingRowsAction::kForgetAll;
  return absl::InvalidArgumentError(
      absl::StrCat("--missing_rows must be list, forget or forget_all, not \"", ToAbsl(text), "\""));
}

absl::StatusOr<MissingRows> MissingRowsOf(const std::string& instance, const cdc::SnapshotCheck& check) {
  using Stage = cdc::SnapshotCheck::Stage;
  if (check.stage != Stage::kChecked && check.stage != Stage::kNone) {
    return absl::UnavailableError(
        absl::StrCat("the newest snapshot of ", instance, " was not read to its end and checked yet. Try again later"));
  }
  return MissingRows{instance, check.lsn, check.missing, check.rows, check.rows_in_doubt};
}

void PrintMissingRows(const MissingRows& missing, std::ostream& out) {
  for (const std::string& row : missing.rows) out << missing.instance << " " << row << "\n";
  for (const std::string& row : missing.in_doubt) {
    out << missing.instance << " " << row << " (the snapshot holds no row of this table)\n";
  }
  out << missing.instance << ": rows missing from the newest snapshot: " << missing.total;
  if (missing.total > missing.rows.size()) out << " (the first " << missing.rows.size() << " are shown)";
  out << std::endl;
  if (missing.in_doubt.empty()) return;
  out << missing.instance << ": the snapshot holds no row of some tables. If those tables are empty at the source, "
      << "--missing_rows=forget_all forgets their rows too" << std::endl;
}

std::vector<std::string> RowsToForget(const MissingRows& missing, MissingRowsAction action) {
  std::vector<std::string> rows;
  if (action == MissingRowsAction::kForget || action == MissingRowsAction::kForgetAll) rows = missing.rows;
  if (action == MissingRowsAction::kForgetAll) {
    rows.insert(rows.end(), missing.in_doubt.begin(), missing.in_doubt.end());
  }
  return rows;
}

absl::StatusOr<std::vector<Deletion>> DeletionsOf(const cdc::Catalog& catalog, const std::vector<std::string>& names,
                                                  std::uint64_t lsn) {
  std::vector<RowName> rows;
  for (const std::string& name : names) {
    DAYBOOK_ASSIGN_OR_RETURN(rows.emplace_back(), ParseRow(catalog, name));
  }
  // The catalog declares a table before those that refer to it.
  std::stable_sort(rows.begin(), rows.end(), [](const RowName& a, const RowName& b) { return a.table > b.table; });
  std::vector<Deletion> deletions;
  deletions.reserve(rows.size());
  for (RowName& row : rows) {
    const cdc::Table& table = catalog.tables()[static_cast<std::size_t>(row.table)];
    deletions.push_back(DeletionOf(table, std::move(row.key), lsn));
  }
  return deletions;
}

}  // namespace daybook::capture
