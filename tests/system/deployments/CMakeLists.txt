# One scenario against one service, in every deployment. Every new feature joins it.
# The roles' own tests in topics/ run under the sanitizers.
if(DAYBOOK_SANITIZE OR NOT TARGET daybook_tool OR NOT TARGET subscriptions_test OR NOT TARGET daybook_kafka)
  return()
endif()

daybook_add_protos(club_proto ROOT ${CMAKE_CURRENT_SOURCE_DIR}/proto PROTOS club/v1/club.proto DEPS daybook::proto)
foreach(release 1 2)
  add_executable(club_${release} club.cc)
  target_compile_definitions(club_${release} PRIVATE CLUB_RELEASE=${release})
  target_link_libraries(club_${release} PRIVATE daybook_warnings daybook::erasure daybook::subscriptions
                        daybook::topics club_proto)
  daybook_test_code(club_${release})
endforeach()
add_executable(sst_dump sst_dump_main.cc)
target_link_libraries(sst_dump PRIVATE daybook_warnings ${daybook_rocksdb})
daybook_test_code(sst_dump)

set(run ${daybook_python} tests.system.deployments $<TARGET_FILE:club_1> $<TARGET_FILE:club_2>
        $<TARGET_FILE:daybook_tool>)
add_test(NAME deployments.without_kafka COMMAND ${run} WithoutKafkaTest)
set_tests_properties(deployments.without_kafka PROPERTIES TIMEOUT 600 LABELS system)
add_test(NAME deployments.with_kafka COMMAND ${run} WithKafkaTest)
add_test(NAME deployments.with_copies COMMAND ${run} WithCopiesTest)  # CI requires this one
add_test(NAME deployments.refused_records COMMAND ${run} RefusedRecordsTest)
set_tests_properties(deployments.with_kafka deployments.with_copies deployments.refused_records
                     PROPERTIES TIMEOUT 1500 LABELS "stack;slow" RESOURCE_LOCK kafka COST 1000)
set_tests_properties(deployments.without_kafka deployments.with_kafka deployments.with_copies
                     PROPERTIES ENVIRONMENT SST_DUMP=$<TARGET_FILE:sst_dump>)
