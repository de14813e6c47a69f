# The web console. It is below `app`, because every service has it, and the `daybook` command serves it without one.
set(scripts dom.js api.js parts.js metrics.js overview.js map.js streams.js causes.js processes.js models.js lists.js
            main.js)
list(TRANSFORM scripts PREPEND page/)
set(page_source ${CMAKE_CURRENT_BINARY_DIR}/page_text.cc)
add_custom_command(
  OUTPUT ${page_source}
  COMMAND ${CMAKE_COMMAND} "-DSCRIPTS=${scripts}" -DOUT=${page_source} -DROOT=${PROJECT_SOURCE_DIR} -P embed_page.cmake
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}
  DEPENDS page/index.html page/page.css ${scripts} embed_page.cmake ${PROJECT_SOURCE_DIR}/cmake/embed_text.cmake
  COMMENT "Embedding the console's page"
  VERBATIM)
set_source_files_properties(${page_source} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON
  COMPILE_OPTIONS -Wno-overlength-strings)

daybook_module(console
  SOURCES internal/access.cc internal/causes.cc internal/erased_in_files.cc internal/event_json.cc
          internal/instance_keys.cc internal/key_cache.cc internal/keys.cc internal/letter_case.cc internal/page.cc
          internal/process_steps.cc internal/processes.cc internal/scan.cc internal/search.cc internal/step_summary.cc
          ${page_source}
  PUBLIC daybook::base daybook::codec daybook::http daybook::projection daybook::proto daybook::store
  PRIVATE daybook::process absl::synchronization Boost::json)

if(DAYBOOK_BUILD_TESTS)
  daybook_test(console_test SOURCES tests/process_list_test.cc
    DEPS daybook::console daybook::process daybook::testing Boost::json)
endif()
