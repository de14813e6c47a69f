# daybook_use_jemalloc(PROGRAM)
#
# Links an executable with jemalloc, the allocator that Daybook's benchmarks use and that RocksDB fragments least. The
# program keeps the system's allocator if jemalloc is missing, if it is built with a sanitizer, which brings its own, or
# with -DDAYBOOK_USE_JEMALLOC=OFF.
option(DAYBOOK_USE_JEMALLOC "Let daybook_use_jemalloc link programs with jemalloc" ON)

function(daybook_use_jemalloc program)
  # Deferred, to see the options that the program gets after this call.
  cmake_language(EVAL CODE "cmake_language(DEFER CALL _daybook_link_jemalloc [[${program}]])")
endfunction()

# Whether the program, a target that it links, or the build as a whole has a -fsanitize option.
function(_daybook_is_sanitized program out)
  set(options "${CMAKE_CXX_FLAGS} ${CMAKE_EXE_LINKER_FLAGS}")
  foreach(configuration IN LISTS CMAKE_BUILD_TYPE CMAKE_CONFIGURATION_TYPES)
    string(TOUPPER ${configuration} configuration)
    string(APPEND options " ${CMAKE_CXX_FLAGS_${configuration}} ${CMAKE_EXE_LINKER_FLAGS_${configuration}}")
  endforeach()
  set(open ${program})
  set(seen)
  while(open)
    list(POP_FRONT open target)
    if(NOT TARGET "${target}" OR target IN_LIST seen)
      continue()
    endif()
    list(APPEND seen ${target})
    foreach(property LINK_OPTIONS LINK_FLAGS INTERFACE_LINK_OPTIONS LINK_LIBRARIES INTERFACE_LINK_LIBRARIES)
      get_property(values TARGET ${target} PROPERTY ${property})
      string(APPEND options " ${values}")
      if(property MATCHES "LIBRARIES")
        list(APPEND open ${values})
      endif()
    endforeach()
  endwhile()
  if(options MATCHES "-fsanitize=")
    set(${out} TRUE PARENT_SCOPE)
  else()
    set(${out} FALSE PARENT_SCOPE)
  endif()
endfunction()

# conda-forge's jemalloc exports aligned_alloc under the wrong name. Its free would then get memory from the system's
# allocator, and crash.
function(_daybook_repair_aligned_alloc program)
  file(STRINGS ${DAYBOOK_JEMALLOC} misnamed REGEX "^__aligned_alloc$" LIMIT_COUNT 1)
  if(NOT misnamed)
    return()
  endif()
  set(source ${CMAKE_CURRENT_BINARY_DIR}/daybook_aligned_alloc.cc)
  file(CONFIGURE OUTPUT ${source} CONTENT [[
#include <malloc.h>
extern "C" __attribute__((visibility("default"))) void* aligned_alloc(size_t alignment, size_t size) noexcept {
  return memalign(alignment, size);
}
]])
  target_sources(${program} PRIVATE ${source})
  set_source_files_properties(${source} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)
endfunction()

function(_daybook_link_jemalloc program)
  _daybook_is_sanitized(${program} is_sanitized)
  if(is_sanitized OR NOT DAYBOOK_USE_JEMALLOC)
    return()
  endif()
  find_library(DAYBOOK_JEMALLOC jemalloc)
  if(NOT DAYBOOK_JEMALLOC)
    message(WARNING "jemalloc was not found, so ${program} uses the system's allocator and may be slower than "
                    "Daybook's benchmarks. Install libjemalloc-dev, or pass -DDAYBOOK_USE_JEMALLOC=OFF.")
    return()
  endif()
  _daybook_repair_aligned_alloc(${program})
  # A program may call malloc only through other libraries, and the linker would then drop this one. It must precede
  # the standard library, whose operator delete does not pass the size on.
  target_link_options(${program} BEFORE PRIVATE "-Wl,--push-state,--no-as-needed,${DAYBOOK_JEMALLOC},--pop-state")
endfunction()
