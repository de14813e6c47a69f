# Writes the captured rows to the destination, and verifies it.
add_library(tables_apply STATIC apply.cc batch.cc collisions.cc delete.cc destination.cc key_map.cc
  renames.cc schema.cc session.cc
  equal_rows.cc folded_keys.cc loose.cc numbers.cc trees.cc
  duplicates.cc implied_rules.cc nested_sets.cc overrides.cc shared_files.cc
  triggers.cc unique.cc verify.cc write.cc)
target_link_libraries(tables_apply PUBLIC tables_capture daybook::app PRIVATE Boost::json daybook_warnings)
