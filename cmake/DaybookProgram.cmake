# daybook_install_programs(TARGET… [COMPONENT name])
#
# Installs executables into bin/. If they were built in Daybook's conda-forge environment, it also copies the shared
# libraries that they load from there into lib/PROJECT/. The installed folder then runs without the environment, and
# can be moved.
include(GNUInstallDirs)

function(daybook_install_programs)
  cmake_parse_arguments(PARSE_ARGV 0 arg "" "COMPONENT" "")
  set(programs ${arg_UNPARSED_ARGUMENTS})
  set(component)
  if(arg_COMPONENT)
    set(component COMPONENT ${arg_COMPONENT})
  endif()
  if(NOT DAYBOOK_CONDA_PREFIX)
    install(TARGETS ${programs} RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} ${component})
    return()
  endif()

  list(JOIN programs "+" libraries)
  set(folder lib/${PROJECT_NAME})
  string(REGEX REPLACE "[][.*+?^$()|\\]" "\\\\\\0" environment "${DAYBOOK_CONDA_PREFIX}")
  install(TARGETS ${programs} RUNTIME_DEPENDENCY_SET ${libraries}
          RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} ${component})
  install(RUNTIME_DEPENDENCY_SET ${libraries} POST_INCLUDE_REGEXES "^${environment}/" POST_EXCLUDE_REGEXES ".*"
          LIBRARY DESTINATION ${folder} ${component})
  # The environment's compiler adds its own folder to every run path, so INSTALL_RPATH would not replace it.
  file(RELATIVE_PATH from_programs /${CMAKE_INSTALL_BINDIR} /${folder})
  foreach(program IN LISTS programs)
    set(installed "\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/${CMAKE_INSTALL_BINDIR}/$<TARGET_FILE_NAME:${program}>")
    install(CODE "file(RPATH_SET FILE \"${installed}\" NEW_RPATH [[$ORIGIN/${from_programs}]])" ${component})
  endforeach()
endfunction()
