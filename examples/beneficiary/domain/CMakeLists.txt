# The aggregate consists of pure functions of messages. It uses no clock, randomness or I/O.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
set(gen ${CMAKE_CURRENT_BINARY_DIR}/gen)
set(rules ${gen}/beneficiary/domain/validation_rules.inc)
file(MAKE_DIRECTORY ${gen}/beneficiary/domain)
add_custom_command(
  OUTPUT ${rules}
  COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/data/embed_rules.py
          ${CMAKE_CURRENT_SOURCE_DIR}/data/validation_rules.json ${rules}
  DEPENDS data/embed_rules.py data/validation_rules.json
  COMMENT "Embedding validation_rules.json"
  VERBATIM)

add_library(beneficiary_domain STATIC
  checks.cc decide.cc evolve.cc identity.cc screening_rules.cc typed_text.cc validation.cc
  internal/account_checks.cc internal/account_rules.cc internal/explain.cc internal/fields.cc internal/normalise.cc
  internal/text_checks.cc ${rules})
add_library(beneficiary::domain ALIAS beneficiary_domain)
target_compile_features(beneficiary_domain PUBLIC cxx_std_23)
target_include_directories(beneficiary_domain PUBLIC ${PROJECT_SOURCE_DIR}/examples)
target_include_directories(beneficiary_domain PRIVATE ${gen})
target_link_libraries(beneficiary_domain PUBLIC daybook::core beneficiary::proto
                      PRIVATE daybook::codec daybook_warnings ICU::uc)

if(DAYBOOK_BUILD_TESTS)
  daybook_test(beneficiary_domain_test
    SOURCES
      tests/bank_data_test.cc tests/beneficiary_test.cc tests/checks_test.cc tests/identity_test.cc
      tests/normalise_test.cc tests/screening_rules_test.cc tests/totality_test.cc tests/typed_text_test.cc
      tests/validation_test.cc
    DEPS beneficiary::domain daybook::testing
    SLOW SoundnessTest.*)
endif()
