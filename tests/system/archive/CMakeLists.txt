# The archive with a real Kafka, and its demo with MongoDB.
if(NOT TARGET daybook-archive)
  return()
endif()
add_test(NAME archive.system COMMAND ${daybook_python} tests.system.archive
                                     $<TARGET_FILE:daybook-archive> $<TARGET_FILE:daybook_tool>)
set(tests archive.system)
if(TARGET daybook-mongo)
  add_test(NAME archive.demo
           COMMAND Python3::Interpreter -m examples.archive.demo --archive=$<TARGET_FILE:daybook-archive>
                   --sidecar=$<TARGET_FILE:daybook-mongo> --billing=$<TARGET_FILE:billing>
           WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  list(APPEND tests archive.demo)
endif()
set_tests_properties(${tests} PROPERTIES TIMEOUT 900 LABELS "stack;slow" RESOURCE_LOCK kafka COST 1000
                     SKIP_RETURN_CODE 77)
