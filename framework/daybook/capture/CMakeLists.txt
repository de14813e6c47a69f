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
  HEADERS capture.h internal/database.h
  SOURCES capture.cc internal/avro_records.cc internal/connector_guard.cc internal/connector_watch.cc
          internal/database.cc internal/dead_letter_files.cc internal/executor_sink.cc internal/file_feed.cc
          internal/first_snapshot.cc internal/gateway_letters.cc internal/gateway_role.cc internal/gateway_status.cc
          internal/incomplete_page.cc internal/instance_gateway.cc internal/live_gateway.cc internal/live_inputs.cc
          internal/live_part.cc internal/live_settings.cc internal/log_lineage.cc internal/missing_rows.cc
          internal/missing_rows_page.cc internal/output_records.cc internal/replay.cc internal/running_missing_rows.cc
          internal/schema_registry.cc internal/source_watch.cc internal/stored_missing_rows.cc
          internal/topic_publisher.cc internal/transaction_traces.cc ${avro_source}
  PUBLIC daybook::app daybook::bus daybook::bus_runtime daybook::cdc daybook::kafka daybook::observe daybook::store
         daybook::topics
  PRIVATE daybook::erasure daybook::http daybook::rocks Boost::json absl::synchronization protobuf::libprotobuf
          ${avro_library})
# A program has the settings of the objects that it links, so each of these is an object of its own.
set_source_files_properties(capture.cc internal/live_settings.cc internal/gateway_role.cc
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
