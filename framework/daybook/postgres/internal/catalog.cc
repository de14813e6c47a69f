#include "daybook/postgres/internal/catalog.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/hash.h"
#include "daybook/base/status.h"
#include "daybook/postgres/internal/schema.h"

namespace daybook::postgres::internal {

std::string SchemaOf(std::string_view service, std::string_view model) {
  std::string schema = absl::AsciiStrToLower(absl::StrCat(ToAbsl(service), "_", ToAbsl(model)));
  const auto needs_quotes = [](char letter) { return !absl::ascii_isalnum(static_cast<unsigned char>(letter)); };
  std::ranges::replace_if(schema, needs_quotes, '_');
  return schema;
}

std::string RebuildAdvice(std::string_view schema) {
  return absl::StrCat("To rebuild the tables from this log, run: DROP SCHEMA ", ToAbsl(schema), " CASCADE");
}

Statement LockStatement(std::string_view name) {
  return {"SELECT pg_advisory_xact_lock($1)", ValuesOf(static_cast<std::int64_t>(Hash64(name)))};
}

Catalog::Catalog(std::string service, std::vector<std::string> versions)
    : service_(std::move(service)), versions_(std::move(versions)), schema_(Quote(SchemaOf(service_, "daybook"))) {}

absl::StatusOr<std::vector<std::string>> Catalog::LiveVersions(Connection& database) const {
  const std::string select =
      "SELECT name FROM " + schema_ +
      ".models WHERE name = ANY ($1) AND NOT is_removed ORDER BY served DESC, array_position($1, name)";
  DAYBOOK_ASSIGN_OR_RETURN(const Result rows, database.Query(select, versions_));
  std::vector<std::string> live;
  for (int row = 0; row < rows.rows(); ++row) live.emplace_back(rows.text(row, 0));
  return live;
}

absl::Status Catalog::Change(Connection& database, absl::FunctionRef<absl::Status()> change) const {
  DAYBOOK_RETURN_IF_ERROR(database.Begin());
  const absl::Status locked = database.Query(LockStatement(schema_)).status();
  return database.Finish(locked.ok() ? change() : locked);
}

absl::Status Catalog::Register(Connection& database) const {
  DAYBOOK_ASSIGN_OR_RETURN(const Schema schema, Schema::Read(database, SchemaOf(service_, "daybook")));
  // IF NOT EXISTS would need the right to create schemas in any case.
  if (!schema.exists) DAYBOOK_RETURN_IF_ERROR(database.Script("CREATE SCHEMA " + schema_));
  if (!schema.Has("models")) {
    DAYBOOK_RETURN_IF_ERROR(
        database.Script("CREATE TABLE " + schema_ +
                        ".models (name text PRIMARY KEY, served bigint NOT NULL, is_removed boolean NOT NULL)"));
  }
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<std::string> live, LiveVersions(database));
  const std::string insert = "INSERT INTO " + schema_ + ".models VALUES ($1, 0, false) ON CONFLICT (name) ";
  if (live.empty()) return database.Query(insert + "DO UPDATE SET is_removed = false", versions_.back()).status();
  for (auto newer = std::ranges::find(versions_, live.front()) + 1; newer != versions_.end(); ++newer) {
    DAYBOOK_RETURN_IF_ERROR(database.Query(insert + "DO NOTHING", *newer).status());
  }
  return absl::OkStatus();
}

absl::Status Catalog::Serve(Connection& database, const std::string& model) const {
  const std::string update = "UPDATE " + schema_ + ".models SET served = (SELECT max(served) + 1 FROM " + schema_ +
                             ".models) WHERE name = $1 AND NOT is_removed RETURNING 1";
  DAYBOOK_ASSIGN_OR_RETURN(const Result updated, database.Query(update, model));
  return updated.rows() > 0 ? absl::OkStatus() : absl::NotFoundError("the data of " + model + " was removed");
}

absl::Status Catalog::Remove(Connection& database, const std::string& model) const {
  const std::string update =
      "UPDATE " + schema_ + ".models SET is_removed = true WHERE name = $1 AND NOT is_removed RETURNING 1";
  DAYBOOK_ASSIGN_OR_RETURN(const Result updated, database.Query(update, model));
  if (updated.rows() == 0) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(const Schema schema, Schema::Read(database, SchemaOf(service_, model)));
  return schema.Drop(database);
}

}  // namespace daybook::postgres::internal
