# Opens a service's stores, compares them with the program, and runs its commands.
daybook_part_of_app(
  SOURCES internal/command_gate.cc internal/engine.cc internal/engine_core.cc internal/erased_event.cc
          internal/held_saga.cc internal/local_log.cc internal/log_backend.cc internal/log_readers.cc
          internal/model_gates.cc internal/peer_channel.cc internal/pipeline.cc internal/remote_log.cc
          internal/replicated_log.cc internal/sealed_cursor.cc internal/stored_log.cc internal/ticker.cc
          internal/startup/model_lineage.cc internal/startup/model_rebuilds.cc internal/startup/schema_check.cc
          internal/startup/scratch_copy.cc internal/upgrade/check_progress.cc internal/upgrade/crossing_work.cc
          internal/upgrade/fold_record.cc internal/upgrade/fold_sample.cc internal/upgrade/fold_watch.cc
          internal/upgrade/late_checks.cc internal/upgrade/log_sample.cc internal/upgrade/placement_guard.cc
          internal/upgrade/recent_timers.cc internal/upgrade/stored_work.cc internal/upgrade/tag_check.cc
          internal/upgrade/tag_watch.cc internal/upgrade/upgrade_check.cc internal/upgrade/waiting_work.cc
          internal/upgrade/work_record.cc internal/upgrade/row_sample.cc internal/past_state.cc)
