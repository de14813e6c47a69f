# Payments between banks and wallets: what Daybook does with money under load.
daybook_add_protos(transfers_proto ROOT ${CMAKE_CURRENT_SOURCE_DIR}/proto
  PROTOS transfers/v1/topics.proto transfers/v1/transfers.proto)

set(page ${CMAKE_CURRENT_BINARY_DIR}/generated/transfers/page.h)
add_custom_command(
  OUTPUT ${page}
  COMMAND ${CMAKE_COMMAND} -DIN=${CMAKE_CURRENT_SOURCE_DIR}/page/index.html -DOUT=${page} -DNAMESPACE=transfers
          -DFUNCTION=Page -P ${PROJECT_SOURCE_DIR}/cmake/embed_text.cmake
  DEPENDS page/index.html ${PROJECT_SOURCE_DIR}/cmake/embed_text.cmake
  COMMENT "Embedding the page of transfers"
  VERBATIM)

add_library(transfers_service STATIC ${page} account.cc adapter.cc api.cc callbacks.cc clearing.cc currency.cc fspiop.cc
  lending.cc money.cc notices.cc requests.cc results.cc service.cc share.cc spellings.cc transfer.cc views.cc)
target_include_directories(transfers_service PUBLIC ${PROJECT_SOURCE_DIR}/examples
                           PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/generated)
target_link_libraries(transfers_service PUBLIC transfers_proto daybook::app daybook::topics
                      PRIVATE daybook_warnings ICU::uc)

add_executable(transfers main.cc)
target_link_libraries(transfers PRIVATE transfers_service daybook::auth daybook_warnings)
daybook_use_jemalloc(transfers)
if(TARGET PostgreSQL::PostgreSQL)
  target_link_libraries(transfers PRIVATE daybook::postgres)
  target_compile_definitions(transfers PRIVATE TRANSFERS_WITH_POSTGRES)
endif()

# Banks that send each other transfers: for ./dev bench transfers, and for tests from outside.
add_library(transfers_banks STATIC EXCLUDE_FROM_ALL tests/banks.cc tests/bodies.cc tests/plan.cc)
target_include_directories(transfers_banks PUBLIC ${PROJECT_SOURCE_DIR}/examples)
target_link_libraries(transfers_banks PUBLIC transfers_proto daybook::http PRIVATE daybook_warnings)

if(DAYBOOK_BUILD_TESTS)
  daybook_test(transfers_test SOURCES tests/clearing_test.cc tests/deciders_test.cc tests/service_test.cc
    DEPS transfers_service daybook::testing daybook::http_testing)
  daybook_test(transfers_simulation_test SOURCES tests/shares_simulation_test.cc tests/simulation_test.cc
    DEPS transfers_service daybook::process_testing daybook::testing absl::flags absl::flags_parse)
endif()
