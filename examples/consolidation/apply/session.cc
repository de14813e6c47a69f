#include "consolidation/apply/session.h"

#include <google/protobuf/util/json_util.h>

#include <fstream>
#include <optional>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "consolidation/apply/folded_keys.h"
#include "consolidation/apply/loose.h"
#include "consolidation/apply/numbers.h"
#include "consolidation/apply/renames.h"
#include "consolidation/cell.h"
#include "consolidation/connector.h"
#include "consolidation/mapping.h"
#include "consolidation/personal.h"
#include "consolidation/plan.h"
#include "consolidation/references/rules.h"
#include "daybook/base/status.h"
#include "daybook/codec/message_codec.h"
#include "daybook/core/uuid.h"
#include "daybook/v1/envelope.pb.h"

DAYBOOK_FLAG(std::string, reapply, "Destination", "",
             "applies the whole log again, once; the value is the token from the message that suggests it");

namespace tables::apply {
namespace {

using daybook::Position;
using daybook::store::EventView;

// Finds the sources that have only the name $1, or only the prefix $2. One without rows is forgotten, so that a
// mistyped prefix can be corrected.
constexpr char kConflictsSql[] = R"(
WITH unused AS (
  DELETE FROM daybook_tables.sources s WHERE (name = $1) <> (prefix = $2) AND NOT EXISTS (
    SELECT FROM (SELECT name FROM daybook_tables.keys UNION ALL SELECT name FROM daybook_tables.waiting) r
    WHERE r.name > '["' || s.name || '",' AND r.name < '["' || s.name || '"-') RETURNING name)
SELECT name || ':' || prefix FROM daybook_tables.sources
WHERE (name = $1) <> (prefix = $2) AND name NOT IN (TABLE unused))";

// Two logs that capture the same source can have the same event ids, but not the same times.
absl::StatusOr<std::string> Identify(const EventView& event) {
  daybook::v1::Envelope envelope;
  DAYBOOK_RETURN_IF_ERROR(daybook::codec::ParseStrictly(event.envelope, envelope));
  const std::optional<daybook::Uuid> id = daybook::Uuid::FromBytes(envelope.event_id());
  if (!id) return absl::DataLossError(absl::StrCat("event ", event.position.value(), " has no valid id"));
  return absl::StrCat(id->ToString(), "@", envelope.recorded_at_us());
}

absl::StatusOr<bool> Contains(daybook::store::EventStore& log, const Checkpoint& checkpoint) {
  if (checkpoint.position == 0) return true;
  const auto cursor = log.ReadAll(Position(checkpoint.position));
  DAYBOOK_ASSIGN_OR_RETURN(const bool has_event, cursor->Next());
  if (!has_event) return false;
  DAYBOOK_ASSIGN_OR_RETURN(const std::string event, Identify(cursor->event()));
  return event == checkpoint.event;
}

// Returns the parts of a plan that decide which rows are written, and how their keys are translated.
std::set<std::string> TablesAndReferences(const v1::Plan& plan) {
  std::set<std::string> parts;
  for (const v1::Table& table : plan.tables()) {
    parts.insert(table.name());
    for (const v1::Reference& reference : table.references())
      parts.insert(table.name() + reference.SerializeAsString());
    for (const v1::LooseReference& reference : table.loose_references())
      parts.insert(table.name() + " loose " + reference.SerializeAsString());
    if (table.has_tree()) parts.insert(table.name() + " tree " + table.tree().SerializeAsString());
  }
  return parts;
}

absl::Status CheckPrimaryKeys(const v1::Plan& stored, const v1::Plan& plan) {
  for (const v1::Table& table : plan.tables()) {
    const v1::Table* const before = FindByEventName(stored, EventName(table));
    if (before == nullptr || absl::c_equal(before->primary_key(), table.primary_key())) continue;
    return absl::FailedPreconditionError(absl::StrCat("the key map identifies ", table.name(), " by (",
                                                      absl::StrJoin(before->primary_key(), ", "),
                                                      "). Keep that primary key, or use a new destination"));
  }
  return absl::OkStatus();
}

// Rows with the same value in a part of their key must keep sharing it, and written numbers must not revert.
absl::Status CheckNumbering(const v1::Plan& stored, const Schema& schema) {
  for (const auto& [name, table] : schema) {
    const v1::Table* const before = FindByEventName(stored, EventName(table.planned));
    if (before == nullptr) continue;
    for (const v1::Column& earlier : before->columns()) {
      const v1::Column* const now = FindColumn(table.planned, earlier.name());
      if (now == nullptr || Lists(before->primary_key(), earlier.name())) continue;
      if (!IsRenumbered(earlier) || IsRenumbered(*now)) continue;
      return absl::FailedPreconditionError(absl::StrCat(
          name, ".", earlier.name(),
          " has new numbers, which updates would revert under this plan. Run plan with --keys=", name, ".",
          earlier.name(), earlier.numbering() == v1::COMPACT ? "=compact" : "=renumber", ", or use a new destination"));
    }
    if (table.key.size() == 1) continue;
    for (const std::size_t index : table.key) {
      const Column& column = table.columns[index];
      const auto gets_new_values = [&](const v1::Column& planned) {
        const bool has_own_sequence = !column.sequence.sql.empty() && column.source.sequence().empty();
        return IsRenumbered(planned) || (planned.numbering() != v1::KEEP && has_own_sequence);
      };
      if (gets_new_values(*FindColumn(*before, column.source.name())) == gets_new_values(column.source)) continue;
      return absl::FailedPreconditionError(absl::StrCat(name, ".", column.source.name(),
                                                        " is part of a composite key, so its numbering cannot change. "
                                                        "Keep the earlier rule, or use a new destination"));
    }
  }
  return absl::OkStatus();
}

template <class Event>
absl::Status AddRow(const Event& event, const google::protobuf::RepeatedPtrField<v1::Cell>& cells, Batch& batch) {
  const auto has_event = [&event](const auto& entry) { return EventName(entry.second.planned) == event.table(); };
  auto found = batch.schema.find(event.table());
  if (found == batch.schema.end() || !has_event(*found)) found = absl::c_find_if(batch.schema, has_event);
  // The table has left the plan, or the cells were erased and the row's deletion follows.
  if (found == batch.schema.end() || cells.empty()) return absl::OkStatus();
  const Table& table = found->second;
  const auto matches = [&](const v1::Cell& cell, std::size_t index) {
    return cell.name() == table.columns[index].source.name();
  };
  if (!absl::c_equal(event.key(), table.key, matches)) {
    return absl::FailedPreconditionError("the log has another primary key for " + table.name +
                                         " than the plan. Capture the sources into a new data directory");
  }
  Change change{.table = &table,
                .source = event.source(),
                .cells = Values(table.columns.size()),
                .is_deleted = std::is_same_v<Event, v1::RowDeleted>};
  for (const v1::Cell& cell : cells) {
    const std::size_t next = change.present.size();
    const auto index = next < table.columns.size() && matches(cell, next) ? next : table.Find(cell.name());
    if (index) change.cells[change.present.emplace_back(*index)] = InputText(cell);
  }
  batch.Add(std::move(change));
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Session> Session::Open(daybook::app::Engine& engine, const v1::Plan& plan, BrokenTables broken,
                                      const absl::Notification& stop) {
  DAYBOOK_ASSIGN_OR_RETURN(Connection database, ConnectToDestination(&stop));
  DAYBOOK_ASSIGN_OR_RETURN(
      const auto lock,
      database.Query("SET lock_timeout = '10s'; SELECT pg_try_advisory_lock(x'646179626f6f6b'::bigint)"));
  if (!lock.flag(0, 0))
    return absl::UnavailableError("another daybook-tables is writing to the destination. Stop one of them");
  Session session(std::move(database), engine.store());
  DAYBOOK_ASSIGN_OR_RETURN(const auto captured, DatabaseOf(plan));
  const std::string named =
      daybook::SettingText("sources").value_or("") + "," + daybook::SettingText("instance").value_or("");
  DAYBOOK_ASSIGN_OR_RETURN(session.sources_, ParseSources(captured, named));
  DAYBOOK_RETURN_IF_ERROR(session.CheckNotASource());
  DAYBOOK_RETURN_IF_ERROR(session.ReadTables(plan));
  if (broken == BrokenTables::kRefuse) DAYBOOK_RETURN_IF_ERROR(session.problems());
  const std::string marker = engine.directory().path.empty() ? "" : engine.directory().path + "/destination";
  DAYBOOK_RETURN_IF_ERROR(session.Resume(plan, marker));
  DAYBOOK_ASSIGN_OR_RETURN(const auto checkpoint, ReadCheckpoint(session.database_));
  session.checkpoint_ = checkpoint.value_or(Checkpoint());
  if (!marker.empty() && !(std::ofstream(marker) << session.checkpoint_.token << std::endl)) {
    return absl::FailedPreconditionError("cannot write " + marker + ". Check the disk and its permissions");
  }
  session.subscription_ = engine.store().Subscribe(Position(session.position() + 1));
  return session;
}

absl::Status Session::ReadTables(const v1::Plan& plan) {
  DAYBOOK_ASSIGN_OR_RETURN(schema_, ReadSchema(database_, plan));
  return FindWriteProblems(database_, schema_);
}

absl::Status Session::CheckNotASource() {
  postgres::Array slots;
  for (const auto& source : sources_) slots.Add(SlotName(source.prefix));
  DAYBOOK_ASSIGN_OR_RETURN(const auto found, database_.Query(R"(
    SELECT min(slot_name::text) FILTER (WHERE slot_name = ANY ($1)),
      count(*) > 0 AND NOT bool_or(starts_with(slot_name, 'daybook_tables_'))
        AND EXISTS (SELECT FROM pg_publication WHERE pubname = 'daybook_tables')
    FROM pg_replication_slots WHERE database = current_database())",
                                                             {slots.text()}));
  if (found.flag(0, 1)) {
    return absl::FailedPreconditionError(
        "the destination may be one of the sources: it has the publication daybook_tables, and only unknown "
        "replication slots. Check --into. Then restore the connector's slot.name, or drop the publication if it is "
        "unused");
  }
  if (found.is_null(0, 0)) return absl::OkStatus();
  return absl::FailedPreconditionError("the destination is one of the sources: it has the replication slot " +
                                       *found.value(0, 0) + ". Correct --into, or leave that source out of --sources");
}

absl::Status Session::RegisterSources() {
  for (const auto& [name, prefix] : sources_) {
    DAYBOOK_ASSIGN_OR_RETURN(const auto known, database_.Query(kConflictsSql, {name, prefix}));
    if (known.size() > 0) {
      return absl::FailedPreconditionError(
          absl::StrCat("the destination has rows from ", *known.value(0, 0), ", which ", name, ":", prefix,
                       " would duplicate or overwrite. Correct --sources. Only if the same database has a new topic "
                       "prefix, update daybook_tables.sources"));
    }
    DAYBOOK_RETURN_IF_ERROR(database_.Execute(
        "INSERT INTO daybook_tables.sources VALUES ($1, $2) ON CONFLICT (name) DO UPDATE SET prefix = $2",
        {name, prefix}));
  }
  DAYBOOK_ASSIGN_OR_RETURN(const auto absent,
                           database_.Query("SELECT name FROM daybook_tables.sources WHERE prefix IS NULL"));
  if (absent.size() == 0) return absl::OkStatus();
  return absl::FailedPreconditionError("the destination has rows from " + *absent.value(0, 0) +
                                       ", but has not stored its prefix. Start once with the same --sources as before");
}

absl::Status Session::Resume(const v1::Plan& plan, const std::string& marker) {
  const std::string confirmed = daybook::FlagValue(FLAGS_reapply);
  DAYBOOK_RETURN_IF_ERROR(database_.Execute("BEGIN"));
  DAYBOOK_ASSIGN_OR_RETURN(const auto stored, ReadCheckpoint(database_));
  if (!stored) {
    std::ifstream file(marker);
    std::string token = "new";
    file >> token;
    if (file.is_open() && token != confirmed) {
      return absl::FailedPreconditionError(
          "this log was applied before, but the destination has no key map, so rows could be duplicated. Check --into, "
          "or restore the schema daybook_tables. If the destination has none of the sources' rows, pass --reapply=" +
          token);
    }
    DAYBOOK_RETURN_IF_ERROR(CreateBookkeeping(database_));
  }
  DAYBOOK_RETURN_IF_ERROR(RegisterSources());
  if (stored) {
    DAYBOOK_RETURN_IF_ERROR(CheckPrimaryKeys(stored->plan, plan));
    DAYBOOK_RETURN_IF_ERROR(RenameTables(database_, stored->plan, plan));
    if (stored->position > 0) DAYBOOK_RETURN_IF_ERROR(CheckNumbering(stored->plan, schema_));
    DAYBOOK_ASSIGN_OR_RETURN(const bool is_same_log, Contains(*log_, *stored));
    const std::string advice =
        "To write every row again under its present key, pass --reapply=" + stored->token + ", and then run verify";
    if (stored->token == confirmed) {
      postgres::Array tables;
      for (const v1::Table& table : plan.tables()) tables.Add(table.name());
      DAYBOOK_RETURN_IF_ERROR(database_.Execute(R"(
        WITH unplanned AS (DELETE FROM daybook_tables.waiting WHERE name::json ->> 1 <> ALL ($1))
        UPDATE daybook_tables.checkpoint SET token = DEFAULT, position = DEFAULT, event = DEFAULT)",
                                                {tables.text()}));
    } else if (!is_same_log) {
      return absl::FailedPreconditionError(absl::StrCat(
          "the destination was written up to event ", stored->position,
          ", which this log lacks. The data directory was restored or replaced; check --data_dir. ", advice,
          ". Rows that a source has deleted meanwhile can remain. Delete the rows that verify lists as surplus from "
          "the destination"));
    } else if (stored->position > 0 && (TablesAndReferences(stored->plan) != TablesAndReferences(plan) ||
                                        HasChangedTypes(stored->plan, plan))) {
      return absl::FailedPreconditionError("the plan's tables or references have changed. " + advice);
    }
  }
  DAYBOOK_ASSIGN_OR_RETURN(const bool uses_ranges, UsesRanges(database_, plan));
  if (uses_ranges) DAYBOOK_RETURN_IF_ERROR(AddRanges(database_));
  DAYBOOK_RETURN_IF_ERROR(PrepareLooseReferences(database_, schema_));
  DAYBOOK_RETURN_IF_ERROR(IndexFoldedKeys(database_, schema_));
  Batch batch{database_, schema_};
  DAYBOOK_RETURN_IF_ERROR(AdvanceAllSequences(batch));
  std::string json;
  if (!google::protobuf::util::MessageToJsonString(plan, &json).ok())
    return absl::InternalError("the plan has no JSON form");
  DAYBOOK_RETURN_IF_ERROR(database_.Execute("UPDATE daybook_tables.checkpoint SET plan = $1", {json}));
  return database_.Execute("COMMIT");
}

absl::Status Session::Begin() {
  DAYBOOK_ASSIGN_OR_RETURN(const std::string event, BeginExclusive(database_));
  return event == checkpoint_.event ? absl::OkStatus() : absl::AbortedError("the destination's checkpoint was changed");
}

absl::Status Session::AddEvent(const EventView& event, Batch& batch) {
  const bool is_deletion = event.type == daybook::codec::TypeName<v1::RowDeleted>();
  if (!is_deletion && event.type != daybook::codec::TypeName<v1::RowChanged>()) return absl::OkStatus();
  // When the log is applied again, superseded events must neither revert a row nor cost it its key.
  if (is_deletion || !daybook::FlagValue(FLAGS_reapply).empty()) {
    DAYBOOK_ASSIGN_OR_RETURN(const auto head, log_->Head(daybook::StreamId::Parse(event.stream).value()));
    if (head.position != event.position) return absl::OkStatus();
  }
  if (is_deletion) {
    v1::RowDeleted deleted;
    DAYBOOK_RETURN_IF_ERROR(daybook::codec::ParseStrictly(event.data, deleted));
    return AddRow(deleted, deleted.key(), batch);
  }
  DAYBOOK_RETURN_IF_ERROR(daybook::codec::ParseStrictly(event.data, parsed_));
  return AddRow(parsed_, parsed_.cells(), batch);
}

absl::StatusOr<bool> Session::ApplyEvents(absl::Duration timeout) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto events, subscription_->NextBatch({kBatchRows, kBatchBytes}, timeout));
  if (events.empty()) return false;
  Batch batch{database_, schema_};
  for (const EventView& event : events) DAYBOOK_RETURN_IF_ERROR(AddEvent(event, batch));
  for (const Change& change : batch.changes) {
    if (checkpoint_.sources.contains(change.source)) continue;
    return absl::FailedPreconditionError("the log has rows from " + change.source +
                                         ", which is not a source of this destination. Add it to --sources. If the "
                                         "name was a mistake, use a new data directory");
  }
  DAYBOOK_RETURN_IF_ERROR(CheckNotASource());  // a connector can be created after the start
  DAYBOOK_RETURN_IF_ERROR(Begin());
  DAYBOOK_RETURN_IF_ERROR(ExtendRanges(batch));
  DAYBOOK_RETURN_IF_ERROR(database_.Execute("SET LOCAL synchronous_commit = off; COMMIT"));  // the next one syncs it
  DAYBOOK_RETURN_IF_ERROR(Begin());
  DAYBOOK_RETURN_IF_ERROR(batch.Apply());
  checkpoint_.position = events.back().position.value();
  DAYBOOK_ASSIGN_OR_RETURN(checkpoint_.event, Identify(events.back()));
  DAYBOOK_RETURN_IF_ERROR(database_.Execute("UPDATE daybook_tables.checkpoint SET position = $1, event = $2",
                                            {absl::StrCat(checkpoint_.position), checkpoint_.event}));
  DAYBOOK_RETURN_IF_ERROR(database_.Execute("COMMIT"));
  return true;
}

absl::StatusOr<bool> Session::ApplyDue() {
  DAYBOOK_RETURN_IF_ERROR(Begin());
  Batch batch{database_, schema_};
  DAYBOOK_RETURN_IF_ERROR(batch.AddDue());
  if (!batch.changes.empty()) DAYBOOK_RETURN_IF_ERROR(batch.Apply());
  DAYBOOK_RETURN_IF_ERROR(database_.Execute("COMMIT"));
  return !batch.changes.empty();
}

}  // namespace tables::apply
