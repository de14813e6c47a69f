# The command service on a real broker. Python that no sanitizer sees; it takes turns with the other heavy tests.
if(NOT TARGET beneficiary OR NOT TARGET daybook_tool OR DAYBOOK_SANITIZE)
  return()
endif()
add_test(NAME command_service.kill
         COMMAND ${daybook_python} tests.system.beneficiary-command.kill_test $<TARGET_FILE:beneficiary>)
add_test(NAME command_service.restore
         COMMAND ${daybook_python} tests.system.beneficiary-command.restore_test $<TARGET_FILE:beneficiary>
                 $<TARGET_FILE:daybook_tool>)
add_test(NAME command_service.erasure
         COMMAND ${daybook_python} tests.system.beneficiary.erasure_test $<TARGET_FILE:beneficiary> TopicsTest)
set_tests_properties(command_service.kill command_service.restore command_service.erasure PROPERTIES
                     TIMEOUT 300 LABELS "stack;slow" RESOURCE_LOCK kafka COST 1000)
add_test(NAME DeadLettersTest.EachIsSentBackOrDiscardedOnce
         COMMAND ${daybook_python} tests.system.beneficiary-command.dead_letters_test $<TARGET_FILE:beneficiary>
                 $<TARGET_FILE:daybook_tool>)
set_tests_properties(DeadLettersTest.EachIsSentBackOrDiscardedOnce PROPERTIES
                     TIMEOUT 300 LABELS stack RESOURCE_LOCK kafka COST 1000)
