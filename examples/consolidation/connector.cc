#include "consolidation/connector.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/string.hpp>
#include <set>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/substitute.h"
#include "consolidation/plan.h"
#include "consolidation/schema.h"
#include "daybook/base/status.h"
#include "daybook/cdc/connector_settings.h"

namespace tables {
namespace {

using postgres::Connection;

// Each query returns one row for each problem. $1 lists the plan's tables.
constexpr char kReplicationQuery[] = R"sql(
SELECT c.oid::regclass || problem FROM pg_class c, LATERAL (VALUES
  (relreplident NOT IN ('d', 'f'), ' needs ALTER TABLE ... REPLICA IDENTITY DEFAULT.'),
  (relpersistence <> 'p', ' needs ALTER TABLE ... SET LOGGED.'),
  (EXISTS (SELECT FROM pg_constraint WHERE conrelid = c.oid AND contype = 'p' AND condeferrable),
   ' has a deferrable primary key. Make it NOT DEFERRABLE, or use plan --skip_tables.'),
  (relkind = 'r' AND EXISTS (SELECT FROM pg_inherits WHERE inhparent = c.oid),
   ' has child tables, whose rows its snapshot would repeat. Use plan --skip_tables.')) checks (fails, problem)
WHERE fails AND coalesce(pg_partition_root(c.oid), c.oid) = ANY ($1::regclass[]))sql";

constexpr char kSetupQuery[] = R"sql(
SELECT 'Set wal_level = logical, and restart PostgreSQL.' WHERE current_setting('wal_level') <> 'logical'
UNION ALL
SELECT format('Execute ALTER ROLE %I REPLICATION.', rolname) FROM pg_roles
WHERE rolname = current_user AND NOT (rolsuper OR rolreplication)
  AND NOT coalesce(pg_has_role(to_regrole('rds_replication'), 'USAGE'), false)
UNION ALL
SELECT format('Execute GRANT SELECT, INSERT ON public.dbz_signal TO %I.', current_user)
WHERE NOT has_table_privilege(to_regclass('public.dbz_signal'), 'INSERT')
UNION ALL
SELECT format(problem, t, current_user) FROM unnest($1::regclass[]) t, LATERAL (VALUES
  (NOT has_table_privilege(t, 'SELECT'), 'Execute GRANT SELECT ON %s TO %I.'),
  (row_security_active(t), 'Row security can hide rows of %s. Execute ALTER ROLE %I BYPASSRLS.'),
  (NOT EXISTS (SELECT FROM pg_publication p JOIN pg_publication_rel r ON prpubid = p.oid
               WHERE pubname = 'daybook_tables' AND prrelid = t AND to_jsonb(r) ->> 'prqual' IS NULL
                 AND pubinsert AND pubupdate AND pubdelete AND pubtruncate AND pubviaroot),
   '%s is not fully published. Execute the output of daybook-tables sql.')) checks (fails, problem)
WHERE fails)sql";

constexpr char kSetupSql[] = R"sql(BEGIN;
CREATE TABLE IF NOT EXISTS public.dbz_signal (id varchar(64) PRIMARY KEY, type varchar(32) NOT NULL, data text);
DO 'BEGIN CREATE PUBLICATION daybook_tables; EXCEPTION WHEN duplicate_object THEN END';
ALTER PUBLICATION daybook_tables SET (publish = 'insert, update, delete, truncate', publish_via_partition_root = true);
ALTER PUBLICATION daybook_tables SET TABLE public.dbz_signal$0;
COMMIT;
)sql";

std::string SqlName(const v1::Table& table) { return '"' + absl::StrReplaceAll(table.name(), {{".", "\".\""}}) + '"'; }

absl::Status CheckQuery(Connection& source, const v1::Plan& plan, const char* query) {
  postgres::Array names;
  for (const v1::Table& table : plan.tables()) names.Add(SqlName(table));
  DAYBOOK_ASSIGN_OR_RETURN(const auto rows, source.Query(query, {names.text()}));
  std::string problems;
  for (int i = 0; i < rows.size(); ++i) problems.append("\n  ").append(rows.text(i, 0));
  return problems.empty() ? absl::OkStatus()
                          : absl::FailedPreconditionError("the source cannot be captured:" + problems);
}

// Describes the parts of `schema` that the plan captures.
std::set<std::string> Definitions(const v1::Plan& schema, const v1::Plan& plan) {
  std::set<std::string> lines;
  for (const v1::Table& table : schema.tables()) {
    const v1::Table* const planned = FindTable(plan, table.name());
    if (planned == nullptr) continue;
    lines.insert(table.name() + " with the primary key (" + absl::StrJoin(table.primary_key(), ", ") + ")");
    const auto& skipped = planned->skipped_columns();
    for (const v1::Column& column : table.columns()) {
      if (std::count(skipped.begin(), skipped.end(), column.name()) > 0) continue;
      lines.insert(table.name() + "." + column.name() + " " + absl::AsciiStrToLower(column.sql_type()));
    }
  }
  return lines;
}

absl::Status CheckSchema(Connection& source, const v1::Plan& plan) {
  DAYBOOK_ASSIGN_OR_RETURN(const v1::Plan schema, ReadSchema(source));
  std::set<std::string> actual = Definitions(schema, plan);
  std::string problems;
  for (const std::string& line : Definitions(plan, plan)) {
    if (actual.erase(line) == 0) absl::StrAppend(&problems, "\n  Only the plan has ", line, ".");
  }
  for (const std::string& line : actual) absl::StrAppend(&problems, "\n  Only the source has ", line, ".");
  if (problems.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError("the source differs from the plan. Migrate it, or update the plan:" + problems);
}

daybook::cdc::ConnectorConfiguration FixedSettings() {
  daybook::cdc::ConnectorConfiguration settings = {
      {"plugin.name", "pgoutput"},
      {"publication.name", "daybook_tables"},
      {"publication.autocreate.mode", "disabled"},
      {"signal.data.collection", "public.dbz_signal"},
      {"message.prefix.exclude.list", ".*"},
      {"snapshot.mode", "initial"},
      {"time.precision.mode", "adaptive"},
      {"interval.handling.mode", "string"},
      {"binary.handling.mode", "bytes"},
      {"event.converting.failure.handling.mode", "fail"},  // by default, such a value becomes NULL
      {"key.converter.schemas.enable", "false"},
      {"value.converter.schemas.enable", "false"},
      {"topic.creation.default.partitions", "1"},  // keeps both halves of a key change in order
      {"topic.creation.default.replication.factor", "-1"},
      {"topic.creation.default.retention.bytes", "-1"},
      {"topic.creation.default.max.message.bytes", "16000000"},
      {"producer.override.max.request.size", "16000000"}};
  for (const daybook::cdc::ConnectorSetting& setting : daybook::cdc::ConnectorSettings()) {
    if (setting.needed != setting.preset) settings.try_emplace(std::string(setting.name), setting.needed);
  }
  return settings;
}

}  // namespace

absl::Status CheckReplication(Connection& source, const v1::Plan& plan) {
  return CheckQuery(source, plan, kReplicationQuery);
}

std::string SetupSql(const v1::Plan& plan) {
  std::string names;
  for (const v1::Table& table : plan.tables()) absl::StrAppend(&names, ",\n  ", SqlName(table));
  return absl::Substitute(kSetupSql, names);
}

std::string SlotName(const std::string& topic_prefix) {
  return "daybook_tables_" + absl::StrReplaceAll(absl::AsciiStrToLower(topic_prefix), {{"-", "_"}, {".", "_"}});
}

absl::StatusOr<std::string> ConnectorJson(Connection& source, const v1::Plan& plan, const std::string& topic_prefix) {
  DAYBOOK_RETURN_IF_ERROR(CheckSchema(source, plan));
  DAYBOOK_RETURN_IF_ERROR(CheckReplication(source, plan));
  DAYBOOK_RETURN_IF_ERROR(CheckQuery(source, plan, kSetupQuery));
  daybook::cdc::ConnectorConfiguration settings = FixedSettings();
  for (const std::string name : {"port", "dbname", "user", "sslmode"})
    settings["database." + name] = source.Option(name);
  const std::string host = source.Option("host");
  settings["database.hostname"] = host.empty() || host.starts_with('/') ? "localhost" : host;
  settings["database.password"] = "";
  settings["topic.prefix"] = topic_prefix;
  settings["slot.name"] = SlotName(topic_prefix);
  std::vector<std::string> skipped;
  for (const v1::Table& table : plan.tables()) {
    settings["table.include.list"] += table.name() + ",";
    for (const std::string& name : table.skipped_columns())
      skipped.push_back("\\Q" + table.name() + "." + name + "\\E");
  }
  settings["table.include.list"] += "public.dbz_signal";
  if (!skipped.empty()) settings["column.exclude.list"] = absl::StrJoin(skipped, ",");
  const auto append = [](std::string* out, const auto& setting) {
    absl::StrAppend(out, "  \"", setting.first, "\": ", boost::json::serialize(boost::json::string(setting.second)));
  };
  return "{\n" + absl::StrJoin(settings, ",\n", append) + "\n}\n";
}

}  // namespace tables
