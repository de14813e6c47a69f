# Seeded sequences of operators' mistakes. The long form is ./dev test --long mistakes.
if(TARGET beneficiary AND TARGET beneficiary-query AND TARGET daybook_tool AND NOT DAYBOOK_SANITIZE)
  set(mistakes Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/mistakes_test.py $<TARGET_FILE:beneficiary>
      $<TARGET_FILE:daybook_tool>)
  add_test(NAME mistakes.embedded COMMAND ${mistakes} --deployment=embedded --seeds=10 --steps=2)
  set_tests_properties(mistakes.embedded PROPERTIES TIMEOUT 900 LABELS "system;slow" COST 100)
  add_test(NAME mistakes.kafka COMMAND ${mistakes} --deployment=topics --deployment=cluster --seeds=1 --steps=3)
  set_tests_properties(mistakes.kafka PROPERTIES TIMEOUT 900 LABELS "stack;slow" RESOURCE_LOCK kafka COST 1000)
endif()
