# The random test: docs/internals/design/random-test.md. Every new feature joins it.
# This folder has no __init__.py, which would hide Python's module random from tests/system/send_commands.py.
if(NOT TARGET sst_dump OR NOT TARGET daybook_auth OR NOT TARGET daybook_postgres)
  return()
endif()

daybook_add_protos(random_bank_proto ROOT ${CMAKE_CURRENT_SOURCE_DIR}/service PROTOS bank/v1/bank.proto
  DEPS daybook::proto)
add_executable(random_bank service/bank.cc)
target_link_libraries(random_bank PRIVATE daybook_warnings daybook::auth daybook::erasure daybook::postgres
                      daybook::subscriptions daybook::topics random_bank_proto)
target_include_directories(random_bank PRIVATE ${PROJECT_SOURCE_DIR})
daybook_test_code(random_bank)
add_library(random_machine MODULE service/machine.cc)
target_compile_features(random_machine PRIVATE cxx_std_23)
target_link_libraries(random_machine PRIVATE daybook_warnings ${CMAKE_DL_LIBS})
add_dependencies(random_bank random_machine daybook_tool sst_dump)

add_test(NAME random.checkers COMMAND Python3::Interpreter -m unittest tests.system.random.checkers_test)
set_tests_properties(random.checkers PROPERTIES LABELS system WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})

function(daybook_random_test name)
  add_test(NAME random.${name}
           COMMAND ${CMAKE_COMMAND} -E env DAYBOOK_BUILD=${PROJECT_BINARY_DIR}
                   ${Python3_EXECUTABLE} -m tests.system.random --shrink=0 ${ARGN})
  set_tests_properties(random.${name} PROPERTIES
    TIMEOUT 900 LABELS "stack;slow" RESOURCE_LOCK kafka COST 1000 SKIP_RETURN_CODE 77
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR} ENVIRONMENT RANDOM_PROGRAM=$<TARGET_FILE:random_bank>)
endfunction()

# A glob with CONFIGURE_DEPENDS would break `ninja -n`, which ./dev and CI rely on.
function(daybook_random_plans name)
  list(TRANSFORM ARGN REPLACE ".+" "${CMAKE_CURRENT_SOURCE_DIR}/plans/\\0.json" OUTPUT_VARIABLE files)
  daybook_random_test(${name} ${files})
endfunction()

daybook_random_plans(plans continuous-backup copies cluster failing-disk kills labels late-database
                     query-service-rebuild refused-records restore sweeps topics)
daybook_random_plans(mistakes cluster-mistakes topic-mistakes old-files wrong-files access-mistakes
                     repository-mishaps)

# These runs mostly wait, so they take turns only with each other. They share plans, so each has its own results.
function(daybook_random_finds name plan option expected)
  daybook_random_test(${name} ${CMAKE_CURRENT_SOURCE_DIR}/plans/${plan}.json ${option}
                      --results=${PROJECT_BINARY_DIR}/random/${name})
  set_tests_properties(random.${name} PROPERTIES RESOURCE_LOCK seeded_bugs PASS_REGULAR_EXPRESSION "${expected}")
endfunction()

daybook_random_finds(finds_duplicates query-service-rebuild --seeded-bug=dedup_unchecked_in_store "rule 1, duplicate")
daybook_random_finds(finds_wrong_indexes query-service-rebuild --seeded-bug=sort_entries_stay "rule 2, ")
daybook_random_finds(finds_wrong_totals query-service-rebuild --seeded-bug=totals_stay "rule 2, totals_differ")
daybook_random_finds(finds_stale_tables new-statements --seeded-bug=statements_uncompared "rule 9, stale_table")
