# The Account Details example with its partner and its legacy application. Their timeouts are too short for sanitizers.
if(DAYBOOK_SANITIZE OR NOT TARGET accounts)
  return()
endif()

set(kill_test Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/kill_test.py $<TARGET_FILE:accounts>)
add_test(NAME accounts.api COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/api_test.py $<TARGET_FILE:accounts>)
add_test(NAME accounts.kills COMMAND ${kill_test})
add_test(NAME accounts.cluster COMMAND ${kill_test} --instances=3)
add_test(NAME accounts.demo COMMAND Python3::Interpreter -m examples.accounts.demo --binary $<TARGET_FILE:accounts>
         WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
set_tests_properties(accounts.api accounts.kills accounts.demo PROPERTIES TIMEOUT 600 LABELS system)
set_tests_properties(accounts.cluster PROPERTIES TIMEOUT 900 LABELS "stack;slow" RESOURCE_LOCK kafka COST 1000)
