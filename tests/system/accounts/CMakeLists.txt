# The Account Details example with its partner and its legacy application. Their timeouts are too short for sanitizers.
if(DAYBOOK_SANITIZE OR NOT TARGET accounts OR NOT TARGET daybook_tool)
  return()
endif()

set(kill_test ${daybook_python} tests.system.accounts.kill_test $<TARGET_FILE:accounts>)
add_test(NAME accounts.api COMMAND ${daybook_python} tests.system.accounts.api_test $<TARGET_FILE:accounts>)
set(erasure_test ${daybook_python} tests.system.accounts.erasure_test $<TARGET_FILE:accounts>
                 $<TARGET_FILE:daybook_tool>)
add_test(NAME accounts.erasure COMMAND ${erasure_test} ErasureTest DefaultsTest)
add_test(NAME accounts.erasure_on_topics COMMAND ${erasure_test} TopicsTest)
add_test(NAME accounts.kills COMMAND ${kill_test})
add_test(NAME accounts.cluster COMMAND ${kill_test} --instances=3)
set(schemas_test ${daybook_python} tests.system.accounts.schemas_test $<TARGET_FILE:accounts>)
add_test(NAME accounts.schemas COMMAND ${schemas_test} CommandSideTest)
add_test(NAME accounts.schemas_on_topics COMMAND ${schemas_test} KafkaTest)
set_tests_properties(accounts.schemas PROPERTIES TIMEOUT 300 LABELS system)
set_tests_properties(accounts.schemas_on_topics accounts.erasure_on_topics PROPERTIES
                     TIMEOUT 600 LABELS "stack;slow" RESOURCE_LOCK kafka COST 1000)
add_test(NAME accounts.demo COMMAND Python3::Interpreter -m examples.accounts.demo --binary $<TARGET_FILE:accounts>
         WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
set_tests_properties(accounts.api accounts.erasure accounts.kills accounts.demo PROPERTIES TIMEOUT 600 LABELS system)
set_tests_properties(accounts.cluster PROPERTIES TIMEOUT 900 LABELS "stack;slow" RESOURCE_LOCK kafka COST 1000)
set_tests_properties(accounts.erasure accounts.erasure_on_topics PROPERTIES
                     ENVIRONMENT SST_DUMP=$<TARGET_FILE:sst_dump>)
add_test(NAME accounts.clients COMMAND ${daybook_python} tests.system.accounts.clients_test $<TARGET_FILE:accounts>)
set_tests_properties(accounts.clients PROPERTIES TIMEOUT 600 LABELS "node;slow")
