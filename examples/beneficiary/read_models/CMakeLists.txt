# The read model that serves the API.
add_library(beneficiary_read_models STATIC directory.cc swift_text.cc)
add_library(beneficiary::read_models ALIAS beneficiary_read_models)
target_link_libraries(beneficiary_read_models
  PUBLIC daybook::projection beneficiary::api_proto beneficiary::domain
  PRIVATE daybook::codec daybook_warnings ICU::i18n ICU::uc)

if(DAYBOOK_BUILD_TESTS)
  # What BOS itself answered (tests/fixtures), as states and pages.
  add_library(beneficiary_fixture_set STATIC tests/fixture_set.cc)
  target_compile_definitions(beneficiary_fixture_set PRIVATE DAYBOOK_FIXTURES="${PROJECT_SOURCE_DIR}/tests/fixtures")
  target_link_libraries(beneficiary_fixture_set
    PUBLIC beneficiary::domain beneficiary::proto
    PRIVATE daybook_warnings daybook::base Boost::json ZLIB::ZLIB GTest::gtest)
endif()
