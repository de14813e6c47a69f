# Money that must not get lost, whatever happens to the service. ./dev test --long transfers sends a million transfers.
if(TARGET transfers_banks)
  add_executable(transfers_witness witness_main.cc)
  target_link_libraries(transfers_witness PRIVATE daybook_warnings transfers_banks daybook::app daybook::http_testing
    daybook::testing Boost::json absl::flags absl::flags_parse)
  add_test(NAME TransfersTest.KillsUnderLoadLoseNoMoney
           COMMAND ${daybook_python} tests.system.transfers.kill_test $<TARGET_FILE:transfers>
                   $<TARGET_FILE:transfers_witness> --transfers=1500 --kills=4)
  add_test(NAME TransfersTest.KillsLoseNoMoneyInSeveralPartitions
           COMMAND ${daybook_python} tests.system.transfers.kill_test $<TARGET_FILE:transfers>
                   $<TARGET_FILE:transfers_witness> --transfers=900 --kills=3 --partitions=3)
  set_tests_properties(TransfersTest.KillsUnderLoadLoseNoMoney TransfersTest.KillsLoseNoMoneyInSeveralPartitions
                       PROPERTIES TIMEOUT 300 LABELS "system;slow" COST 100)

  add_test(NAME TransfersTest.ParticipantsAreIsolated
           COMMAND ${daybook_python} tests.system.transfers.isolation_test $<TARGET_FILE:transfers>)
  set_tests_properties(TransfersTest.ParticipantsAreIsolated PROPERTIES TIMEOUT 300 LABELS "system;slow")

  add_test(NAME transfers.adapter
           COMMAND ${daybook_python} tests.system.transfers.adapter_test $<TARGET_FILE:transfers>)
  set_tests_properties(transfers.adapter PROPERTIES TIMEOUT 600 LABELS "stack;slow" RESOURCE_LOCK kafka COST 1000)

  if(TARGET PostgreSQL::PostgreSQL)
    set(programs $<TARGET_FILE:transfers> $<TARGET_FILE:transfers_witness>)
    add_test(NAME transfers.ledger COMMAND ${daybook_python} tests.system.transfers.ledger_test ${programs})
    set_tests_properties(transfers.ledger PROPERTIES TIMEOUT 300 LABELS "system;slow" SKIP_RETURN_CODE 77)
    foreach(change instances partitions)
      add_test(NAME transfers.more_${change}
               COMMAND ${daybook_python} tests.system.transfers.resizing_test ${programs} ${change})
      set_tests_properties(transfers.more_${change} PROPERTIES TIMEOUT 900 LABELS "stack;slow" RESOURCE_LOCK kafka
                                                               COST 1000 SKIP_RETURN_CODE 77)
    endforeach()
  endif()

  # The same service, called by Mojaloop's own client.
  add_test(NAME TransfersTest.MojaloopsClientIsServed
           COMMAND ${daybook_python} tests.system.transfers.mojaloop_test $<TARGET_FILE:transfers>)
  set_tests_properties(TransfersTest.MojaloopsClientIsServed PROPERTIES TIMEOUT 600 LABELS "node;slow")
endif()
