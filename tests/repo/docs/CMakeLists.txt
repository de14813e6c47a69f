# The documents against the code.
if(DAYBOOK_SANITIZE)
  return()
endif()
add_test(NAME docs.snippets_and_links COMMAND ${daybook_python} tests.repo.docs.check_snippets)
add_test(NAME docs.modules COMMAND ${daybook_python} tests.repo.docs.check_modules)
add_test(NAME docs.api COMMAND ${daybook_python} tests.repo.docs.check_api)
add_test(NAME docs.checks_go_red COMMAND ${daybook_python} tests.repo.docs.check_snippets_test)
add_test(NAME docs.reasons COMMAND ${daybook_python} tests.repo.docs.generate)
add_test(NAME docs.generators COMMAND ${daybook_python} tests.repo.docs.generate_test)
add_test(NAME docs.site COMMAND ${daybook_python} tests.repo.docs.site_test)
if(TARGET beneficiary)
  add_test(NAME docs.readme_requests
           COMMAND ${daybook_python} tests.repo.docs.readme_requests_test $<TARGET_FILE:beneficiary>
                   $<IF:$<CONFIG:Dev>,dev,other>)
  set_tests_properties(docs.readme_requests PROPERTIES TIMEOUT 300 LABELS "system;starter")
endif()
if(TARGET beneficiary AND TARGET beneficiary-switch AND TARGET payee AND TARGET transfers)
  # With the folder of the examples instead, the test would need all of them.
  add_test(NAME docs.generated_pages
           COMMAND ${daybook_python} tests.repo.docs.generate $<TARGET_FILE:payee>
                   $<TARGET_FILE:transfers> $<TARGET_FILE:beneficiary> $<TARGET_FILE:beneficiary-switch>)
  set_tests_properties(docs.generated_pages PROPERTIES TIMEOUT 300 LABELS system)
endif()
if(TARGET beneficiary::client_topics)
  daybook_test(docs_standards_test SOURCES standards_test.cc
    DEPS beneficiary::capture beneficiary::client_topics daybook::bus daybook::http)
  target_compile_definitions(docs_standards_test PRIVATE DAYBOOK_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
endif()
if(TARGET payee_service)
  daybook_add_protos(docs_guides_proto ROOT ${CMAKE_CURRENT_SOURCE_DIR}/proto
    PROTOS recipes/v1/corrections.proto recipes/v1/periods.proto recipes/v1/retention.proto shop/v1/customer.proto
           shop/v1/events.proto
    DEPS daybook::proto)
  daybook_test(docs_guides_test SOURCES guides_test.cc recipes/recipes_test.cc tutorial_test.cc
    DEPS docs_guides_proto daybook::app daybook::erasure daybook::http_testing daybook::subscriptions daybook::testing)
  # The tutorial continues the project that `daybook new` writes.
  daybook_add_protos(docs_template_proto ROOT ${PROJECT_SOURCE_DIR}/framework/daybook/tool/template/proto
    PROTOS my_service/v1/item.proto DEPS daybook::proto)
  daybook_add_protos(docs_tutorial_proto ROOT ${CMAKE_CURRENT_SOURCE_DIR}/proto PROTOS my_service/v1/closing.proto)
  target_link_libraries(docs_guides_test PRIVATE docs_template_proto docs_tutorial_proto daybook::auth)
  target_include_directories(docs_guides_test PRIVATE ${PROJECT_SOURCE_DIR})
  target_compile_definitions(docs_guides_test PRIVATE
    RECORDED_SCHEMAS="${CMAKE_CURRENT_SOURCE_DIR}/proto/recorded.textproto")
endif()
set_tests_properties(docs.snippets_and_links docs.modules docs.api docs.checks_go_red docs.reasons docs.generators
                     docs.site PROPERTIES TIMEOUT 120 LABELS unit)
