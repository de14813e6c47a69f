# The real systems around Daybook (stack/): Python that no sanitizer sees. The lock keeps heavy processes from starving
# each other on two cores; tests that need no more than a broker have one of their own. One after the other they are the
# longest way through all tests, so they begin first (COST).
if(NOT DAYBOOK_SANITIZE)
  foreach(name kafka stack bos write_back failures demo trace_tree)
    add_test(NAME stack.${name} COMMAND ${daybook_python} tests.system.stack.${name}_test)
  endforeach()
  set_tests_properties(stack.kafka stack.stack PROPERTIES TIMEOUT 600 LABELS "stack;slow" RESOURCE_LOCK stack COST 1000)
  # PostgreSQL and BOS, without Kafka.
  set_tests_properties(stack.bos PROPERTIES TIMEOUT 600 LABELS "system;slow;costly" RESOURCE_LOCK stack COST 1000)
  set_tests_properties(stack.write_back PROPERTIES TIMEOUT 600 LABELS "system;slow" RESOURCE_LOCK stack COST 1000
                       SKIP_RETURN_CODE 77)
  # Against stand-ins: they need no real system, and so no lock.
  set_tests_properties(stack.failures stack.demo stack.trace_tree PROPERTIES TIMEOUT 600 LABELS system)
endif()
# With the real binary: a process as a component; all the way from BOS to the API.
if(TARGET beneficiary AND NOT DAYBOOK_SANITIZE)
  foreach(name service ingest)
    add_test(NAME stack.${name} COMMAND ${daybook_python} tests.system.stack.${name}_test
                                        $<TARGET_FILE:beneficiary>)
  endforeach()
  add_test(NAME stack.write_back_live
           COMMAND ${daybook_python} tests.system.stack.write_back_live_test $<TARGET_FILE:beneficiary>
                   $<TARGET_FILE:daybook_tool>)
  set_tests_properties(stack.service PROPERTIES TIMEOUT 600 LABELS system)
  set_tests_properties(stack.ingest stack.write_back_live
                       PROPERTIES TIMEOUT 600 LABELS "stack;slow" RESOURCE_LOCK stack COST 1000)
endif()
if(TARGET beneficiary AND TARGET beneficiary-switch AND NOT DAYBOOK_SANITIZE)
  add_test(NAME stack.move_writes_live COMMAND ${daybook_python} tests.system.stack.move_writes_live_test
                                               $<TARGET_FILE:beneficiary> $<TARGET_FILE:beneficiary-switch>)
  set_tests_properties(stack.move_writes_live PROPERTIES TIMEOUT 600 LABELS "stack;slow" RESOURCE_LOCK stack COST 1000)
endif()
# All of Daybook's processes between BOS and the API, each killed on the way.
if(TARGET beneficiary AND TARGET beneficiary-switch AND NOT DAYBOOK_SANITIZE)
  add_test(NAME stack.live COMMAND ${daybook_python} tests.system.stack.live_test
                                   $<TARGET_FILE_DIR:beneficiary>)
  # One cell of each kind of the matrix of faults; ./dev test --long health has all.
  add_test(NAME stack.health COMMAND ${daybook_python} tests.system.stack.health_test
                                     $<TARGET_FILE_DIR:beneficiary>)
  # The recommended deployment as a cluster, and the demo on it; ./dev test --long failover has 20 faults.
  add_test(NAME stack.failover COMMAND ${daybook_python} tests.system.stack.failover_test
                                       $<TARGET_FILE_DIR:beneficiary>)
  set_tests_properties(stack.live stack.health stack.failover
                       PROPERTIES TIMEOUT 900 LABELS "stack;slow" RESOURCE_LOCK stack COST 1000)
endif()
