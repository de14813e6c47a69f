if(NOT TARGET protobuf::protoc)
  daybook_missing_module(erasure protobuf::protoc)
  return()
endif()

daybook_add_protos(daybook_erasure_proto ROOT ${PROJECT_SOURCE_DIR}/proto PROTOS daybook/v1/erasure.proto)

# Removes erased personal data from a service's reads, calls and files, and reports where copies may remain.
daybook_module(erasure
  HEADERS sweep.h
  SOURCES sweep.cc sweep_settings.cc internal/erased_calls.cc internal/erased_instance.cc internal/erased_processes.cc
          internal/erasure_list.cc internal/exposures.cc internal/filtered_log.cc internal/hidden_events.cc
          internal/interval_setting.cc internal/published_events.cc internal/rules.cc internal/stream_search.cc
          internal/tracked_log.cc internal/peers/cluster_progress.cc internal/peers/local_replicas.cc
          internal/peers/model_feeds.cc internal/peers/note_store.cc internal/peers/noted_exposures.cc
          internal/peers/peer_readers.cc internal/peers/peer_survey.cc internal/peers/resumed_models.cc
          internal/peers/roster.cc internal/restore/kept_register.cc internal/restore/lost_erasures.cc
          internal/restore/restore_guard.cc internal/sweep/admin_pages.cc internal/sweep/exposure_search.cc
          internal/sweep/first_sweep.cc internal/sweep/log_sweep.cc internal/sweep/process_rewrite.cc
          internal/sweep/purged_erasures.cc internal/sweep/readers.cc internal/sweep/report.cc
          internal/sweep/stream_rewrite.cc internal/sweep/sweeper.cc $<TARGET_OBJECTS:daybook_erasure_proto>
  PUBLIC daybook::app
  PRIVATE daybook::proto protobuf::libprotobuf absl::cleanup absl::synchronization)
get_target_property(missing daybook_erasure DAYBOOK_MISSING)
if(missing)
  return()
endif()
target_include_directories(daybook_erasure SYSTEM PRIVATE
  $<BUILD_INTERFACE:$<TARGET_PROPERTY:daybook_erasure_proto,INTERFACE_INCLUDE_DIRECTORIES>>)
add_dependencies(daybook_erasure daybook_erasure_proto)
set_source_files_properties(internal/interval_setting.cc sweep_settings.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

if(DAYBOOK_BUILD_TESTS)
  daybook_add_protos(daybook_erasure_test_proto ROOT ${CMAKE_CURRENT_SOURCE_DIR}/tests/proto
    PROTOS daybook_test/v1/patient.proto DEPS daybook::proto)
  daybook_test(erasure_test SOURCES tests/embedded_sweep_test.cc tests/restore_test.cc tests/sweep_test.cc
    tests/outbox_sweep_test.cc tests/rule_test.cc tests/row_sample_test.cc tests/erased_state_test.cc
    DEPS daybook::erasure daybook::http_testing daybook::subscriptions daybook::testing daybook_erasure_proto
         daybook_erasure_test_proto ${daybook_rocksdb})
endif()
