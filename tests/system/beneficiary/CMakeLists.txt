# The real binary as its operator and its clients meet it.
if(NOT TARGET beneficiary)
  return()
endif()
add_test(NAME ProcessTest.SettingsReadinessOwnershipAndEnd
         COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/process_test.py $<TARGET_FILE:beneficiary>)
add_test(NAME ProcessTest.EveryRecordedSetIsServedAsBosServesIt
         COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/recorded_sets_test.py $<TARGET_FILE:beneficiary>)
add_test(NAME ProcessTest.NoPersonalValueReachesTheLog
         COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/personal_data_test.py $<TARGET_FILE:beneficiary>)
add_test(NAME TracesTest.ShowEachRequestAndDelayNone
         COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/traces_test.py $<TARGET_FILE:beneficiary>)
add_test(NAME ScreeningTest.EachIsScreenedOrLeftToPeopleWhateverTheProviderDoes
         COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/screening_test.py $<TARGET_FILE:beneficiary>)
add_test(NAME ProcessTest.ASecondProcessWaitsAndTakesOver
         COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/takeover_test.py
                 ${PROJECT_BINARY_DIR}/examples/beneficiary)
add_test(NAME EraseRouteTest.OnlyAnEraserErasesWhatBosLacks
         COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/erase_route_test.py $<TARGET_FILE:beneficiary>)
# What no client should send.
add_test(NAME RubbishTest.RubbishIsNamedAndTheServiceGoesOn
         COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/rubbish_test.py $<TARGET_FILE:beneficiary>)
set_tests_properties(ProcessTest.SettingsReadinessOwnershipAndEnd ProcessTest.EveryRecordedSetIsServedAsBosServesIt
                     ProcessTest.NoPersonalValueReachesTheLog RubbishTest.RubbishIsNamedAndTheServiceGoesOn
                     ProcessTest.ASecondProcessWaitsAndTakesOver TracesTest.ShowEachRequestAndDelayNone
                     ScreeningTest.EachIsScreenedOrLeftToPeopleWhateverTheProviderDoes
                     EraseRouteTest.OnlyAnEraserErasesWhatBosLacks
                     PROPERTIES TIMEOUT 300 LABELS system)

if(TARGET daybook_tool)
  add_test(NAME ProbesTest.TellTheTruthFromStartToShutdown
           COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/probes_test.py $<TARGET_FILE:beneficiary>
                   $<TARGET_FILE:daybook_tool>)
  add_test(NAME BackupTest.OfARunningServiceHasItsDeadLetters
           COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/backup_test.py $<TARGET_FILE:beneficiary>
                   $<TARGET_FILE:daybook_tool>)
  add_test(NAME OutgoingCallsTest.FollowHttpAndNameTheirFailures
           COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/outgoing_calls_test.py $<TARGET_FILE:beneficiary>
                   $<TARGET_FILE:daybook_tool>)
  set_tests_properties(BackupTest.OfARunningServiceHasItsDeadLetters OutgoingCallsTest.FollowHttpAndNameTheirFailures
                       ProbesTest.TellTheTruthFromStartToShutdown PROPERTIES TIMEOUT 300 LABELS system)
endif()

# kill -9 under load. CI runs few kills, ./dev test --long many.
add_test(NAME KillTest.AnIngestionKilledAnywhereEndsAsIfUndisturbed
         COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/ingest_kill_test.py $<TARGET_FILE:beneficiary>)
set_tests_properties(KillTest.AnIngestionKilledAnywhereEndsAsIfUndisturbed
                     PROPERTIES TIMEOUT 600 LABELS "system;slow" COST 400)

# Several instances, with a real Kafka broker between them.
if(NOT DAYBOOK_SANITIZE)
  add_test(NAME ClusterTest.InstancesComeAndGoUnderLoad
           COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/cluster_test.py $<TARGET_FILE:beneficiary>)
  add_test(NAME ClusterTest.EachIsScreenedOnceOverKills
           COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/cluster_screening_test.py
                   $<TARGET_FILE:beneficiary>)
  add_test(NAME ImportTest.AClusterAnswersAsTheSingleInstanceDid
           COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/import_test.py $<TARGET_FILE:beneficiary>
                   $<TARGET_FILE:daybook_tool>)
  set_tests_properties(ClusterTest.InstancesComeAndGoUnderLoad ImportTest.AClusterAnswersAsTheSingleInstanceDid
                       ClusterTest.EachIsScreenedOnceOverKills
                       PROPERTIES TIMEOUT 600 LABELS "stack;slow" RESOURCE_LOCK kafka COST 1000)
  add_test(NAME ClusterTest.OperatorsMistakesLoseNothing
           COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/cluster_mistakes_test.py
                   $<TARGET_FILE:beneficiary>)
  set_tests_properties(ClusterTest.OperatorsMistakesLoseNothing
                       PROPERTIES TIMEOUT 600 LABELS "stack;slow" RESOURCE_LOCK kafka COST 1000)
  if(TARGET daybook_tool)
    add_test(NAME ClusterTest.OperatorsUseAnInstanceAsAnyService
             COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/cluster_commands_test.py
                     $<TARGET_FILE:beneficiary> $<TARGET_FILE:daybook_tool>)
    set_tests_properties(ClusterTest.OperatorsUseAnInstanceAsAnyService
                         PROPERTIES TIMEOUT 300 LABELS stack RESOURCE_LOCK kafka COST 1000)
  endif()
endif()

# A property-based client. Its environment is created once, below the build directory.
add_test(NAME SchemathesisTest.NoServerErrorAndNoUndocumentedAnswer
         COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/schemathesis_test.py $<TARGET_FILE:beneficiary>
                 ${CMAKE_BINARY_DIR}/schemathesis-venv --seconds=30)
set_tests_properties(SchemathesisTest.NoServerErrorAndNoUndocumentedAnswer
                     PROPERTIES TIMEOUT 900 LABELS "system;slow;costly" COST 500)

add_test(NAME ErasureTest.NoRecordedRouteShowsWhatARestoreBroughtBack
         COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/erasure_test.py $<TARGET_FILE:beneficiary>
                 RoutesTest)
set_tests_properties(ErasureTest.NoRecordedRouteShowsWhatARestoreBroughtBack PROPERTIES TIMEOUT 300 LABELS system)
