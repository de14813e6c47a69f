# A project of a user: it has nothing but an installed Daybook. Like the projects that release 0.5.0 created, it has the
# policies of CMake 3.25 and names no C++ standard.
cmake_minimum_required(VERSION 3.25)
project(Consumer LANGUAGES CXX)

find_package(Daybook 0.1 CONFIG REQUIRED COMPONENTS core rocks runtime testing)

daybook_add_protos(meter_proto ROOT ${CMAKE_CURRENT_SOURCE_DIR} PROTOS meter/v1/meter.proto)

add_library(meter meter.cc)
target_link_libraries(meter PUBLIC meter_proto daybook::core)

add_executable(consumer main.cc)
target_link_libraries(consumer PRIVATE meter daybook::runtime daybook::rocks)
daybook_install_programs(consumer)

add_executable(meter_test meter_test.cc)
target_link_libraries(meter_test PRIVATE meter daybook::testing GTest::gtest_main)
