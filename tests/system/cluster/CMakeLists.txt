# Instances that share a journal on three brokers. It takes turns with the other heavy tests.
if(TARGET daybook_cluster AND TARGET daybook_kafka AND NOT DAYBOOK_SANITIZE)
  add_executable(journal_instance instance.cc instance_main.cc)
  target_link_libraries(journal_instance PRIVATE daybook_warnings daybook::cluster daybook::kafka daybook::rocks
    daybook::testing daybook_test_proto absl::synchronization)
  add_executable(journal_witness witness_main.cc)
  target_link_libraries(journal_witness PRIVATE daybook_warnings daybook::cluster daybook::kafka)
  foreach(program journal_instance journal_witness)
    target_include_directories(${program} PRIVATE ${PROJECT_SOURCE_DIR})
  endforeach()
  add_test(NAME cluster.take_over
           COMMAND ${daybook_python} tests.system.cluster.take_over_test
                   $<TARGET_FILE:journal_instance> $<TARGET_FILE:journal_witness>)
  set_tests_properties(cluster.take_over PROPERTIES TIMEOUT 600 LABELS "stack;slow" RESOURCE_LOCK kafka COST 1000)

  if(TARGET beneficiary)
    add_test(NAME cluster.faults
             COMMAND ${daybook_python} tests.system.cluster.faults_test
                     $<TARGET_FILE:beneficiary> $<TARGET_FILE:journal_witness>)
    set_tests_properties(cluster.faults PROPERTIES TIMEOUT 900 LABELS "stack;slow" RESOURCE_LOCK kafka COST 1000
                                                   SKIP_RETURN_CODE 77)

    # Instances that keep only some copies.
    add_executable(beneficiary_intake commands_main.cc)
    target_link_libraries(beneficiary_intake PRIVATE daybook_warnings beneficiary::domain daybook::erasure
                          daybook::topics)
    add_test(NAME cluster.copies_move
             COMMAND ${daybook_python} tests.system.cluster.share_test
                     $<TARGET_FILE:beneficiary_intake> $<TARGET_FILE:journal_witness>)
    set_tests_properties(cluster.copies_move PROPERTIES TIMEOUT 600 LABELS "stack;slow" RESOURCE_LOCK kafka COST 1000)
  endif()
endif()
# Every role on one broker with ACLs, with the rights that the manual lists.
if(TARGET beneficiary AND NOT DAYBOOK_SANITIZE)
  add_test(NAME cluster.locked_down
           COMMAND ${daybook_python} tests.system.cluster.locked_down_test $<TARGET_FILE_DIR:beneficiary>)
  set_tests_properties(cluster.locked_down PROPERTIES TIMEOUT 600 LABELS "stack;slow" RESOURCE_LOCK kafka COST 1000)
endif()
