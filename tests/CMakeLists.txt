# Tests that start programs (system) or look at the repository itself (repo). Those that link code are in the tests/
# folder of its module.
find_package(Python3 COMPONENTS Interpreter REQUIRED)

if(DAYBOOK_DELAYS)
  add_subdirectory(repo/delays)
endif()
foreach(folder house lint promise must_not_compile packaging docs)
  add_subdirectory(repo/${folder})
endforeach()
if(NOT DAYBOOK_SANITIZE)  # about the schemas alone
  add_subdirectory(repo/schema_compat)
endif()
foreach(folder accounts archive auth
               beneficiary beneficiary-command beneficiary-gateway beneficiary-query beneficiary-switch
        cluster console consolidation deployments mongo_outbox parcels stack subscriptions transfers lake
        credentials postgres random avro bench backups)
  add_subdirectory(system/${folder})
endforeach()
add_subdirectory(fuzz)
