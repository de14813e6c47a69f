# Whole-path measurements, each beside its floor in the same run (daybook_bench), and Google Benchmark for the small
# parts (daybook_micro). docs/performance.md holds the figures.
add_library(bench_harness STATIC
  harness/closed_loop.cc harness/http_load.cc harness/idle.cc harness/open_loop.cc harness/report.cc
  floors/bare_beast.cc floors/raw_log.cc)
target_include_directories(bench_harness PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(bench_harness PUBLIC daybook::base PRIVATE daybook_warnings Boost::headers Boost::json)

# For ./dev bench queries: the client of every server there, and the bare one among them.
add_executable(http_load harness/http_load_main.cc)
target_link_libraries(http_load PRIVATE daybook_warnings bench_harness absl::flags absl::flags_parse absl::flags_usage
  absl::str_format)
add_executable(bare_beast floors/bare_beast_main.cc)
target_link_libraries(bare_beast PRIVATE daybook_warnings bench_harness)

# For ./dev bench archive: the producer, and the bare consumer.
add_executable(archive_topic archive/topic_main.cc)
target_link_libraries(archive_topic PRIVATE daybook_warnings daybook::kafka absl::flags absl::flags_parse
  absl::flags_usage absl::str_format)
daybook_use_jemalloc(archive_topic)

# For ./dev bench postgres: the service, and the floor.
if(TARGET PostgreSQL::PostgreSQL)
  daybook_add_protos(bench_customer_proto ROOT proto PROTOS daybook_bench/v1/customer.proto)
  add_executable(sql_customers postgres/customers.cc)
  target_link_libraries(sql_customers PRIVATE daybook_warnings bench_customer_proto daybook::postgres)
  daybook_use_jemalloc(sql_customers)
  add_executable(bare_libpq floors/bare_libpq_main.cc)
  target_link_libraries(bare_libpq PRIVATE daybook_warnings PostgreSQL::PostgreSQL)
endif()

daybook_add_protos(bench_proto ROOT proto PROTOS daybook_bench/v1/note.proto)

if(DAYBOOK_BUILD_EXAMPLES)
  add_library(bench_samples STATIC micro/samples.cc)
  target_link_libraries(bench_samples PUBLIC beneficiary::domain daybook::base PRIVATE daybook_warnings)
  target_include_directories(bench_samples PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})

  add_executable(daybook_micro micro/codec_bench.cc micro/decide_bench.cc micro/views_bench.cc)
  target_link_libraries(daybook_micro PRIVATE daybook_warnings bench_samples daybook::codec
    beneficiary::compat daybook::rocks benchmark::benchmark_main)

  # For ./dev bench peers and ./dev bench growth, too.
  add_library(bench_commands STATIC scenarios/command_side.cc scenarios/notes.cc)
  target_link_libraries(bench_commands PUBLIC bench_harness bench_proto daybook::runtime daybook::rocks
    PRIVATE daybook_warnings)
  add_executable(command_side scenarios/command_side_main.cc)
  target_link_libraries(command_side PRIVATE daybook_warnings bench_commands absl::flags absl::flags_parse
    absl::flags_usage)
  daybook_use_jemalloc(command_side)

  # For ./dev bench counts.
  add_executable(counted_notes counts/notes_main.cc)
  target_link_libraries(counted_notes PRIVATE daybook_warnings bench_commands daybook::auth)
  daybook_use_jemalloc(counted_notes)

  # For ./dev bench cluster: one of several instances.
  add_executable(cluster_instance cluster/main.cc)
  target_link_libraries(cluster_instance PRIVATE daybook_warnings bench_commands daybook::topics)
  daybook_use_jemalloc(cluster_instance)

  # The bare writer takes the families and rows of the event store: both sides write the same bytes.
  add_executable(daybook_bench main.cc
    floors/bare_index.cc floors/bare_writer.cc scenarios/batches.cc scenarios/cold.cc scenarios/commands.cc
    scenarios/gateway.cc scenarios/page.cc scenarios/replay.cc scenarios/subscriptions.cc scenarios/erasure.cc)
  daybook_add_protos(bench_person_proto ROOT proto PROTOS daybook_bench/v1/person.proto DEPS daybook::proto)
  target_link_libraries(daybook_bench PRIVATE daybook_warnings bench_commands bench_person_proto bench_samples
    beneficiary::capture beneficiary::migration daybook::app daybook::erasure daybook::http daybook::runtime
    daybook::rocks daybook::subscriptions daybook_subscriptions_proto ${daybook_rocksdb}
    absl::flags absl::flags_parse absl::flags_usage)
  daybook_use_jemalloc(daybook_bench)

  # For ./dev bench creates: the load, and the floor.
  add_executable(create_load creates/load_main.cc)
  target_link_libraries(create_load PRIVATE daybook_warnings bench_harness absl::flags absl::flags_parse
    absl::flags_usage absl::str_format)
  add_executable(bare_beneficiary floors/bare_beneficiary_main.cc)
  target_link_libraries(bare_beneficiary PRIVATE daybook_warnings beneficiary::service daybook::erasure)
  daybook_use_jemalloc(bare_beneficiary)

  # A million recorded changes to catch up with; python3 -m bench.backlog runs it beside the real processes.
  add_library(bench_backlog STATIC backlog/recorded_backlog.cc)
  target_include_directories(bench_backlog PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
  target_link_libraries(bench_backlog PUBLIC daybook::cdc PRIVATE daybook_warnings)
  add_executable(daybook_backlog backlog/main.cc backlog/measures.cc)
  target_link_libraries(daybook_backlog PRIVATE daybook_warnings bench_backlog
    beneficiary::capture beneficiary::migration daybook::erasure daybook::kafka daybook::rocks
    absl::flags absl::flags_parse absl::flags_usage)
  daybook_use_jemalloc(daybook_backlog)
  if(DAYBOOK_BUILD_TESTS)
    daybook_test(bench_backlog_test COSTLY SOURCES backlog/tests/recorded_backlog_test.cc
      DEPS bench_backlog cdc_fixtures)
  endif()
endif()

# The cost of an outbox's stored timers.
add_executable(stored_timers timers/main.cc)
target_link_libraries(stored_timers PRIVATE daybook_warnings daybook::app)
daybook_use_jemalloc(stored_timers)

# The service of ./dev bench pages.
daybook_add_protos(bench_listed_proto ROOT proto PROTOS daybook_bench/v1/listed.proto)
add_executable(listed_accounts pages/main.cc)
target_link_libraries(listed_accounts PRIVATE daybook_warnings bench_listed_proto daybook::app)
daybook_use_jemalloc(listed_accounts)

# ./dev bench live: live/ is Python around the real systems, and this is what watches topics and API for it.
add_executable(live_probe live/probe_main.cc live/record_watch.cc live/visible_watch.cc)
target_include_directories(live_probe PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(live_probe PRIVATE daybook_warnings daybook::kafka Boost::headers simdjson::simdjson
  Threads::Threads absl::flags absl::flags_parse absl::flags_usage)
target_compile_options(live_probe PRIVATE -Wno-deprecated-declarations)  # Debian's Beast uses std::aligned_storage
if(DAYBOOK_BUILD_TESTS)
  add_test(NAME bench.live COMMAND ${daybook_python} bench.live.figures_test)
  add_test(NAME bench.reports
    COMMAND ${daybook_python} bench.harness.reports_test)
  set_tests_properties(bench.live bench.reports PROPERTIES LABELS "unit;slow;costly")
endif()

# For ./dev bench transfers: the load, the floor, and the service without HTTP. The service is the real one.
if(TARGET transfers_banks)
  add_executable(transfer_load transfers/kafka_banks.cc transfers/main.cc)
  target_include_directories(transfer_load PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
  target_link_libraries(transfer_load PRIVATE daybook_warnings transfers_banks daybook::kafka absl::flags
    absl::flags_parse absl::flags_usage absl::str_format)
  daybook_use_jemalloc(transfer_load)
  add_executable(transfer_relay floors/transfer_relay_main.cc)
  target_link_libraries(transfer_relay PRIVATE daybook_warnings transfers_service)
  daybook_use_jemalloc(transfer_relay)
  add_executable(transfer_engine transfers/engine_main.cc)
  target_link_libraries(transfer_engine PRIVATE daybook_warnings bench_harness transfers_banks transfers_service
    absl::flags absl::flags_parse absl::flags_usage absl::str_format)
  daybook_use_jemalloc(transfer_engine)
endif()
