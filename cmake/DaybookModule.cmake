# daybook_module(NAME [HEADERS …] [SOURCES …] [HOT …] [PUBLIC …] [PRIVATE …])
#
# Declares one framework module: library daybook_NAME with alias daybook::NAME, its HEADERS as an installed file
# set rooted at framework/, and its dependencies. A module without SOURCES is header-only. Every header is also
# compiled alone by the target all_verify_interface_header_sets. DaybookInstall.cmake installs and exports it.
# If a package that it links was not found, the module cannot be linked: see daybook_missing_module.
# HEADERS are its public headers, and those in internal/ that any public header includes.
# HOT names those of its SOURCES that every event passes and that gain by -O3, measured: all else is -O2.
function(daybook_module name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "HEADERS;SOURCES;HOT;PUBLIC;PRIVATE")
  set(target daybook_${name})
  set(missing)
  foreach(link IN LISTS arg_PUBLIC arg_PRIVATE)
    if(NOT TARGET ${link})
      list(APPEND missing ${link})
    elseif(daybook_missing_rocksdb AND link MATCHES "^RocksDB::")
      list(APPEND missing "${daybook_missing_rocksdb}")
    else()
      get_target_property(behind_it ${link} DAYBOOK_MISSING)
      list(APPEND missing ${behind_it})
    endif()
  endforeach()
  list(FILTER missing EXCLUDE REGEX "-NOTFOUND$")
  if(missing)
    daybook_missing_module(${name} ${missing})
    return()
  endif()
  if(arg_SOURCES)
    add_library(${target} STATIC ${arg_SOURCES})
    set(scope PUBLIC)
    set_source_files_properties(${arg_HOT} PROPERTIES
      COMPILE_OPTIONS $<$<NOT:$<CONFIG:Debug>>:-O3> SKIP_UNITY_BUILD_INCLUSION ON)
    if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")  # it refuses precompiled headers of another optimisation level
      set_source_files_properties(${arg_HOT} PROPERTIES SKIP_PRECOMPILE_HEADERS ON)
    endif()
    target_link_libraries(${target} PRIVATE $<BUILD_INTERFACE:daybook_warnings> ${arg_PRIVATE})
  else()
    add_library(${target} INTERFACE)
    set(scope INTERFACE)
  endif()
  add_library(daybook::${name} ALIAS ${target})
  target_compile_features(${target} ${scope} cxx_std_23)
  target_link_libraries(${target} ${scope} ${arg_PUBLIC})
  target_sources(${target} ${scope} FILE_SET HEADERS BASE_DIRS ${PROJECT_SOURCE_DIR}/framework FILES ${arg_HEADERS})
  set_target_properties(${target} PROPERTIES EXPORT_NAME ${name} VERIFY_INTERFACE_HEADER_SETS ON)
  set_property(GLOBAL APPEND PROPERTY DAYBOOK_MODULES ${name})
  set_property(GLOBAL PROPERTY DAYBOOK_MODULE_${name}_LINKS ${arg_PUBLIC} ${arg_PRIVATE})
endfunction()

# daybook_part_of_app(SOURCES … [SEPARATE …])
#
# Adds a module's sources to daybook::app. SEPARATE names those that must be objects of their own, because a program
# has the settings of the objects that it links.
function(daybook_part_of_app)
  cmake_parse_arguments(PARSE_ARGV 0 arg "" "" "SOURCES;SEPARATE")
  get_target_property(missing daybook_app DAYBOOK_MISSING)
  if(missing)
    return()
  endif()
  target_sources(daybook_app PRIVATE ${arg_SOURCES})
  if(arg_SEPARATE)
    set_source_files_properties(${arg_SEPARATE} TARGET_DIRECTORY daybook_app PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  endif()
endfunction()

# daybook_missing_module(NAME TARGET…)
#
# Declares a module that needs these targets of other packages, of which at least one was not found. Nothing happens
# until something links daybook::NAME: then CMake ends with an error that names what is missing.
function(daybook_missing_module name)
  set(missing)
  foreach(target IN LISTS ARGN)
    if(NOT TARGET ${target})
      list(APPEND missing ${target})
    endif()
  endforeach()
  list(REMOVE_DUPLICATES missing)
  add_library(daybook_${name} INTERFACE)
  add_library(daybook::${name} ALIAS daybook_${name})
  foreach(target IN LISTS missing)
    target_link_libraries(daybook_${name} INTERFACE
      "${target} is not installed: see the component ${name} in docs/install.md of Daybook")
  endforeach()
  set_target_properties(daybook_${name} PROPERTIES DAYBOOK_MISSING "${missing}")
  list(JOIN missing ", " missing)
  if(DAYBOOK_BUILD_TESTS)
    message(FATAL_ERROR "daybook::${name} links what was not found: ${missing}")
  elseif(PROJECT_IS_TOP_LEVEL)
    message(STATUS "daybook::${name} is left out, because these were not found: ${missing}")
  endif()
endfunction()
