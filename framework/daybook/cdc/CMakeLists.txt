daybook_module(cdc
  HEADERS aggregate_mapping.h table_schema.h internal/command_sink.h internal/value.h
  SOURCES table_schema.cc internal/batch_parser.cc internal/change_record.cc internal/column_reader.cc
          internal/column_text.cc internal/command_sink.cc internal/connector_settings.cc internal/dead_letters.cc
          internal/file_bytes.cc internal/frontier.cc internal/gateway.cc internal/gateway_apply.cc
          internal/gateway_emit.cc internal/gateway_incomplete.cc internal/gateway_order.cc internal/gateway_resend.cc
          internal/gateway_share.cc internal/gateway_snapshot.cc internal/gateway_truncate.cc internal/likely_cause.cc
          internal/outbox.cc internal/recent_keys.cc internal/record_file.cc internal/record_text.cc
          internal/row_store.cc internal/transactions.cc
  PUBLIC daybook::base daybook::store absl::status absl::statusor absl::time
  PRIVATE absl::btree absl::flat_hash_map absl::flat_hash_set absl::synchronization absl::strings absl::str_format
          simdjson::simdjson)

if(DAYBOOK_BUILD_TESTS)
  daybook_test(cdc_test
    SOURCES tests/change_record_test.cc tests/connector_settings_test.cc tests/gateway_added_test.cc
            tests/gateway_incomplete_test.cc tests/gateway_message_test.cc tests/gateway_resend_test.cc
            tests/gateway_mirror_test.cc
            tests/gateway_order_test.cc tests/gateway_rules_test.cc tests/gateway_share_test.cc
            tests/gateway_snapshot_test.cc tests/recent_keys_test.cc tests/record_file_test.cc
            tests/record_shape_test.cc tests/row_store_test.cc tests/transactions_test.cc
    DEPS daybook::cdc simdjson::simdjson ZLIB::ZLIB absl::strings)
  target_compile_definitions(cdc_test PRIVATE DAYBOOK_DOCS="${PROJECT_SOURCE_DIR}/docs")
endif()
