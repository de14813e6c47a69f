# The event archive: it stores the CloudEvents of Kafka topics, for searches, replays and late subscribers.
daybook_add_protos(archive_proto ROOT ${CMAKE_CURRENT_SOURCE_DIR}/proto DEPS daybook::proto
  PROTOS archive/v1/replay.proto archive/v1/subject.proto)

add_library(archive_domain STATIC cloud_event.cc replay.cc selection.cc subject.cc)
target_include_directories(archive_domain PUBLIC ${PROJECT_SOURCE_DIR}/examples)
target_link_libraries(archive_domain PUBLIC archive_proto daybook::subscriptions PRIVATE Boost::json daybook_warnings)

add_executable(daybook-archive api.cc dead_letters.cc index.cc intake.cc main.cc openapi.cc replayer.cc)
target_compile_definitions(daybook-archive PRIVATE ARCHIVE_VERSION="${PROJECT_VERSION}")
target_link_libraries(daybook-archive PRIVATE archive_domain daybook::erasure daybook::topics Boost::json
                      daybook::auth daybook_warnings)
daybook_use_jemalloc(daybook-archive)

if(DAYBOOK_BUILD_TESTS)
  daybook_test(archive_test COSTLY SOURCES tests/aggregates_test.cc tests/cloud_event_test.cc
    DEPS archive_domain daybook::testing)
endif()
