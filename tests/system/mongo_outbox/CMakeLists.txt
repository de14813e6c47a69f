# daybook-mongo between a real MongoDB and a real Kafka. The tests are skipped if no mongod can be installed.
if(NOT TARGET daybook-mongo)
  return()
endif()
foreach(name sidecar faults billing)
  add_test(NAME mongo_outbox.${name} COMMAND ${daybook_python} tests.system.mongo_outbox
                                             --program=$<TARGET_FILE:daybook-mongo>
                                             --billing=$<TARGET_FILE:billing> ${name}_test)
  set_tests_properties(mongo_outbox.${name} PROPERTIES TIMEOUT 900 LABELS "stack;slow" RESOURCE_LOCK kafka COST 1000
                       SKIP_RETURN_CODE 77)
endforeach()
