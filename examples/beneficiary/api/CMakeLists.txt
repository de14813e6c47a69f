# The edges of the service: REST, gRPC and the OpenAPI document.
set(openapi_source ${CMAKE_CURRENT_BINARY_DIR}/openapi_document.cc)
add_custom_command(
  OUTPUT ${openapi_source}
  COMMAND ${CMAKE_COMMAND} -DIN=${CMAKE_CURRENT_SOURCE_DIR}/openapi.json -DOUT=${openapi_source}
          -DHEADER=beneficiary/api/internal/openapi_document.h -DNAMESPACE=beneficiary::api::internal
          -DFUNCTION=OpenApiDocument -P ${PROJECT_SOURCE_DIR}/cmake/embed_text.cmake
  DEPENDS openapi.json ${PROJECT_SOURCE_DIR}/cmake/embed_text.cmake
  COMMENT "Embedding openapi.json"
  VERBATIM)

add_library(beneficiary_api STATIC
  ${openapi_source}
  api.cc
  grpc_api.cc
  identifiers.cc
  internal/conflict_page.cc
  internal/erase_guard.cc
  internal/grpc_commands.cc
  internal/grpc_from_json.cc
  internal/grpc_queries.cc
  internal/grpc_to_command.cc
  internal/rest_compat.cc
  internal/rest_compat_writes.cc
  internal/rest_context.cc
  internal/rest_reads.cc
  internal/rest_writes.cc
  internal/write_exchange.cc
  requirements.cc
  rest.cc
  roles.cc
  service.cc
  write_body.cc)
target_link_libraries(beneficiary_api
  PUBLIC beneficiary::domain beneficiary::read_models daybook::app daybook::grpc daybook::http
  PRIVATE beneficiary::api_proto daybook_warnings Boost::json)
add_library(beneficiary::api ALIAS beneficiary_api)

if(DAYBOOK_BUILD_TESTS)
  # The edges over an engine in memory: every rule of the API, seen from its clients.
  daybook_test(beneficiary_api_test
    SOURCES
      tests/access_test.cc
      tests/compat_writes_test.cc
      tests/conflicts_test.cc
      tests/expired_keys_test.cc
      tests/grpc_access_test.cc
      tests/grpc_overload_test.cc
      tests/grpc_test.cc
      tests/limits_test.cc
      tests/masked_values_test.cc
      tests/overload_test.cc
      tests/reads_test.cc
      tests/refusal_test.cc
      tests/stopped_model_test.cc
      tests/write_body_test.cc
      tests/writes_test.cc
    DEPS beneficiary::api beneficiary::api_proto beneficiary::service beneficiary::write_back daybook::http_testing
         daybook::testing Boost::json)
endif()
