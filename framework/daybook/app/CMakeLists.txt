# The host: a service from its domain. Its parts are for services that put their own edges together.
daybook_module(app
  HEADERS admin_server.h admission.h answer_metrics.h answers.h app.h batch.h build_id.h caller.h canonical_json.h
          checkpoints.h conditions.h data_directory.h data_wait.h dead_letter_pages.h edge_settings.h edges.h engine.h
          event_page.h extension.h first_load.h health_watch.h history.h host.h html_text.h identifiers.h
          internal/event_parts.h internal/service_parts.h json_calls.h pipeline.h embedded.h
          json_fields.h json_text.h lag_board.h local_only.h long_reads.h masked_json.h message_json.h model_pages.h
          operation.h parked_letters.h partition_metrics.h process_metrics.h process_watch.h read_model_status.h
          schemas.h settings.h shared_log.h state_page.h status_json.h tracing.h verify.h write_head.h
          internal/declaration_checks.h internal/erased_data.h internal/roles.h schedule.h ticks.h
          admin_protection.h ports.h query.h internal/query_part.h
  SOURCES admission.cc answers.cc app.cc app_every.cc app_main.cc batch.cc build_id.cc caller.cc checkpoints.cc
          conditions.cc data_directory.cc data_wait.cc edge_settings.cc edges.cc engine.cc extension.cc first_load.cc
          health_watch.cc history.cc host.cc identifiers.cc json_calls.cc long_reads.cc operation.cc
          parked_letters.cc pipeline.cc process_watch.cc read_model_status.cc schedule.cc schemas.cc settings.cc
          settings_for_tests.cc ticks.cc tracing.cc verify.cc write_head.cc app_start.cc embedded.cc
          embedded_calls.cc admin_settings.cc ports.cc
          internal/metrics/answer_metrics.cc internal/metrics/lag_board.cc internal/metrics/partition_metrics.cc
          internal/metrics/process_metrics.cc
          internal/json/canonical_json.cc internal/json/json_fields.cc internal/json/json_text.cc
          internal/json/masked_json.cc internal/json/message_json.cc internal/json/status_json.cc
          internal/json/flat_json.cc
          internal/admin/admin_server.cc internal/admin/dead_letter_pages.cc internal/admin/event_page.cc
          internal/admin/outbox_letters.cc
          internal/admin/html_text.cc internal/admin/local_only.cc internal/admin/model_pages.cc
          internal/admin/admin_protection.cc internal/admin/state_page.cc
          internal/restart_watch.cc internal/role_settings.cc internal/roles.cc internal/service_parts.cc
          internal/admin/console_routes.cc internal/admin/process_routes.cc internal/admin/status_registry.cc
          internal/admin/upcast_page.cc internal/base64.cc internal/admin/operator_gate.cc
          internal/admin/backup_feed.cc internal/admin/leader_calls.cc internal/engine/peer_channel.cc
          internal/api/authentication.cc internal/api/creation.cc internal/lists/external_scan.cc
          internal/api/access_checks.cc internal/api/api.cc internal/api/event_history.cc
          internal/access/access_report.cc internal/access/access_rules.cc internal/access/condition.cc
          internal/access/declarations.cc internal/access/exposures.cc internal/access/policy.cc
          internal/access/query_condition.cc
          internal/api/grpc_api.cc internal/api/grpc_batch.cc internal/api/grpc_command.cc internal/api/grpc_history.cc
          internal/api/openapi.cc internal/api/path_template.cc internal/api/reads.cc
          internal/api/rest_api.cc internal/api/sealed_cursor.cc internal/api/writes.cc
          internal/api/queries.cc internal/api/query_rows.cc internal/api/rest_query.cc internal/api/stored_rows.cc
          internal/lists/field_values.cc internal/lists/grpc_list_request.cc internal/lists/list_criteria.cc
          internal/lists/list_cursors.cc internal/lists/list_fields.cc internal/lists/list_index.cc
          internal/lists/list_pages.cc internal/lists/list_scans.cc internal/lists/search_text.cc
          internal/lists/sort_order.cc internal/lists/text_folding.cc
          internal/engine/command_gate.cc internal/engine/held_saga.cc internal/engine/ticker.cc
          internal/engine/model_gates.cc internal/engine/log_readers.cc
          internal/upgrade/fold_record.cc internal/upgrade/fold_sample.cc internal/upgrade/fold_watch.cc
          internal/upgrade/late_checks.cc internal/upgrade/log_sample.cc internal/upgrade/placement_guard.cc
          internal/upgrade/check_progress.cc internal/upgrade/tag_check.cc internal/upgrade/tag_watch.cc
          internal/upgrade/plan_upgrade.cc internal/upgrade/upgrade_check.cc
          internal/engine/local_log.cc internal/engine/log_backend.cc internal/engine/remote_log.cc
          internal/engine/replicated_log.cc internal/engine/stored_log.cc internal/engine/engine_core.cc
          internal/startup/assembly.cc internal/startup/listeners.cc internal/startup/model_lineage.cc
          internal/startup/model_records.cc internal/startup/new_store.cc internal/startup/erasure_rule.cc
          internal/startup/model_rebuilds.cc internal/startup/row_schemas.cc internal/startup/schema_check.cc
          internal/startup/schema_changes.cc internal/startup/schema_version.cc internal/startup/scratch_copy.cc
          internal/startup/startup_probes.cc internal/startup/core_count.cc
          internal/upgrade/stored_work.cc internal/upgrade/work_record.cc internal/upgrade/waiting_work.cc
          internal/upgrade/crossing_work.cc internal/upgrade/recent_timers.cc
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
set_source_files_properties(admin_settings.cc app_main.cc edge_settings.cc settings.cc internal/role_settings.cc
  PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
# An embedded app links none of these, because they bring flags or gRPC's reflection.
set_source_files_properties(app_start.cc edges.cc tracing.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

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
    PROTOS access_test/v1/accounts.proto access_test/v1/courses.proto access_test/v1/wallets.proto)
  daybook_test(access_test SOURCES tests/access_test.cc tests/event_history_test.cc tests/indexed_list_test.cc
                                   tests/list_model_test.cc tests/query_test.cc tests/sorted_list_test.cc
                                   tests/held_saga_test.cc tests/policy_test.cc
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
    PROTOS recipes_test/v1/recipes.proto)
  daybook_test(recipes_test SOURCES tests/outbox_letters_test.cc tests/outbox_test.cc tests/recipes_test.cc
                                    tests/tag_check_test.cc
    DEPS daybook::app daybook::http_testing daybook::testing daybook_recipes_test_proto daybook_test_proto)
  daybook_add_protos(daybook_versioning_test_proto ROOT ${CMAKE_CURRENT_SOURCE_DIR}/tests/proto
    PROTOS daybook_test/v1/changes.proto versioning_test/v1/contacts.proto)
  daybook_test(versioning_test SOURCES tests/schema_changes_test.cc tests/versioning_test.cc
    DEPS daybook::subscriptions daybook::http_testing daybook::testing daybook_tool_parts daybook_versioning_test_proto
         Boost::json)
endif()
