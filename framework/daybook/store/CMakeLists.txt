daybook_module(store
  HEADERS event_store.h key_value.h memory/memory_event_store.h memory/memory_key_value.h
  SOURCES event_store.cc key_value.cc memory/memory_event_store.cc memory/memory_key_value.cc internal/batch_checks.cc
          internal/batch_encoding.cc internal/commit_buffer.cc internal/data_layout.cc internal/durable_watermark.cc
          internal/history.cc internal/history_file.cc internal/log_subscription.cc internal/outcome_marker.cc
          internal/register_file.cc internal/split_streams.cc
  PUBLIC daybook::base
  PRIVATE absl::cleanup absl::flat_hash_map absl::synchronization)

# The engine on disk; RocksDB stays in this folder.
daybook_module(rocks
  HEADERS rocks/rocks_event_reader.h rocks/rocks_event_store.h rocks/rocks_key_value.h
          rocks/internal/rocks_checkpoint.h rocks/internal/rocks_file_system.h
  SOURCES rocks/rocks_event_store.cc rocks/rocks_key_value.cc rocks/internal/checkpoint.cc
          rocks/internal/committed_mark.cc rocks/internal/crc32c.cc rocks/internal/cursors.cc
          rocks/internal/directory_check.cc rocks/internal/directory_loader.cc rocks/internal/event_reader.cc
          rocks/internal/families.cc rocks/internal/first_damage.cc rocks/internal/format.cc rocks/internal/format2.cc
          rocks/internal/index_damage.cc rocks/internal/index_repair.cc rocks/internal/ingester.cc
          rocks/internal/live_files.cc rocks/internal/log_bypass.cc rocks/internal/log_check.cc
          rocks/internal/log_end.cc rocks/internal/log_file.cc rocks/internal/log_folder.cc
          rocks/internal/log_pages.cc rocks/internal/log_rewrite.cc rocks/internal/log_tail.cc
          rocks/internal/manifest_journal.cc rocks/internal/memory_index.cc rocks/internal/memory_run.cc
          rocks/internal/memtable.cc rocks/internal/open.cc rocks/internal/page_rewrites.cc rocks/internal/purge.cc
          rocks/internal/range_deletes.cc rocks/internal/read_ahead.cc rocks/internal/rebuild.cc
          rocks/internal/recent_row.cc rocks/internal/rocks_event_store_open.cc rocks/internal/rocks_key_value_open.cc
          rocks/internal/rocks_status.cc rocks/internal/row_cache.cc rocks/internal/run_files.cc
          rocks/internal/scrub.cc rocks/internal/spare_logs.cc rocks/internal/stream_directory.cc
          rocks/internal/synced_marker.cc rocks/internal/table_footers.cc rocks/internal/tags.cc
          rocks/internal/verification.cc rocks/internal/written_logs.cc
  HOT rocks/internal/format.cc
  PUBLIC daybook::store
  PRIVATE ${daybook_rocksdb} absl::cleanup absl::flat_hash_map absl::inlined_vector absl::synchronization isal::isal)
if(daybook_rocksdb STREQUAL "RocksDB::rocksdb-shared")
  add_compile_definitions(DAYBOOK_SHARED_ROCKSDB)  # for the store and its tests
endif()
if(TARGET daybook_rocks AND DAYBOOK_SANITIZE MATCHES "thread")
  target_compile_definitions(daybook_rocks PRIVATE DAYBOOK_THREAD_SANITIZER)
endif()

if(DAYBOOK_BUILD_TESTS)
  daybook_test(store_contract_test SOURCES tests/event_store_contract_test.cc tests/key_value_contract_test.cc
    DEPS daybook::rocks daybook::testing_store)
  set(rocks_store_deps daybook::rocks daybook::testing daybook::testing_faults daybook::testing_store
      ${daybook_rocksdb})
  string(CONCAT rocks_store_slow "Format2Test.ACrash*:IndexRepairTest.*:IngestCrashTest.*:KeptDirectoryTest.*:"
                                 "RocksCrashTest.*:RocksFaultsTest.*:SmallFilesTest.*:*.ExpectedRevisionsHold*:"
                                 "ScrubTest.*:LogRewrite*:*.APowerCut*:SpareLogsTest.AnEventStore*")
  # The tests of faults sample their crashes, unless DAYBOOK_EVERY_CRASH is defined.
  daybook_shared_tests(rocks_event_store_tests
    SOURCES rocks/tests/checkpoint_test.cc rocks/tests/rocks_crash_test.cc rocks/tests/rocks_event_store_test.cc
            rocks/tests/rocks_faults_test.cc rocks/tests/stream_directory_test.cc rocks/tests/verification_test.cc
            rocks/tests/format2_test.cc rocks/tests/index_repair_test.cc rocks/tests/ingest_crash_test.cc
            rocks/tests/kept_directory_test.cc rocks/tests/spare_logs_test.cc rocks/tests/log_rewrite_test.cc
            rocks/tests/scrub_test.cc
    DEPS ${rocks_store_deps})
  target_compile_definitions(rocks_event_store_tests PRIVATE
    DAYBOOK_KEPT_DIR="${PROJECT_SOURCE_DIR}/tests/repo/promise/kept"
    DAYBOOK_STORE_TEST_DATA="${CMAKE_CURRENT_SOURCE_DIR}/rocks/tests/data")
  daybook_test(rocks_store_test
    SOURCES rocks/tests/crc32c_test.cc rocks/tests/fault_file_system_test.cc rocks/tests/format_test.cc
            rocks/tests/log_file_test.cc rocks/tests/memory_index_test.cc rocks/tests/read_ahead_test.cc
            rocks/tests/log_bypass_test.cc rocks/tests/rocks_key_value_test.cc rocks/tests/row_cache_test.cc
            tests/commit_buffer_test.cc rocks/tests/every_crash.cc
    SHARED rocks_event_store_tests SLOW ${rocks_store_slow})

  # This takes minutes, so CTest does not know it: ./dev test --long store.
  add_executable(rocks_store_every_crash_test EXCLUDE_FROM_ALL rocks/tests/every_crash.cc)
  daybook_test_code(rocks_store_every_crash_test)
  target_compile_definitions(rocks_store_every_crash_test PRIVATE DAYBOOK_EVERY_CRASH)
  target_link_libraries(rocks_store_every_crash_test PRIVATE rocks_event_store_tests daybook_warnings
    ${rocks_store_deps} GTest::gmock GTest::gtest_main)
endif()
