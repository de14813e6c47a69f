// Creates and migrates a read model's schema, at the start of each session.
#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/hash.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/postgres/internal/model.h"

namespace daybook::postgres::internal {
namespace {

// The schema's comment reveals a changed kSchema.
std::string CommentOf(const Definition& definition) {
  std::string sql = definition.schema_sql;
  std::erase_if(sql, [](unsigned char letter) { return absl::ascii_isspace(letter); });
  return absl::StrCat("Daybook read model ", definition.name, ", kSchema ", absl::Hex(Hash64(sql)));
}

}  // namespace

absl::Status Model::Prepare(Connection& database) {
  DAYBOOK_RETURN_IF_ERROR(options_.catalog.Change(database, [&] { return PrepareSchemas(database); }));
  if (on_rebuild_) std::exchange(on_rebuild_, nullptr)();
  translator_->Reset();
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
  if (on_rebuild_) DAYBOOK_RETURN_IF_ERROR(catalog.DropSchema(database, options_.definition.name));
  DAYBOOK_ASSIGN_OR_RETURN(
      const Result comment,
      database.Query("SELECT obj_description(oid, 'pg_namespace') FROM pg_namespace WHERE nspname = $1", schema_));
  if (comment.rows() == 0) return CreateSchema(database);
  const absl::Status migrated = MigrateSchema(database);
  if (absl::IsFailedPrecondition(migrated)) {
    return absl::FailedPreconditionError(absl::StrCat(migrated.message(), ". ", RebuildAdvice(schema_)));
  }
  if (migrated.ok() && comment.text(0, 0) != CommentOf(options_.definition)) {
    Log(LogLevel::kWarning, "kSchema has changed, but it runs only once: give the read model a new name, or rebuild it",
        {{"projection", options_.definition.name}});
  }
  return migrated;
}

absl::Status Model::CreateSchema(Connection& database) {
  DAYBOOK_RETURN_IF_ERROR(database.Script(absl::StrCat("CREATE SCHEMA ", Quote(schema_), "; COMMENT ON SCHEMA ",
                                                       Quote(schema_), " IS '", CommentOf(options_.definition), "'")));
  DAYBOOK_RETURN_IF_ERROR(checkpoints_.Create(database));
  for (const StateTable* const table : translator_->tables()) DAYBOOK_RETURN_IF_ERROR(table->Create(database));
  DAYBOOK_RETURN_IF_ERROR(MigrateSchema(database));
  return Annotate(database.Script(options_.definition.schema_sql), "kSchema");
}

absl::Status Model::MigrateSchema(Connection& database) {
  DAYBOOK_RETURN_IF_ERROR(checkpoints_.Read(database).status());
  for (StateTable* const table : translator_->tables()) DAYBOOK_RETURN_IF_ERROR(table->Migrate(database));
  return absl::OkStatus();
}

}  // namespace daybook::postgres::internal
