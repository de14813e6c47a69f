# The gateway with Debezium, an Avro converter and a schema registry.
if(NOT TARGET daybook-tables OR NOT TARGET avro::avro)
  return()
endif()
add_test(NAME avro.twins COMMAND Python3::Interpreter -m tests.system.avro.twins_test $<TARGET_FILE:daybook-tables>
         WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
set_tests_properties(avro.twins PROPERTIES TIMEOUT 900 LABELS "stack;slow" RESOURCE_LOCK kafka COST 1000)
