if(NOT TARGET protobuf::protoc OR NOT TARGET gRPC::grpc++)
  daybook_missing_module(forwarding protobuf::protoc gRPC::grpc++)
  return()
endif()

daybook_add_protos(daybook_forwarding_proto GRPC ROOT ${PROJECT_SOURCE_DIR}/proto PROTOS daybook/v1/forwarding.proto)

# Commands between the instances of a cluster, over gRPC.
daybook_module(forwarding
  SOURCES internal/channel.cc internal/command_links.cc internal/command_server.cc internal/replica_reads.cc
          internal/folder_copy.cc internal/folder_service.cc internal/log_name.cc internal/page_writer.cc
          internal/protocol.cc internal/remote_event_store.cc internal/secret_check.cc internal/wire.cc
          $<TARGET_OBJECTS:daybook_forwarding_proto>
  PUBLIC daybook::bus_runtime daybook::runtime
  PRIVATE daybook::grpc gRPC::grpc++ protobuf::libprotobuf absl::synchronization)
target_include_directories(daybook_forwarding SYSTEM PRIVATE
  $<BUILD_INTERFACE:$<TARGET_PROPERTY:daybook_forwarding_proto,INTERFACE_INCLUDE_DIRECTORIES>>)
add_dependencies(daybook_forwarding daybook_forwarding_proto)

if(DAYBOOK_BUILD_TESTS)
  daybook_test(forwarding_test SOURCES tests/command_links_test.cc tests/protocol_test.cc
    DEPS daybook::forwarding daybook::grpc daybook::testing gRPC::grpc++)
  target_include_directories(forwarding_test SYSTEM PRIVATE
    $<TARGET_PROPERTY:daybook_forwarding_proto,INTERFACE_INCLUDE_DIRECTORIES>)
endif()
