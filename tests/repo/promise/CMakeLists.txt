# What a release offers stays: docs/reference/compatibility.md. recorded/ and kept/ have what it was.
function(promise_test label name)
  add_test(NAME promise.${name} COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py ${ARGN})
  set_tests_properties(promise.${name} PROPERTIES TIMEOUT 300 LABELS ${label} SKIP_RETURN_CODE 77)
endfunction()

if(TARGET beneficiary AND TARGET daybook_tool)
  promise_test(system kept_test $<TARGET_FILE:beneficiary> $<TARGET_FILE:beneficiary-switch>
    $<TARGET_FILE:daybook_tool>)
endif()
if(DAYBOOK_SANITIZE)
  return()  # what follows does not depend on how the C++ was built
endif()

promise_test(system headers)
promise_test(system headers_test)
promise_test(unit surface_test)
promise_test(unit packages)
promise_test(unit packages_test)
if(DAYBOOK_INSTALL)
  promise_test(unit version_test ${PROJECT_BINARY_DIR}/package/DaybookConfigVersion.cmake)
endif()

# A user's project, which is never changed.
daybook_test(promise_consumer_test
  SOURCES consumer/interfaces.cc consumer/service_test.cc consumer/values.cc
  DEPS daybook::bus_runtime daybook::cdc daybook::grpc daybook::http daybook::http_testing daybook::kafka
       daybook::observe daybook::projection daybook::rocks daybook::runtime daybook::testing daybook::testing_bus
       daybook::testing_faults daybook::testing_store daybook::topic_source)

if(NOT DAYBOOK_BUILD_EXAMPLES)
  return()
endif()
set(processes $<TARGET_FILE:beneficiary-command> $<TARGET_FILE:beneficiary-gateway> $<TARGET_FILE:beneficiary-query>)
set(services $<TARGET_FILE:beneficiary> ${processes} $<TARGET_FILE:beneficiary-switch> $<TARGET_FILE:payee>
  $<TARGET_FILE:transfers>)

promise_test(stack kept_stack_test ${processes})
promise_test(stack kept_cluster_test $<TARGET_FILE:beneficiary>)
promise_test(stack routes ${services})
set_tests_properties(promise.kept_stack_test promise.kept_cluster_test promise.routes
  PROPERTIES LABELS "stack;slow" RESOURCE_LOCK kafka COST 1000)

add_executable(promise_contracts contracts.cc)
target_link_libraries(promise_contracts PRIVATE beneficiary::commands daybook::cluster daybook_warnings)
if(DAYBOOK_INSTALL AND TARGET daybook_tool)
  promise_test(system surface ${PROJECT_BINARY_DIR}/package/DaybookConfig.cmake $<TARGET_FILE:promise_contracts>
    ${services} $<TARGET_FILE:daybook_tool>)
endif()
