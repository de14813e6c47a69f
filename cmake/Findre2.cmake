# Defines re2::re2, for the rules on fields and for gRPC's package. gRPC's own module runs pkg-config twenty times, and
# on Debian 13 that takes half a minute, because RE2 requires most of Abseil.
find_package(re2 QUIET CONFIG)
if(TARGET re2::re2)
  set(re2_FOUND TRUE)
  return()
endif()

find_library(re2_LIBRARY re2)
find_path(re2_INCLUDE_DIR re2/re2.h)
include(FindPackageHandleStandardArgs)
find_package_handle_standard_args(re2 REQUIRED_VARS re2_LIBRARY re2_INCLUDE_DIR)
if(re2_FOUND)
  add_library(re2::re2 UNKNOWN IMPORTED)
  set_target_properties(re2::re2 PROPERTIES IMPORTED_LOCATION "${re2_LIBRARY}"
                        INTERFACE_INCLUDE_DIRECTORIES "${re2_INCLUDE_DIR}")
endif()
