# Precompiled headers for this repository's own build.

# daybook_precompile(NAME [HEADERS …] [OPTIONS …] [DEPS …])
#
# Precompiles the third-party headers that most sources include, and HEADERS, with the compiler options OPTIONS.
function(daybook_precompile name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "HEADERS;OPTIONS;DEPS")
  file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/${name}.cc CONTENT "// Precompiled headers need a source.\n")
  add_library(${name} OBJECT ${PROJECT_BINARY_DIR}/${name}.cc)
  target_link_libraries(${name} PRIVATE daybook_warnings absl::status Boost::json protobuf::libprotobuf ${arg_DEPS})
  # Options that define a macro must be the same in every source that uses the headers. gRPC adds -pthread.
  set_target_properties(${name} PROPERTIES DAYBOOK_OPTIONS "-pthread;-fPIC;${arg_OPTIONS}")
  target_compile_options(${name} PRIVATE -pthread -fPIC ${arg_OPTIONS})
  if(daybook_is_dev_build AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang")  # see CCACHE_PCH_EXTSUM
    file(CONFIGURE OUTPUT CMakeFiles/${name}.dir/cmake_pch.hxx.pch.sum CONTENT "${name}\n")
  endif()
  set(large)
  if(daybook_is_dev_build OR CMAKE_CXX_COMPILER_ID STREQUAL "GNU")  # clang-tidy would analyze them again for each file
    set(large <boost/json.hpp> <google/protobuf/generated_message_reflection.h> <google/protobuf/message.h>
              <google/protobuf/wire_format.h>)
  endif()
  target_precompile_headers(${name} PRIVATE
    <algorithm> <array> <atomic> <deque> <filesystem> <fstream> <functional> <map> <memory> <optional> <set> <span>
    <string> <string_view> <thread> <utility> <variant> <vector>
    <absl/container/flat_hash_map.h> <absl/container/flat_hash_set.h> <absl/functional/any_invocable.h>
    <absl/status/status.h> <absl/status/statusor.h> <absl/strings/str_cat.h> <absl/synchronization/mutex.h>
    <absl/time/time.h> ${large} ${arg_HEADERS})
endfunction()

# Compiles `target` with the headers and the options of daybook_precompile(`headers`).
function(daybook_use_precompiled target headers)
  get_target_property(options ${headers} DAYBOOK_OPTIONS)
  target_compile_options(${target} PRIVATE ${options})
  target_compile_definitions(${target} PRIVATE $<TARGET_PROPERTY:Boost::json,INTERFACE_COMPILE_DEFINITIONS>
                             $<TARGET_PROPERTY:protobuf::libprotobuf,INTERFACE_COMPILE_DEFINITIONS>)
  target_precompile_headers(${target} REUSE_FROM ${headers})
endfunction()

# Sets `out` to the libraries and programs in `directory` and below.
function(daybook_compiled_targets directory out)
  set(found)
  get_property(targets DIRECTORY ${directory} PROPERTY BUILDSYSTEM_TARGETS)
  foreach(target IN LISTS targets)
    get_target_property(type ${target} TYPE)
    if(type MATCHES "^(STATIC_LIBRARY|EXECUTABLE)$")
      list(APPEND found ${target})
    endif()
  endforeach()
  get_property(below DIRECTORY ${directory} PROPERTY SUBDIRECTORIES)
  foreach(one IN LISTS below)
    daybook_compiled_targets(${one} targets)
    list(APPEND found ${targets})
  endforeach()
  set(${out} ${found} PARENT_SCOPE)
endfunction()

# Gives `headers` to each library and program in `directory` and below that has no precompiled headers yet.
function(daybook_use_precompiled_below directory headers)
  daybook_compiled_targets(${directory} targets)
  foreach(target IN LISTS targets)
    get_target_property(has_headers ${target} PRECOMPILE_HEADERS_REUSE_FROM)
    if(NOT has_headers)
      daybook_use_precompiled(${target} ${headers})
    endif()
  endforeach()
endfunction()
