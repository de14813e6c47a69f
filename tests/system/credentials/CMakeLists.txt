# Certificates, tokens and passwords that change while a service runs.
if(DAYBOOK_SANITIZE OR NOT TARGET accounts)
  return()
endif()
foreach(name edge kafka)
  add_test(NAME credentials.${name}
           COMMAND ${daybook_python} tests.system.credentials.${name}_test $<TARGET_FILE:accounts>)
endforeach()
set_tests_properties(credentials.edge PROPERTIES TIMEOUT 300 LABELS "system;slow")
set_tests_properties(credentials.kafka PROPERTIES TIMEOUT 900 LABELS "stack;slow" RESOURCE_LOCK kafka COST 1000)
