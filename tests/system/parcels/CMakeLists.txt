# What operators do with a running service: they repair its read models, and make backups.
if(TARGET daybook_tool AND TARGET daybook_app_test_proto)
  add_executable(parcels parcels.cc)
  target_link_libraries(parcels PRIVATE daybook_warnings daybook::app daybook_app_test_proto)
  daybook_test_code(parcels)
  add_test(NAME ReadModelsTest.AreRepairedAndReplacedWhileTheServiceRuns
           COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/models_test.py $<TARGET_FILE:parcels>
                   $<TARGET_FILE:daybook_tool>)
  add_test(NAME BackupTest.OfAServiceUnderLoadHasEveryCommandBeforeItAndNoneAfterIt
           COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/backup_test.py $<TARGET_FILE:parcels>
                   $<TARGET_FILE:daybook_tool>)
  add_test(NAME LookTest.IntoAServiceThatRunsAndOneThatWasKilled
           COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/look_test.py $<TARGET_FILE:parcels>
                   $<TARGET_FILE:daybook_tool>)
  add_test(NAME CommandsTest.EachWorksOnEveryKindOfDataOrSaysWhatHelps
           COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/commands_test.py $<TARGET_FILE:parcels>
                   $<TARGET_FILE:daybook_tool>)
  add_test(NAME BackupTest.OfALogThatLostChangesIsRefusedAndBackupsStayUnchanged
           COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/history_test.py $<TARGET_FILE:parcels>
                   $<TARGET_FILE:daybook_tool>)
  set_tests_properties(ReadModelsTest.AreRepairedAndReplacedWhileTheServiceRuns
                       LookTest.IntoAServiceThatRunsAndOneThatWasKilled
                       CommandsTest.EachWorksOnEveryKindOfDataOrSaysWhatHelps
                       BackupTest.OfAServiceUnderLoadHasEveryCommandBeforeItAndNoneAfterIt
                       BackupTest.OfALogThatLostChangesIsRefusedAndBackupsStayUnchanged
                       PROPERTIES TIMEOUT 300 LABELS system)
endif()
