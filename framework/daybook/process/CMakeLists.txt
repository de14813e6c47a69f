# Process managers: events in, commands out, and deadlines in between.
daybook_module(process
  HEADERS call.h saga.h saga_step.h internal/advance.h internal/process_aggregate.h internal/process_runner.h
          internal/step_code.h internal/todo.h internal/todo_list.h internal/upcast_input.h
          internal/outbox/outbox_process.h internal/saga/saga_commands.h internal/saga/saga_inputs.h
          internal/saga/saga_machine.h
  SOURCES call.cc internal/advance.cc internal/pending_work.cc internal/process_runner.cc internal/process_status.cc
          internal/refusals.cc internal/todo.cc internal/upcast_input.cc internal/outbox/outbox_handovers.cc
          internal/outbox/outbox_holds.cc internal/outbox/outbox_lane.cc internal/outbox/outbox_process.cc
          internal/outbox/outbox_reader.cc internal/runner/call_limiter.cc internal/runner/call_queue.cc
          internal/runner/catch_up.cc internal/runner/clock_watch.cc internal/runner/deadline_timers.cc
          internal/runner/due_deadlines.cc internal/runner/failure_report.cc internal/runner/held_work.cc
          internal/runner/inline_steps.cc internal/runner/list_front.cc internal/runner/list_news.cc
          internal/runner/missing_logs.cc internal/runner/overdue.cc internal/runner/own_processes.cc
          internal/runner/process_progress.cc internal/runner/runner_access.cc internal/runner/runner_calls.cc
          internal/runner/runner_kept.cc internal/runner/runner_outboxes.cc internal/runner/step_chain.cc
          internal/runner/todo_scopes.cc internal/runner/took_effect.cc internal/runner/trace_of.cc
          internal/runner/work_queue.cc internal/saga/derived_data.cc internal/saga/saga_commands.cc
          internal/saga/saga_machine.cc
  PUBLIC daybook::base daybook::bus_runtime daybook::projection daybook::proto daybook::runtime
  PRIVATE absl::synchronization)

# Aggregates and process managers in any order, for tests.
daybook_module(process_testing
  HEADERS testing/simulation.h internal/refusals.h internal/simulator.h
  SOURCES internal/simulator.cc
  PUBLIC daybook::process)

if(DAYBOOK_BUILD_TESTS)
  daybook_test(process_test
    SOURCES tests/call_queue_test.cc tests/call_test.cc tests/clock_test.cc tests/due_deadlines_test.cc
            tests/growth_test.cc tests/list_front_test.cc tests/partitions_test.cc tests/power_loss_test.cc
            tests/process_test.cc tests/inline_steps_test.cc tests/state_copies_test.cc tests/absolute_deadline_test.cc
    DEPS daybook::process_testing daybook::rocks daybook::testing daybook::testing_faults daybook_test_proto)
endif()
