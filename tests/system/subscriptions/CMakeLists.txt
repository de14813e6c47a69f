# Subscriptions as other programs use them: the Python package, a browser, and the CloudEvents SDK. A sanitizer would
# distort the measurements of memory and threads, and subscriptions_test covers the server under both.
if(DAYBOOK_SANITIZE OR NOT TARGET daybook_tool OR NOT TARGET subscriptions_test OR NOT TARGET daybook_kafka)
  return()
endif()

add_executable(subscribed_parcels subscribed_parcels.cc)
target_link_libraries(subscribed_parcels PRIVATE daybook_warnings daybook::subscriptions daybook::topics
                      daybook_app_test_proto)
daybook_test_code(subscribed_parcels)

set(run ${daybook_python} tests.system.subscriptions)
set(run_with_service ${run} --service=$<TARGET_FILE:subscribed_parcels> --tool=$<TARGET_FILE:daybook_tool>)
add_test(NAME subscriptions.python_client COMMAND ${run} client_test package_test)
add_test(NAME subscriptions.service COMMAND ${run_with_service} service_test event_stream_test)
add_test(NAME subscriptions.resources COMMAND ${run_with_service} resources_test)
add_test(NAME subscriptions.kills COMMAND ${run_with_service} kill_test)
add_test(NAME subscriptions.cluster COMMAND ${run_with_service} cluster_test)
add_test(NAME subscriptions.browser COMMAND ${run_with_service} browser_test)
set_tests_properties(subscriptions.python_client subscriptions.service subscriptions.resources subscriptions.kills
                     PROPERTIES TIMEOUT 600 LABELS system)
set_tests_properties(subscriptions.cluster PROPERTIES TIMEOUT 600 LABELS "stack;slow" RESOURCE_LOCK kafka COST 1000)
set_tests_properties(subscriptions.browser PROPERTIES TIMEOUT 600 LABELS browser)
