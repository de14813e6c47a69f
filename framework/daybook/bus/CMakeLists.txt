# The contract, and the bus inside the process.
daybook_module(bus
  HEADERS internal/admin.h internal/bus.h internal/command_record.h internal/consumer.h internal/dead_letter.h
          internal/dead_letter_box.h internal/dead_letter_topics.h internal/membership.h internal/producer.h
          internal/record.h internal/transaction.h memory/internal/memory_bus.h
  SOURCES internal/admin.cc internal/command_record.cc internal/dead_letter.cc internal/dead_letter_mark.cc
          internal/dead_letter_replay.cc internal/dead_letter_sender.cc internal/dead_letter_topics.cc
          internal/event_record.cc internal/kept_topic.cc internal/new_topic.cc internal/partition_reader.cc
          internal/read_mark.cc internal/record.cc internal/record_context.cc internal/repeat_finder.cc
          internal/retention.cc internal/send_and_wait.cc internal/sending.cc internal/tail.cc internal/topic_setup.cc
          internal/transaction.cc memory/internal/broker.cc memory/internal/groups.cc memory/internal/memory_bus.cc
          memory/internal/memory_consumer.cc memory/internal/memory_producer.cc memory/internal/topics.cc
  PUBLIC daybook::base daybook::cloudevents daybook::store absl::any_invocable
  PRIVATE absl::str_format absl::synchronization)

# Projections over events topics.
daybook_module(topic_source
  SOURCES internal/merged_log.cc internal/shared_tail.cc internal/topic_event_source.cc
  PUBLIC daybook::bus daybook::projection
  PRIVATE absl::synchronization)

# A log's events to their topics, and commands from their topics to the aggregates.
daybook_module(bus_runtime
  HEADERS internal/command_consumer.h internal/command_router.h internal/event_publisher.h internal/state_fold.h
  SOURCES internal/answered_offsets.cc internal/command_consumer.cc internal/command_positions.cc
          internal/command_router.cc internal/decided_commands.cc internal/direct_capture.cc internal/erasing_types.cc
          internal/event_publisher.cc internal/event_substitute.cc internal/fenced_writer.cc internal/gap_scan.cc
          internal/log_recovery.cc internal/offset_gaps.cc internal/offset_reader.cc internal/publisher_checkpoint.cc
          internal/route_checks.cc internal/source_owner.cc internal/state_changes.cc internal/state_record.cc
          internal/state_topic_check.cc internal/topic_limits.cc internal/topic_tail.cc internal/topic_watch.cc
  PUBLIC daybook::bus daybook::codec daybook::runtime absl::flat_hash_map
  PRIVATE daybook::proto absl::flat_hash_set absl::synchronization)

if(DAYBOOK_BUILD_TESTS)
  daybook_test(bus_test
    SOURCES tests/admin_test.cc tests/command_record_test.cc tests/dead_letter_replay_test.cc
            tests/dead_letter_topics_test.cc tests/dead_letter_sender_test.cc tests/event_record_test.cc
            tests/memory_contract_test.cc
    DEPS daybook::bus daybook::testing_bus)
  daybook_test(topic_source_test
    SOURCES tests/merged_log_test.cc tests/shared_tail_test.cc tests/topic_event_source_test.cc
    DEPS daybook::topic_source daybook::testing_bus daybook_test_proto absl::synchronization
    SLOW SharedTailTest.EveryFeed*:TopicEventSourceTest.ACrash*)

  daybook_test(bus_runtime_test
    SOURCES tests/command_consumer_test.cc tests/event_publisher_test.cc tests/duplicate_output_test.cc
    DEPS daybook::bus_runtime daybook::projection daybook::testing daybook::testing_bus daybook_test_proto
    SLOW DuplicateOutputTest.*:CommandConsumerTest.ACrash*)
endif()
