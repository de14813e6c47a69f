# The kernel alone: no other package may be needed, which the test makes sure of by disabling them.
cmake_minimum_required(VERSION 4.4)
project(CoreOnly LANGUAGES CXX)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)

find_package(Daybook CONFIG REQUIRED COMPONENTS ${COMPONENTS})

add_executable(core_only main.cc)
target_link_libraries(core_only PRIVATE daybook::core)
