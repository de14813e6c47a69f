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
  HEADERS capture.h internal/connector_watch.h internal/database.h internal/dead_letter_files.h internal/executor_sink.h internal/file_feed.h internal/first_snapshot.h
          internal/gateway_letters.h internal/gateway_status.h internal/instance_gateway.h internal/live_gateway.h internal/live_part.h
          internal/live_settings.h internal/missing_rows.h internal/missing_rows_page.h internal/output_records.h internal/replay.h internal/running_missing_rows.h
          internal/source_watch.h internal/stored_missing_rows.h internal/topic_publisher.h internal/transaction_traces.h
  SOURCES capture.cc internal/connector_watch.cc internal/database.cc internal/dead_letter_files.cc internal/executor_sink.cc internal/file_feed.cc
          internal/first_snapshot.cc internal/gateway_letters.cc internal/gateway_status.cc internal/instance_gateway.cc internal/live_gateway.cc
          internal/live_part.cc internal/live_settings.cc internal/missing_rows.cc internal/missing_rows_page.cc internal/output_records.cc internal/replay.cc
          internal/running_missing_rows.cc internal/source_watch.cc internal/stored_missing_rows.cc internal/topic_publisher.cc internal/transaction_traces.cc
          internal/gateway_role.cc internal/incomplete_page.cc internal/live_inputs.cc internal/log_lineage.cc
          internal/avro_records.cc internal/connector_guard.cc internal/schema_registry.cc ${avro_source}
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
