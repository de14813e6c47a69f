# The read model of BOS's list. ../CMakeLists.txt builds the routes.
add_library(beneficiary_compat STATIC
  compat.cc compat_order.cc compat_place.cc compat_query.cc compat_rows.cc iban_set.cc render.cc row_counts.cc)
add_library(beneficiary::compat ALIAS beneficiary_compat)
target_link_libraries(beneficiary_compat
  PUBLIC daybook::projection beneficiary::domain
  PRIVATE daybook_warnings ICU::uc absl::synchronization)
