# Finds POCO's JWT library without its package file, which also requires the headers of POCO's own dependencies.
# Defines PocoJWT::PocoJWT.
find_path(PocoJWT_INCLUDE_DIR Poco/JWT/Signer.h)
foreach(_poco_part JWT JSON Crypto Foundation)
  find_library(PocoJWT_${_poco_part}_LIBRARY Poco${_poco_part})
endforeach()
include(FindPackageHandleStandardArgs)
find_package_handle_standard_args(PocoJWT REQUIRED_VARS PocoJWT_JWT_LIBRARY PocoJWT_JSON_LIBRARY PocoJWT_Crypto_LIBRARY
                                  PocoJWT_Foundation_LIBRARY PocoJWT_INCLUDE_DIR)
if(PocoJWT_FOUND AND NOT TARGET PocoJWT::PocoJWT)
  add_library(PocoJWT::PocoJWT UNKNOWN IMPORTED)
  set_target_properties(PocoJWT::PocoJWT PROPERTIES IMPORTED_LOCATION "${PocoJWT_JWT_LIBRARY}"
    INTERFACE_INCLUDE_DIRECTORIES "${PocoJWT_INCLUDE_DIR}"
    INTERFACE_LINK_LIBRARIES "${PocoJWT_JSON_LIBRARY};${PocoJWT_Crypto_LIBRARY};${PocoJWT_Foundation_LIBRARY}")
endif()
