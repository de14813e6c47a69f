include(GoogleTest)

# Starts a Python module of this repository in the test's working directory:
#
#   add_test(NAME accounts.api COMMAND ${daybook_python} tests.system.accounts.api_test ARGUMENT…)
set(daybook_python Python3::Interpreter ${PROJECT_SOURCE_DIR}/tests/start.py)

# A test's own code runs once, so its cost is compile time. It gets no optimisation, and no line tables, because
# assertions name their lines. ThreadSanitizer keeps the build's optimisation, because inlining
# decides which frames the suppressions in tests/tsan.supp see.
set(daybook_test_options $<$<CONFIG:Release>:-g0>)
if(NOT DAYBOOK_SANITIZE MATCHES "thread")
  list(PREPEND daybook_test_options -O0)
endif()
daybook_precompile(daybook_test_headers HEADERS <gmock/gmock.h> <gtest/gtest.h> <random> DEPS GTest::gmock GTest::gtest
  OPTIONS ${daybook_test_options})

# daybook_test_code(TARGET…)
#
# Compiles libraries and programs that only tests use in the same way as tests.
function(daybook_test_code)
  foreach(target IN LISTS ARGN)
    daybook_use_precompiled(${target} daybook_test_headers)
    target_compile_options(${target} PRIVATE $<TARGET_PROPERTY:GTest::gmock,INTERFACE_COMPILE_OPTIONS>)
    target_compile_definitions(${target} PRIVATE $<TARGET_PROPERTY:GTest::gmock,INTERFACE_COMPILE_DEFINITIONS>)
    if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
      set_target_properties(${target} PROPERTIES UNITY_BUILD ON)  # the precompiled headers hide missing includes anyway
    endif()
  endforeach()
endfunction()

# daybook_shared_tests(NAME SOURCES … DEPS …)
#
# Tests that several executables run, each against another implementation. They are compiled once.
function(daybook_shared_tests name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "SOURCES;DEPS")
  list(TRANSFORM arg_SOURCES PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)
  add_library(${name} OBJECT ${arg_SOURCES})
  target_link_libraries(${name} PUBLIC ${arg_DEPS} GTest::gtest GTest::gmock PRIVATE daybook_warnings)
  daybook_test_code(${name})
endfunction()

# TARGET|LABELS|PREFIX|SOURCES of each executable: needed_targets.py (tests/repo/house) finds tests in what is not
# built yet.
set(daybook_test_sources ${PROJECT_BINARY_DIR}/test_sources.txt)
file(WRITE ${daybook_test_sources} "")

# daybook_test(NAME SOURCES … [DEPS …] [LABEL unit|system|stack] [SLOW filter] [COSTLY] [TIMEOUT seconds]
#              [PREFIX before the tests' names] [SHARED target of daybook_shared_tests])
#
# One test executable; each of its tests is a ctest test of its own, so that a failure is named by its sentence. Its
# label says what it needs (CONTRIBUTING.md); without one it is a unit test. SLOW is a GoogleTest filter:
# tests that match it are also labelled slow, and ./dev test --quick leaves them out. COSTLY puts all of them into
# the second tier, so that the first does not compile the executable. The quick unit tests of the framework, of the
# payee example and of Beneficiary are also labelled starter: ./dev test runs them by default.
function(daybook_test name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "COSTLY" "LABEL;PREFIX;SHARED;SLOW;TIMEOUT" "SOURCES;DEPS")
  if(NOT arg_TIMEOUT)
    set(arg_TIMEOUT 300)
  endif()
  if(NOT arg_LABEL)
    set(arg_LABEL unit)
  endif()
  set(labels ${arg_LABEL})
  set(slow_labels ${arg_LABEL} slow)
  if(arg_COSTLY)
    set(arg_SLOW "*")
    list(APPEND slow_labels costly)
  endif()
  if(arg_SLOW STREQUAL "*")
    set(labels ${slow_labels})
  endif()
  file(RELATIVE_PATH folder ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR})
  if(labels STREQUAL "unit" AND folder MATCHES "^(framework|examples/beneficiary|examples/payee)(/|$)")
    list(APPEND labels starter)
  endif()
  list(TRANSFORM arg_SOURCES PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/ OUTPUT_VARIABLE paths)
  if(arg_SHARED)
    get_target_property(shared_paths ${arg_SHARED} SOURCES)
    list(APPEND paths ${shared_paths})
  endif()
  file(APPEND ${daybook_test_sources} "${name}|${labels}|${arg_PREFIX}|${paths}\n")
  add_executable(${name} ${arg_SOURCES})
  target_link_libraries(${name} PRIVATE daybook_warnings ${arg_SHARED} ${arg_DEPS} GTest::gtest GTest::gmock
                        GTest::gtest_main ${CMAKE_DL_LIBS})
  daybook_test_code(${name})
  set(prefix)
  if(arg_PREFIX)
    set(prefix TEST_PREFIX ${arg_PREFIX})
  endif()
  set(labelling)  # a script for CTest, because gtest_discover_tests takes only one label
  macro(discover filter list list_labels)
    gtest_discover_tests(${name} DISCOVERY_MODE PRE_TEST DISCOVERY_TIMEOUT 60 ${prefix} TEST_FILTER "${filter}"
                         TEST_LIST ${list} PROPERTIES TIMEOUT ${arg_TIMEOUT} LABELS ${arg_LABEL})
    string(APPEND labelling
           "if(${list})\n  set_tests_properties(\${${list}} PROPERTIES LABELS \"${list_labels}\")\nendif()\n")
  endmacro()
  if(arg_SLOW)
    discover("-${arg_SLOW}" ${name}_quick "${labels}")
    discover("${arg_SLOW}" ${name}_slow "${slow_labels}")
  else()
    discover("*" ${name}_quick "${labels}")
  endif()
  # This test stands in for an executable that is not built, and fails.
  string(APPEND labelling "set_tests_properties(${name}_NOT_BUILT PROPERTIES LABELS \"${labels}\")\n")
  file(WRITE ${CMAKE_CURRENT_BINARY_DIR}/${name}_labels.cmake "${labelling}")
  set_property(DIRECTORY APPEND PROPERTY TEST_INCLUDE_FILES ${CMAKE_CURRENT_BINARY_DIR}/${name}_labels.cmake)
endfunction()
