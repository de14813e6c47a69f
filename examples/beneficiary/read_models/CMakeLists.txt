# The read models of the Beneficiary service and the queries over them. Everything rendered here is served as it is.
add_library(beneficiary_read_models STATIC
  compat.cc compat_query.cc compat_v1.cc conflicts.cc detail.cc list.cc list_query.cc list_v1.cc queries.cc
  render.cc
  internal/compat_order.cc internal/compat_place.cc internal/compat_rows.cc internal/cursor.cc
  internal/iban_set.cc internal/list_filter.cc internal/list_rows.cc internal/list_v1_rows.cc internal/row_counts.cc
  internal/text.cc)
add_library(beneficiary::read_models ALIAS beneficiary_read_models)
target_compile_features(beneficiary_read_models PUBLIC cxx_std_23)
target_include_directories(beneficiary_read_models PUBLIC ${PROJECT_SOURCE_DIR}/examples)
target_link_libraries(beneficiary_read_models
  PUBLIC daybook::projection beneficiary::domain beneficiary::proto
  PRIVATE daybook_warnings ICU::i18n ICU::uc absl::synchronization)

if(DAYBOOK_BUILD_TESTS)
  # What BOS itself answered (tests/fixtures), as states and pages; for these tests and those of the whole service.
  add_library(beneficiary_fixture_set STATIC tests/fixture_set.cc)
  target_compile_definitions(beneficiary_fixture_set PRIVATE DAYBOOK_FIXTURES="${PROJECT_SOURCE_DIR}/tests/fixtures")
  target_link_libraries(beneficiary_fixture_set
    PUBLIC beneficiary::domain beneficiary::proto
    PRIVATE daybook_warnings daybook::base Boost::json ZLIB::ZLIB GTest::gtest)

  daybook_test(beneficiary_read_models_test
    SOURCES tests/conflicts_test.cc tests/deep_pages_test.cc tests/fixtures_test.cc tests/format_test.cc
            tests/history_test.cc tests/partitions_test.cc tests/queries_test.cc tests/render_test.cc
            tests/versions_test.cc
    DEPS beneficiary::read_models beneficiary_fixture_set daybook::rocks daybook::testing Boost::json
    SLOW *ReadModelFixtureTest.*:QueriesTest.APageOfLarge*)
  target_compile_definitions(beneficiary_read_models_test PRIVATE
    BENEFICIARY_GOLDEN_DIR="${CMAKE_CURRENT_SOURCE_DIR}/tests/golden")
endif()
