daybook_module(codec
  HEADERS copy_fields.h event_codec.h message_codec.h schema_compatibility.h upcasters.h internal/envelope.h
          internal/field_rules.h
          internal/row_writer.h
  SOURCES copy_fields.cc event_codec.cc message_codec.cc schema_compatibility.cc upcasters.cc internal/envelope.cc
          internal/field_rules.cc internal/personal_data.cc internal/row_writer.cc internal/stored_schemas.cc
          internal/update_mask.cc
  PUBLIC daybook::base protobuf::libprotobuf
  PRIVATE daybook::proto absl::synchronization re2::re2)

if(DAYBOOK_BUILD_TESTS)
  daybook_add_protos(daybook_test_proto ROOT ${CMAKE_CURRENT_SOURCE_DIR}/tests/proto
    PROTOS daybook_test/v1/account.proto)
  daybook_test(codec_test
    SOURCES tests/attributes_doc_test.cc tests/envelope_test.cc tests/event_codec_test.cc tests/golden_test.cc
            tests/schema_compatibility_test.cc tests/upcasters_test.cc
    DEPS daybook::codec daybook_proto daybook_test_proto)
  target_compile_definitions(codec_test PRIVATE DAYBOOK_GOLDEN_DIR="${CMAKE_CURRENT_SOURCE_DIR}/tests/golden"
    DAYBOOK_ENVELOPE_DOC="${PROJECT_SOURCE_DIR}/docs/internals/formats/envelope.md")
endif()
