# The clustered engine: several instances of a service share one log, which Kafka keeps.
daybook_module(cluster
  SOURCES internal/admission.cc internal/announced_address.cc internal/candidacy.cc internal/copier.cc
          internal/replica_range.cc internal/duties.cc internal/follower.cc internal/foresee.cc internal/instance.cc
          internal/instance_copy.cc internal/joint_consumer.cc internal/journal_batch.cc internal/journal_checks.cc
          internal/journal_commit_point.cc internal/journal_leader.cc internal/journal_place.cc
          internal/journal_record.cc internal/journal_rules.cc internal/journal_survey.cc internal/journal_topic.cc
          internal/journal_watch.cc internal/journal_writer.cc internal/known_terms.cc internal/leader_eligibility.cc
          internal/leader_watch.cc internal/log_server.cc internal/member.cc internal/movable_replica.cc
          internal/moving_readers.cc internal/moving_store.cc internal/peer_logs.cc internal/peers.cc
          internal/placement.cc internal/placer.cc internal/progress_watch.cc internal/read_sources.cc
          internal/redundancy.cc internal/replica.cc internal/replica_checks.cc internal/replica_guard.cc
          internal/replica_source.cc internal/spread.cc internal/watched_producer.cc
  PUBLIC daybook::bus daybook::forwarding daybook::runtime
  PRIVATE absl::synchronization protobuf::libprotobuf)
set(forwarding_proto_headers $<TARGET_PROPERTY:daybook_forwarding_proto,INTERFACE_INCLUDE_DIRECTORIES>)
if(TARGET daybook_cluster)
  target_include_directories(daybook_cluster SYSTEM PRIVATE $<BUILD_INTERFACE:${forwarding_proto_headers}>)
  add_dependencies(daybook_cluster daybook_forwarding_proto)
endif()

# What needs the stores on disk: a journal from a data directory.
daybook_module(cluster_data
  SOURCES internal/branch_choice.cc internal/import_history.cc internal/import_target.cc internal/journal_import.cc
          internal/merged_logs.cc internal/split_plan.cc
  PUBLIC daybook::cluster daybook::rocks
  PRIVATE daybook::bus_runtime daybook::codec daybook::proto protobuf::libprotobuf)

if(DAYBOOK_BUILD_TESTS)
  daybook_test(cluster_test
    SOURCES tests/replica_range_test.cc tests/follower_test.cc tests/instance_copy_test.cc tests/instance_test.cc
            tests/joint_consumer_test.cc tests/journal_batch_test.cc tests/journal_commit_point_test.cc
            tests/journal_import_test.cc tests/journal_leader_test.cc tests/journal_record_test.cc
            tests/journal_rules_test.cc tests/journal_watch_test.cc tests/member_test.cc tests/movable_replica_test.cc
            tests/process_simulation_test.cc tests/replica_tags_test.cc tests/simulated_journal.cc
            tests/simulation_test.cc tests/announced_address_test.cc tests/leader_eligibility_test.cc
            tests/backup_support_test.cc tests/peer_logs_test.cc
            tests/placement_test.cc tests/placer_test.cc tests/spread_test.cc
    DEPS daybook::cluster_data daybook::process daybook::testing daybook::testing_bus daybook_test_proto
    SLOW SimulationTest.Nothing*:*LeftOutRuleTest.*:ProcessSimulationTest.*:PartialListTest.After*)
  if(TARGET cluster_test)
    target_include_directories(cluster_test SYSTEM PRIVATE ${forwarding_proto_headers})
  endif()

  # The tests of partitions and the contract of stores, with a journal behind them.
  daybook_test(cluster_runtime_test SOURCES tests/store_contract_test.cc tests/tested_store_clustered.cc
    SHARED partition_tests
    PREFIX clustered.
    DEPS daybook::cluster daybook::rocks daybook::testing_store)
endif()
