daybook_module(runtime
  HEADERS command.h command_batch.h executor.h partition.h replay.h snapshot_policy.h internal/aggregate_ops.h
          internal/commit_point.h internal/input_progress.h internal/load_state.h internal/placement.h
          internal/replayer.h internal/stored_tags.h
  SOURCES command_batch.cc partition.cc internal/aggregate_ops.cc internal/answer.cc internal/answerer.cc
          internal/cached_parts.cc internal/command_source.cc internal/command_transport.cc internal/committer.cc
          internal/decider.cc internal/find_outcome.cc internal/follow_ups.cc internal/forwarding_partition.cc
          internal/last_recorded_at.cc internal/load_state.cc internal/moving_partition.cc internal/noted_processes.cc
          internal/nul_check.cc internal/outbox_cursors.cc internal/outcome_codec.cc internal/partition_set.cc
          internal/placement.cc internal/quiet_snapshots.cc internal/remote_partition.cc internal/replayer.cc
          internal/request_queue.cc internal/request_without_tags.cc internal/snapshot_writer.cc
          internal/spare_rows.cc internal/spill_file.cc internal/staged_tags.cc internal/standing_partition.cc
          internal/state_cache.cc internal/state_copies.cc internal/stored_tags.cc internal/stream_reader.cc
          internal/trace_request.cc internal/trial_partition.cc
  PUBLIC daybook::store daybook::codec
  PRIVATE daybook::proto)

if(DAYBOOK_BUILD_TESTS)
  # cluster/ runs these with a journal behind the partitions.
  daybook_shared_tests(partition_tests
    SOURCES tests/command_batch_test.cc tests/command_done_twice_test.cc tests/executor_test.cc
            tests/failed_commit_test.cc tests/guard_test.cc tests/input_test.cc tests/position_gaps_test.cc
            tests/random_test.cc tests/request_queue_test.cc tests/tags_test.cc tests/wrong_snapshot_test.cc
            tests/spill_test.cc
    DEPS daybook::runtime daybook::testing daybook_test_proto)
  daybook_test(runtime_test
    SOURCES tests/answerer_test.cc tests/commit_point_test.cc tests/forwarding_partition_test.cc tests/golden_test.cc
            tests/partition_set_test.cc tests/power_loss_test.cc tests/replay_test.cc tests/standing_partition_test.cc
            tests/stored_tags_test.cc tests/tags_power_loss_test.cc tests/tested_store_embedded.cc
            tests/parts_test.cc tests/quiet_snapshots_test.cc
    SHARED partition_tests
    DEPS daybook::rocks daybook::testing_faults daybook::testing_store)
  target_compile_definitions(runtime_test PRIVATE
    DAYBOOK_GOLDEN_DIR="${CMAKE_CURRENT_SOURCE_DIR}/../codec/tests/golden")
endif()
