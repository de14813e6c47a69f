# Captures PostgreSQL tables as events, and merges them into another database.
daybook_add_protos(tables_proto ROOT ${CMAKE_CURRENT_SOURCE_DIR}/proto DEPS daybook::proto
  PROTOS tables/v1/plan.proto tables/v1/rows.proto)

if(NOT TARGET PostgreSQL::PostgreSQL)
  message(STATUS "Skipping daybook-tables: install libpq-dev to build it")
  return()
endif()

add_library(tables_plan STATIC cell.cc plan.cc types.cc references/copies.cc references/names.cc references/rules.cc)
target_include_directories(tables_plan PUBLIC ${PROJECT_SOURCE_DIR}/examples)
target_link_libraries(tables_plan PUBLIC tables_proto daybook::base PRIVATE absl::str_format daybook_warnings)

add_library(tables_postgres STATIC postgres.cc scan.cc)
target_include_directories(tables_postgres PUBLIC ${PROJECT_SOURCE_DIR}/examples)
target_link_libraries(tables_postgres PUBLIC daybook::base absl::synchronization
                      PRIVATE PostgreSQL::PostgreSQL daybook_warnings)

add_library(tables_capture STATIC connector.cc coverage.cc mapping.cc review.cc schema.cc truncations.cc
  references/questions.cc references/sample.cc references/tree_shapes.cc references/values.cc
  personal.cc stored_rows.cc)
target_link_libraries(tables_capture PUBLIC tables_plan tables_postgres daybook::capture
                      PRIVATE Boost::json daybook_warnings)

add_subdirectory(apply)

add_executable(daybook-tables main.cc)
target_compile_definitions(daybook-tables PRIVATE TABLES_VERSION="${PROJECT_VERSION}")
target_link_libraries(daybook-tables
  PRIVATE tables_apply tables_capture daybook::erasure daybook::subscriptions daybook::auth daybook_warnings)
daybook_use_jemalloc(daybook-tables)
