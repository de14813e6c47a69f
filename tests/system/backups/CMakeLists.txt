# Backups to an S3 server, through rclone. ./dev test --long backups uses SeaweedFS, and more restores and kills.
if(NOT TARGET transfers OR NOT TARGET accounts)
  return()
endif()
add_test(NAME backups.system
         COMMAND ${daybook_python} tests.system.backups --tool=$<TARGET_FILE:daybook_tool>
                 --transfers=$<TARGET_FILE:transfers> --accounts=$<TARGET_FILE:accounts>)
set_tests_properties(backups.system PROPERTIES TIMEOUT 900 LABELS "system;slow;costly")
