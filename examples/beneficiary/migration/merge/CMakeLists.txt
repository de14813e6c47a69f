# The aggregate's commands and events for BOS. They are members of the aggregate, so they join its library.
target_sources(beneficiary_domain PRIVATE
  agreed.cc bos_ids.cc bos_image.cc bos_sync.cc changes_here.cc client.cc conflicts.cc field_merge.cc losses.cc
  masking.cc rescreening.cc tracking.cc write_notes.cc)

if(DAYBOOK_BUILD_TESTS)
  daybook_test(beneficiary_merge_test
    SOURCES tests/bos_sync_property_test.cc tests/bos_sync_test.cc tests/client_test.cc tests/conflicts_test.cc
            tests/erase_test.cc tests/masking_test.cc tests/only_here_test.cc tests/other_log_test.cc
            tests/two_writers_test.cc
    DEPS beneficiary::domain daybook::testing
    SLOW BosSyncPropertyTest.*:SoundnessTest.*)
  # It has one thread, and replaces operator new, which Clang's ThreadSanitizer does not allow.
  if(NOT DAYBOOK_SANITIZE MATCHES "thread")
    daybook_test(beneficiary_long_lists_test SOURCES tests/long_lists_test.cc DEPS beneficiary::domain)
    target_link_options(beneficiary_long_lists_test PRIVATE LINKER:--wrap=memcmp)
  endif()
endif()
