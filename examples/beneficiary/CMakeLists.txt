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
  # The tests of migration/ share these two executables, to save build time.
  daybook_test(beneficiary_api_test
    SOURCES api/tests/access_test.cc api/tests/api_fixture.cc api/tests/bodies_test.cc api/tests/expired_keys_test.cc
            api/tests/limits_test.cc api/tests/overload_test.cc api/tests/reads_test.cc api/tests/writes_test.cc
            api/tests/grpc_access_test.cc api/tests/grpc_test.cc api/tests/masked_values_test.cc
            api/tests/stopped_model_test.cc migration/compat/tests/compat_writes_test.cc
            migration/conflicts/tests/conflicts_test.cc migration/write_back/tests/refusal_test.cc
    DEPS beneficiary::api_proto beneficiary::migration beneficiary::write_back daybook::erasure daybook::http_testing
         daybook::testing Boost::json)
  daybook_test(beneficiary_read_models_test
    SOURCES read_models/tests/fixtures_test.cc read_models/tests/format_test.cc read_models/tests/history_test.cc
            read_models/tests/partitions_test.cc read_models/tests/queries_test.cc read_models/tests/swift_text_test.cc
            migration/compat/tests/compat_fixtures_test.cc migration/compat/tests/compat_format_test.cc
            migration/compat/tests/compat_history_test.cc migration/compat/tests/compat_query_test.cc
            migration/compat/tests/deep_pages_test.cc migration/compat/tests/render_test.cc
            migration/conflicts/tests/conflict_list_test.cc
    DEPS beneficiary::migration beneficiary_fixture_set daybook::erasure daybook::http_testing daybook::rocks
         daybook::testing Boost::json
    SLOW *FixtureTest.*:HistoryTest.V1*:QueriesTest.APageOfLarge*:QueriesTest.ALargeClient*:*.AClientsOldConflict*)
  target_compile_definitions(beneficiary_read_models_test PRIVATE BENEFICIARY_DIR="${CMAKE_CURRENT_SOURCE_DIR}")
endif()
