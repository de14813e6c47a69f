# What operators do with a running service: they repair its read models, and make backups.
if(TARGET daybook_tool AND TARGET daybook_app_test_proto)
  add_executable(parcels parcels.cc)
  target_link_libraries(parcels PRIVATE daybook_warnings daybook::app daybook_app_test_proto)
  daybook_test_code(parcels)
  add_test(NAME ReadModelsTest.AreRepairedAndReplacedWhileTheServiceRuns
           COMMAND ${daybook_python} tests.system.parcels.models_test $<TARGET_FILE:parcels>
                   $<TARGET_FILE:daybook_tool>)
  add_test(NAME BackupTest.OfAServiceUnderLoadHasEveryCommandBeforeItAndNoneAfterIt
           COMMAND ${daybook_python} tests.system.parcels.backup_test $<TARGET_FILE:parcels>
                   $<TARGET_FILE:daybook_tool>)
  add_test(NAME LookTest.IntoAServiceThatRunsAndOneThatWasKilled
           COMMAND ${daybook_python} tests.system.parcels.look_test $<TARGET_FILE:parcels>
                   $<TARGET_FILE:daybook_tool>)
  add_test(NAME CommandsTest.EachWorksOnEveryKindOfDataOrSaysWhatHelps
           COMMAND ${daybook_python} tests.system.parcels.commands_test $<TARGET_FILE:parcels>
                   $<TARGET_FILE:daybook_tool>)
  add_test(NAME BackupTest.OfALogThatLostChangesIsRefusedAndBackupsStayUnchanged
           COMMAND ${daybook_python} tests.system.parcels.history_test $<TARGET_FILE:parcels>
                   $<TARGET_FILE:daybook_tool>)
  set_tests_properties(ReadModelsTest.AreRepairedAndReplacedWhileTheServiceRuns
                       LookTest.IntoAServiceThatRunsAndOneThatWasKilled
                       CommandsTest.EachWorksOnEveryKindOfDataOrSaysWhatHelps
                       BackupTest.OfAServiceUnderLoadHasEveryCommandBeforeItAndNoneAfterIt
                       BackupTest.OfALogThatLostChangesIsRefusedAndBackupsStayUnchanged
                       PROPERTIES TIMEOUT 300 LABELS system)
endif()
