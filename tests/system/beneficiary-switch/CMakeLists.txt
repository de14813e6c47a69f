# The parallel run's process: as its clients and its operator meet it, in front of the real service, and its page in a
# browser.
if(TARGET beneficiary-switch)
  add_test(NAME SwitchProcessTest.ModesFallbackComparisonAndEnd
           COMMAND ${daybook_python} tests.system.beneficiary-switch.process_test $<TARGET_FILE:beneficiary-switch>)
  add_test(NAME SwitchProcessTest.RealSidesPassThroughByteForByte
           COMMAND ${daybook_python} tests.system.beneficiary-switch.real_sides_test
                   $<TARGET_FILE:beneficiary-switch> $<TARGET_FILE:beneficiary>)
  add_test(NAME SwitchProcessTest.TellsWhenWritesFail
           COMMAND ${daybook_python} tests.system.beneficiary-switch.write_health_test
                   $<TARGET_FILE:beneficiary-switch> $<TARGET_FILE:beneficiary>)
  add_test(NAME SwitchProcessTest.SpeaksTlsToItsSidesAndToNoStranger
           COMMAND ${daybook_python} tests.system.beneficiary-switch.tls_test $<TARGET_FILE:beneficiary-switch>)
  add_test(NAME SwitchPageTest.LoadsShowsTheNumbersAndFlips
           COMMAND ${daybook_python} tests.system.beneficiary-switch.page_test $<TARGET_FILE:beneficiary-switch>
                   ${CMAKE_CURRENT_BINARY_DIR}/screenshots)
  set_tests_properties(SwitchProcessTest.ModesFallbackComparisonAndEnd
                       SwitchProcessTest.RealSidesPassThroughByteForByte
                       SwitchProcessTest.TellsWhenWritesFail
                       SwitchProcessTest.SpeaksTlsToItsSidesAndToNoStranger PROPERTIES TIMEOUT 600 LABELS system)
  set_tests_properties(SwitchPageTest.LoadsShowsTheNumbersAndFlips PROPERTIES TIMEOUT 600 LABELS browser COST 400)
endif()
# With the real BOS of stack/, in Python that no sanitizer sees.
if(TARGET beneficiary-switch AND NOT DAYBOOK_SANITIZE)
  add_test(NAME SwitchLiveTest.BosDoesNotDifferFromItselfWhileItChanges
           COMMAND ${daybook_python} tests.system.beneficiary-switch.live_bos_test $<TARGET_FILE:beneficiary-switch>)
  set_tests_properties(SwitchLiveTest.BosDoesNotDifferFromItselfWhileItChanges
                       PROPERTIES TIMEOUT 600 LABELS "system;slow;costly" RESOURCE_LOCK stack COST 1000)
endif()
