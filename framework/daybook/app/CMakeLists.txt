# What a service declares, with its settings and access rules. engine/, api/, admin/ and host/ add their sources to this
# library, and implement the rest of its headers.
daybook_module(app
  HEADERS admin_protection.h answers.h app.h caller.h embedded.h engine.h extension.h host.h json_calls.h local_only.h
          long_reads.h message_json.h pipeline.h ports.h query.h requests.h schedule.h settings.h ticks.h
          internal/admin_server.h
          internal/checkpoints.h internal/conditions.h internal/data_directory.h internal/data_wait.h
          internal/declaration_checks.h internal/edge_settings.h internal/engine_hooks.h internal/erased_data.h
          internal/event_parts.h internal/health_watch.h internal/history.h internal/identifiers.h internal/operation.h
          internal/query_part.h internal/request_parts.h internal/roles.h
          internal/service_parts.h internal/shared_log.h internal/write_head.h
          internal/access/admission.h
  SOURCES admin_protection.cc admin_settings.cc answers.cc caller.cc extension.cc json_calls.cc local_only.cc
          long_reads.cc message_json.cc ports.cc schedule.cc settings.cc settings_for_tests.cc ticks.cc
          internal/admin_server.cc internal/build_id.cc internal/checkpoints.cc internal/conditions.cc
          internal/core_count.cc internal/creation.cc internal/data_directory.cc internal/data_wait.cc
          internal/edge_settings.cc internal/edges.cc internal/erasure_rule.cc internal/health_watch.cc
          internal/history.cc internal/html_text.cc internal/identifiers.cc internal/listeners.cc internal/new_store.cc
          internal/operation.cc internal/path_template.cc internal/read_model_status.cc internal/role_settings.cc
          internal/roles.cc internal/service_parts.cc internal/startup_probes.cc internal/status_registry.cc
          internal/write_head.cc internal/access/access_checks.cc internal/access/access_report.cc
          internal/access/access_rules.cc internal/access/admission.cc internal/access/authentication.cc
          internal/access/condition.cc internal/access/declarations.cc internal/access/exposures.cc
          internal/access/operator_gate.cc internal/access/policy.cc internal/access/query_condition.cc
          internal/json/base64.cc internal/json/canonical_json.cc internal/json/flat_json.cc
          internal/json/json_fields.cc internal/json/json_text.cc internal/json/masked_json.cc
          internal/json/status_json.cc internal/json/wire_json.cc
          internal/metrics/answer_metrics.cc internal/metrics/lag_board.cc
          internal/schemas/model_records.cc internal/schemas/row_schemas.cc internal/schemas/schema_changes.cc
          internal/schemas/schema_version.cc internal/schemas/schemas.cc
  PUBLIC daybook::base daybook::bus_runtime daybook::codec daybook::grpc daybook::http daybook::observe
         daybook::process daybook::projection daybook::rocks daybook::runtime protobuf::libprotobuf
  PRIVATE daybook::console daybook::store absl::flat_hash_map absl::str_format absl::synchronization Boost::json
          utf8proc::utf8proc)
get_target_property(missing daybook_app DAYBOOK_MISSING)
if(missing)
  return()
endif()
target_include_directories(daybook_app SYSTEM PRIVATE
  $<BUILD_INTERFACE:$<TARGET_PROPERTY:daybook_rpc_proto,INTERFACE_INCLUDE_DIRECTORIES>>)
add_dependencies(daybook_app daybook_rpc_proto)
# A program has the settings of the objects that it links. Each of these is an object of its own, so that a program can
# have other settings under the same names.
set_source_files_properties(admin_settings.cc internal/edge_settings.cc settings.cc internal/role_settings.cc
  PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
# An embedded app links none of these, because they bring flags or gRPC's reflection.
set_source_files_properties(internal/edges.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

target_link_options(daybook_app INTERFACE LINKER:--build-id)  # /version reports it, and not every linker adds one

if(DAYBOOK_BUILD_TESTS)
  daybook_add_protos(daybook_app_test_proto ROOT ${CMAKE_CURRENT_SOURCE_DIR}/tests/proto
    PROTOS daybook_test/v1/parcel.proto)
  daybook_test(app_test
    SOURCES tests/embedded_test.cc
            tests/admission_test.cc tests/app_test.cc tests/batch_test.cc tests/canonical_json_test.cc
            tests/checkpoints_test.cc tests/conditions_test.cc tests/data_directory_test.cc tests/host_test.cc
            tests/dead_letter_pages_test.cc tests/first_load_test.cc tests/grpc_test.cc tests/identifiers_test.cc
            tests/lag_board_test.cc tests/local_only_test.cc tests/long_reads_test.cc tests/message_json_test.cc
            tests/model_pages_test.cc tests/partitions_test.cc tests/processes_test.cc tests/state_page_test.cc
            tests/history_test.cc tests/routes_test.cc tests/tracing_test.cc
    DEPS daybook::app daybook::http_testing daybook::testing daybook_app_test_proto Boost::json gRPC::grpc++)
  target_include_directories(app_test SYSTEM PRIVATE
    $<TARGET_PROPERTY:daybook_rpc_proto,INTERFACE_INCLUDE_DIRECTORIES>)
  add_dependencies(app_test daybook_rpc_proto)
  daybook_add_protos(daybook_access_test_proto ROOT ${CMAKE_CURRENT_SOURCE_DIR}/tests/proto
    PROTOS access_test/v1/accounts.proto access_test/v1/courses.proto access_test/v1/wallets.proto
           requests_test/v1/notes.proto
    DEPS daybook::proto)
  daybook_test(access_test SOURCES tests/access_test.cc tests/event_history_test.cc tests/indexed_list_test.cc
                                   tests/list_model_test.cc tests/query_test.cc tests/sorted_list_test.cc
                                   tests/live_reads_test.cc tests/row_parts_test.cc tests/totals_test.cc
                                   tests/held_saga_test.cc tests/policy_test.cc tests/state_at_test.cc
                                   tests/own_requests_test.cc
    DEPS daybook::subscriptions daybook::http_testing daybook::testing daybook_access_test_proto Boost::json
         gRPC::grpc++
    SLOW ListModelTest.*)
  target_include_directories(access_test SYSTEM PRIVATE
    $<TARGET_PROPERTY:daybook_rpc_proto,INTERFACE_INCLUDE_DIRECTORIES>)
  add_dependencies(access_test daybook_rpc_proto)
  daybook_add_protos(daybook_saga_test_proto ROOT ${CMAKE_CURRENT_SOURCE_DIR}/tests/proto
    PROTOS saga_test/v1/accounts.proto saga_test/v1/orders.proto ticks_test/v1/ledger.proto DEPS daybook::proto)
  daybook_test(saga_test
    SOURCES tests/saga_commands_test.cc tests/saga_wait_test.cc tests/saga_service_test.cc tests/saga_test.cc
            tests/ticks_test.cc
    DEPS daybook::app daybook::http_testing daybook::process_testing daybook::testing daybook_saga_test_proto)
  daybook_add_protos(daybook_recipes_test_proto ROOT ${CMAKE_CURRENT_SOURCE_DIR}/tests/proto
    PROTOS recipes_test/v1/recipes.proto rules_test/v1/members.proto DEPS daybook::proto)
  daybook_test(recipes_test SOURCES tests/outbox_letters_test.cc tests/outbox_test.cc tests/recipes_test.cc
                                    tests/outbox_beginning_test.cc tests/field_rules_test.cc tests/tag_check_test.cc
    DEPS daybook::app daybook::http_testing daybook::testing daybook_recipes_test_proto daybook_test_proto
         Boost::json gRPC::grpc++)
  daybook_add_protos(daybook_versioning_test_proto ROOT ${CMAKE_CURRENT_SOURCE_DIR}/tests/proto
    PROTOS daybook_test/v1/changes.proto versioning_test/v1/contacts.proto)
  daybook_test(versioning_test SOURCES tests/schema_changes_test.cc tests/versioning_test.cc
    DEPS daybook::subscriptions daybook::http_testing daybook::testing daybook_tool_parts daybook_versioning_test_proto
         Boost::json)
endif()
