#include "consolidation/apply/shared_files.h"

#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "consolidation/references/names.h"
#include "daybook/base/status.h"

namespace tables::apply {
namespace {

constexpr char kFileWords[] = "attachment avatar document file filename image logo photo picture thumbnail upload";
// Other dotted names are more often domains, addresses or classes.
constexpr char kUploadExtensions[] =
    "avif|bmp|csv|docx?|eml|epub|gif|gz|heic|ico|jpe?g|json|mov|mp[34]|od[pst]|ogg|pdf|png|pptx?|rtf|svg|tar|tiff?|txt|"
    "wav|web[mp]|xlsx?|xml|zip";

// A whole value is a name with the extension of a typical upload, or a path with any extension but a template's. In a
// column that is named like a file ($2), it is any name. A URL means the same file in all sources.
constexpr char kWholeNameSql[] = R"(
SELECT $0 AS subject, $1 AS file WHERE octet_length($1) BETWEEN 1 AND 1024 AND ($2 OR strpos($1, '.') > 0 AND
  $1 ~* '(\.($3)|[/\\][^/\\ ]+\.(?!html?$$)[a-z]\w{0,7})$$') AND $1 ~* '^([a-z]:)?[^:\n]+$$')";

// JSON and HTML put a name in quotes, and CSS and Markdown in parentheses.
constexpr char kInnerNamesSql[] = R"sql(
SELECT $0 AS subject, found[1] AS file
FROM regexp_matches($1, '["''(](?!//)([^"''()<>:\n]+\.(?:$2))\\?["'')]', 'gi') found WHERE strpos($1, '.') > 0)sql";

constexpr char kFilesOfTableSql[] = R"((
WITH mapped AS MATERIALIZED (
  SELECT source, source_key, destination_key FROM daybook_tables.key_map WHERE table_name = $$$0 AND NOT same_as)
SELECT files.subject, files.file, coalesce(m.source, '') AS origin, $4 AS label
FROM $1 t CROSS JOIN LATERAL ($2) files LEFT JOIN mapped m ON $3))";

constexpr char kSharedFilesSql[] = R"(
WITH files AS MATERIALIZED ($0), shared AS (
  SELECT file, (array_agg(label ORDER BY origin))[1] AS one, (array_agg(label ORDER BY origin DESC))[1] AS other
  FROM files WHERE file IN (SELECT file FROM files GROUP BY file HAVING min(origin) <> max(origin)) GROUP BY file)
SELECT DISTINCT ON (subject) subject, count(*) OVER (PARTITION BY subject), one, other
FROM (SELECT DISTINCT subject, file FROM files) named JOIN shared USING (file) ORDER BY subject, one)";

// Returns a subquery for the files of the row t, or "". It identifies a column by its index in `subjects`.
std::string FilesOfRowSql(const Table& table, std::vector<std::string>& subjects) {
  std::vector<std::string> parts;
  for (const Column& column : table.columns) {
    const std::string& name = column.source.name();
    const bool is_text = IsPlainText(column.source);
    const auto decides_it = [&](const v1::Uniqueness& decision) { return decision.column() == name; };
    if (!is_text && !HasWord(column.source.sql_type(), "json jsonb")) continue;
    if (absl::c_any_of(table.planned.unique(), decides_it)) continue;
    const std::string value = absl::StrCat("(t.", column.sql, R"(::text COLLATE "C"))");
    const std::vector<std::string> words = WordsOf(name);
    const bool is_named = !words.empty() && HasWord(words.back(), kFileWords);
    if (is_text) parts.push_back(absl::Substitute(kWholeNameSql, subjects.size(), value, is_named, kUploadExtensions));
    parts.push_back(absl::Substitute(kInnerNamesSql, subjects.size(), value, kUploadExtensions));
    subjects.push_back(table.name + "." + name);
  }
  return absl::StrJoin(parts, " UNION ALL ");
}

}  // namespace

absl::StatusOr<std::vector<Duplicate>> FindSharedFiles(Connection& destination, const Schema& schema) {
  std::vector<std::string> subjects, parts;
  Values names;
  for (const auto& [name, table] : schema) {
    const std::string files = FilesOfRowSql(table, subjects);
    if (files.empty()) continue;
    DAYBOOK_ASSIGN_OR_RETURN(const auto any, destination.Query(absl::Substitute(
                                                 "SELECT FROM $0 t, LATERAL ($1) files LIMIT 1", table.sql, files)));
    if (any.size() == 0) continue;
    names.emplace_back(name);
    const std::string label = absl::StrCat(RowLabelSql(table), " || ' of ' || $", names.size());
    parts.push_back(absl::Substitute(kFilesOfTableSql, names.size(), table.sql, files, IsMappedRowSql(table), label));
  }
  std::vector<Duplicate> found;
  if (parts.empty()) return found;
  const std::string sql = absl::Substitute(kSharedFilesSql, absl::StrJoin(parts, " UNION ALL "));
  DAYBOOK_ASSIGN_OR_RETURN(const auto rows, destination.Query(sql, names));
  for (int row = 0; row < rows.size(); ++row) {
    const std::string& subject = subjects.at(static_cast<std::size_t>(rows.number(row, 0)));
    found.push_back(
        {subject, absl::Substitute("$0: several sources use the same name of a file. Cases: $1, such as "
                                   "$2, and $3. Copy one file to a new name, and set that name in its "
                                   "source, or with resolve --set --force. If the files are the same, or "
                                   "these are only display names, decide with plan --unique=$0=none",
                                   subject, rows.number(row, 1), *rows.value(row, 2), *rows.value(row, 3))});
  }
  return found;
}

}  // namespace tables::apply
