# The program `daybook`. It belongs to an installed Daybook, and to a clone; not to projects that build Daybook.
if(NOT PROJECT_IS_TOP_LEVEL)
  return()
endif()
include(GNUInstallDirs)

# template/ is the project that `daybook new` writes. The program carries its files.
set(template_files
  .devcontainer/devcontainer.json .dockerignore .gitignore CMakeLists.txt Containerfile README.md
  proto/my_service/v1/item.proto service.cc tests/service_test.cc)
set(template_source ${CMAKE_CURRENT_BINARY_DIR}/template_files.cc)
list(TRANSFORM template_files PREPEND template/ OUTPUT_VARIABLE template_paths)
add_custom_command(
  OUTPUT ${template_source}
  COMMAND ${CMAKE_COMMAND} -DFOLDER=${CMAKE_CURRENT_SOURCE_DIR}/template "-DFILES=${template_files}"
          -DOUT=${template_source} -P ${CMAKE_CURRENT_SOURCE_DIR}/embed_files.cmake
  DEPENDS ${template_paths} embed_files.cmake
  COMMENT "Embedding the template of daybook new"
  VERBATIM)

# All but main, for the program and for its tests.
add_library(daybook_tool_parts STATIC
  ${template_source} admin_client.cc admin_client.h arguments.cc arguments.h backup.cc backup.h backup_command.cc
  backup_command.h backup_list.cc backup_list.h cmake_option.cc cmake_option.h data_source.cc data_source.h
  dead_letters_command.cc dead_letters_command.h event_follower.cc
  event_follower.h event_selection.cc event_selection.h events_command.cc events_command.h files.cc files.h
  inspect_command.cc inspect_command.h message_reader.cc message_reader.h
  models_command.cc models_command.h new_command.cc new_command.h new_project.cc new_project.h owner.cc owner.h
  peer_files.cc peer_files.h plain_text.cc plain_text.h progress.cc progress.h project_names.cc project_names.h
  backup_history.cc backup_history.h promote_command.cc promote_command.h source_check.cc source_check.h
  resync_command.cc resync_command.h current_events.cc current_events.h erasures_command.cc erasures_command.h
  console_command.cc console_command.h build_environment.cc build_environment.h
  backup_report.cc backup_report.h backup_source.cc backup_source.h restore_command.cc repository/catalog.cc
  repository/catalog.h repository/chain_replay.cc repository/chain_replay.h repository/check.cc repository/check.h
  repository/commit_feed.cc repository/commit_feed.h repository/folder_objects.cc repository/follower.cc
  repository/follower.h repository/object_store.h repository/prune.cc repository/prune.h repository/rclone_objects.cc
  repository/repository.cc repository/repository.h repository/restore.cc repository/restore.h
  restore_folder.cc restore_folder.h restored_register.cc restored_register.h
  repository/restore_plan.cc repository/restore_plan.h repository/scratch_folder.cc repository/scratch_folder.h
  repository/segment.cc repository/segment.h repository/stored_register.cc repository/stored_register.h
  repository/upload.cc repository/upload.h repository/forks.cc repository/forks.h repository/recorded_times.cc
  repository/recorded_times.h conflicts.cc conflicts.h folder_conflicts.cc folder_conflicts.h log_ends.cc log_ends.h
  sagas_command.cc sagas_command.h terminal_text.cc terminal_text.h installation.cc installation.h
  prune_missing_command.cc prune_missing_command.h state_command.cc state_command.h stored_models.cc stored_models.h
  subcommand.cc subcommand.h template_files.h text_table.cc text_table.h verify_command.cc verify_command.h)
target_link_libraries(daybook_tool_parts PUBLIC daybook::base daybook::http daybook::proto daybook::rocks
  PRIVATE daybook_warnings daybook::codec daybook::console daybook::projection absl::cleanup absl::str_format
          Boost::json protobuf::libprotobuf)
target_compile_definitions(daybook_tool_parts PUBLIC
  DAYBOOK_VERSION="${PROJECT_VERSION}" DAYBOOK_CMAKE_DIR="${CMAKE_INSTALL_LIBDIR}/cmake/Daybook")
target_compile_definitions(daybook_tool_parts PRIVATE DAYBOOK_CONDA_PREFIX="${DAYBOOK_CONDA_PREFIX}")

add_executable(daybook_tool main.cc)
target_link_libraries(daybook_tool PRIVATE daybook_warnings daybook_tool_parts)
set_target_properties(daybook_tool PROPERTIES OUTPUT_NAME daybook)
if(DAYBOOK_INSTALL)
  daybook_install_programs(daybook_tool COMPONENT tool)
endif()

if(DAYBOOK_BUILD_TESTS)
  daybook_test(tool_test
    SOURCES tests/backup_command_test.cc tests/cmake_option_test.cc
            tests/earlier_release_test.cc tests/events_command_test.cc tests/missing_logs_test.cc
            tests/models_command_test.cc tests/new_command_test.cc tests/project_names_test.cc
            tests/backup_history_test.cc tests/build_environment_test.cc tests/source_check_test.cc
            tests/promote_command_test.cc tests/repository_conflicts_test.cc tests/repository_test.cc
            tests/installation_test.cc tests/subcommand_test.cc
    DEPS daybook_tool_parts Boost::json daybook::codec protobuf::libprotobuf)
  target_compile_definitions(tool_test PRIVATE DAYBOOK_KEPT_DIR="${PROJECT_SOURCE_DIR}/tests/repo/promise/kept")
endif()
