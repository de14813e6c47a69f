# What ./dev bench stands on, without the systems it measures.
if(DAYBOOK_BUILD_BENCH)
  add_test(NAME bench.queries COMMAND ${daybook_python} tests.system.bench.queries_test
                                      $<TARGET_FILE:http_load> $<TARGET_FILE:bare_beast>)
  set_tests_properties(bench.queries PROPERTIES TIMEOUT 120 LABELS "system;costly")
endif()
