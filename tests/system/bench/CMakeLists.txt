# What ./dev bench stands on, without the systems it measures.
if(DAYBOOK_BUILD_BENCH)
  add_test(NAME bench.queries COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/queries_test.py
                                      $<TARGET_FILE:http_load> $<TARGET_FILE:bare_beast>)
  set_tests_properties(bench.queries PROPERTIES TIMEOUT 120 LABELS "system;costly")
endif()
