if(NOT TARGET protobuf::protoc OR NOT TARGET protobuf::libprotobuf)
  daybook_missing_module(proto protobuf::protoc protobuf::libprotobuf)
  return()
endif()

# One library per package family; each .proto is compiled once.
daybook_add_protos(daybook_proto ROOT ${CMAKE_CURRENT_SOURCE_DIR}
  PROTOS daybook/v1/command_source.proto daybook/v1/envelope.proto daybook/v1/outcome.proto daybook/v1/process.proto
         daybook/v1/options.proto daybook/v1/saga.proto daybook/v1/stored_schemas.proto daybook/v1/ticks.proto
         daybook/v1/row_sample.proto)
add_library(daybook::proto ALIAS daybook_proto)
set_target_properties(daybook_proto PROPERTIES EXPORT_NAME proto)

if(DAYBOOK_BUILD_EXAMPLES)
  daybook_add_protos(beneficiary_proto ROOT ${CMAKE_CURRENT_SOURCE_DIR}
    DEPS daybook_proto
    PROTOS
      beneficiary/types/v1/types.proto
      beneficiary/events/v1/events.proto
      beneficiary/commands/v1/commands.proto
      beneficiary/conflicts/v1/conflicts.proto
      beneficiary/screening/v1/screening.proto
      beneficiary/state/v1/state.proto
      beneficiary/write_back/v1/write_back.proto)
  add_library(beneficiary::proto ALIAS beneficiary_proto)

  daybook_add_protos(beneficiary_api_proto GRPC ROOT ${CMAKE_CURRENT_SOURCE_DIR}
    DEPS daybook_proto
    PROTOS
      beneficiary/api/v1/resources.proto
      beneficiary/api/v1/commands.proto
      beneficiary/api/v1/queries.proto
      beneficiary/rows/v1/rows.proto)
  add_library(beneficiary::api_proto ALIAS beneficiary_api_proto)
endif()
