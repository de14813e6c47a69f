# Mistakes that the compiler must catch, with the words it must use.
if(DAYBOOK_SANITIZE)
  return()
endif()
foreach(compiler gcc=g++ clang=clang++-22)
  string(REGEX REPLACE "=.*" "" family ${compiler})
  add_test(NAME must_not_compile.${family}
           COMMAND ${daybook_python} tests.repo.must_not_compile.must_not_compile_test
                   --source=${PROJECT_SOURCE_DIR} --compiler=${compiler})
  set_tests_properties(must_not_compile.${family} PROPERTIES TIMEOUT 600 LABELS system SKIP_RETURN_CODE 77)
endforeach()
