# Keeps read models in PostgreSQL.
daybook_module(postgres
  HEADERS database.h sql.h internal/definition.h internal/value.h
  SOURCES database.cc sql.cc internal/catalog.cc internal/checkpoints.cc internal/columns.cc internal/connection.cc
          internal/fold_record.cc internal/model.cc internal/model_rebuild.cc internal/model_requests.cc
          internal/model_schema.cc internal/partition_sync.cc internal/query_pool.cc internal/row_security.cc
          internal/schema.cc internal/settings.cc internal/state_rows.cc internal/state_table.cc
          internal/statement_check.cc internal/statement_hashes.cc internal/sweep_check.cc internal/translator.cc
          internal/value.cc internal/writer.cc internal/writer_release.cc internal/writer_watch.cc
  PUBLIC daybook::app
  PRIVATE PostgreSQL::PostgreSQL absl::cleanup absl::cord absl::synchronization)
set_source_files_properties(internal/settings.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
