# daybook_install_programs(TARGET… [COMPONENT name])
#
# Installs executables into bin/, with the shared libraries that the system does not provide. The installed folder
# then runs on machines without the toolchain, and can be moved.
#
# - From Daybook's conda-forge environment, all that they load goes into lib/PROJECT/.
# - From a compiler that is not the system's own, libstdc++ and libgcc_s go into lib/PROGRAM/, named after the first
#   program. Packages therefore share no file.
include(GNUInstallDirs)

# The path of one of the compiler's runtime libraries, or nothing if it is the system's.
function(_daybook_find_runtime name out)
  execute_process(COMMAND ${CMAKE_CXX_COMPILER} -print-file-name=${name}
                  OUTPUT_VARIABLE library OUTPUT_STRIP_TRAILING_WHITESPACE)
  set(${out} "" PARENT_SCOPE)
  if(IS_ABSOLUTE "${library}")
    file(REAL_PATH "${library}" library)
    if(NOT library MATCHES "^(/usr)?/lib(64)?/([^/]+/)?[^/]+$")
      set(${out} "${library}" PARENT_SCOPE)
    endif()
  endif()
endfunction()

# Static linking would put two versions into the process, because the system's C++ libraries load theirs.
function(_daybook_install_runtime programs component)
  list(GET programs 0 first)
  set(folder "lib/$<TARGET_FILE_BASE_NAME:${first}>")
  file(RELATIVE_PATH to_lib /${CMAKE_INSTALL_BINDIR} /lib)
  foreach(name libgcc_s.so.1 libstdc++.so.6)
    _daybook_find_runtime(${name} library)
    if(NOT library)
      continue()
    endif()
    # CMake drops the repeated entry.
    set_property(TARGET ${programs} APPEND PROPERTY INSTALL_RPATH "$ORIGIN/${to_lib}/$<TARGET_FILE_BASE_NAME:${first}>")
    install(FILES "${library}" DESTINATION "${folder}" RENAME ${name} ${component})
    install(CODE "if(CMAKE_INSTALL_DO_STRIP)
      execute_process(COMMAND [[${CMAKE_STRIP}]] \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/${folder}/${name}\"
                      COMMAND_ERROR_IS_FATAL ANY)
    endif()" ${component})
  endforeach()
endfunction()

function(daybook_install_programs)
  cmake_parse_arguments(PARSE_ARGV 0 arg "" "COMPONENT" "")
  set(programs ${arg_UNPARSED_ARGUMENTS})
  set(component)
  if(arg_COMPONENT)
    set(component COMPONENT ${arg_COMPONENT})
  endif()
  if(NOT DAYBOOK_CONDA_PREFIX)
    install(TARGETS ${programs} RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} ${component})
    _daybook_install_runtime("${programs}" "${component}")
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
