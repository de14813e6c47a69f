#include "consolidation/connector.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/string.hpp>
#include <map>
#include <ostream>
#include <set>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/substitute.h"
#include "consolidation/coverage.h"
#include "consolidation/plan.h"
#include "consolidation/schema.h"
#include "daybook/base/status.h"

namespace tables {
namespace {

using postgres::Connection;
using ConnectorSettings = std::map<std::string, std::string>;

// Each query returns one row for each problem. $1 lists the plan's tables.
constexpr char kReplicationQuery[] = R"sql(
SELECT c.oid::regclass || problem FROM pg_class c, LATERAL (VALUES
  (relkind <> 'f' AND relreplident NOT IN ('d', 'f') AND NOT coalesce((
     SELECT indisreplident FROM pg_index WHERE indrelid = c.oid ORDER BY indisprimary DESC, 1 DESC LIMIT 1), false),
   ' needs ALTER TABLE ... REPLICA IDENTITY DEFAULT.'),
  (relkind = 'p' AND NOT relispartition AND NOT EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisprimary)
     AND EXISTS (SELECT FROM pg_class WHERE pg_partition_root(oid) = c.oid AND relreplident = 'd'),
   ' is partitioned and has no primary key, so each new partition would refuse updates once it is published. '
   'Add a primary key, or use plan --skip_tables.'),
  (relreplident = 'f' AND current_setting('server_version_num')::int >= 180000
     AND EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid AND attgenerated <> '' AND NOT attisdropped),
   ' has REPLICA IDENTITY FULL and a generated column, so it would refuse updates once it is published. '
   'Execute ALTER TABLE ... REPLICA IDENTITY DEFAULT, or use plan --skip_tables.'),
  (relkind = 'f', ' is a foreign partition, whose changes are not replicated. Use plan --skip_tables.'),
  (relispartition AND EXISTS (
     SELECT FROM pg_constraint JOIN pg_class i ON i.oid = conindid WHERE confrelid = c.oid AND NOT i.relispartition
       AND coalesce(pg_partition_root(conrelid), conrelid) = ANY ($1::regclass[])),
   ' is referenced by a key that is unique only in this partition. Refer to a key of the whole table.'),
  (relpersistence <> 'p', ' needs ALTER TABLE ... SET LOGGED.'),
  (EXISTS (SELECT FROM pg_constraint WHERE conrelid = c.oid AND contype = 'p' AND condeferrable),
   ' has a deferrable primary key. Make it NOT DEFERRABLE, or use plan --skip_tables.'),
  (relkind = 'r' AND EXISTS (SELECT FROM pg_inherits WHERE inhparent = c.oid),
   ' has child tables, whose rows its snapshot would repeat. Move its own rows to a child, and leave it out with '
   'plan --skip_tables. The children are carried as separate tables.')) checks (fails, problem)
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
  (EXISTS (SELECT FROM pg_class c WHERE t IN (c.oid, pg_partition_root(c.oid)) AND relreplident = 'd')
     AND NOT EXISTS (SELECT FROM pg_index WHERE indrelid = t AND indisprimary),
   '%s has no replica identity. Execute the output of daybook-tables sql.'),
  (row_security_active(t), 'Row security can hide rows of %s. Execute ALTER ROLE %I BYPASSRLS.'),
  (NOT EXISTS (SELECT FROM pg_publication p JOIN pg_publication_rel r ON prpubid = p.oid
               WHERE pubname = 'daybook_tables' AND prrelid = t AND to_jsonb(r) ->> 'prqual' IS NULL
                 AND pubinsert AND pubupdate AND pubdelete AND pubtruncate AND pubviaroot),
   '%s is not fully published. Execute the output of daybook-tables sql.')) checks (fails, problem)
WHERE fails)sql";

// The lock timeout keeps the application from queueing behind a statement that waits for a long transaction.
constexpr char kSetupSql[] = R"sql(BEGIN;
SET LOCAL lock_timeout = '2s';
CREATE TABLE IF NOT EXISTS public.dbz_signal (id varchar(64) PRIMARY KEY, type varchar(32) NOT NULL, data text);
DO 'BEGIN CREATE PUBLICATION daybook_tables; EXCEPTION WHEN duplicate_object THEN END';
ALTER PUBLICATION daybook_tables SET (publish = 'insert, update, delete, truncate', publish_via_partition_root = true);
ALTER PUBLICATION daybook_tables SET TABLE public.dbz_signal$0;
$1$2COMMIT;
)sql";

// PostgreSQL refuses updates and deletions in a published table that has no replica identity. FULL survives the loss of
// an index, but from version 18 on it must not include a generated column. The key is chosen as in the plan.
constexpr char kIdentitySql[] = R"sql(DO $$ DECLARE t regclass; key name; BEGIN
  FOR t IN SELECT c.oid FROM pg_publication p JOIN pg_publication_rel ON prpubid = p.oid
    JOIN pg_class c ON c.oid = prrelid WHERE pubname = 'daybook_tables' AND relkind = 'r' AND relreplident = 'd'
      AND NOT EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisprimary)
  LOOP
    SELECT relname INTO key FROM pg_index JOIN pg_class ON oid = indexrelid, LATERAL (
      SELECT array_agg(attname ORDER BY n) AS names, bool_and(attnotnull AND attgenerated = '') AS is_usable
      FROM unnest(indkey[:indnkeyatts - 1]) WITH ORDINALITY k(number, n)
      JOIN pg_attribute ON (attrelid, attnum) = (indrelid, number)) parts
    WHERE indrelid = t AND indisunique AND indisvalid AND indimmediate AND is_usable
      AND indpred IS NULL AND indexprs IS NULL
      AND EXISTS (SELECT FROM pg_attribute WHERE attrelid = t AND attgenerated <> '' AND NOT attisdropped)
    ORDER BY indnkeyatts, names LIMIT 1;
    EXECUTE format('ALTER TABLE %s REPLICA IDENTITY %s', t, coalesce('USING INDEX ' || quote_ident(key), 'FULL'));
  END LOOP;
END $$;
)sql";

// The source may differ from the plan, and the rules differ between versions. So PostgreSQL itself judges each table.
constexpr char kWritableSql[] =
    R"sql(-- Rolls everything back if a published table would refuse updates or deletions. EXPLAIN changes no row.
DO $$ DECLARE t regclass; col name; BEGIN
  FOR t, col IN SELECT c.oid, min(attname::text) FROM pg_publication p JOIN pg_publication_rel ON prpubid = p.oid
    JOIN pg_class c ON prrelid = coalesce(pg_partition_root(c.oid), c.oid) JOIN pg_attribute ON attrelid = c.oid
    WHERE pubname = 'daybook_tables' AND relkind = 'r' AND attnum > 0 AND NOT attisdropped GROUP BY 1
  LOOP
    EXECUTE format('EXPLAIN UPDATE ONLY %s SET %I = DEFAULT', t, col);
    EXECUTE format('EXPLAIN DELETE FROM ONLY %s', t);
  END LOOP;
EXCEPTION WHEN object_not_in_prerequisite_state OR invalid_column_reference THEN
  RAISE '% would refuse updates once it is published, so nothing was changed', t USING DETAIL = SQLERRM,
    HINT = 'Give it a primary key without generated columns and REPLICA IDENTITY DEFAULT, or use plan --skip_tables.';
END $$;
)sql";

// Debezium parses values as its session prints them. These override the server's, database's and role's settings.
constexpr char kSessionOptions[] =
    "-c bytea_output=hex -c IntervalStyle=postgres -c extra_float_digits=3 -c lc_monetary=C";

// Returns a regular expression for a name, without the separators of Debezium's lists.
std::string Literal(const std::string& name) {
  return "\\Q" + absl::StrReplaceAll(name, {{",", R"(\E\x2C\Q)"}, {":", R"(\E\x3A\Q)"}, {";", R"(\E\x3B\Q)"}}) + "\\E";
}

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

absl::Status CheckSchema(Connection& source, const v1::Plan& plan, std::ostream& warnings) {
  DAYBOOK_ASSIGN_OR_RETURN(const v1::Plan schema, ReadSchema(source));
  std::set<std::string> actual = Definitions(schema, plan);
  std::string problems;
  for (const std::string& line : Definitions(plan, plan)) {
    if (actual.erase(line) == 0) absl::StrAppend(&problems, "\n  Only the plan has ", line, ".");
  }
  for (const std::string& line : actual) absl::StrAppend(&problems, "\n  Only the source has ", line, ".");
  DAYBOOK_ASSIGN_OR_RETURN(const auto omissions, FindOmissions(source, plan));
  for (const Omission& omission : omissions) {
    warnings << "Warning: the source has " << omission.what << ", which the plan neither carries nor skips.\n";
  }
  if (problems.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError("the source differs from the plan. Migrate it, or update the plan:" + problems);
}

ConnectorSettings FixedSettings() {
  constexpr char kJsonConverter[] = "org.apache.kafka.connect.json.JsonConverter";
  return {// Every capture needs these. docs/guides/change-data-capture.md explains them.
          {"connector.class", "io.debezium.connector.postgresql.PostgresConnector"},
          {"key.converter", kJsonConverter},
          {"value.converter", kJsonConverter},
          {"value.converter.replace.null.with.default", "false"},
          {"transforms", "resume"},
          {"transforms.resume.type", "daybook.ResumeAtCommit"},
          {"skipped.operations", "none"},
          {"provide.transaction.metadata", "true"},
          {"decimal.handling.mode", "string"},
          {"heartbeat.interval.ms", "10000"},
          {"heartbeat.action.query", "SELECT pg_logical_emit_message(false, 'daybook-heartbeat', '')"},
          {"topic.creation.default.retention.ms", "-1"},
          // These are the choices of this program.
          {"plugin.name", "pgoutput"},
          {"publication.name", "daybook_tables"},
          {"publication.autocreate.mode", "disabled"},
          {"signal.data.collection", "public.dbz_signal"},
          {"message.prefix.exclude.list", ".*"},
          {"snapshot.mode", "initial"},
          {"time.precision.mode", "adaptive"},
          {"interval.handling.mode", "string"},
          {"binary.handling.mode", "bytes"},
          {"driver.options", kSessionOptions},
          {"key.converter.schemas.enable", "false"},
          {"value.converter.schemas.enable", "false"},
          {"topic.creation.default.partitions", "1"},  // keeps both halves of a key change in order
          {"topic.creation.default.replication.factor", "-1"},
          {"topic.creation.default.retention.bytes", "-1"},
          {"topic.creation.default.max.message.bytes", "16000000"},
          {"producer.override.max.request.size", "16000000"}};
}

void AddConnection(const Connection& source, ConnectorSettings& settings, std::ostream& warnings) {
  for (const std::string name : {"port", "dbname", "user", "sslmode"})
    settings["database." + name] = source.Option(name);
  const std::string host = source.Option(source.Option("host").empty() ? "hostaddr" : "host");
  settings["database.hostname"] = host.empty() || host.starts_with('/') ? "localhost" : host;
  settings["database.password"] = "";
  for (const std::string name : {"sslrootcert", "sslcert", "sslkey"}) {
    if (source.Option(name).empty()) continue;
    settings["database." + name] = source.Option(name);
    warnings << "Warning: database." << name << " must name a file on every Kafka Connect worker"
             << (name == "sslkey" ? ", in PKCS #8 DER or PKCS #12 format.\n" : ".\n");
  }
  for (const char* name : {"sslpassword", "sslcrl", "sslcrldir", "options", "requirepeer", "require_auth"}) {
    if (!source.Option(name).empty()) warnings << "Warning: " << name << " of --from is not passed to the connector.\n";
  }
  for (const char* name : {"channel_binding", "gssencmode"}) {
    if (source.Option(name) == "require")
      warnings << "Warning: " << name << " of --from is not passed to the connector.\n";
  }
}

}  // namespace

std::map<std::string, std::vector<std::string>> ValueSettings(const v1::Plan& plan) {
  // By default, a value that cannot be converted becomes NULL.
  std::map<std::string, std::vector<std::string>> settings = {{"event.converting.failure.handling.mode", {"fail"}}};
  if (plan.version() >= kPlanVersionWithOmissions) settings["driver.options"] = {kSessionOptions};
  std::vector<std::string> keys, texts;
  for (const v1::Table& table : plan.tables()) {
    const auto append = [](std::string* out, const std::string& name) { *out += Literal(name); };
    if (table.uses_unique_key())
      keys.push_back(Literal(table.name()) + ":" + absl::StrJoin(table.primary_key(), ",", append));
    for (const v1::Column& column : table.columns()) {
      if (column.as_text()) texts.push_back(Literal(table.name() + "." + column.name()));
      if (column.type() == v1::TIME) settings["time.precision.mode"] = {"adaptive", ""};
      if (column.sql_type().starts_with("interval")) settings["interval.handling.mode"] = {"string"};
    }
  }
  if (!keys.empty()) settings["message.key.columns"] = {absl::StrJoin(keys, ";")};
  if (texts.empty()) return settings;
  settings["converters"] = {"text"};
  settings["text.type"] = {"daybook.AsText"};
  settings["text.columns"] = {absl::StrJoin(texts, "|")};
  settings["include.unknown.datatypes"] = {"true"};
  settings["driver.binaryTransfer"] = {"false"};  // the driver would drop the bounds of arrays
  return settings;
}

absl::Status CheckReplication(Connection& source, const v1::Plan& plan) {
  return CheckQuery(source, plan, kReplicationQuery);
}

std::string SetupSql(const v1::Plan& plan) {
  std::string names;
  for (const v1::Table& table : plan.tables()) absl::StrAppend(&names, ",\n  ", SqlName(table));
  const bool needs_identity = std::any_of(plan.tables().begin(), plan.tables().end(),
                                          [](const v1::Table& table) { return table.uses_unique_key(); });
  return absl::Substitute(kSetupSql, names, needs_identity ? kIdentitySql : "", kWritableSql);
}

std::string SlotName(const std::string& topic_prefix) {
  return "daybook_tables_" + absl::StrReplaceAll(absl::AsciiStrToLower(topic_prefix), {{"-", "_"}, {".", "_"}});
}

absl::StatusOr<std::string> ConnectorJson(Connection& source, const v1::Plan& plan, const std::string& topic_prefix,
                                          std::ostream& warnings) {
  DAYBOOK_RETURN_IF_ERROR(CheckSchema(source, plan, warnings));
  DAYBOOK_RETURN_IF_ERROR(CheckReplication(source, plan));
  DAYBOOK_RETURN_IF_ERROR(CheckQuery(source, plan, kSetupQuery));
  ConnectorSettings settings = FixedSettings();
  for (const auto& [name, accepted] : ValueSettings(plan)) settings[name] = accepted.front();
  AddConnection(source, settings, warnings);
  settings["topic.prefix"] = topic_prefix;
  settings["slot.name"] = SlotName(topic_prefix);
  std::vector<std::string> skipped;
  for (const v1::Table& table : plan.tables()) {
    settings["table.include.list"] += absl::StrReplaceAll(table.name(), {{"$", "\\$"}, {" ", "\\x20"}}) + ",";
    for (const std::string& name : table.skipped_columns()) skipped.push_back(Literal(table.name() + "." + name));
  }
  settings["table.include.list"] += "public.dbz_signal";
  if (!skipped.empty()) settings["column.exclude.list"] = absl::StrJoin(skipped, ",");
  const auto append = [](std::string* out, const auto& setting) {
    absl::StrAppend(out, "  \"", setting.first, "\": ", boost::json::serialize(boost::json::string(setting.second)));
  };
  return "{\n" + absl::StrJoin(settings, ",\n", append) + "\n}\n";
}

}  // namespace tables
