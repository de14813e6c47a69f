# Compiler, cache and linker settings shared by every target of this build.
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # there are no modules, and scanned sources stay out of unity builds
set(CMAKE_POSITION_INDEPENDENT_CODE ON)

set(daybook_is_dev_build FALSE)
if(PROJECT_IS_TOP_LEVEL)
  # Line tables only: full debug information doubles the time to compile and link.
  set(CMAKE_CXX_FLAGS_RELEASE "-O2 -g1")
  set(CMAKE_CXX_FLAGS_DEBUG "-O0 -g1")
  set(CMAKE_CXX_FLAGS_DEV "-O1")  # GCC compiles no faster at -O0
  string(COMPARE EQUAL "${CMAKE_BUILD_TYPE}" Dev daybook_is_dev_build)

  set(cache_settings)
  if(daybook_is_dev_build AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    set(CMAKE_CXX_FLAGS_DEV "-O0")
    # Clang's precompiled headers contain the clone's path, so ccache hashes a constant file in their place. It still
    # sees the headers inside them, in Clang's list of dependencies. CMake's own options would name that path too.
    set(cache_settings CCACHE_DEPEND=1 CCACHE_PCH_EXTSUM=1)
    set(CMAKE_CXX_COMPILE_OPTIONS_USE_PCH -Xclang -include-pch -Xclang <PCH_FILE>)
    add_compile_options("SHELL:-Xclang -fno-pch-timestamp")
    set(CMAKE_UNITY_BUILD_RELOCATABLE ON)  # ccache hashes the unity files, so they must not name that path either
  endif()

  find_program(DAYBOOK_CCACHE ccache)
  if(DAYBOOK_CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
    # The base directory makes a fresh clone in another folder hit the cache.
    set(CMAKE_CXX_COMPILER_LAUNCHER
        ${CMAKE_COMMAND} -E env CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=1
        CCACHE_SLOPPINESS=time_macros,pch_defines ${cache_settings} ${DAYBOOK_CCACHE})
    add_compile_options(-ffile-prefix-map=${PROJECT_SOURCE_DIR}=.)
  endif()
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    # GCC frees memory while it compiles where it could go on: 3 % of the time for at most 150 MB.
    add_compile_options("SHELL:--param ggc-min-heapsize=1000000")
  endif()
  include(CheckLinkerFlag)
  check_linker_flag(CXX -fuse-ld=mold DAYBOOK_HAS_MOLD)  # some versions cannot parse GCC's linker scripts
  if(DAYBOOK_HAS_MOLD)
    # mold takes an object out of an archive for any inline function that a shared library lacks, and then the program
    # has that object's settings too. With the standard library in front it finds those functions there.
    add_link_options(-fuse-ld=mold -lstdc++)
  endif()
elseif(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND NOT DEFINED CMAKE_UNITY_BUILD)
  # Part of another project, whose author waits for Daybook once: a unity build takes less than half the time.
  set(CMAKE_UNITY_BUILD ON)
endif()

# In a unity build, each target is one translation unit: its sources then share the work of instantiating templates.
set(CMAKE_UNITY_BUILD_BATCH_SIZE 0)

if(DAYBOOK_SANITIZE)
  add_compile_options(-fsanitize=${DAYBOOK_SANITIZE} -fno-omit-frame-pointer -fno-sanitize-recover=all
                      $<IF:$<CONFIG:Dev>,-g1,-O1>)
  add_link_options(-fsanitize=${DAYBOOK_SANITIZE})
  # For tests of memory's size, which a sanitizer multiplies: the compiler's own macros do not tell in every build.
  add_compile_definitions(DAYBOOK_SANITIZED)
  if(DAYBOOK_SANITIZE MATCHES "address" AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    # Coverage feedback lets the fuzzer link these libraries, which saves a build of its own.
    set(daybook_coverage -fsanitize-coverage=inline-8bit-counters,pc-table,trace-cmp)
    add_compile_options("$<$<STREQUAL:$<TARGET_PROPERTY:TYPE>,STATIC_LIBRARY>:${daybook_coverage}>")
  endif()
  if(DAYBOOK_SANITIZE MATCHES "thread")
    # mold exports a symbol that a shared library uses, whatever the version script says.
    add_link_options(-fuse-ld=bfd LINKER:--version-script=${CMAKE_CURRENT_LIST_DIR}/tsan.map)
    # Both compilers define this macro. With it, protobuf's headers add members to map fields, which Debian's build of
    # protobuf lacks. The standard library keeps its own macro.
    add_compile_options(-U__SANITIZE_THREAD__ -D_GLIBCXX_TSAN=1)
  endif()
endif()

if(DAYBOOK_DELAYS)
  # Not in what is generated and in libraries' headers: it is the order of our own threads that is to change.
  add_compile_options(-finstrument-functions -finstrument-functions-exclude-file-list=/usr/,.pb.h,.pb.cc)
  add_compile_options(-Wno-return-type)  # GCC does not see behind the calls that no way goes on
endif()

add_library(daybook_warnings INTERFACE)
target_compile_options(daybook_warnings INTERFACE -Wall -Wextra -Wno-missing-field-initializers)
if(DAYBOOK_WERROR)
  target_compile_options(daybook_warnings INTERFACE -Werror)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  target_compile_options(daybook_warnings INTERFACE -Wthread-safety)
else()
  if(CMAKE_UNITY_BUILD)
    # What a source keeps to itself is then, to GCC, in a file that another includes.
    target_compile_options(daybook_warnings INTERFACE -Wno-subobject-linkage)
  endif()
endif()
if(DAYBOOK_SANITIZE AND NOT CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  # GCC's flow analysis reports values as possibly unset, dangling or too short in code that the sanitizers rewrote.
  target_compile_options(daybook_warnings INTERFACE
    -Wno-array-bounds -Wno-maybe-uninitialized -Wno-stringop-overflow -Wno-stringop-overread -Wno-free-nonheap-object)
  if(DAYBOOK_SANITIZE MATCHES "thread")
    # Abseil's headers use a fence, which the sanitizer does not follow, where an atomic exchange orders things already.
    target_compile_options(daybook_warnings INTERFACE -Wno-tsan)
  endif()
endif()
