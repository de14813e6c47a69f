# The console's routes, and its page in a browser.
if(NOT TARGET accounts OR NOT TARGET transfers_service OR NOT TARGET daybook_tool)
  return()
endif()

add_executable(audited_transfers audited_transfers.cc)
target_link_libraries(audited_transfers PRIVATE daybook_warnings transfers_service)
daybook_test_code(audited_transfers)

set(programs $<TARGET_FILE:audited_transfers>:$<TARGET_FILE:accounts>:$<TARGET_FILE:daybook_tool>)
foreach(name routes sagas browser)
  add_test(NAME console.${name} COMMAND Python3::Interpreter -m unittest -v tests.system.console.${name}_test
           WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  set_tests_properties(console.${name} PROPERTIES TIMEOUT 600 ENVIRONMENT CONSOLE_PROGRAMS=${programs})
endforeach()
set_tests_properties(console.routes console.sagas PROPERTIES LABELS system)
set_tests_properties(console.browser PROPERTIES LABELS browser)
