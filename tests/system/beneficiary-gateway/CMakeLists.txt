# The gateway over a real broker. Not under ThreadSanitizer, which crashes in librdkafka.
if(TARGET beneficiary AND NOT DAYBOOK_SANITIZE MATCHES "thread")
  add_executable(live_gateway_kafka_test
    kafka_test.cc ${PROJECT_SOURCE_DIR}/framework/daybook/kafka/tests/broker.cc)
  target_link_libraries(live_gateway_kafka_test PRIVATE daybook_warnings live_gateway_kit daybook::kafka Boost::json
    GTest::gtest GTest::gmock GTest::gtest_main)
  target_compile_definitions(live_gateway_kafka_test PRIVATE
    DAYBOOK_SOURCE_DIR="${PROJECT_SOURCE_DIR}" BENEFICIARY="$<TARGET_FILE:beneficiary>")
  daybook_test_code(live_gateway_kafka_test)
  add_dependencies(live_gateway_kafka_test beneficiary)
  add_test(NAME live_gateway_kafka_test COMMAND live_gateway_kafka_test)
  set_tests_properties(live_gateway_kafka_test PROPERTIES
                       TIMEOUT 900 LABELS "stack;kafka" RESOURCE_LOCK kafka COST 1000)
endif()
if(TARGET beneficiary AND TARGET daybook_tool AND NOT DAYBOOK_SANITIZE)
  add_test(NAME PruneMissingTest.ARowIsShownAndForgottenOnlyOnDemand
           COMMAND ${daybook_python} tests.system.beneficiary-gateway.prune_missing_test
                   $<TARGET_FILE:beneficiary> $<TARGET_FILE:daybook_tool>)
  set_tests_properties(PruneMissingTest.ARowIsShownAndForgottenOnlyOnDemand PROPERTIES
                       TIMEOUT 300 LABELS stack RESOURCE_LOCK kafka COST 1000)
endif()
# The same rule for each role that takes records from a broker.
if(TARGET beneficiary)
  add_test(NAME ProcessTest.ADirectoryWithoutDataIsNamedOrRefused
           COMMAND ${daybook_python} tests.system.beneficiary-gateway.data_directory_test
                   $<TARGET_FILE:beneficiary>)
  set_tests_properties(ProcessTest.ADirectoryWithoutDataIsNamedOrRefused PROPERTIES
                       TIMEOUT 300 LABELS system)
endif()
