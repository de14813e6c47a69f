#include "daybook/postgres/internal/schema.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"

namespace daybook::postgres::internal {
namespace {

// Selects the schema's objects from pg_depend.
constexpr char kIsInSchema[] =
    "refclassid = 'pg_namespace'::regclass AND refobjid = to_regnamespace($1) AND deptype = 'n'";

}  // namespace

absl::StatusOr<Schema> Schema::Read(Connection& database, std::string_view name) {
  Schema schema;
  schema.quoted = Quote(name);
  const std::string select = absl::StrCat("SELECT EXISTS (SELECT FROM pg_depend WHERE ", kIsInSchema, R"(),
      pg_has_role(nspowner, 'USAGE'), has_schema_privilege(n.oid, 'CREATE'), obj_description(n.oid, 'pg_namespace'),
      relname, has_table_privilege(c.oid, 'SELECT')
      FROM pg_namespace n LEFT JOIN pg_class c ON relnamespace = n.oid AND relkind IN ('r', 'p', 'm')
      WHERE nspname = $2)");
  DAYBOOK_ASSIGN_OR_RETURN(const Result rows, database.Query(select, schema.quoted, name));
  if (rows.rows() == 0) return schema;
  schema.exists = true;
  schema.is_empty = rows.text(0, 0) == "f";
  schema.is_owned = rows.text(0, 1) == "t";
  schema.may_create = rows.text(0, 2) == "t";
  schema.comment = rows.text(0, 3);
  for (int row = 0; row < rows.rows() && !rows.is_null(row, 4); ++row) {
    schema.tables.emplace_back(rows.text(row, 4));
    if (rows.text(row, 5) == "f") schema.unreadable_tables.emplace_back(rows.text(row, 4));
  }
  return schema;
}

bool Schema::Has(std::string_view table) const { return std::count(tables.begin(), tables.end(), table) > 0; }

bool Schema::CanRead(std::string_view table) const {
  return Has(table) && std::count(unreadable_tables.begin(), unreadable_tables.end(), table) == 0;
}

absl::StatusOr<std::string> Schema::Dependents(Connection& database) const {
  constexpr char kSelect[] = R"(
      SELECT string_agg(DISTINCT format('%s.%I', other.relnamespace::regnamespace, other.relname), ', ')
      FROM pg_class own JOIN pg_depend ON refclassid = 'pg_class'::regclass AND refobjid = own.oid
      LEFT JOIN pg_rewrite r ON classid = 'pg_rewrite'::regclass AND objid = r.oid
      LEFT JOIN pg_constraint c ON classid = 'pg_constraint'::regclass AND objid = c.oid
      JOIN pg_class other ON other.oid = coalesce(ev_class, conrelid)
      WHERE own.relnamespace = to_regnamespace($1) AND other.relnamespace <> own.relnamespace)";
  DAYBOOK_ASSIGN_OR_RETURN(const Result names, database.Query(kSelect, quoted));
  return std::string(names.text(0, 0));
}

// Writers and queries lock the checkpoints first, so later locks cannot deadlock with them.
absl::Status Schema::Lock(Connection& database) const {
  return database.Script("LOCK " + quoted + ".daybook_checkpoints");
}

absl::Status Schema::Truncate(Connection& database) const {
  std::string names;
  for (const std::string& table : tables) absl::StrAppend(&names, names.empty() ? "" : ", ", quoted, ".", Quote(table));
  return database.Script("TRUNCATE " + names + " RESTART IDENTITY");
}

absl::Status Schema::Clear(Connection& database) const {
  if (!has_model()) return absl::OkStatus();
  DAYBOOK_RETURN_IF_ERROR(Lock(database));
  // Extensions, tables and types come first, because their parts cannot be dropped alone.
  const std::string select = absl::StrCat(R"(
      SELECT string_agg(format('DROP %s IF EXISTS %s CASCADE', replace(type, ' object', ''), identity), ';'
                        ORDER BY array_position('{extension,table,type}', type), objid)
      FROM pg_depend, pg_identify_object(classid, objid, 0) WHERE )",
                                          kIsInSchema);
  DAYBOOK_ASSIGN_OR_RETURN(const Result drops, database.Query(select, quoted));
  return database.Script(std::string(drops.text(0, 0)));
}

absl::Status Schema::Drop(Connection& database) const {
  if (!has_model() || !is_owned) return Clear(database);
  DAYBOOK_RETURN_IF_ERROR(Lock(database));
  return database.Script("DROP SCHEMA " + quoted + " CASCADE");
}

}  // namespace daybook::postgres::internal
