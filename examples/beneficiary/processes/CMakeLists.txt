# The program: what the folders next to this one hold, put together by the framework's host.
add_library(beneficiary_topics STATIC topics.cc)
add_library(beneficiary::topics ALIAS beneficiary_topics)
target_link_libraries(beneficiary_topics
  PUBLIC beneficiary::domain daybook::topics
  PRIVATE daybook_warnings)

if(DAYBOOK_BUILD_TESTS)
  daybook_test(beneficiary_topics_test
    SOURCES tests/topics_test.cc
    DEPS beneficiary::topics daybook::testing daybook::testing_bus)
endif()
if(NOT DAYBOOK_BUILD_API)
  return()
endif()

add_library(beneficiary_service STATIC beneficiary_app.cc)
add_library(beneficiary::service ALIAS beneficiary_service)
target_compile_definitions(beneficiary_service PRIVATE BENEFICIARY_VERSION="${PROJECT_VERSION}")
target_link_libraries(beneficiary_service
  PUBLIC beneficiary::api daybook::app
  PRIVATE beneficiary::domain beneficiary::read_models daybook::auth daybook_warnings)

add_executable(beneficiary beneficiary.cc)
set_target_properties(beneficiary PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/examples/beneficiary)
target_link_libraries(beneficiary
  PRIVATE beneficiary::capture beneficiary::screening beneficiary::service beneficiary::topics beneficiary::write_back
          daybook::erasure daybook::subscriptions daybook_warnings)
daybook_use_jemalloc(beneficiary)

if(DAYBOOK_BUILD_TESTS)
  # From recorded change records to the read models, in one process.
  daybook_test(e2e_fixtures_test
    SOURCES tests/e2e_fixtures_test.cc
    DEPS beneficiary::capture beneficiary::service beneficiary_fixture_set cdc_fixtures daybook::rocks daybook::testing
    SLOW *
    TIMEOUT 600)
endif()
