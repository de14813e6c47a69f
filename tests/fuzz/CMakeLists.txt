# One libFuzzer program for the framework's parsers. `python3 -m tests.fuzz` runs it.
set(sources main.cc mutator.cc bearer_tokens.cc change_records.cc cursors.cc envelopes.cc journal.cc request_json.cc
            settings.cc stored_rows.cc write_ahead_log.cc)

if(DAYBOOK_SANITIZE MATCHES "address" AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  find_package(Python3 COMPONENTS Interpreter REQUIRED)
  add_executable(daybook_fuzz ${sources})
  target_link_options(daybook_fuzz PRIVATE -fsanitize=fuzzer)
  add_test(NAME fuzz.seeds COMMAND Python3::Interpreter -m tests.fuzz --seconds=0 --program=$<TARGET_FILE:daybook_fuzz>
           WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  set_tests_properties(fuzz.seeds PROPERTIES LABELS unit TIMEOUT 300)
  # CI runs the sanitizers on the modules in this list.
  file(APPEND ${daybook_test_sources} "daybook_fuzz|unit||${CMAKE_CURRENT_SOURCE_DIR}/main.cc\n")
else()
  # clang-tidy and the syntax checks need compile commands.
  add_library(daybook_fuzz OBJECT EXCLUDE_FROM_ALL ${sources})
endif()
target_include_directories(daybook_fuzz PRIVATE ${PROJECT_SOURCE_DIR})
target_compile_definitions(daybook_fuzz PRIVATE DAYBOOK_FIXTURES="${PROJECT_SOURCE_DIR}/tests/fixtures")
target_link_libraries(daybook_fuzz PRIVATE daybook_warnings daybook::app daybook::auth daybook::cdc daybook::cluster
  daybook::rocks daybook::subscriptions daybook_app_test_proto Boost::json OpenSSL::Crypto ${daybook_rocksdb})
