# Capture of databases through Debezium and Kafka: joins cdc/ and bus/, which do not know each other.
set(avro_source internal/avro_absent.cc)
set(avro_library)
set(avro_test)
if(TARGET avro::avro)
  set(avro_source internal/avro_schema.cc)
  set(avro_library avro::avro)
  set(avro_test tests/avro_test.cc)
endif()
daybook_module(capture
  HEADERS capture.h connector_watch.h database.h dead_letter_files.h executor_sink.h file_feed.h first_snapshot.h
          gateway_letters.h gateway_status.h instance_gateway.h live_gateway.h live_part.h
          live_settings.h missing_rows.h missing_rows_page.h output_records.h replay.h running_missing_rows.h
          source_watch.h stored_missing_rows.h topic_publisher.h transaction_traces.h
  SOURCES capture.cc connector_watch.cc database.cc dead_letter_files.cc executor_sink.cc file_feed.cc
          first_snapshot.cc gateway_letters.cc gateway_status.cc instance_gateway.cc live_gateway.cc
          live_part.cc live_settings.cc missing_rows.cc missing_rows_page.cc output_records.cc replay.cc
          running_missing_rows.cc source_watch.cc stored_missing_rows.cc topic_publisher.cc transaction_traces.cc
          internal/gateway_role.cc internal/incomplete_page.cc internal/live_inputs.cc internal/log_lineage.cc
          internal/avro_records.cc internal/connector_guard.cc internal/schema_registry.cc ${avro_source}
  PUBLIC daybook::app daybook::bus daybook::bus_runtime daybook::cdc daybook::kafka daybook::observe daybook::store
         daybook::topics
  PRIVATE daybook::erasure daybook::http daybook::rocks Boost::json absl::synchronization protobuf::libprotobuf
          ${avro_library})
# A program has the settings of the objects that it links, so each of these is an object of its own.
set_source_files_properties(capture.cc live_settings.cc internal/gateway_role.cc
                            PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
# Avro's header defines macros with common names.
set_source_files_properties(${avro_source} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

if(DAYBOOK_BUILD_TESTS)
  daybook_test(capture_test
    SOURCES tests/capture_test.cc tests/connector_watch_test.cc tests/database_test.cc tests/dead_letter_files_test.cc
            tests/first_snapshot_test.cc tests/missing_rows_test.cc tests/parcel_database.cc tests/source_watch_test.cc
            tests/topic_publisher_test.cc tests/transaction_traces_test.cc ${avro_test}
    DEPS daybook::capture daybook::http_testing daybook::testing daybook_app_test_proto)
endif()
