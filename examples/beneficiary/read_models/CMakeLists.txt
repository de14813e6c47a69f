# The read model that serves the API.
add_library(beneficiary_read_models STATIC directory.cc swift_text.cc)
add_library(beneficiary::read_models ALIAS beneficiary_read_models)
target_link_libraries(beneficiary_read_models
  PUBLIC daybook::projection beneficiary::api_proto beneficiary::domain
  PRIVATE daybook::codec daybook_warnings ICU::i18n ICU::uc)
