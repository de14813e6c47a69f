# The rules of the house, and that they bite. They look at sources only: once is enough, not under every sanitizer.
if(DAYBOOK_SANITIZE)
  return()
endif()
add_test(NAME lint.tree COMMAND ${daybook_python} tests.repo.lint.lint)
add_test(NAME lint.rules_go_red COMMAND ${daybook_python} tests.repo.lint.lint_test)
add_test(NAME lint.format COMMAND ${PROJECT_SOURCE_DIR}/dev fmt --check)
add_test(NAME lint.every_header_compiles_alone
         COMMAND ${daybook_python} tests.repo.lint.headers_alone ${PROJECT_BINARY_DIR})
add_test(NAME lint.new_files_go_red COMMAND ${daybook_python} tests.repo.lint.new_files_test)
set_tests_properties(lint.tree lint.rules_go_red PROPERTIES TIMEOUT 300 LABELS unit)
set_tests_properties(lint.format lint.new_files_go_red PROPERTIES TIMEOUT 300 LABELS system SKIP_RETURN_CODE 77)
set_tests_properties(lint.every_header_compiles_alone PROPERTIES TIMEOUT 1200 LABELS "system;costly" COST 100
                     SKIP_RETURN_CODE 77)
# Without clang-tidy, only some of its cases run.
set_tests_properties(lint.new_files_go_red PROPERTIES SKIP_REGULAR_EXPRESSION "\nOK \\(skipped=")
