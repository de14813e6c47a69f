# A sidecar that publishes the changes of a MongoDB collection as CloudEvents.
if(NOT TARGET mongo::mongoc_shared)
  message(STATUS "Skipping daybook-mongo: install libmongoc-dev 1.23 or later to build it")
  return()
endif()

add_library(mongo_outbox_events STATIC document.cc event.cc json.cc subject.cc)
target_include_directories(mongo_outbox_events PUBLIC ${PROJECT_SOURCE_DIR}/examples)
target_link_libraries(mongo_outbox_events PUBLIC daybook::base mongo::bson_shared
                      PRIVATE absl::str_format daybook_warnings)

add_library(mongo_outbox_publisher STATIC client.cc history.cc outbox.cc publisher.cc)
target_link_libraries(mongo_outbox_publisher PUBLIC mongo_outbox_events daybook::app daybook::topics
                      mongo::mongoc_shared PRIVATE absl::str_format daybook_warnings)

add_executable(daybook-mongo backfill.cc capture.cc main.cc problems.cc settings.cc sidecar.cc versions.cc)
target_compile_definitions(daybook-mongo PRIVATE MONGO_OUTBOX_VERSION="${PROJECT_VERSION}")
target_link_libraries(daybook-mongo PRIVATE mongo_outbox_publisher absl::str_format absl::synchronization
                      daybook::auth daybook_warnings)
daybook_use_jemalloc(daybook-mongo)

if(DAYBOOK_BUILD_TESTS)
  daybook_test(mongo_outbox_test COSTLY SOURCES tests/event_test.cc tests/publisher_test.cc
               DEPS mongo_outbox_publisher daybook::testing_bus)
  set_source_files_properties(tests/event_test.cc PROPERTIES
                              COMPILE_DEFINITIONS RECORDING="${CMAKE_CURRENT_SOURCE_DIR}/tests/changes.ndjson")
endif()

add_subdirectory(billing)
