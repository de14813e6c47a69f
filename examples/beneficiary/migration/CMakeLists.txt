# Everything about BOS, and the program that has both the service and its migration.
add_subdirectory(merge)
add_subdirectory(compat)
add_subdirectory(capture)
add_subdirectory(write_back)

add_library(beneficiary_client_topics STATIC client_topics.cc)
add_library(beneficiary::client_topics ALIAS beneficiary_client_topics)
target_link_libraries(beneficiary_client_topics PUBLIC beneficiary::topics PRIVATE daybook_warnings)

if(DAYBOOK_BUILD_TESTS)
  daybook_test(beneficiary_topics_test
    SOURCES tests/topics_test.cc
    DEPS beneficiary::client_topics daybook::testing daybook::testing_bus)
endif()

if(NOT DAYBOOK_BUILD_API)
  return()
endif()

add_subdirectory(switch)

set(openapi_source ${CMAKE_CURRENT_BINARY_DIR}/openapi_paths.cc)
add_custom_command(
  OUTPUT ${openapi_source}
  COMMAND ${CMAKE_COMMAND} -DIN=${CMAKE_CURRENT_SOURCE_DIR}/compat/openapi.json -DOUT=${openapi_source}
          -DHEADER=beneficiary/migration/compat/openapi_paths.h -DNAMESPACE=beneficiary::compat
          -DFUNCTION=OpenApiPaths -P ${PROJECT_SOURCE_DIR}/cmake/embed_text.cmake
  DEPENDS compat/openapi.json ${PROJECT_SOURCE_DIR}/cmake/embed_text.cmake
  COMMENT "Embedding compat/openapi.json"
  VERBATIM)

add_library(beneficiary_migration STATIC
  ${openapi_source}
  compat/beneficiary_routes.cc compat/bos_api.cc compat/bos_bodies.cc compat/list_route.cc compat/routes.cc
  conflicts/conflict_page.cc conflicts/conflicts.cc migration.cc write_back/routes.cc)
add_library(beneficiary::migration ALIAS beneficiary_migration)
target_compile_definitions(beneficiary_migration PRIVATE BENEFICIARY_VERSION="${PROJECT_VERSION}")
target_link_libraries(beneficiary_migration
  PUBLIC beneficiary::client_topics beneficiary::compat beneficiary::service
  PRIVATE beneficiary::capture beneficiary::write_back daybook_warnings Boost::json)

add_executable(beneficiary main.cc)
set_target_properties(beneficiary PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/examples/beneficiary)
target_link_libraries(beneficiary PRIVATE beneficiary::migration daybook_warnings)
daybook_use_jemalloc(beneficiary)

if(DAYBOOK_BUILD_TESTS)
  # From recorded change records to the API, in one process.
  daybook_test(e2e_fixtures_test
    SOURCES tests/e2e_fixtures_test.cc
    DEPS beneficiary::capture beneficiary::migration beneficiary_fixture_set cdc_fixtures daybook::http_testing
         daybook::erasure daybook::rocks daybook::testing Boost::json
    SLOW *
    TIMEOUT 600)
endif()
