# Changes made here reach BOS: a process manager, and the HTTP request that it makes.
if(NOT DAYBOOK_BUILD_API)
  return()
endif()

add_library(beneficiary_write_back STATIC add_write_back.cc bos_desk.cc change.cc history.cc html.cc queue.cc
  queue_page.cc refusal_reader.cc write_back.cc)
add_library(beneficiary::write_back ALIAS beneficiary_write_back)
target_link_libraries(beneficiary_write_back
  PUBLIC beneficiary::domain daybook::app daybook::http
  PRIVATE daybook_warnings Boost::json)

if(DAYBOOK_BUILD_TESTS)
  daybook_test(beneficiary_write_back_test
    SOURCES tests/change_test.cc tests/history_test.cc tests/queue_test.cc tests/write_back_test.cc
    DEPS beneficiary::write_back daybook::testing)
endif()
