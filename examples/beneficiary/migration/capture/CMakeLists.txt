# BOS as a captured database: its tables as data, and its rows as commands, by pure functions.
add_library(beneficiary_capture STATIC bos.cc bos_mapping.cc bos_tables.cc bos_times.cc owners.cc)
add_library(beneficiary::capture ALIAS beneficiary_capture)
target_include_directories(beneficiary_capture PUBLIC ${PROJECT_SOURCE_DIR}/examples)
target_link_libraries(beneficiary_capture
  PUBLIC daybook::capture beneficiary::proto
  PRIVATE daybook_warnings beneficiary::client_topics beneficiary::domain daybook::http Boost::json)

if(DAYBOOK_BUILD_TESTS)
  daybook_test(beneficiary_capture_test
    SOURCES tests/bos_mapping_test.cc tests/connector_file_test.cc tests/owners_test.cc
    DEPS beneficiary::capture daybook::http daybook::testing Boost::json)
  target_compile_definitions(beneficiary_capture_test
    PRIVATE DAYBOOK_CONNECTOR_FILE="${PROJECT_SOURCE_DIR}/packaging/connector/connector.json")

  # The recorded sets of tests/fixtures, and what must come of them.
  add_library(cdc_fixtures STATIC tests/fixtures.cc tests/transaction_model.cc)
  target_compile_definitions(cdc_fixtures PRIVATE DAYBOOK_FIXTURES="${PROJECT_SOURCE_DIR}/tests/fixtures")
  target_link_libraries(cdc_fixtures PUBLIC beneficiary::capture beneficiary::proto daybook::cdc Boost::json
                        PRIVATE daybook_warnings ZLIB::ZLIB)
  daybook_test(cdc_fixture_test
    SOURCES tests/fixture_test.cc tests/interleaving_test.cc tests/restart_test.cc tests/stored_bytes_test.cc
    DEPS cdc_fixtures daybook::testing
    SLOW *
    TIMEOUT 600)
  target_compile_definitions(cdc_fixture_test PRIVATE DAYBOOK_GOLDEN_DIR="${CMAKE_CURRENT_SOURCE_DIR}/tests/golden")

  # The gateway over live topics. tests/system/beneficiary-gateway does the same over a real broker.
  add_library(live_gateway_kit STATIC tests/live_kit.cc)
  target_link_libraries(live_gateway_kit
    PUBLIC cdc_fixtures beneficiary::capture daybook::bus daybook::testing absl::synchronization
    PRIVATE daybook_warnings GTest::gtest)
  daybook_test_code(live_gateway_kit)
  daybook_test(live_gateway_memory_test
    SOURCES tests/live_memory_test.cc tests/live_health_test.cc
    DEPS live_gateway_kit daybook::testing_bus
    TIMEOUT 600)
endif()
