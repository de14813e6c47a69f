if(NOT TARGET protobuf::protoc OR NOT TARGET gRPC::grpc++)
  daybook_missing_module(grpc protobuf::protoc gRPC::grpc++)
  return()
endif()

# google.rpc's messages, compiled into this module: a user who links Google's own has no second copy in the way unless
# this module is used.
daybook_add_protos(daybook_rpc_proto ROOT ${PROJECT_SOURCE_DIR}/proto
  PROTOS google/rpc/status.proto google/rpc/error_details.proto daybook/v1/history.proto daybook/v1/operations.proto)

set(abseil_log)
if(gRPC_VERSION VERSION_GREATER_EQUAL 1.65)  # see internal/grpc_versions.h
  set(abseil_log absl::log_entry absl::log_globals absl::log_internal_globals absl::log_sink absl::log_sink_registry)
endif()
daybook_module(grpc
  HEADERS named_methods.h server.h status.h unary_call.h
  SOURCES named_methods.cc server.cc status.cc unary_call.cc internal/health_descriptor.cc
          $<TARGET_OBJECTS:daybook_rpc_proto>
  PUBLIC daybook::base
  PRIVATE gRPC::grpc++ gRPC::grpc++_reflection protobuf::libprotobuf ${abseil_log})
target_include_directories(daybook_grpc SYSTEM PRIVATE
  $<BUILD_INTERFACE:$<TARGET_PROPERTY:daybook_rpc_proto,INTERFACE_INCLUDE_DIRECTORIES>>)
add_dependencies(daybook_grpc daybook_rpc_proto)

if(DAYBOOK_BUILD_TESTS)
  daybook_add_protos(daybook_grpc_test_proto GRPC ROOT ${CMAKE_CURRENT_SOURCE_DIR}/tests/proto
    PROTOS daybook_test/v1/echo.proto daybook_test/v1/standard.proto)
  daybook_test(grpc_test
    SOURCES tests/server_test.cc tests/status_test.cc
    DEPS daybook::grpc daybook_grpc_test_proto)
endif()
