# daybook-lake against real services, with its demo.
if(NOT TARGET subscribed_parcels OR NOT TARGET beneficiary OR NOT TARGET daybook-archive OR NOT TARGET daybook-tables)
  return()
endif()
add_test(NAME lake.system
         COMMAND ${daybook_python} tests.system.lake --tool=$<TARGET_FILE:daybook_tool>
                 --parcels=$<TARGET_FILE:subscribed_parcels> --beneficiary=$<TARGET_FILE:beneficiary>
                 --archive=$<TARGET_FILE:daybook-archive> --tables=$<TARGET_FILE:daybook-tables>)
set_tests_properties(lake.system PROPERTIES TIMEOUT 900 LABELS "stack;slow" RESOURCE_LOCK kafka COST 1000)
