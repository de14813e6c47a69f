daybook_module(projection
  HEADERS folding.h projector.h read_model.h states.h internal/event_source.h internal/fold_table.h
          internal/follower.h internal/keys.h internal/large_values.h internal/parked.h internal/pieces.h
          internal/shown.h internal/staged_writer.h internal/typed_body.h
  SOURCES projector.cc projector_external.cc projector_versions.cc read_model.cc internal/checkpoint.cc
          internal/event_source.cc internal/fold_table.cc internal/index_writer.cc internal/large_values.cc
          internal/model_marks.cc internal/model_origin.cc internal/model_tables.cc internal/parked_events.cc
          internal/partial_rows.cc internal/pieces.cc internal/progress_board.cc internal/rebuilds.cc
          internal/replay.cc internal/row_digest.cc internal/row_index.cc internal/spare_build.cc
          internal/staged_writer.cc internal/stored_state.cc internal/term_merge.cc internal/versions.cc
          internal/word_index.cc internal/worker.cc internal/worker_parked.cc internal/worker_partial.cc
          internal/dry_run.cc internal/exact_sums.cc internal/row_changes.cc internal/row_totals.cc
  PUBLIC daybook::codec daybook::store absl::any_invocable
  PRIVATE absl::int128 absl::synchronization Boost::headers)

if(DAYBOOK_BUILD_TESTS)
  daybook_add_protos(daybook_projection_test_proto ROOT ${CMAKE_CURRENT_SOURCE_DIR}/tests/proto
    PROTOS daybook_test/v1/balance.proto)
  daybook_test(projection_test
    SOURCES tests/follower_test.cc tests/format_test.cc tests/large_values_test.cc tests/pacing_test.cc
            tests/parking_test.cc tests/power_loss_test.cc tests/projector_test.cc tests/read_model_faults_test.cc
            tests/rebuilds_test.cc tests/replay_test.cc tests/word_index_test.cc tests/exact_sums_test.cc
            tests/several_logs_test.cc tests/staged_writer_test.cc tests/states_test.cc tests/versions_test.cc
    DEPS daybook::projection daybook::rocks daybook::testing daybook::testing_faults daybook::testing_store
         daybook_projection_test_proto daybook_test_proto absl::synchronization)
endif()
