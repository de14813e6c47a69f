# The contract, and the bus inside the process.
daybook_module(bus
  HEADERS internal/admin.h internal/bus.h internal/command_record.h internal/consumer.h internal/dead_letter.h internal/dead_letter_box.h internal/dead_letter_mark.h
          internal/dead_letter_replay.h internal/dead_letter_topics.h internal/event_record.h internal/kept_topic.h internal/membership.h
          memory/internal/memory_bus.h internal/new_topic.h internal/producer.h internal/record.h internal/send_and_wait.h internal/transaction.h
  SOURCES internal/admin.cc internal/command_record.cc internal/dead_letter.cc internal/dead_letter_mark.cc internal/dead_letter_replay.cc internal/dead_letter_topics.cc
          internal/event_record.cc internal/record_context.cc internal/sending.cc
          internal/dead_letter_sender.cc internal/partition_reader.cc internal/retention.cc internal/topic_setup.cc
          internal/kept_topic.cc memory/internal/broker.cc memory/internal/groups.cc
          memory/internal/memory_consumer.cc memory/internal/memory_producer.cc memory/internal/topics.cc
          memory/internal/memory_bus.cc internal/new_topic.cc internal/record.cc internal/send_and_wait.cc internal/tail.cc internal/transaction.cc
          internal/read_mark.cc internal/repeat_finder.cc
  PUBLIC daybook::base daybook::cloudevents daybook::store absl::any_invocable
  PRIVATE absl::str_format absl::synchronization)

# Projections over events topics.
daybook_module(topic_source
  HEADERS internal/topic_event_source.h
  SOURCES internal/merged_log.cc internal/shared_tail.cc internal/topic_event_source.cc
  PUBLIC daybook::bus daybook::projection
  PRIVATE absl::synchronization)

# A log's events to their topics, and commands from their topics to the aggregates.
daybook_module(bus_runtime
  HEADERS internal/command_consumer.h internal/command_router.h internal/event_publisher.h internal/source_owner.h internal/state_fold.h
  SOURCES internal/command_consumer.cc internal/command_router.cc internal/event_publisher.cc internal/answered_offsets.cc
          internal/decided_commands.cc internal/log_recovery.cc internal/state_record.cc
          internal/topic_tail.cc internal/topic_watch.cc internal/source_owner.cc
          internal/event_substitute.cc internal/fenced_writer.cc internal/offset_reader.cc
          internal/publisher_checkpoint.cc internal/command_positions.cc
          internal/offset_gaps.cc internal/direct_capture.cc internal/gap_scan.cc internal/topic_limits.cc
          internal/erasing_types.cc internal/route_checks.cc internal/state_changes.cc internal/state_topic_check.cc
  PUBLIC daybook::bus daybook::codec daybook::runtime absl::flat_hash_map
  PRIVATE daybook::proto absl::flat_hash_set absl::synchronization)

# Topics on a Kafka cluster; librdkafka stays in this folder.
daybook_module(kafka
  HEADERS kafka/kafka_bus.h
  SOURCES kafka/kafka_bus.cc kafka/internal/attempt.cc kafka/internal/client.cc
          kafka/internal/client_log.cc kafka/internal/connections.cc
          kafka/internal/figures.cc
          kafka/internal/incoming.cc kafka/internal/kafka_admin.cc
            kafka/internal/kafka_admin_groups.cc kafka/internal/kafka_consumer.cc
          kafka/internal/kafka_consumer_marks.cc kafka/internal/kafka_membership.cc kafka/internal/kafka_producer.cc
          kafka/internal/kafka_transaction.cc kafka/internal/outgoing.cc kafka/internal/rd_status.cc
          kafka/internal/bus_options.cc kafka/internal/properties.cc kafka/internal/sasl_login.cc
          kafka/internal/order_guard.cc kafka/internal/tls_renewal.cc
  PUBLIC daybook::bus
  PRIVATE Boost::json OpenSSL::Crypto OpenSSL::SSL RdKafka::rdkafka Threads::Threads absl::synchronization)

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

  # One ctest test: its process starts one throw-away broker for all of its cases, and the broker ends with it.
  # Not under ThreadSanitizer, which crashes in librdkafka: that uses C11 threads, which it does not know.
  if(NOT DAYBOOK_SANITIZE MATCHES "thread")
    find_package(Python3 COMPONENTS Interpreter REQUIRED)
    add_executable(kafka_bus_worker kafka/tests/worker_main.cc)
    target_link_libraries(kafka_bus_worker PRIVATE daybook_warnings daybook::kafka)
    add_executable(kafka_bus_test
      kafka/tests/broker.cc kafka/tests/kafka_bus_test.cc kafka/tests/kafka_contract_test.cc
      kafka/tests/kafka_faults_test.cc kafka/tests/kafka_transaction_test.cc kafka/tests/lost_answers.cc)
    add_dependencies(kafka_bus_test kafka_bus_worker)
    target_link_libraries(kafka_bus_test PRIVATE daybook_warnings daybook::kafka daybook::testing
      daybook::testing_bus daybook::testing_store Boost::json RdKafka::rdkafka absl::synchronization
      GTest::gtest GTest::gmock GTest::gtest_main)
    target_compile_definitions(kafka_bus_test PRIVATE DAYBOOK_SOURCE_DIR="${PROJECT_SOURCE_DIR}"
      DAYBOOK_WORKER="$<TARGET_FILE:kafka_bus_worker>")
    # Likewise with three brokers that replicate to each other.
    add_executable(kafka_cluster_test
      kafka/tests/broker.cc kafka/tests/cluster.cc kafka/tests/kafka_cluster_test.cc)
    target_link_libraries(kafka_cluster_test PRIVATE daybook_warnings daybook::kafka daybook::testing Boost::json
      absl::strings absl::synchronization GTest::gtest GTest::gtest_main)
    target_compile_definitions(kafka_cluster_test PRIVATE DAYBOOK_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
    daybook_test_code(kafka_bus_worker kafka_bus_test kafka_cluster_test)
    foreach(name kafka_bus_test kafka_cluster_test)
      add_test(NAME ${name} COMMAND ${name})
      set_tests_properties(${name} PROPERTIES TIMEOUT 900 LABELS "stack;kafka" RESOURCE_LOCK kafka COST 1000)
    endforeach()
  endif()
endif()
