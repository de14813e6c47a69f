# The parallel run's process: as its clients and its operator meet it, in front of the real service, and its page in a
# browser.
if(TARGET beneficiary-switch)
  add_test(NAME SwitchProcessTest.ModesFallbackComparisonAndEnd
           COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/process_test.py $<TARGET_FILE:beneficiary-switch>)
  add_test(NAME SwitchProcessTest.RealSidesPassThroughByteForByte
           COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/real_sides_test.py
                   $<TARGET_FILE:beneficiary-switch> $<TARGET_FILE:beneficiary>)
  add_test(NAME SwitchProcessTest.TellsWhenWritesFail
           COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/write_health_test.py
                   $<TARGET_FILE:beneficiary-switch> $<TARGET_FILE:beneficiary>)
  add_test(NAME SwitchProcessTest.SpeaksTlsToItsSidesAndToNoStranger
           COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/tls_test.py $<TARGET_FILE:beneficiary-switch>)
  add_test(NAME SwitchPageTest.LoadsShowsTheNumbersAndFlips
           COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/page_test.py $<TARGET_FILE:beneficiary-switch>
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
           COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/live_bos_test.py $<TARGET_FILE:beneficiary-switch>)
  set_tests_properties(SwitchLiveTest.BosDoesNotDifferFromItselfWhileItChanges
                       PROPERTIES TIMEOUT 600 LABELS "system;slow;costly" RESOURCE_LOCK stack COST 1000)
endif()
