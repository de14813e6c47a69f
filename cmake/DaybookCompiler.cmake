# Checks the compiler, and adapts Abseil to it. Daybook's own build and an installed Daybook both include this file.

include(CheckCXXSourceCompiles)
check_cxx_source_compiles("#include <cstddef>\nstatic_assert(_GLIBCXX_RELEASE >= 16);\nint main() {}"
                          DAYBOOK_HAS_LIBSTDCXX_16)
if(NOT DAYBOOK_HAS_LIBSTDCXX_16)
  message(FATAL_ERROR "Daybook needs GCC 16, or a Clang that uses its standard library, and ${CMAKE_CXX_COMPILER} is "
                      "${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}. Configure an empty build folder with "
                      "CXX set to such a compiler. In Daybook's sources, ./dev exec provides one.")
endif()

if(TARGET absl::config AND absl_VERSION VERSION_LESS 20250127)
  # This Abseil includes <ciso646>, about which the standard library would warn in every source.
  set_property(TARGET absl::config APPEND PROPERTY INTERFACE_COMPILE_OPTIONS -Wno-cpp)
endif()
