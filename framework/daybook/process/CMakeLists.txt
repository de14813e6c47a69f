# Process managers: events in, commands out, and deadlines in between.
daybook_module(process
  HEADERS call.h internal/advance.h internal/call_desk.h internal/todo.h process_aggregate.h process_runner.h
          internal/saga_commands.h internal/saga_machine.h internal/step_code.h internal/upcast_input.h saga.h
          saga_step.h internal/saga_inputs.h
          todo_list.h internal/outbox_process.h
  SOURCES process_runner.cc internal/advance.cc internal/agenda.cc internal/call_desk.cc internal/catch_up.cc
          internal/clock_watch.cc internal/deadline_timers.cc internal/due_deadlines.cc internal/list_front.cc
          internal/list_news.cc internal/own_processes.cc internal/refusals.cc internal/todo.cc internal/trace_of.cc
          call.cc internal/failure_report.cc internal/saga_machine.cc internal/todo_scopes.cc
          internal/took_effect.cc internal/missing_logs.cc internal/process_progress.cc
          internal/upcast_input.cc internal/inline_steps.cc internal/step_chain.cc internal/overdue.cc process_status.cc
          internal/call_queue.cc internal/derived_data.cc internal/held_work.cc internal/runner_calls.cc
          internal/saga_commands.cc internal/outbox_handovers.cc internal/outbox_lane.cc internal/outbox_process.cc
          internal/outbox_reader.cc internal/runner_outboxes.cc
  PUBLIC daybook::base daybook::bus_runtime daybook::projection daybook::proto daybook::runtime
  PRIVATE absl::synchronization)

# Aggregates and process managers in any order, for tests.
daybook_module(process_testing
  HEADERS internal/refusals.h internal/simulator.h testing/simulation.h
  SOURCES internal/simulator.cc
  PUBLIC daybook::process)

if(DAYBOOK_BUILD_TESTS)
  daybook_test(process_test
    SOURCES tests/call_queue_test.cc tests/call_test.cc tests/clock_test.cc tests/due_deadlines_test.cc
            tests/growth_test.cc tests/list_front_test.cc tests/partitions_test.cc tests/power_loss_test.cc
            tests/process_test.cc tests/inline_steps_test.cc tests/state_copies_test.cc
    DEPS daybook::process daybook::rocks daybook::testing daybook::testing_faults daybook_test_proto)
endif()
