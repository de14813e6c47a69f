# The real binary as its operator and its clients meet it.
if(NOT TARGET beneficiary)
  return()
endif()
add_test(NAME ProcessTest.SettingsReadinessOwnershipAndEnd
         COMMAND ${daybook_python} tests.system.beneficiary.process_test $<TARGET_FILE:beneficiary>)
add_test(NAME ProcessTest.EveryRecordedSetIsServedAsBosServesIt
         COMMAND ${daybook_python} tests.system.beneficiary.recorded_sets_test $<TARGET_FILE:beneficiary>)
add_test(NAME ProcessTest.NoPersonalValueReachesTheLog
         COMMAND ${daybook_python} tests.system.beneficiary.personal_data_test $<TARGET_FILE:beneficiary>)
add_test(NAME TracesTest.ShowEachRequestAndDelayNone
         COMMAND ${daybook_python} tests.system.beneficiary.traces_test $<TARGET_FILE:beneficiary>)
add_test(NAME ScreeningTest.EachIsScreenedOrLeftToPeopleWhateverTheProviderDoes
         COMMAND ${daybook_python} tests.system.beneficiary.screening_test $<TARGET_FILE:beneficiary>)
add_test(NAME ProcessTest.ASecondProcessWaitsAndTakesOver
         COMMAND ${daybook_python} tests.system.beneficiary.takeover_test
                 ${PROJECT_BINARY_DIR}/examples/beneficiary)
add_test(NAME EraseRouteTest.OnlyAnEraserErasesWhatBosLacks
         COMMAND ${daybook_python} tests.system.beneficiary.erase_route_test $<TARGET_FILE:beneficiary>)
# What no client should send.
add_test(NAME RubbishTest.RubbishIsNamedAndTheServiceGoesOn
         COMMAND ${daybook_python} tests.system.beneficiary.rubbish_test $<TARGET_FILE:beneficiary>)
set_tests_properties(ProcessTest.SettingsReadinessOwnershipAndEnd ProcessTest.EveryRecordedSetIsServedAsBosServesIt
                     ProcessTest.NoPersonalValueReachesTheLog RubbishTest.RubbishIsNamedAndTheServiceGoesOn
                     ProcessTest.ASecondProcessWaitsAndTakesOver TracesTest.ShowEachRequestAndDelayNone
                     ScreeningTest.EachIsScreenedOrLeftToPeopleWhateverTheProviderDoes
                     EraseRouteTest.OnlyAnEraserErasesWhatBosLacks
                     PROPERTIES TIMEOUT 300 LABELS system)

if(TARGET daybook_tool)
  add_test(NAME ProbesTest.TellTheTruthFromStartToShutdown
           COMMAND ${daybook_python} tests.system.beneficiary.probes_test $<TARGET_FILE:beneficiary>
                   $<TARGET_FILE:daybook_tool>)
  add_test(NAME BackupTest.OfARunningServiceHasItsDeadLetters
           COMMAND ${daybook_python} tests.system.beneficiary.backup_test $<TARGET_FILE:beneficiary>
                   $<TARGET_FILE:daybook_tool>)
  add_test(NAME OutgoingCallsTest.FollowHttpAndNameTheirFailures
           COMMAND ${daybook_python} tests.system.beneficiary.outgoing_calls_test $<TARGET_FILE:beneficiary>
                   $<TARGET_FILE:daybook_tool>)
  set_tests_properties(BackupTest.OfARunningServiceHasItsDeadLetters OutgoingCallsTest.FollowHttpAndNameTheirFailures
                       ProbesTest.TellTheTruthFromStartToShutdown PROPERTIES TIMEOUT 300 LABELS system)
endif()

# kill -9 under load. CI runs few kills, ./dev test --long many.
add_test(NAME KillTest.AnIngestionKilledAnywhereEndsAsIfUndisturbed
         COMMAND ${daybook_python} tests.system.beneficiary.ingest_kill_test $<TARGET_FILE:beneficiary>)
set_tests_properties(KillTest.AnIngestionKilledAnywhereEndsAsIfUndisturbed
                     PROPERTIES TIMEOUT 600 LABELS "system;slow" COST 400)

# Several instances, with a real Kafka broker between them.
if(NOT DAYBOOK_SANITIZE)
  add_test(NAME ClusterTest.InstancesComeAndGoUnderLoad
           COMMAND ${daybook_python} tests.system.beneficiary.cluster_test $<TARGET_FILE:beneficiary>)
  add_test(NAME ClusterTest.EachIsScreenedOnceOverKills
           COMMAND ${daybook_python} tests.system.beneficiary.cluster_screening_test
                   $<TARGET_FILE:beneficiary>)
  add_test(NAME ImportTest.AClusterAnswersAsTheSingleInstanceDid
           COMMAND ${daybook_python} tests.system.beneficiary.import_test $<TARGET_FILE:beneficiary>
                   $<TARGET_FILE:daybook_tool>)
  set_tests_properties(ClusterTest.InstancesComeAndGoUnderLoad ImportTest.AClusterAnswersAsTheSingleInstanceDid
                       ClusterTest.EachIsScreenedOnceOverKills
                       PROPERTIES TIMEOUT 600 LABELS "stack;slow" RESOURCE_LOCK kafka COST 1000)
  add_test(NAME ClusterTest.OperatorsMistakesLoseNothing
           COMMAND ${daybook_python} tests.system.beneficiary.cluster_mistakes_test
                   $<TARGET_FILE:beneficiary>)
  set_tests_properties(ClusterTest.OperatorsMistakesLoseNothing
                       PROPERTIES TIMEOUT 600 LABELS "stack;slow" RESOURCE_LOCK kafka COST 1000)
  if(TARGET daybook_tool)
    add_test(NAME ClusterTest.OperatorsUseAnInstanceAsAnyService
             COMMAND ${daybook_python} tests.system.beneficiary.cluster_commands_test
                     $<TARGET_FILE:beneficiary> $<TARGET_FILE:daybook_tool>)
    set_tests_properties(ClusterTest.OperatorsUseAnInstanceAsAnyService
                         PROPERTIES TIMEOUT 300 LABELS stack RESOURCE_LOCK kafka COST 1000)
  endif()
endif()

# A property-based client. Its environment is created once, below the build directory.
add_test(NAME SchemathesisTest.NoServerErrorAndNoUndocumentedAnswer
         COMMAND ${daybook_python} tests.system.beneficiary.schemathesis_test $<TARGET_FILE:beneficiary>
                 ${CMAKE_BINARY_DIR}/schemathesis-venv --seconds=30)
set_tests_properties(SchemathesisTest.NoServerErrorAndNoUndocumentedAnswer
                     PROPERTIES TIMEOUT 900 LABELS "system;slow;costly" COST 500)

add_test(NAME ErasureTest.NoRecordedRouteShowsWhatARestoreBroughtBack
         COMMAND ${daybook_python} tests.system.beneficiary.erasure_test $<TARGET_FILE:beneficiary>
                 RoutesTest)
set_tests_properties(ErasureTest.NoRecordedRouteShowsWhatARestoreBroughtBack PROPERTIES TIMEOUT 300 LABELS system)
