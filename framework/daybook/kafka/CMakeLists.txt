# Topics on a Kafka cluster; librdkafka stays in this folder.
daybook_module(kafka
  HEADERS internal/kafka_bus.h
  SOURCES internal/attempt.cc internal/bus_options.cc internal/client.cc internal/client_log.cc
          internal/connections.cc internal/figures.cc internal/incoming.cc internal/kafka_admin.cc
          internal/kafka_admin_groups.cc internal/kafka_bus.cc internal/kafka_consumer.cc
          internal/kafka_consumer_marks.cc internal/kafka_membership.cc internal/kafka_producer.cc
          internal/kafka_transaction.cc internal/order_guard.cc internal/outgoing.cc internal/properties.cc
          internal/rd_status.cc internal/sasl_login.cc internal/tls_renewal.cc
  PUBLIC daybook::bus
  PRIVATE Boost::json OpenSSL::Crypto OpenSSL::SSL RdKafka::rdkafka Threads::Threads absl::synchronization)

if(DAYBOOK_BUILD_TESTS)
  # One ctest test: its process starts one throw-away broker for all of its cases, and the broker ends with it.
  # Not under ThreadSanitizer, which crashes in librdkafka: that uses C11 threads, which it does not know.
  if(NOT DAYBOOK_SANITIZE MATCHES "thread")
    find_package(Python3 COMPONENTS Interpreter REQUIRED)
    add_executable(kafka_bus_worker tests/worker_main.cc)
    target_link_libraries(kafka_bus_worker PRIVATE daybook_warnings daybook::kafka)
    add_executable(kafka_bus_test
      tests/broker.cc tests/kafka_bus_test.cc tests/kafka_contract_test.cc
      tests/kafka_faults_test.cc tests/kafka_transaction_test.cc tests/lost_answers.cc)
    add_dependencies(kafka_bus_test kafka_bus_worker)
    target_link_libraries(kafka_bus_test PRIVATE daybook_warnings daybook::kafka daybook::testing
      daybook::testing_bus daybook::testing_store Boost::json RdKafka::rdkafka absl::synchronization
      GTest::gtest GTest::gmock GTest::gtest_main)
    target_compile_definitions(kafka_bus_test PRIVATE DAYBOOK_SOURCE_DIR="${PROJECT_SOURCE_DIR}"
      DAYBOOK_WORKER="$<TARGET_FILE:kafka_bus_worker>")
    # Likewise with three brokers that replicate to each other.
    add_executable(kafka_cluster_test
      tests/broker.cc tests/cluster.cc tests/kafka_cluster_test.cc)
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
