if(NOT TARGET protobuf::protoc OR NOT TARGET gRPC::grpc++)
  daybook_missing_module(grpc protobuf::protoc gRPC::grpc++)
  return()
endif()

daybook_add_protos(daybook_rpc_proto ROOT ${PROJECT_SOURCE_DIR}/proto
  PROTOS google/rpc/status.proto google/rpc/error_details.proto daybook/v1/history.proto daybook/v1/operations.proto)

# A program can have only one copy of google.rpc's messages. DAYBOOK_GOOGLE_RPC names the targets with its own.
set(google_files "/google/rpc/[^/]+$")
set(google_objects)
if(NOT DAYBOOK_GOOGLE_RPC)
  set(google_objects "$<FILTER:$<TARGET_OBJECTS:daybook_rpc_proto>,INCLUDE,${google_files}>")
endif()
daybook_module(google_rpc SOURCES ${google_objects} PUBLIC protobuf::libprotobuf)
target_link_libraries(daybook_google_rpc INTERFACE ${DAYBOOK_GOOGLE_RPC})
set_target_properties(daybook_google_rpc PROPERTIES LINKER_LANGUAGE CXX)
add_dependencies(daybook_google_rpc daybook_rpc_proto)

set(abseil_log)
if(gRPC_VERSION VERSION_GREATER_EQUAL 1.65)  # see internal/grpc_versions.h
  set(abseil_log absl::log_entry absl::log_globals absl::log_internal_globals absl::log_sink absl::log_sink_registry)
endif()
daybook_module(grpc
  HEADERS unary_call.h internal/server.h
  SOURCES unary_call.cc internal/byte_service.cc internal/call_limits.cc internal/call_queue.cc
          internal/connections.cc internal/decompression.cc internal/guarded_handler.cc internal/guarded_service.cc
          internal/health_descriptor.cc internal/health_service.cc internal/host_server.cc internal/limited_handler.cc
          internal/listener.cc internal/named_methods.cc internal/queued_call.cc internal/served_methods.cc
          internal/server.cc internal/status.cc internal/tls_credentials.cc
          "$<FILTER:$<TARGET_OBJECTS:daybook_rpc_proto>,EXCLUDE,${google_files}>"
  PUBLIC daybook::base
  PRIVATE daybook::google_rpc gRPC::grpc++ gRPC::grpc++_reflection protobuf::libprotobuf ${abseil_log})
target_include_directories(daybook_grpc SYSTEM PRIVATE
  $<BUILD_INTERFACE:$<TARGET_PROPERTY:daybook_rpc_proto,INTERFACE_INCLUDE_DIRECTORIES>>)
add_dependencies(daybook_grpc daybook_rpc_proto)
# Linking this object adds reflection to every gRPC server of the program.
set_source_files_properties(internal/server.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

if(DAYBOOK_BUILD_TESTS)
  daybook_add_protos(daybook_grpc_test_proto GRPC ROOT ${CMAKE_CURRENT_SOURCE_DIR}/tests/proto
    PROTOS daybook_test/v1/echo.proto daybook_test/v1/standard.proto)
  daybook_test(grpc_test
    SOURCES tests/limits_test.cc tests/server_test.cc tests/status_test.cc
    DEPS daybook::grpc daybook_grpc_test_proto)
endif()
