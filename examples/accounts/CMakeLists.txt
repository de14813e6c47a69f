# The Account Details service: validation, sagas, and events for other applications.
if(NOT TARGET PostgreSQL::PostgreSQL)
  message(STATUS "Skipping the accounts example: install libpq-dev to build it")
  return()
endif()

daybook_add_protos(accounts_proto ROOT ${CMAKE_CURRENT_SOURCE_DIR}/proto DEPS daybook::proto
  PROTOS accounts/v1/accounts.proto accounts/v1/events.proto accounts/v1/partners.proto accounts/v1/report.proto)

add_library(accounts_domain STATIC account.cc)
target_include_directories(accounts_domain PUBLIC ${PROJECT_SOURCE_DIR}/examples)
target_link_libraries(accounts_domain PUBLIC accounts_proto daybook::core daybook::codec
                      PRIVATE absl::strings daybook_warnings)

add_executable(accounts main.cc)
target_link_libraries(accounts PRIVATE accounts_domain daybook::app daybook::erasure daybook::subscriptions
                      daybook::auth daybook::postgres daybook::topics daybook_warnings)

if(DAYBOOK_BUILD_TESTS)
  daybook_test(accounts_test SOURCES tests/account_test.cc tests/sagas_test.cc
    DEPS accounts_domain daybook::process_testing daybook::testing)
endif()
