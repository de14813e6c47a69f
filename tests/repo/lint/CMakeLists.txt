# The rules of the house, and that they bite. They look at sources only: once is enough, not under every sanitizer.
if(DAYBOOK_SANITIZE)
  return()
endif()
add_test(NAME lint.tree COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/lint.py)
add_test(NAME lint.rules_go_red COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/lint_test.py)
add_test(NAME lint.format COMMAND ${PROJECT_SOURCE_DIR}/dev fmt --check)
add_test(NAME lint.every_header_compiles_alone
         COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/headers_alone.py ${PROJECT_BINARY_DIR})
add_test(NAME lint.new_files_go_red COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/new_files_test.py)
set_tests_properties(lint.tree lint.rules_go_red PROPERTIES TIMEOUT 300 LABELS unit)
set_tests_properties(lint.format lint.new_files_go_red PROPERTIES TIMEOUT 300 LABELS system SKIP_RETURN_CODE 77)
set_tests_properties(lint.every_header_compiles_alone PROPERTIES TIMEOUT 1200 LABELS "system;costly" COST 100
                     SKIP_RETURN_CODE 77)
# Without clang-tidy, only some of its cases run.
set_tests_properties(lint.new_files_go_red PROPERTIES SKIP_REGULAR_EXPRESSION "\nOK \\(skipped=")
