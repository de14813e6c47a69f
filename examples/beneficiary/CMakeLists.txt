# The Beneficiary service. README.md is a tour of it.
add_subdirectory(domain)
add_subdirectory(read_models)

add_library(beneficiary_topics STATIC topics.cc)
add_library(beneficiary::topics ALIAS beneficiary_topics)
target_link_libraries(beneficiary_topics PUBLIC beneficiary::domain daybook::topics PRIVATE daybook_warnings)

if(DAYBOOK_BUILD_API)
  add_subdirectory(screening)

  add_library(beneficiary_service STATIC
    api/requests.cc api/requirements.cc deployment.cc read_models/review_metric.cc service.cc)
  add_library(beneficiary::service ALIAS beneficiary_service)
  target_link_libraries(beneficiary_service
    PUBLIC beneficiary::read_models beneficiary::topics daybook::app
    PRIVATE beneficiary::screening daybook::auth daybook::erasure daybook::subscriptions daybook_warnings)
  # Only a program that calls AddDeployment gets its settings.
  set_source_files_properties(deployment.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
endif()

add_subdirectory(migration)

if(DAYBOOK_BUILD_TESTS AND DAYBOOK_BUILD_API)
  add_subdirectory(api/tests)
endif()
