# A project of a user that takes Daybook in as a subdirectory, from DAYBOOK_SOURCE_DIR.
cmake_minimum_required(VERSION 4.4)
project(Subdirectory LANGUAGES CXX)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)

add_subdirectory(${DAYBOOK_SOURCE_DIR} daybook EXCLUDE_FROM_ALL)

daybook_add_protos(meter_proto ROOT ${DAYBOOK_SOURCE_DIR}/tests/repo/packaging/consumer PROTOS meter/v1/meter.proto
                   DEPS daybook::proto)

add_executable(subdirectory main.cc ${DAYBOOK_SOURCE_DIR}/tests/repo/packaging/consumer/meter.cc)
target_include_directories(subdirectory PRIVATE ${DAYBOOK_SOURCE_DIR}/tests/repo/packaging/consumer)
target_link_libraries(subdirectory PRIVATE meter_proto daybook::codec)

add_executable(store store.cc)
target_link_libraries(store PRIVATE daybook::rocks)
