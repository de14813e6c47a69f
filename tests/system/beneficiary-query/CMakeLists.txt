# The query service on a real broker. Python that no sanitizer sees; it takes turns with the other heavy tests.
if(TARGET beneficiary AND NOT DAYBOOK_SANITIZE)
  add_executable(dump_tables dump_tables.cc)
  target_link_libraries(dump_tables PRIVATE daybook_warnings daybook::rocks)
  add_test(NAME query_service.kill
           COMMAND ${daybook_python} tests.system.beneficiary-query.kill_test $<TARGET_FILE:beneficiary>
                   $<TARGET_FILE:dump_tables>)
  add_test(NAME query_service.writes
           COMMAND ${daybook_python} tests.system.beneficiary-query.writes_test $<TARGET_FILE:beneficiary>)
  set_tests_properties(query_service.kill query_service.writes
                       PROPERTIES TIMEOUT 300 LABELS "stack;slow" RESOURCE_LOCK kafka COST 1000)
endif()
