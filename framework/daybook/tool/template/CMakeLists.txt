cmake_minimum_required(VERSION 4.4)
set(CMAKE_BUILD_TYPE Release CACHE STRING "Build type")  # CMake's own default is not optimized
project(my-service LANGUAGES CXX)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # there are no C++ modules, and the scan slows every build

# Daybook is installed. Or it is built with this project, from the git repository that -DDAYBOOK_GIT=URL names.
set(DAYBOOK_GIT "" CACHE STRING "Git repository to build Daybook from; empty if Daybook is installed")
set(DAYBOOK_GIT_TAG "HEAD" CACHE STRING "Commit of DAYBOOK_GIT; HEAD: the newest when build/ is created")
if(DAYBOOK_GIT)
  include(FetchContent)
  FetchContent_Declare(Daybook GIT_REPOSITORY ${DAYBOOK_GIT} GIT_TAG ${DAYBOOK_GIT_TAG} OVERRIDE_FIND_PACKAGE)
endif()
find_package(Daybook 0.1 CONFIG REQUIRED COMPONENTS app auth erasure subscriptions testing http_testing testing_store)

daybook_add_protos(my_service_proto ROOT ${CMAKE_CURRENT_SOURCE_DIR}/proto PROTOS my_service/v1/item.proto
                   DEPS daybook::proto)
set(libraries my_service_proto daybook::app daybook::auth daybook::erasure daybook::subscriptions)

add_executable(my-service service.cc)
target_link_libraries(my-service PRIVATE ${libraries})
# Parsing Daybook's headers is half of the compile time. Precompiled, they are not parsed again after each change.
target_precompile_headers(my-service PRIVATE <daybook/app/app.h>)
daybook_use_jemalloc(my-service)  # the allocator of Daybook's benchmarks; skipped with sanitizers
daybook_install_programs(my-service)

enable_testing()
add_executable(my_service_test tests/service_test.cc)
target_link_libraries(my_service_test PRIVATE ${libraries} daybook::testing daybook::http_testing
                      daybook::testing_store GTest::gtest_main)
target_precompile_headers(my_service_test PRIVATE <daybook/app/app.h> <daybook/testing/spec.h> <gtest/gtest.h>)
target_compile_options(my_service_test PRIVATE -O0)  # tests run once, so compile time is what they cost
add_test(NAME my_service_test COMMAND my_service_test)
