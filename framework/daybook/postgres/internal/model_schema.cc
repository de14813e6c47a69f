// Creates and migrates a read model's schema, at the start of each session.
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/seeded_bugs.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/engine/internal/upgrade/late_checks.h"
#include "daybook/postgres/internal/model.h"

namespace daybook::postgres::internal {
namespace {

// If opening the tables takes longer, too little of the start's wait is left for their check.
constexpr absl::Duration kLateOpening = absl::Seconds(1);
// The check begins within a second, and runs slower than during the start.
constexpr absl::Duration kFirstCheckWait = absl::Seconds(5);

}  // namespace

absl::Status Model::Prepare(Connection& database) {
  DAYBOOK_RETURN_IF_ERROR(options_.catalog.Change(database, [&] { return PrepareSchemas(database); }));
  if (on_rebuild_) std::exchange(on_rebuild_, nullptr)();
  translator_->Reset();
  if (has_served_ && served_generation_ != generation_) {
    for (PartitionSync& partition : partitions_) partition.RequireLogEnd();
    for (ShownPositions& positions : shown_) positions.current = 0;
  }
  if (!has_served_ && !difference_ && app::internal::HasSmallLog(engine_)) {
    held_until_ms_ = absl::ToInt64Milliseconds(MonotonicNow() + app::internal::kSmallLogWaitMax);
  } else if (!has_served_ && MonotonicNow() - started_at_ > kLateOpening) {
    held_until_ms_ = absl::ToInt64Milliseconds(MonotonicNow() + kFirstCheckWait);
  }
  was_rebuilt_ = record_.was_rebuilt();
  served_generation_ = difference_ ? 0 : generation_;
  has_served_ = has_served_ || !difference_;
  rows_ = Rows::kUnchecked;
  // Another build may have written since the last session or term.
  has_uncompared_statements_ =
      translator_->has_own_statements() && !daybook::internal::SeededBug("statements_uncompared");
  is_prepared_ = true;
  versions_due_ = absl::ZeroDuration();
  checkpoints_due_ = absl::ZeroDuration();
  return absl::OkStatus();
}

absl::Status Model::PrepareSchemas(Connection& database) {
  const Catalog& catalog = options_.catalog;
  DAYBOOK_RETURN_IF_ERROR(catalog.Register(database));
  for (const std::string& replaced : options_.replaced) DAYBOOK_RETURN_IF_ERROR(catalog.Remove(database, replaced));
  DAYBOOK_RETURN_IF_ERROR(PollVersions(database));
  if (is_removed_) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(Schema schema, Schema::Read(database, schema_));
  if (!schema.is_empty && !schema.has_model()) {
    return absl::FailedPreconditionError(
        "the schema " + schema_ +
        " is not empty, and has no table daybook_checkpoints: move its contents, or rename the read model");
  }
  if (on_rebuild_ || schema.is_empty) {
    DAYBOOK_RETURN_IF_ERROR(schema.Clear(database));
    DAYBOOK_RETURN_IF_ERROR(CreateTables(database));
    if (on_rebuild_) DAYBOOK_RETURN_IF_ERROR(record_.NoteRequestedRebuild(database));
    DAYBOOK_ASSIGN_OR_RETURN(schema, Schema::Read(database, schema_));
  }
  DAYBOOK_RETURN_IF_ERROR(WithAdvice(OpenTables(database, schema)));
  return difference_ ? absl::OkStatus() : options_.row_security.Install(database, schema);
}

absl::Status Model::WithAdvice(const absl::Status& error) const {
  if (!absl::IsFailedPrecondition(error)) return error;
  return absl::FailedPreconditionError(absl::StrCat(error.message(), ". ", RebuildAdvice(schema_)));
}

absl::Status Model::CreateTables(Connection& database) {
  DAYBOOK_ASSIGN_OR_RETURN(const Schema schema, Schema::Read(database, schema_));
  if (!schema.exists) DAYBOOK_RETURN_IF_ERROR(database.Script("CREATE SCHEMA " + schema.quoted));
  if (!schema.exists || schema.is_owned) {
    DAYBOOK_RETURN_IF_ERROR(
        database.Script("COMMENT ON SCHEMA " + schema.quoted + " IS '" + CommentOf(options_.definition) + "'"));
  }
  DAYBOOK_RETURN_IF_ERROR(checkpoints_.Create(database));
  for (const StateTable* const table : translator_->tables()) DAYBOOK_RETURN_IF_ERROR(table->Create(database));
  DAYBOOK_RETURN_IF_ERROR(JoinTables(database));
  DAYBOOK_RETURN_IF_ERROR(record_.NoteEmpty(database, Corrections()));
  return Annotate(database.Script(options_.definition.schema_sql), "kSchema");
}

absl::Status Model::OpenTables(Connection& database, const Schema& schema) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<Checkpoint> stored, checkpoints_.Read(database));
  // Only the log shows this difference, and perhaps only to an operator's retry.
  const bool is_same = std::exchange(generation_, stored.front().generation) == stored.front().generation;
  if (is_same && difference_ && difference_->kind == Difference::Kind::kErasure) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(record_, FoldRecord::Read(database, schema));
  DAYBOOK_ASSIGN_OR_RETURN(difference_, record_.Compare(database, translator_->tables()));
  if (!difference_) difference_ = record_.FindUncomparable(schema, options_.definition);
  if (difference_ && !difference_->concerns_readers && app::internal::EngineCore::Of(engine_).has_external_events())
    difference_.reset();
  const absl::Status has_same_sql = record_.CheckSchemaSql(schema, options_.definition);
  if (difference_ && !has_same_sql.ok()) difference_->kind = Difference::Kind::kColumns;  // so that kSchema runs again
  if (difference_) return absl::OkStatus();
  DAYBOOK_RETURN_IF_ERROR(has_same_sql);
  if (!app::internal::EngineCore::Of(engine_).has_external_events()) {
    DAYBOOK_RETURN_IF_ERROR(JoinTables(database));
    return RepeatCorrections(database, stored);
  }
  // A query service writes no rows, but its handlers need their columns.
  for (StateTable* const table : translator_->tables())
    DAYBOOK_RETURN_IF_ERROR(table->Migrate(database, StateTable::Use::kRead));
  return absl::OkStatus();
}

absl::Status Model::JoinTables(Connection& database) {
  for (StateTable* const table : translator_->tables())
    DAYBOOK_RETURN_IF_ERROR(table->Migrate(database, StateTable::Use::kWrite));
  DAYBOOK_ASSIGN_OR_RETURN(const Schema schema, Schema::Read(database, schema_));
  DAYBOOK_RETURN_IF_ERROR(sweeps_.Prepare(database, schema));
  DAYBOOK_ASSIGN_OR_RETURN(record_, FoldRecord::Read(database, schema));
  DAYBOOK_RETURN_IF_ERROR(record_.Join(database, schema, translator_->tables()));
  const StatementHashes& hashes = translator_->hashes();
  DAYBOOK_RETURN_IF_ERROR(translator_->has_own_statements() ? hashes.Prepare(database, schema)
                                                            : hashes.Drop(database, schema));
  return app::internal::EngineCore::Of(engine_).has_external_events()
             ? absl::OkStatus()
             : record_.AddWriter(database, options_.definition);
}

}  // namespace daybook::postgres::internal
