# Read models in a real PostgreSQL.
daybook_add_protos(wallets_proto ROOT ${CMAKE_CURRENT_SOURCE_DIR}/proto DEPS daybook::proto
  PROTOS wallets/v1/wallets.proto)
add_executable(wallets wallets.cc)
target_link_libraries(wallets PRIVATE wallets_proto daybook::erasure daybook::postgres daybook::topics daybook_warnings)

add_test(NAME postgres.models
         COMMAND ${daybook_python} tests.system.postgres.models_test $<TARGET_FILE:wallets>)
add_test(NAME postgres.statements
         COMMAND ${daybook_python} tests.system.postgres.statements_test $<TARGET_FILE:wallets>)
add_test(NAME postgres.readers
         COMMAND ${daybook_python} tests.system.postgres.readers_test $<TARGET_FILE:wallets>)
add_test(NAME postgres.access
         COMMAND ${daybook_python} tests.system.postgres.access_test $<TARGET_FILE:wallets>)
add_test(NAME postgres.leaders
         COMMAND ${daybook_python} tests.system.postgres.leaders_test $<TARGET_FILE:wallets>)
set_tests_properties(postgres.access postgres.models postgres.readers postgres.statements
                     PROPERTIES TIMEOUT 600 LABELS system)
set_tests_properties(postgres.leaders PROPERTIES TIMEOUT 900 LABELS "stack;slow" RESOURCE_LOCK kafka COST 1000)
set_tests_properties(postgres.access postgres.models postgres.readers postgres.statements postgres.leaders
                     PROPERTIES SKIP_RETURN_CODE 77)
