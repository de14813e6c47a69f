# daybook-tables with PostgreSQL, Kafka and Debezium.
if(NOT TARGET daybook-tables)
  return()
endif()
add_test(NAME consolidation.system COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/run.py
                                           $<TARGET_FILE:daybook-tables> $<TARGET_FILE:daybook_tool>)
set_tests_properties(consolidation.system PROPERTIES TIMEOUT 900 LABELS "stack;slow" RESOURCE_LOCK kafka COST 1000)

add_test(NAME consolidation.apply COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/apply/run.py
                                          $<TARGET_FILE:daybook-tables>)
set_tests_properties(consolidation.apply PROPERTIES TIMEOUT 600 LABELS "system;slow;costly")
