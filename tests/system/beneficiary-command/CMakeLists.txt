# beneficiary-command on a real broker. Python that no sanitizer sees; it takes turns with the other heavy tests.
if(TARGET beneficiary-command AND NOT DAYBOOK_SANITIZE)
  add_test(NAME command_service.kill
           COMMAND ${daybook_python} tests.system.beneficiary-command.kill_test $<TARGET_FILE:beneficiary-command>)
  set_tests_properties(command_service.kill PROPERTIES TIMEOUT 300 LABELS "stack;slow" RESOURCE_LOCK kafka COST 1000)
endif()
if(TARGET beneficiary-command AND TARGET beneficiary-query AND TARGET daybook_tool AND NOT DAYBOOK_SANITIZE)
  add_test(NAME command_service.restore
           COMMAND ${daybook_python} tests.system.beneficiary-command.restore_test $<TARGET_FILE:beneficiary-command>
                   $<TARGET_FILE:beneficiary-query> $<TARGET_FILE:daybook_tool> $<TARGET_FILE:beneficiary>)
  set_tests_properties(command_service.restore PROPERTIES
                       TIMEOUT 300 LABELS "stack;slow" RESOURCE_LOCK kafka COST 1000)
  add_test(NAME DeadLettersTest.EachIsSentBackOrDiscardedOnce
           COMMAND ${daybook_python} tests.system.beneficiary-command.dead_letters_test
                   $<TARGET_FILE:beneficiary-command> $<TARGET_FILE:beneficiary-gateway> $<TARGET_FILE:daybook_tool>)
  set_tests_properties(DeadLettersTest.EachIsSentBackOrDiscardedOnce PROPERTIES
                       TIMEOUT 300 LABELS stack RESOURCE_LOCK kafka COST 1000)
endif()
if(TARGET beneficiary AND TARGET beneficiary-command AND NOT DAYBOOK_SANITIZE)
  add_test(NAME command_service.erasure
           COMMAND ${daybook_python} tests.system.beneficiary.erasure_test
                   $<TARGET_FILE:beneficiary> $<TARGET_FILE:beneficiary-command> TopicsTest)
  set_tests_properties(command_service.erasure PROPERTIES TIMEOUT 300 LABELS "stack;slow" RESOURCE_LOCK kafka COST 1000)
endif()
