# Bearer tokens, rules by caller and admin roles, from outside.
if(DAYBOOK_SANITIZE OR NOT TARGET accounts OR NOT TARGET daybook_tool)
  return()
endif()

daybook_add_protos(school_proto ROOT ${CMAKE_CURRENT_SOURCE_DIR}/proto PROTOS school/v1/school.proto)
add_executable(school school.cc)
target_link_libraries(school PRIVATE daybook_warnings daybook::auth daybook::erasure daybook::subscriptions
                      daybook::topics school_proto)
daybook_test_code(school)

set(run ${daybook_python} tests.system.auth $<TARGET_FILE:school> $<TARGET_FILE:daybook_tool>
        $<TARGET_FILE:accounts>)
add_test(NAME auth.routes COMMAND ${run} routes_test.SingleInstanceTest routes_test.QueryServiceTest)
add_test(NAME auth.tokens COMMAND ${run} tokens_test issuers_test verdicts_test)
set_tests_properties(auth.routes auth.tokens PROPERTIES TIMEOUT 600 LABELS system)
add_test(NAME auth.cluster COMMAND ${run} routes_test.ClusterTest)
add_test(NAME auth.provider COMMAND ${run} provider_test)
set_tests_properties(auth.cluster auth.provider
  PROPERTIES TIMEOUT 600 LABELS "stack;slow" RESOURCE_LOCK kafka COST 1000)
add_test(NAME auth.operators COMMAND ${run} operators_test.AdminTest sessions_test examples_test.ExamplesTest)
set_tests_properties(auth.operators PROPERTIES TIMEOUT 600 LABELS system)
add_test(NAME auth.integrations COMMAND ${run} operators_test.IntegrationsTest examples_test.ArchiveTest)
set_tests_properties(auth.integrations PROPERTIES TIMEOUT 600 LABELS "stack;slow" RESOURCE_LOCK kafka COST 1000)
function(auth_test_examples test)
  list(TRANSFORM ARGN REPLACE ".+" "$<TARGET_FILE:\\0>" OUTPUT_VARIABLE files)
  list(JOIN files ":" paths)
  set_tests_properties(${test} PROPERTIES ENVIRONMENT "AUTH_EXAMPLES=${paths}")
endfunction()
auth_test_examples(auth.operators beneficiary beneficiary-switch payee transfers)
auth_test_examples(auth.integrations beneficiary daybook-archive)
add_test(NAME auth.login COMMAND ${run} login_test)
set_tests_properties(auth.login PROPERTIES TIMEOUT 600 LABELS browser)
