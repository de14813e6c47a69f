#include "daybook/postgres/internal/row_security.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"

namespace daybook::postgres::internal {
namespace {

using app::internal::QueryPart;

// The tables of the schema $1 that have the column $2, and on which the policy $3 is not in force.
constexpr char kUnprotectedTables[] = R"(
    SELECT c.oid::regclass, relrowsecurity, relforcerowsecurity, relowner::regrole,
           (SELECT string_agg(format('DROP POLICY %I ON %s;', polname, c.oid::regclass), '')
            FROM pg_policy WHERE polrelid = c.oid AND starts_with(polname, 'daybook_by_')),
           EXISTS (SELECT FROM pg_policy WHERE polrelid = c.oid AND polname = 'daybook_all')
    FROM pg_class c JOIN pg_attribute ON attrelid = c.oid AND attname = $2::name AND NOT attisdropped
    WHERE relnamespace = to_regnamespace($1) AND relkind IN ('r', 'p') AND pg_has_role(relowner, 'USAGE')
      AND NOT starts_with(relname, 'daybook_')
      AND NOT (relrowsecurity AND relforcerowsecurity
               AND EXISTS (SELECT FROM pg_policy WHERE polrelid = c.oid AND polname = $3::name)))";

// FORCE includes the table's owner. The subqueries are evaluated once for each statement, instead of for each row.
constexpr char kAddPolicy[] = R"(
    ALTER TABLE $0 ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
    CREATE POLICY $1 ON $0 AS RESTRICTIVE FOR SELECT USING (
        (SELECT coalesce(current_setting('daybook.clients', true), '') = '')
        OR $2::text = ANY ((SELECT nullif(current_setting('daybook.clients', true), ''))::text[]));)";

// No policy applies to a superuser, who therefore takes a role that may read every table but is subject to them.
constexpr char kRestrictTransaction[] = R"(
    SELECT set_config('daybook.clients', $1, true),
           (SELECT set_config('role', rolname, true) FROM pg_roles
            WHERE rolname = 'pg_read_all_data' AND current_setting('is_superuser') = 'on'))";

// Any use of a table leaves a lock, also through a view or a function. A view reads with its owner's rights. The role
// of kRestrictTransaction would miss rows if only other users' policies admit any.
constexpr char kUnlimitedRead[] = R"(
    SELECT c.oid::regclass,
           relkind = 'v' OR EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid AND attname = $1::name)
    FROM pg_class c
    WHERE c.oid = ANY (ARRAY(SELECT relation FROM pg_locks WHERE pid = pg_backend_pid()))
      AND relkind IN ('r', 'p', 'm', 'f', 'v') AND relnamespace <> 'pg_catalog'::regnamespace
      AND relname <> 'daybook_checkpoints'
      AND NOT EXISTS (SELECT FROM unnest($3::text[]) shared WHERE to_regclass(shared) = c.oid)
      AND NOT CASE relkind
          WHEN 'v' THEN NOT (SELECT rolsuper OR rolbypassrls FROM pg_roles WHERE oid = relowner)
                        OR EXISTS (SELECT FROM pg_options_to_table(reloptions)
                                   WHERE CASE option_name WHEN 'security_invoker' THEN option_value::bool END)
          ELSE relforcerowsecurity AND row_security_active(c.oid)
               AND EXISTS (SELECT FROM pg_policy WHERE polrelid = c.oid AND polname = $2::name)
               AND (current_user <> 'pg_read_all_data' OR EXISTS (
                   SELECT FROM pg_policy WHERE polrelid = c.oid AND polname = 'daybook_all' AND polroles = '{0}'))
          END
    LIMIT 1)";

bool IsSqlQueryOf(const app::internal::ServiceParts& parts, const QueryPart& query, const std::string& model) {
  return query.start && parts.FirstVersionOf(query.model) == parts.FirstVersionOf(model);
}

}  // namespace

RowSecurity::RowSecurity(const app::internal::ServiceParts& parts, const Definition& definition)
    : model_(definition.name),
      owner_column_(parts.OwnerField()),
      policy_("daybook_by_" + owner_column_),
      shared_tables_(definition.shared_tables) {
  for (const std::string& category : parts.shared_categories) shared_tables_.push_back(Quote(category));
  is_needed_ = std::ranges::any_of(
      parts.queries, [&](const QueryPart& query) { return IsSqlQueryOf(parts, query, model_) && !query.is_shared; });
}

absl::Status RowSecurity::Install(Connection& database, const Schema& schema) const {
  if (!is_needed_) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(const Result tables,
                           database.Query(kUnprotectedTables, schema.quoted, owner_column_, policy_));
  if (tables.rows() > 0) DAYBOOK_RETURN_IF_ERROR(schema.Lock(database));
  for (int row = 0; row < tables.rows(); ++row) {
    const std::string table(tables.text(row, 0));
    const bool has_own_rules = tables.text(row, 1) == "t";
    const bool included_owner = has_own_rules && tables.text(row, 2) == "t";
    std::string script(tables.text(row, 4));
    // A restrictive policy admits nobody by itself. This one admits those who saw every row before.
    if (!included_owner && tables.text(row, 5) == "f") {
      absl::StrAppend(&script, "CREATE POLICY daybook_all ON ", table, " TO ",
                      has_own_rules ? ToAbsl(tables.text(row, 3)) : "PUBLIC", " USING (true);");
    }
    absl::SubstituteAndAppend(&script, kAddPolicy, table, Quote(policy_), Quote(owner_column_));
    DAYBOOK_RETURN_IF_ERROR(database.Script(script));
  }
  return absl::OkStatus();
}

absl::Status RowSecurity::Restrict(Connection& database, const app::ClientSet& clients) {
  if (clients.IsAll()) return absl::OkStatus();
  return database.Query(kRestrictTransaction, clients.ids()).status();
}

absl::Status RowSecurity::CheckReads(Connection& database) const {
  const Statement select = {kUnlimitedRead, ValuesOf(owner_column_, policy_, shared_tables_)};
  const absl::Status sent = database.Pipeline({&select, 1});  // which prepares it
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<Result> results, database.Sync());
  DAYBOOK_RETURN_IF_ERROR(sent);
  const Result& found = results.front();
  if (found.rows() == 0) return absl::OkStatus();
  Log(LogLevel::kError,
      found.text(0, 1) == "t"
          ? "a restricted caller's query was refused, because row-level security does not apply to this table or view. "
            "Let an ordinary user without BYPASSRLS own the read model's tables and views, and connect as that user"
          : "a restricted caller's query was refused, because this table lacks the owner column. Add the column or, if "
            "the rows belong to no client, name the table in kSharedTables",
      {{"projection", model_}, {"table", std::string(found.text(0, 0))}, {"column", owner_column_}});
  return WithReason(absl::PermissionDeniedError("This query reads a table that cannot be limited to the caller's "
                                                "clients, so it needs the right to read every client."),
                    "CLIENT_NOT_ALLOWED");
}

bool IsSharedQuery(const app::internal::ServiceParts& parts, std::string_view model,
                   const google::protobuf::Descriptor& request) {
  return std::ranges::any_of(parts.queries, [&](const QueryPart& query) {
    return query.is_shared && query.request->GetDescriptor() == &request &&
           IsSqlQueryOf(parts, query, std::string(model));
  });
}

absl::Status CheckSharedQueries(const app::internal::ServiceParts& parts, const std::string& model) {
  for (const QueryPart& query : parts.queries) {
    if (query.is_shared || !IsSqlQueryOf(parts, query, model)) continue;
    if (!IsSharedQuery(parts, model, *query.request->GetDescriptor())) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("the query ", query.path, " has the read model and the request of a Shared query, so it would ",
                     "read every client's rows too. Give it a request message of its own"));
  }
  return absl::OkStatus();
}

}  // namespace daybook::postgres::internal
