# Accounts and their invoices: a service of its own on an installed Daybook.
cmake_minimum_required(VERSION 4.4)
project(Billing LANGUAGES CXX)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)

find_package(Daybook 0.1 CONFIG REQUIRED COMPONENTS app testing http_testing testing_store)

daybook_add_protos(billing_proto GRPC ROOT ${CMAKE_CURRENT_SOURCE_DIR}/proto PROTOS billing/v1/account.proto
                   billing/v1/invoice.proto billing/v1/api.proto)

add_library(billing_domain STATIC account.cc invoice.cc read_models.cc)
target_include_directories(billing_domain PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(billing_domain PUBLIC billing_proto daybook::core daybook::projection)

add_library(billing_service STATIC service.cc)
target_link_libraries(billing_service PUBLIC billing_domain daybook::app)

add_executable(billing main.cc)
target_link_libraries(billing PRIVATE billing_service)

# Calls one method over gRPC: for people, and for the tests of the running service.
add_executable(billing_client client.cc)
target_link_libraries(billing_client PRIVATE billing_proto)

enable_testing()
# What the first release stored, for the test that today's opens it.
daybook_add_protos(billing_first_proto ROOT ${CMAKE_CURRENT_SOURCE_DIR}/tests/first_release PROTOS
                   billing/v1/account_renamed.proto)
add_executable(billing_test tests/account_test.cc tests/invoice_test.cc tests/service_test.cc
               tests/evolution_test.cc)
target_link_libraries(billing_test PRIVATE billing_service billing_first_proto daybook::testing daybook::http_testing
                      daybook::testing_store GTest::gtest_main)
add_test(NAME billing_test COMMAND billing_test)
