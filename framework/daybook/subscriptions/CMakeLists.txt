if(NOT TARGET protobuf::protoc OR NOT TARGET gRPC::grpc++)
  daybook_missing_module(subscriptions protobuf::protoc gRPC::grpc++)
  return()
endif()

daybook_add_protos(daybook_subscriptions_proto GRPC ROOT ${PROJECT_SOURCE_DIR}/proto
  PROTOS daybook/v1/subscriptions.proto)
daybook_add_protos(daybook_listener_proto ROOT ${PROJECT_SOURCE_DIR}/proto PROTOS daybook/v1/listener.proto)

# Catch-up subscriptions to a service's events, over gRPC and HTTP, and listeners to those of other services.
daybook_module(subscriptions
  HEADERS listen.h serve.h
  SOURCES listen.cc serve.cc internal/candidates.cc internal/catalog.cc internal/cloud_event_parser.cc
          internal/conversion.cc internal/cursor.cc internal/dispatcher.cc internal/filter.cc
          internal/foreign_event.cc internal/grpc_events.cc internal/http_events.cc internal/hub.cc
          internal/listen_settings.cc internal/listener.cc internal/listener_letters.cc internal/listener_marks.cc
          internal/listener_stops.cc internal/listener_store.cc internal/page_reader.cc internal/presented_event.cc
          internal/scheduler.cc internal/state_cache.cc internal/subscription_reader.cc
          $<TARGET_OBJECTS:daybook_listener_proto> $<TARGET_OBJECTS:daybook_subscriptions_proto>
  PUBLIC daybook::app
  PRIVATE daybook::cloudevents daybook::proto gRPC::grpc++ protobuf::libprotobuf absl::flat_hash_set
          absl::synchronization Boost::json)
get_target_property(missing daybook_subscriptions DAYBOOK_MISSING)
if(missing)
  return()
endif()
target_include_directories(daybook_subscriptions SYSTEM PRIVATE
  $<BUILD_INTERFACE:$<TARGET_PROPERTY:daybook_subscriptions_proto,INTERFACE_INCLUDE_DIRECTORIES>>
  $<BUILD_INTERFACE:$<TARGET_PROPERTY:daybook_listener_proto,INTERFACE_INCLUDE_DIRECTORIES>>)
add_dependencies(daybook_subscriptions daybook_subscriptions_proto daybook_listener_proto)
set_source_files_properties(internal/listen_settings.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

if(DAYBOOK_BUILD_TESTS)
  daybook_add_protos(daybook_subscriptions_test_proto ROOT ${CMAKE_CURRENT_SOURCE_DIR}/tests/proto
    PROTOS daybook_test/v1/tab.proto daybook_test/v1/tab_forgotten.proto daybook_test/v1/tab_public.proto
           daybook_test/v1/sale.proto
    DEPS daybook::proto)
  daybook_test(subscriptions_test
    SOURCES tests/cursor_test.cc tests/follow_test.cc tests/poll_test.cc tests/presenter_test.cc
            tests/public_events_test.cc
    DEPS daybook::subscriptions daybook::http_testing daybook::testing daybook_subscriptions_proto
         daybook_subscriptions_test_proto daybook::erasure Boost::json)
  daybook_test(listen_test SOURCES tests/listen_test.cc
    DEPS daybook::subscriptions daybook::http_testing daybook::testing daybook_subscriptions_test_proto
         daybook_test_proto)
endif()
