# Debian ships libavro with a pkg-config file only. Defines avro::avro.
find_path(avro_INCLUDE_DIR avro.h)
find_library(avro_LIBRARY avro)
include(FindPackageHandleStandardArgs)
find_package_handle_standard_args(avro REQUIRED_VARS avro_LIBRARY avro_INCLUDE_DIR)
if(avro_FOUND AND NOT TARGET avro::avro)
  add_library(avro::avro UNKNOWN IMPORTED)
  set_target_properties(avro::avro PROPERTIES IMPORTED_LOCATION "${avro_LIBRARY}"
                        INTERFACE_INCLUDE_DIRECTORIES "${avro_INCLUDE_DIR}")
endif()
