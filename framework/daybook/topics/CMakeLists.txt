# The roles that use Kafka: clusters, commands from topics, events to topics, read models from topics.
daybook_module(topics
  HEADERS client.h cluster.h kafka.h listen.h
  SOURCES client.cc cluster.cc kafka.cc listen.cc internal/bus_figures.cc internal/oidc_tokens.cc
          internal/schemas_topic.cc internal/topic_copies.cc internal/cluster/backup_catch_up.cc
          internal/cluster/borrowed_replicas.cc internal/cluster/checkpoint_advance.cc
          internal/cluster/cluster_import.cc internal/cluster/cluster_page.cc internal/cluster/cluster_probes.cc
          internal/cluster/cluster_report.cc internal/cluster/cluster_watch.cc internal/cluster/replica_folders.cc
          internal/cluster/damaged_replicas.cc internal/cluster/expired_replica.cc internal/cluster/idle_processes.cc
          internal/cluster/import_source.cc internal/cluster/journal_cut.cc internal/cluster/journal_start.cc
          internal/cluster/leave_cluster.cc internal/cluster/lent_replicas.cc internal/cluster/relocate.cc
          internal/cluster/stopped_log_source.cc internal/cluster/store_folders.cc internal/publish/command_role.cc
          internal/publish/consuming.cc internal/publish/forget_positions.cc internal/publish/latencies.cc
          internal/publish/publishing.cc internal/publish/recorded_roles.cc internal/publish/recovery.cc
          internal/publish/service_topics.cc internal/publish/stage_status.cc internal/publish/stage_work.cc
          internal/publish/topic_settings.cc internal/publish/topic_stages.cc internal/query/checked_events.cc
          internal/query/command_service_watch.cc internal/query/followed_history.cc internal/query/query_checks.cc
          internal/query/query_role.cc internal/query/query_settings.cc internal/query/query_source_file.cc
          internal/query/query_topics.cc internal/query/refilled_events.cc internal/query/remote_events.cc
          internal/query/remote_writes.cc internal/query/writes_server.cc internal/query/writes_settings.cc
  PUBLIC daybook::app daybook::bus_runtime daybook::kafka daybook::observe daybook::store daybook::subscriptions
  PRIVATE daybook::console daybook::cluster daybook::cluster_data daybook::erasure daybook::forwarding daybook::rocks
          daybook::topic_source absl::synchronization Boost::json)
# A program has the settings of the objects that it links, so each of these is an object of its own.
set_source_files_properties(client.cc cluster.cc kafka.cc listen.cc
  internal/publish/forget_positions.cc internal/publish/topic_settings.cc internal/query/query_settings.cc
  internal/query/writes_settings.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
# A program that only reads the Kafka settings does not link the rest of the module.
set_source_files_properties(internal/oidc_tokens.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
if(NOT TARGET daybook_topics)
  return()
endif()
get_target_property(missing daybook_topics DAYBOOK_MISSING)
if(missing)
  return()
endif()
target_include_directories(daybook_topics SYSTEM PRIVATE
  $<BUILD_INTERFACE:$<TARGET_PROPERTY:daybook_forwarding_proto,INTERFACE_INCLUDE_DIRECTORIES>>)
add_dependencies(daybook_topics daybook_forwarding_proto)

if(DAYBOOK_BUILD_TESTS)
  daybook_test(topics_test SOURCES tests/cluster_page_test.cc tests/cluster_recovery_test.cc
                                   tests/cluster_probes_test.cc tests/damaged_directory_test.cc tests/recovery_test.cc
                                   tests/cluster_backup_test.cc tests/split_test.cc tests/partial_processes_test.cc
                                   tests/journal_retention_test.cc tests/second_release_test.cc
                                   tests/service_topics_test.cc tests/changed_tags_test.cc
    DEPS daybook::topics daybook::cluster daybook::http_testing daybook::testing daybook::testing_bus
         daybook::topic_source daybook_test_proto daybook_tool_parts
    SLOW *SplitTest.*:ClusterBackup*:ClusterRecovery*:*DamagedDirectory*:Journal*:MovedFiles*:PartialProcesses*)
  daybook_test(topics_listen_test SOURCES tests/listen_test.cc tests/publishing_test.cc tests/consuming_test.cc
                                          tests/command_role_test.cc tests/foreign_listen_test.cc
                                          tests/leader_work_test.cc
    DEPS daybook::topics daybook::cluster daybook::http_testing daybook::testing daybook_subscriptions_test_proto
         daybook::topic_source daybook_test_proto
    SLOW PublishingTest.ACluster*:ConsumingTest.ACluster*:TopicListenTest.ACluster*)
  daybook_test(partial_cluster_test SOURCES tests/partial_backup_test.cc tests/partial_erasure_test.cc
                                            tests/partial_reads_test.cc tests/old_deadlines_test.cc
    DEPS daybook::topics daybook::cluster daybook::erasure daybook::http_testing daybook::testing daybook_erasure_proto
         daybook_erasure_test_proto daybook_test_proto daybook_tool_parts Boost::json ${daybook_rocksdb}
    SLOW Partial*:RestoredModel* COSTLY)
  daybook_test(query_service_test SOURCES tests/query_role_test.cc tests/query_service_test.cc
                                          tests/query_release_test.cc
    DEPS daybook::topics daybook::cluster daybook::forwarding daybook::http_testing daybook::subscriptions
         daybook::testing daybook::testing_bus daybook_app_test_proto Boost::json gRPC::grpc++
    SLOW QueryServiceTest.AnEncryptedCursor*:QueryRoleTest.*:QueryReleaseTest.*)
  target_include_directories(query_service_test SYSTEM PRIVATE
    $<TARGET_PROPERTY:daybook_rpc_proto,INTERFACE_INCLUDE_DIRECTORIES>)
  add_dependencies(query_service_test daybook_rpc_proto)
endif()
