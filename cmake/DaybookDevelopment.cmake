# The build type Dev, which compiles fastest: docs/internals/design/build.md. Included after all targets are declared.

# The store and the command path. Capture's tests run a tenth of their cases unless their fixtures are optimised.
set(daybook_optimised_targets
    daybook_base daybook_cdc daybook_codec daybook_rocks daybook_runtime daybook_store cdc_fixtures)
# Beyond this many edited sources of one target, compiling its unity file is cheaper than compiling each of them.
set(daybook_edited_sources_max 6)

# Gives the target one unity file for each folder of its sources.
function(daybook_unite_by_folder target)
  get_target_property(directory ${target} SOURCE_DIR)
  get_target_property(sources ${target} SOURCES)
  set_target_properties(${target} PROPERTIES UNITY_BUILD_MODE GROUP)
  foreach(source IN LISTS sources)
    cmake_path(ABSOLUTE_PATH source BASE_DIRECTORY ${directory} NORMALIZE)
    cmake_path(GET source PARENT_PATH folder)
    cmake_path(RELATIVE_PATH folder BASE_DIRECTORY ${PROJECT_SOURCE_DIR})
    string(REPLACE framework/daybook/ "" folder ${folder})
    string(MAKE_C_IDENTIFIER ${folder} group)
    set_source_files_properties(${source} TARGET_DIRECTORY ${target} PROPERTIES UNITY_GROUP ${group})
  endforeach()
endfunction()

# Takes the sources that `list_file` names out of their unity files, so that the next edit compiles only one source.
function(daybook_separate_edited list_file)
  if(NOT EXISTS ${list_file})
    file(TOUCH ${list_file})
  endif()
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${list_file})
  file(STRINGS ${list_file} edited ENCODING UTF-8)
  list(TRANSFORM edited PREPEND ${PROJECT_SOURCE_DIR}/)
  daybook_compiled_targets(${PROJECT_SOURCE_DIR} targets)
  foreach(target IN LISTS targets)
    get_target_property(directory ${target} SOURCE_DIR)
    get_target_property(sources ${target} SOURCES)
    set(separate)
    foreach(source IN LISTS sources)
      cmake_path(ABSOLUTE_PATH source BASE_DIRECTORY ${directory} NORMALIZE)
      if(source IN_LIST edited)
        list(APPEND separate ${source})
      endif()
    endforeach()
    list(LENGTH separate count)
    if(separate AND count LESS_EQUAL daybook_edited_sources_max)
      set_source_files_properties(${separate} TARGET_DIRECTORY ${target} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
    endif()
  endforeach()
endfunction()

if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  # Clang refuses precompiled headers of another optimisation level.
  daybook_precompile(daybook_optimised_headers OPTIONS -O1)
  foreach(target IN LISTS daybook_optimised_targets)
    if(TARGET ${target})
      daybook_use_precompiled(${target} daybook_optimised_headers)
    endif()
  endforeach()
endif()
daybook_unite_by_folder(daybook_app)
daybook_separate_edited(${PROJECT_BINARY_DIR}/edited_sources.txt)  # ./dev writes it
