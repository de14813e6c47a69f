# The parallel run: a process of its own in front of BOS and Daybook, which knows neither's inside.
set(page_sources "")
foreach(part IN ITEMS "index.html PageHtml" "page.css PageCss" "page.js PageJs")
  separate_arguments(part)
  list(GET part 0 file)
  list(GET part 1 function)
  set(source ${CMAKE_CURRENT_BINARY_DIR}/${function}.cc)
  add_custom_command(
    OUTPUT ${source}
    COMMAND ${CMAKE_COMMAND} -DIN=${CMAKE_CURRENT_SOURCE_DIR}/page/${file} -DOUT=${source}
            -DHEADER=beneficiary/migration/switch/internal/page.h -DNAMESPACE=beneficiary::switching::internal
            -DFUNCTION=${function} -P ${PROJECT_SOURCE_DIR}/cmake/embed_text.cmake
    DEPENDS page/${file} ${PROJECT_SOURCE_DIR}/cmake/embed_text.cmake
    COMMENT "Embedding page/${file}"
    VERBATIM)
  list(APPEND page_sources ${source})
endforeach()

add_library(beneficiary_switching STATIC
  ${page_sources}
  admin.cc
  comparer.cc
  comparison.cc
  evidence.cc
  internal/admin_request.cc
  internal/answer_log.cc
  internal/files.cc
  internal/forwarding.cc
  internal/modes_json.cc
  internal/visible_text.cc
  masking.cc
  mode_table.cc
  mover.cc
  retry_memory.cc
  summary.cc
  switch.cc
  switch_metrics.cc
  two_sides.cc
  write_admin.cc
  write_failures.cc
  write_gate.cc
  write_switch.cc
  writes.cc)
target_include_directories(beneficiary_switching PUBLIC ${PROJECT_SOURCE_DIR}/examples)
target_link_libraries(beneficiary_switching
  PUBLIC daybook::base daybook::http daybook::observe
  PRIVATE daybook_warnings absl::cleanup Boost::json)
add_library(beneficiary::switching ALIAS beneficiary_switching)

add_executable(beneficiary-switch daybook_watch.cc diagnosis.cc health_watch.cc main.cc serve.cc settings.cc)
set_target_properties(beneficiary-switch PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/examples/beneficiary)
target_compile_definitions(beneficiary-switch PRIVATE BENEFICIARY_VERSION="${PROJECT_VERSION}")
target_link_libraries(beneficiary-switch
  PRIVATE daybook::app daybook::auth beneficiary::switching daybook_warnings Boost::json)

if(DAYBOOK_BUILD_TESTS)
  daybook_test(beneficiary_switch_test
    SOURCES
      daybook_watch.cc
      diagnosis.cc
      health_watch.cc
      tests/admin_test.cc
      tests/answer_log_test.cc
      tests/comparison_test.cc
      tests/daybook_watch_test.cc
      tests/diagnosis_test.cc
      tests/django_query_test.cc
      tests/evidence_test.cc
      tests/masking_test.cc
      tests/mode_table_test.cc
      tests/mover_test.cc
      tests/retry_memory_test.cc
      tests/summary_test.cc
      tests/switch_test.cc
      tests/write_health_test.cc
      tests/write_switch_test.cc
    DEPS beneficiary::switching daybook::app daybook::http_testing daybook::testing daybook::testing_store Boost::json)
endif()
