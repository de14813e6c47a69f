# daybook-tables with PostgreSQL, Kafka and Debezium.
if(NOT TARGET daybook-tables)
  return()
endif()
add_test(NAME consolidation.system COMMAND ${daybook_python} tests.system.consolidation
                                           $<TARGET_FILE:daybook-tables> $<TARGET_FILE:daybook_tool>)
set_tests_properties(consolidation.system PROPERTIES TIMEOUT 900 LABELS "stack;slow" RESOURCE_LOCK kafka COST 1000)

add_test(NAME consolidation.apply COMMAND ${daybook_python} tests.system.consolidation.apply
                                          $<TARGET_FILE:daybook-tables>)
set_tests_properties(consolidation.apply PROPERTIES TIMEOUT 600 LABELS "system;slow;costly")
