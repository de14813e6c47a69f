# A small service with an aggregate, a projection and a process manager.
daybook_add_protos(payee_proto ROOT ${CMAKE_CURRENT_SOURCE_DIR}/proto PROTOS payee/v1/payee.proto)

add_library(payee_domain STATIC directory.cc expiry.cc payee.cc)
target_include_directories(payee_domain PUBLIC ${PROJECT_SOURCE_DIR}/examples)
target_link_libraries(payee_domain PUBLIC payee_proto daybook::core)

add_library(payee_service STATIC service.cc)
target_link_libraries(payee_service PUBLIC payee_domain daybook::app)

add_executable(payee main.cc)
target_link_libraries(payee PRIVATE payee_service daybook::auth)

foreach(target payee_domain payee_service payee)
  target_link_libraries(${target} PRIVATE daybook_warnings)
endforeach()

if(DAYBOOK_BUILD_TESTS)
  daybook_test(payee_test SOURCES tests/expiry_test.cc tests/payee_spec_test.cc tests/service_test.cc
    DEPS payee_service daybook::testing daybook::http_testing gRPC::grpc++)
endif()
