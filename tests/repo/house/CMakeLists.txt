# The scripts ./dev and .ci/run rely on. What they do does not depend on how the C++ was built: no sanitizer runs.
if(NOT DAYBOOK_SANITIZE)
  foreach(name dev builds ci run_tests totals needed_targets skipped)
    add_test(NAME house.${name} COMMAND ${daybook_python} tests.repo.house.${name}_test)
    set_tests_properties(house.${name} PROPERTIES TIMEOUT 300 LABELS system)
  endforeach()
  add_test(NAME house.every_test_has_one_label
           COMMAND ${daybook_python} tests.repo.house.labels WORKING_DIRECTORY ${PROJECT_BINARY_DIR})
  add_test(NAME house.every_seeded_bug_has_a_test
           COMMAND ${daybook_python} tests.repo.house.seeded_bugs)
  add_test(NAME house.every_second_tier_test_covers_modules
           COMMAND ${daybook_python} tests.repo.check.affected . WORKING_DIRECTORY ${PROJECT_BINARY_DIR})
  set_tests_properties(house.every_test_has_one_label house.every_seeded_bug_has_a_test
                       house.every_second_tier_test_covers_modules PROPERTIES LABELS unit)
endif()
