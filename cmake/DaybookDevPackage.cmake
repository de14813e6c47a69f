# The Debian package libdaybook-dev: the component `framework`, with everything that a new project needs to build.
# DaybookServices.cmake includes this before CPack.

# The static libraries contain code from the headers of these libraries, whose ABI changes with each minor version.
# After an upgrade to another Debian release, a program would link and then misread their objects.
set(daybook_cxx_packages libabsl-dev libgmock-dev libgrpc++-dev libgtest-dev libprotobuf-dev librocksdb-dev
                         libsimdjson-dev libspdlog-dev prometheus-cpp-dev)
set(daybook_dev_depends
  "daybook (= ${PROJECT_VERSION})" binutils libc6-dev ninja-build pkgconf protobuf-compiler protobuf-compiler-grpc
  libavro-dev libboost-json${Boost_VERSION_MAJOR}.${Boost_VERSION_MINOR}-dev
  libboost-url${Boost_VERSION_MAJOR}.${Boost_VERSION_MINOR}-dev libisal-dev libjemalloc-dev libpq-dev librdkafka-dev
  libre2-dev libssl-dev libutf8proc-dev libxxhash-dev zlib1g-dev)
foreach(package IN LISTS daybook_cxx_packages)
  execute_process(COMMAND dpkg-query --show "--showformat=\${Version}" ${package} OUTPUT_VARIABLE version ERROR_QUIET)
  if(version MATCHES "^([0-9:]+)\\.([0-9]+)")
    math(EXPR next "${CMAKE_MATCH_2} + 1")
    list(APPEND daybook_dev_depends "${package} (>= ${CMAKE_MATCH_0})" "${package} (<< ${CMAKE_MATCH_1}.${next}~)")
  else()
    list(APPEND daybook_dev_depends ${package})
  endif()
endforeach()

daybook_install_documents(libdaybook-dev framework-documents)
list(APPEND CPACK_COMPONENTS_ALL framework framework-documents)
list(JOIN daybook_dev_depends ", " CPACK_DEBIAN_DEVELOPMENT_PACKAGE_DEPENDS)
# Debian 12 and 13 lack these versions, so a dependency could not be met. find_package checks the compiler.
set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_SUGGESTS "cmake (>= 4.4), g++ (>= 4:16)")
set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_NAME libdaybook-dev)
set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_SECTION libdevel)
set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_SHLIBDEPS OFF)
set(CPACK_COMPONENT_DEVELOPMENT_DESCRIPTION "Framework for event-sourced services in C++23
 It has Daybook's static libraries, headers, .proto files and CMake package.
 The command 'daybook new' creates a project that uses them.
 Building it needs GCC 16 and CMake 4.4, which this package does not install.")
