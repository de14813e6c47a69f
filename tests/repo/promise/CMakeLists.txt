# The tests of docs/reference/compatibility.md. kept/ has data that releases wrote, and recorded/ has snapshots.
function(promise_test label name)
  add_test(NAME promise.${name} COMMAND ${daybook_python} tests.repo.promise.${name} ${ARGN})
  set_tests_properties(promise.${name} PROPERTIES TIMEOUT 300 LABELS ${label} SKIP_RETURN_CODE 77)
endfunction()

# Runs a script with an integration example, which only the second tier compiles. If CMake has left the program out for
# lack of a library, the test is reported as skipped.
function(promise_integration_test name script program)
  if(TARGET ${program})
    set(command ${script} $<TARGET_FILE:${program}>)
  else()
    set(command skipping "This build lacks ${program}.")
  endif()
  add_test(NAME promise.${name} COMMAND ${daybook_python} tests.repo.promise.${command})
  set_tests_properties(promise.${name} PROPERTIES TIMEOUT 300 LABELS stack SKIP_RETURN_CODE 77)
endfunction()

if(TARGET beneficiary AND TARGET daybook_tool)
  promise_test(system kept_test $<TARGET_FILE:beneficiary> $<TARGET_FILE:beneficiary-switch>
    $<TARGET_FILE:daybook_tool>)
endif()
if(DAYBOOK_SANITIZE)
  return()  # what follows does not depend on how the C++ was built
endif()

promise_test(unit surface_test)

if(NOT DAYBOOK_BUILD_EXAMPLES)
  return()
endif()
set(services $<TARGET_FILE:beneficiary> $<TARGET_FILE:beneficiary-switch> $<TARGET_FILE:payee> $<TARGET_FILE:transfers>
  $<TARGET_FILE:accounts>)

set(integrations "")
foreach(name archive mongo tables)
  promise_integration_test(surface_${name} surface daybook-${name})
  if(TARGET daybook-${name})
    list(APPEND integrations $<TARGET_FILE:daybook-${name}>)
  endif()
endforeach()
promise_integration_test(kept_archive_test kept_archive_test daybook-archive)
promise_integration_test(kept_consolidation_test kept_consolidation_test daybook-tables)
promise_integration_test(kept_mongo_test kept_mongo_test daybook-mongo)
promise_test(stack kept_lake_test $<TARGET_FILE:accounts> $<TARGET_FILE:daybook-tables>)
promise_test(system kept_postgres_test $<TARGET_FILE:wallets>)
promise_test(stack kept_stack_test $<TARGET_FILE:beneficiary>)
promise_test(stack kept_cluster_test $<TARGET_FILE:beneficiary>)
promise_test(stack routes ${services} ${integrations})
promise_test(stack topics $<TARGET_FILE:accounts> ${integrations})
set_tests_properties(promise.kept_stack_test promise.kept_mongo_test promise.routes promise.kept_archive_test
  promise.topics PROPERTIES LABELS "stack;slow" RESOURCE_LOCK kafka COST 1000 TIMEOUT 900)
# The kept clusters mostly wait, so they may run beside another test that starts a broker.
set_tests_properties(promise.kept_cluster_test
  PROPERTIES LABELS "stack;slow" RESOURCE_LOCK kept_clusters COST 1000 TIMEOUT 900)
set_tests_properties(promise.kept_lake_test PROPERTIES TIMEOUT 900)  # its first run downloads packages

add_executable(promise_contracts contracts.cc)
target_link_libraries(promise_contracts PRIVATE beneficiary::client_topics daybook::cluster daybook_warnings)
if(NOT TARGET daybook_tool)
  return()
endif()
promise_test(system kept_accounts_test $<TARGET_FILE:accounts> $<TARGET_FILE:daybook_tool>)
set_tests_properties(promise.kept_accounts_test PROPERTIES ENVIRONMENT SST_DUMP=$<TARGET_FILE:sst_dump>)
promise_test(system kept_transfers_test $<TARGET_FILE:transfers> $<TARGET_FILE:daybook_tool>)
promise_test(stack kept_replicas_test $<TARGET_FILE:accounts> $<TARGET_FILE:daybook_tool>)
set_tests_properties(promise.kept_replicas_test
  PROPERTIES LABELS "stack;slow" RESOURCE_LOCK kept_clusters COST 1000 TIMEOUT 900)
if(DAYBOOK_INSTALL)
  promise_test(system surface ${PROJECT_BINARY_DIR}/package/DaybookConfig.cmake $<TARGET_FILE:promise_contracts>
    ${services} $<TARGET_FILE:daybook_tool>)
endif()
